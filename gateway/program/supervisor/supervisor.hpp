// Runs the node processes of `gossamer cluster`. It executes what `supervision` (fleet.hpp)
// decides: it starts processes, passes their output on, and reads their sd_notify(3) notices.
//
//     listening socket ----> fd 3 of each node
//     notice socket <------- NOTIFY_SOCKET
//     stdout, stderr <------ pipes; each line is printed with the name of its node
//
// Runs on: the only thread of the process. The kernel kills the nodes if that thread ends.
#pragma once

#include "gateway/ops/service_notice.hpp"
#include "gateway/program/supervisor/fleet.hpp"
#include "gateway/program/supervisor/held_files.hpp"
#include "gateway/program/supervisor/launch_plan.hpp"
#include "gateway/program/supervisor/program_check.hpp"
#include "gateway/program/supervisor/screen.hpp"
#include "runtime/base/unique_fd.hpp"

#include <cstddef>
#include <functional>
#include <string>
#include <sys/types.h>
#include <vector>

namespace gossamer::supervisor {

/// Returns why the first node could not start, if it could not. See program_check.hpp.
[[nodiscard]] std::optional<std::string> check_program(const launch_options& options,
                                                       const node_ports& ports,
                                                       const std::string& folder);

/// The clients' port.
struct client_port {
  unique_fd listener;
  /// Opens the port again, or throws std::runtime_error. It is empty if systemd has passed the
  /// socket, which then stays open.
  std::function<unique_fd()> reopen;
};

class supervisor {
 public:
  /// `folder` is private to this user. `url` is what clients connect to. `secret` is empty if the
  /// operator has given one.
  supervisor(const launch_options& options, const node_ports& ports, client_port port,
             std::string url, const std::string& folder, std::optional<made_secret> secret);

  /// Returns the exit code when all nodes have ended: after SIGTERM or SIGINT, or a failure.
  /// SIGHUP replaces the nodes.
  int run();

 private:
  struct process {
    explicit process(const std::string& folder) : notices(folder) {}

    notice_socket notices;
    std::vector<std::string> environment;
    variable spare_address;
    bool is_beside = false;
    pid_t pid = 0;  // The pid is 0 while the process does not run.
    unique_fd output;
    std::string unfinished_line;
  };

  void execute(const command_list& decisions);
  void start(std::size_t number);
  void start_check();
  /// Opens the port if it was released. Returns false, and prints the cause, if that fails.
  [[nodiscard]] bool hold_port();
  /// Forks a node's process. Returns false if the fork or its pipe fails; errno then says why.
  [[nodiscard]] bool start_process(std::size_t number);
  [[noreturn]] void exec_node(const process& child, int output, pid_t parent) const;
  void read_notices(std::size_t number);
  void read_output(std::size_t number);
  void read_signals();
  void reap();
  void repair_secret();
  void notify_state(std::string notice);
  void notify_manager();
  void warn_if_alone();
  void show();

  supervision core_;
  std::vector<std::string> program_;
  const bool is_gossamer_;
  const duration check_timeout_;
  std::optional<program_check> check_;
  client_port port_;
  const std::string url_;
  const bool has_seeds_;
  const bool has_join_time_;
  const int leave_time_ms_;
  std::optional<made_secret> secret_;
  time_point repair_at_{};
  bool has_warned_of_secret_ = false;
  std::vector<process> processes_;  // Each node has two processes, which alternate.
  unique_fd signals_;
  screen screen_;
  time_point wake_{};
  std::optional<int> exit_code_;
  ops::notice_sender manager_;  // It reaches the service manager of this process, such as systemd.
  std::string unsent_state_;    // The latest change of state, while the manager's socket is full.
  bool was_whole_ = false;
  /// When to print that all nodes are up.
  time_point say_whole_at_ = time_point::max();
  time_point check_seeds_at_ = time_point::max();
  bool was_rolling_ = false;
};

}  // namespace gossamer::supervisor
