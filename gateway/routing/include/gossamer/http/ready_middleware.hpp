// Middleware that comes with gossamer, for `router::use`.
#pragma once

#include "gossamer/http/route_function.hpp"
#include "gossamer/http_options.hpp"
#include "gossamer/log.hpp"

#include <string>

namespace gossamer::http {

/// Adds the CORS fields to every answer and answers preflights, like Node's `cors` package.
[[nodiscard]] route_function cors(cors_options options = {});

/// Logs each answer at level `info`: method, path, status, bytes of the body, milliseconds and the
/// client's address. The query is left out, because it may hold tokens.
[[nodiscard]] route_function access_log(logger log = {log_level::info, stderr_sink()});

/// Reads the files of a directory now, and answers GET and HEAD for them as
/// `server::serve_directory` does. Other requests pass on. Errors: throws
/// boost::system::system_error, which names the directory.
[[nodiscard]] route_function serve_static(const std::string& directory);

/// Answers GET and HEAD with the files, of any size, that are in the directory at the time of the
/// request. Other requests pass on, and so do requests for hidden files, and for symbolic links
/// whose target is hidden or outside the directory.
/// Errors: throws boost::system::system_error if there is no such directory.
[[nodiscard]] route_function serve_files(const std::string& directory);

/// Compresses the answers of later functions with gzip or deflate, if they are text. Ranges, and
/// files over 4 MiB, stay as they are. Errors: throws std::invalid_argument for a level outside 1
/// to 9.
[[nodiscard]] route_function compression(compression_options options = {});

}  // namespace gossamer::http
