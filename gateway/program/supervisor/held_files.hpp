// The files that the supervisor gives to its nodes. A logout or a cleaner may remove the control
// folder, and another user may then make it. So the nodes reach these files through inherited
// descriptors, and never by a name in that folder.
//
// Runs on: the only thread of the process.
#pragma once

#include "runtime/base/time.hpp"
#include "runtime/base/unique_fd.hpp"

#include <cstddef>
#include <optional>
#include <string>

namespace gossamer::supervisor {

/// A socket for sd_notify(3) notices, which only a process that inherits its address can reach.
class notice_socket {
 public:
  /// `folder` is private to this user. No file stays there, but /proc/net/unix lists the socket as
  /// `FOLDER/supervisor-PID`. Errors: throws std::runtime_error.
  explicit notice_socket(const std::string& folder);

  [[nodiscard]] int fd() const { return socket_.get(); }
  /// Returns the value of NOTIFY_SOCKET for a forked process that calls `pass_on`.
  [[nodiscard]] std::string address() const;
  void pass_on() const;

 private:
  unique_fd socket_;
  unique_fd file_;
};

/// The secret of nodes that the operator has given none. This user's supervisors share it through
/// the file `secret` in the control folder.
class made_secret {
 public:
  /// Call `repair` this often.
  static constexpr duration repair_interval = seconds(1);

  /// Reads or makes the file. If it is missing and another supervisor runs, that one gets a moment
  /// to write it again. Errors: throws std::runtime_error with a sentence for the operator.
  explicit made_secret(std::string folder);

  /// Returns the path at which all processes that this process starts can read the secret.
  [[nodiscard]] std::string path() const;
  /// Writes a removed file again, and follows a file that this user has changed. Returns a problem
  /// if the folder or the file cannot be made or trusted. `path` then keeps its secret.
  [[nodiscard]] std::optional<std::string> repair();

 private:
  std::string folder_;
  std::string secret_;
  unique_fd file_;
  std::size_t stamp_ = 0;  // The `file_stamp` of `file_`.
};

}  // namespace gossamer::supervisor
