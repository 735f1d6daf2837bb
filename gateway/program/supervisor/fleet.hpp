// Decides which node processes `gossamer cluster` starts, ends or replaces, and when. A roll is a
// rolling restart, in which new processes replace all nodes.
//
//     starting -- READY --> up -- SIGTERM --> leaving --> ended
//        |                  |
//        +----- died -------+--> waiting, longer each time --> starting
//                           +--> given_up, after 10 deaths in a minute
//
// The first start is all or nothing: if a node ends before all nodes were ready once, all nodes
// end.
//
// A roll begins when the program has passed its check, and each node that is up has sent a
// heartbeat since then. A node that hangs is killed and started again first, because it can neither
// give nor take sessions.
//
// A roll starts a replacement beside each node (a surge). When all replacements are ready and see
// equally many members, it ends the old nodes together, so that each client moves once, and to a
// new node. If a replacement ends earlier, its program may be unable to run beside its predecessor.
// The other replacements then end too, and the roll is done in place. If the program could not run
// in place either, the roll stops. A replacement below the minimum of members counts as ready only
// if its predecessor is below the minimum too, or is not up.
//
// A roll in place replaces the nodes one by one, beginning with the nodes that do not run. It goes
// on when the latest replacement is ready and all nodes see equally many members. It stops at the
// first node that loses the last copy of some state or does not come back. So a broken program
// never costs the last of several nodes. An only node stays if its replacement has failed. If that
// node is the whole cluster and has no spare port, the program is first tried beside it.
//
// Connections wait in the clients' port while no node accepts. So the supervisor lets go of the
// port when all nodes stop, and when a roll stops the only running node while other hosts serve.
// The port then closes when the last node stops accepting, and a balancer turns to another host.
//
// A roll that is requested during a roll follows it, because the program may have changed again.
// Node i of N has the process numbers i and N + i, which alternate.
//
// Pure: every function takes the time and returns a `command_list`. The caller carries the list
// out, and calls `tick` at its `wake`. Before `tick`, it passes all notices that have arrived.
#pragma once

#include "gossamer/log.hpp"
#include "runtime/base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::supervisor {

enum class phase : std::uint8_t { starting, up, leaving, waiting, given_up, ended };
[[nodiscard]] std::string_view text(phase state);

/// How a process ended.
struct exit_status {
  static constexpr int bad_configuration = 2;
  static constexpr int lost_copies = 3;
  static constexpr int cannot_run = 127;

  int code = 0;
  int signal = 0;  // The signal that ended the process, or 0 if it exited by itself.
};
/// Returns a text such as `exit code 3` or `signal 9, Killed`.
[[nodiscard]] std::string text(const exit_status& status);

/// The state of a node, as the status lines show it.
struct node {
  std::string name;
  phase state = phase::ended;
  time_point since{};  // When the node entered `state`.
  std::size_t restarts = 0;
  std::size_t process = 0;
  // The following numbers come from the node's latest notice.
  std::size_t clients = 0;
  std::size_t rooms = 0;
  std::size_t members = 0;  // The size of the cluster, as this node sees it.
};

struct settings {
  std::vector<std::string> names;
  /// A node that has not said READY in this time has failed, unless it asks for more time.
  duration start_time = seconds(60);
  /// A node that was told to end is killed after this time.
  duration leave_time = seconds(30);
  /// A node that is up and sends no WATCHDOG=1 for this time is killed as hanging. 0 turns that
  /// off.
  duration watchdog = seconds(30);
  /// True if replacements have ports on which to run beside the nodes. Otherwise a roll is in
  /// place.
  bool has_spare_ports = false;
  /// False if the operator has said that the program cannot run beside its predecessor.
  bool may_run_beside = true;
  /// If true, each roll begins with a command to check the program.
  bool checks_program = false;
};

struct command {
  enum class kind : std::uint8_t { start, terminate, kill, check };
  kind action;
  std::size_t process;
  bool is_beside = false;  // For `start`, true if the node's other process is running.
};
struct line {
  log_level level;
  std::string text;
};
struct command_list {
  std::vector<command> commands;
  std::vector<line> log_lines;
  bool releases_port = false;    // If true, only the nodes hold the port until the next `start`.
  std::optional<int> exit_code;  // Has a value once no process is left and none will be started.
  time_point wake = time_point::max();
};

/// Formats a duration roughly, as `2 min`.
[[nodiscard]] std::string rough_text(duration time);

class supervision {
 public:
  static constexpr duration first_pause = milliseconds(100);
  static constexpr duration longest_pause = seconds(10);
  /// A node that dies this often in a minute is given up.
  static constexpr std::size_t deaths_max = 10;
  /// A start that takes longer causes a warning. The nodes of a new cluster search for members for
  /// 5 s by default.
  static constexpr duration slow_start = seconds(8);
  /// Caps `settings::watchdog` in the health check before a roll. Nodes send a heartbeat every
  /// second.
  static constexpr duration watchdog_before_roll = seconds(5);

  explicit supervision(settings config);

