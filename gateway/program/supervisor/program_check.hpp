// Checks in a child process that the nodes' program could start, without starting a node.
//
// The gossamer program reads its configuration, and the files and the store that this names. Any
// other program is not run, because its code may do anything. It must be executable, and the loader
// must find its libraries.
//
// Runs on: the only thread of the process.
#pragma once

#include "runtime/base/time.hpp"
#include "runtime/base/unique_fd.hpp"

#include <optional>
#include <string>
#include <sys/types.h>
#include <vector>

namespace gossamer::supervisor {

/// With this variable, `--print-config` also checks the files.
inline constexpr const char* check_variable = "GOSSAMER_INTERNAL_CHECK";

class program_check {
 public:
  /// Starts the child process, which ends after `timeout` at the latest.
  /// Errors: throws std::system_error if there is no process or descriptor to spare.
  program_check(std::vector<std::string> command, std::vector<std::string> environment,
                bool is_gossamer, duration timeout);

  [[nodiscard]] pid_t pid() const { return pid_; }
  /// Takes the child's status from `waitpid`. Returns why the program cannot start, if it cannot.
  [[nodiscard]] std::optional<std::string> problem(int wait_status) const;

 private:
  const bool is_gossamer_;
  unique_fd output_;
  pid_t pid_ = 0;
};

/// Returns the array that `execve` takes. It points into `texts`.
[[nodiscard]] std::vector<char*> pointers_to(std::vector<std::string>& texts);

}  // namespace gossamer::supervisor
