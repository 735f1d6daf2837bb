// Runs the node processes of `gossamer cluster`. It executes what `supervision` (fleet.hpp)
// decides: it starts processes, passes their output on, and reads their sd_notify(3) notices.
//
//     listening socket ----> fd 3 of each node
//     node1/notify <-------- NOTIFY_SOCKET
//     stdout, stderr <------ pipes; each line is printed with the name of its node
//
// Runs on: the only thread of the process. The kernel kills the nodes if that thread ends.
#pragma once

#include "gateway/control/socket_path.hpp"
#include "gateway/program/supervisor/fleet.hpp"
#include "gateway/program/supervisor/launch_plan.hpp"
#include "gateway/program/supervisor/program_check.hpp"
#include "gateway/program/supervisor/screen.hpp"
#include "runtime/base/unique_fd.hpp"

#include <cstddef>
#include <string>
#include <sys/types.h>
#include <vector>

namespace gossamer::supervisor {

/// Returns why the first node could not start, if it could not. See program_check.hpp.
[[nodiscard]] std::optional<std::string> check_program(const launch_options& options,
                                                       const node_ports& ports,
                                                       const std::string& folder);

class supervisor {
 public:
  /// `folder` is private to this user. `url` is what clients connect to.
  supervisor(const launch_options& options, const node_ports& ports, unique_fd listener,
             std::string url, const std::string& folder);
  supervisor(const supervisor&) = delete;
  supervisor& operator=(const supervisor&) = delete;
  ~supervisor();

  /// Returns the exit code when all nodes have ended: after SIGTERM or SIGINT, or a failure.
  /// SIGHUP replaces the nodes.
  int run();

 private:
  struct process {
    std::vector<std::string> environment;
    variable spare_address;
    bool is_beside = false;
    std::optional<control::socket_path> notify_path;
    unique_fd notify;
    pid_t pid = 0;  // The pid is 0 while the process does not run.
    unique_fd output;
    std::string unfinished_line;
  };

  void execute(const command_list& decisions);
  void start(std::size_t number);
  void start_check();
  /// Forks a node's process. Returns false if the fork or its pipe fails; errno then says why.
  [[nodiscard]] bool start_process(std::size_t number);
  [[noreturn]] void exec_node(const process& child, int output, pid_t parent) const;
  void read_notices(std::size_t number);
  void read_output(std::size_t number);
  void read_signals();
  void reap();
  void notify_state(std::string notice);
  void notify_manager();
  void warn_if_alone();
  void show();

  supervision core_;
  std::vector<std::string> program_;
  const bool is_gossamer_;
  const duration check_timeout_;
  std::optional<program_check> check_;
  unique_fd listener_;
  const std::string url_;
  const bool has_seeds_;
  const bool has_join_time_;
  std::string folder_;
  std::vector<process> processes_;  // Each node has two processes, which alternate.
  unique_fd signals_;
  screen screen_;
  time_point wake_{};
  std::optional<int> exit_code_;
  /// The NOTIFY_SOCKET of this process's own service manager, such as systemd.
  std::string manager_;
  std::string unsent_state_;  // The latest change of state, while the manager's socket is full.
  bool was_whole_ = false;
  /// When to print that all nodes are up.
  time_point say_whole_at_ = time_point::max();
  time_point check_seeds_at_ = time_point::max();
  bool was_rolling_ = false;
};

}  // namespace gossamer::supervisor