  [[nodiscard]] command_list begin(time_point now);
  /// Takes a notice in the form of sd_notify(3) from the process with this number.
  [[nodiscard]] command_list on_notice(std::size_t number, std::string_view notice, time_point now);
  [[nodiscard]] command_list on_exit(std::size_t number, const exit_status& status, time_point now);
  [[nodiscard]] command_list roll(time_point now);
  /// Takes the result of the command `check`: why the program cannot start, if it cannot.
  [[nodiscard]] command_list on_checked(const std::optional<std::string>& problem, time_point now);
  /// Tells all nodes to end. A second call kills the nodes that are left, unless it comes at once.
  [[nodiscard]] command_list stop(time_point now);
  [[nodiscard]] command_list tick(time_point now);

  [[nodiscard]] std::vector<node> nodes() const;
  /// Returns true if all nodes have been ready at the same time at least once.
  [[nodiscard]] bool has_been_whole() const { return was_whole_; }
  [[nodiscard]] bool is_rolling() const {
    return checks_program_ || checks_health_ || rolling_index_.has_value() || surge_ != surge::none;
  }
  [[nodiscard]] bool is_stopping() const { return is_stopping_; }

 private:
  /// One of the two processes of a node.
  struct supervised_node : node {
    /// The deadline of the phases `starting` and `leaving`, or the next start in `waiting`.
    time_point act_at = time_point::max();
    time_point warn_at = time_point::max();  // When to warn that the start is slow.
    time_point heard_at{};
    duration pause = first_pause;
    std::deque<time_point> deaths;
    std::size_t starts = 0;
    bool has_hung = false;  // True from a kill by the watchdog until the node is ready again.
    bool has_lost_copies = false;  // True if the node's stop has lost the last copy of some state.
    std::string obstacle;          // Why the node is not ready, in its own words.
    bool is_replaced = false;      // True once the present roll has dealt with the node.
    [[nodiscard]] bool runs() const {
      return state == phase::starting || state == phase::up || state == phase::leaving;
    }
  };

  /// The step of a roll that runs two processes for each node.
  /// - `starting`: `siblings_` are the replacements, which are starting.
  /// - `before_in_place`: the replacements are being ended, and a roll in place follows.
  /// - `stopped`: the replacements are being ended, because the roll has failed.
  /// - `draining`: the replacements have taken over, and `siblings_` are the old nodes.
  enum class surge : std::uint8_t { none, starting, before_in_place, stopped, draining };

  [[nodiscard]] supervised_node& process(std::size_t number);
  [[nodiscard]] bool is_sibling(const supervised_node& child) const;
  void on_sibling_exit(supervised_node& child, bool was_leaving, const exit_status& status,
                       time_point now);
  void end_siblings(surge next, time_point now);
  void continue_surge(time_point now);
  void begin_in_place(time_point now);
  /// Returns the index of the next node of a roll in place, or nothing if all nodes are replaced.
  [[nodiscard]] std::optional<std::size_t> next_to_replace() const;
  [[nodiscard]] bool has_only_node_up() const {
    return nodes_.size() == 1 && nodes_.front().state == phase::up;
  }
  void end_roll(time_point now);
  void log(log_level level, std::string text) {
    output_.log_lines.push_back({level, std::move(text)});
  }
  void set_phase(supervised_node& child, phase state, time_point now);
  void start(supervised_node& child, time_point now);
  void terminate(supervised_node& child, time_point now);
  void kill(supervised_node& child);
  void on_ready(supervised_node& child, time_point now);
  void extend_start(supervised_node& child, std::string_view microseconds, time_point now);
  void note_loss(const supervised_node& child);
  void on_death(supervised_node& child, const exit_status& status, time_point now);
  void fail(std::string reason, time_point now);
  void end_all(time_point now);
  void check_deadlines(supervised_node& child, time_point now);
  void continue_roll(time_point now);
  void stop_roll(const std::string& reason);
  [[nodiscard]] duration watchdog() const;
  void begin_checks(time_point now);
  void begin_health_check(time_point now);
  void check_health(time_point now);
  void begin_roll(time_point now);
  /// Returns why `children` do not form one cluster with all processes that are up, or an empty
  /// text if they do. It ignores `left_out`, a node that the roll replaces next.
  [[nodiscard]] std::string find_disagreement(const std::vector<supervised_node>& children,
                                              const supervised_node* left_out) const;
  /// Ends each public call: advances the roll, and returns the commands that have gathered.
  [[nodiscard]] command_list finish(time_point now);
  [[nodiscard]] std::size_t index_of(const supervised_node& child) const {
    return child.process % nodes_.size();
  }

  const settings settings_;
  std::vector<supervised_node> nodes_;
  /// The second process of each node, which runs only in a surge.
  std::vector<supervised_node> siblings_;
  surge surge_ = surge::none;
  command_list output_;
  bool was_whole_ = false;
  bool is_stopping_ = false;
  time_point stop_began_{};
  bool has_failed_ = false;
  bool has_lost_copies_ = false;  // True if a node has lost last copies in the stop of all nodes.
  std::optional<std::size_t> rolling_index_;  // The current node of a roll in place.
  bool checks_program_ = false;
  bool checks_health_ = false;    // True while a requested roll waits for the nodes' heartbeats.
  bool roll_again_ = false;       // True if another roll was requested during the present roll.
  bool has_other_hosts_ = false;  // True if a node saw further members when the roll began.
  time_point roll_began_{};
  time_point roll_until_{};  // The deadline of the roll's present step.
  time_point last_tick_{};
};

}  // namespace gossamer::supervisor
