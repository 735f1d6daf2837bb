// The address of a Unix socket holds only 107 bytes, which a deep folder or a long name exceeds.
// Such a socket is reached through an open descriptor of its folder.
#pragma once

#include "runtime/base/unique_fd.hpp"

#include <fcntl.h>
#include <filesystem>
#include <fstream>
#include <string>
#include <sys/un.h>
#include <unistd.h>

namespace gossamer::control {

class socket_path {
 public:
  /// The folder of `file` must exist.
  explicit socket_path(const std::filesystem::path& file) : text_(file) {
    if (text_.size() < sizeof(sockaddr_un::sun_path)) return;
    folder_ = unique_fd(::open(file.parent_path().c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
    if (!folder_) return;
    text_ = "/proc/" + std::to_string(::getpid()) + "/fd/" + std::to_string(folder_.get()) + "/" +
            file.filename().string();
  }
  /// The path is valid for all processes of this user, as long as this object lives.
  [[nodiscard]] const std::string& text() const { return text_; }

 private:
  unique_fd folder_;
  std::string text_;
};

/// Returns true if a socket of this network is bound to a path that begins with `prefix`. The
/// kernel lists a socket even after its file has gone.
[[nodiscard]] inline bool has_socket_at(const std::string& prefix) {
  std::ifstream table("/proc/net/unix");
  for (std::string line; std::getline(table, line);) {
    if (line.contains(" " + prefix)) return true;
  }
  return false;
}

}  // namespace gossamer::control
