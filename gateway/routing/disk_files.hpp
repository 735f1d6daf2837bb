// Files from disk. Four threads of the process open and read them, so that no lane waits.
//
// Below a directory, each name is opened relative to its parent and without following links. So no
// spelling, link or concurrent rename leads out of the directory.
//
// Runs on: any thread. Limits: those of `blocking_pool`; a request beyond them fails with 503.
#pragma once

#include "gateway/routing/dispatch.hpp"
#include "runtime/base/unique_fd.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace gossamer::http::routing {

struct file_place {
  std::optional<std::string> directory;
  std::string name;  // decoded
  /// If `name` is a folder, its `index.html` is opened.
  bool takes_index = false;
};

struct opened_file {
  std::shared_ptr<const unique_fd> fd{};  // null if there is none, or if it has `failed`
  std::optional<error> failure{};
  bool is_index = false;
  std::string_view content_type{};
  std::size_t size_bytes = 0;
  std::int64_t modified = 0;  // seconds since 1970
  std::string etag{};
};

/// `done` runs on `home`.
void open_file(lane& home, file_place place, std::function<void(const opened_file&)> done);
/// Completes `answer`, whose fields stay.
[[nodiscard]] response file_answer(const routed_state& state, const opened_file& file,
                                   response answer);

}  // namespace gossamer::http::routing
