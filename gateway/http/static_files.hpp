// Files served from memory. The list is fixed, so no path leads to any other file.
//
// Each file is compressed once, when it is added. Answers share its bytes.
//
// Runs on: any thread, once all files are added.
// Limits: 4096 files, 32 MiB each, 128 MiB in total, including the compressed forms.
// Errors: errc::not_a_directory, errc::too_large, errc::unreadable_file.
#pragma once

#include "gateway/http/compression.hpp"
#include "gateway/http/conditions.hpp"
#include "gateway/http/cors.hpp"
#include "gossamer/http/handler.hpp"
#include "gossamer/http/request.hpp"
#include "gossamer/http/response.hpp"
#include "gossamer/result.hpp"
#include "gossamer/shared_frame.hpp"

#include <array>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace gossamer::http {

/// Returns the media type for a file's extension, such as `text/html; charset=utf-8` for
/// `index.html`. An unknown extension gives `application/octet-stream`.
[[nodiscard]] std::string_view content_type_of(std::string_view file_name);

/// True for a name that begins with a dot, except `.well-known` (RFC 8615).
[[nodiscard]] bool is_hidden_name(std::string_view name);
/// A redirect to another path of this server, with the request's query. Its `Location` is relative,
/// so the client keeps a prefix that a proxy has removed.
[[nodiscard]] response path_redirect(unsigned status, std::string_view path,
                                     const request& incoming);
/// Makes a 301 redirect to the request's path with a slash added, because an index page's links are
/// relative to its folder.
[[nodiscard]] response folder_redirect(const request& incoming);
/// As with Socket.IO's own server, browsers may store a file, but ask each time if it has changed.
inline constexpr std::string_view default_cache_control = "public, max-age=0";

struct static_file {
  std::string path;  // The request path, percent-decoded, such as `/socket.io/socket.io.js`.
  std::string content;
  std::string content_type;  // If empty, the type is derived from the path.
  std::string etag;          // The tag without quotes. If empty, it is derived from the content.
};

class static_files final : public request_handler {
 public:
  static constexpr std::size_t files_max = 4096;
  static constexpr std::size_t file_bytes_max = 32U << 20U;
  static constexpr std::size_t total_bytes_max = 128U << 20U;

  /// Adds or replaces a file.
  [[nodiscard]] result<void> add(static_file file);
  /// Adds the regular files of a directory and its subdirectories under `prefix` (`/` or `/app/`).
  /// `index.html` also stands for its directory. Hidden files are left out, and so are symbolic
  /// links that form a cycle or that `link_target_within` refuses. Returns the number of files.
  [[nodiscard]] result<std::size_t> add_directory(const std::string& directory,
                                                  std::string_view prefix);

  /// Lets pages of other origins read the files, as they must to import a module.
  void allow(const cors_options& options) { cors_.emplace(options); }

  /// True if `path`, which is not decoded, names a file, or a folder with an index page. The last
  /// slash of a folder may be missing.
  [[nodiscard]] bool has(std::string_view path) const {
    return find(path) != nullptr || find(std::string(path) + '/') != nullptr;
  }
  [[nodiscard]] bool has(const request& incoming) const { return has(incoming.path()); }
  /// Makes the answer for the file at `path`. The status is that of `apply_conditions`, 301 for a
  /// folder without its slash, 404, or 405 for methods other than GET and HEAD.
  [[nodiscard]] response answer(const request& incoming, std::string_view path) const;
  [[nodiscard]] response answer(const request& incoming) const {
    return answer(incoming, incoming.path());
  }
  void on_body(std::shared_ptr<exchange> incoming) override;

  [[nodiscard]] std::size_t count() const { return files_.size(); }

 private:
  struct stored_file {
    std::string content_type;
    std::string etag;  // The entity tag as it is sent, with its quotes.
    std::array<shared_frame, coding_count> forms;
    codings available = set_of(coding::identity);
    [[nodiscard]] std::size_t bytes() const;
  };
  [[nodiscard]] const stored_file* find(std::string_view raw_path) const;

  std::map<std::string, std::shared_ptr<const stored_file>, std::less<>> files_;
  std::size_t total_bytes_ = 0;
  std::optional<cors_rules> cors_;
};

/// Follows all symbolic links of `name` in `directory`, and returns the target relative to that
/// directory. Returns nothing if the target is outside of the directory, or hidden. The folders of
/// Kubernetes volumes, whose names begin with two dots, do not count as hidden here.
[[nodiscard]] std::optional<std::string> link_target_within(const std::string& directory,
                                                            const std::string& name);

}  // namespace gossamer::http
