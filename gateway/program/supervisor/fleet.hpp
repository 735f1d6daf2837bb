// The processes of `gossamer cluster`: which of them to start, end or replace, and when.
//
//     starting -- READY --> up -- SIGTERM --> leaving --> ended
//        |                  |
//        +----- died -------+--> waiting, longer each time --> starting
//                           +--> given_up, after 10 deaths in a minute
//
// The first start is all or nothing: if a node ends before all were ready once, the others end too.
//
// A roll begins when each node that is up has sent a heartbeat since the request. A node that hangs
// is killed and started again first, because it can neither give nor take sessions.
//
// A roll starts a replacement beside each node. When all are ready and see equally many members, it
// ends the old nodes together, so that each client moves once, and to a new node. If a replacement
// ends before that, its program may be unable to run beside its predecessor: the others end too,
// and the roll is done in place. If it could not run in place either, the roll stops.
//
// A roll in place replaces the nodes one by one. It goes on when the last one is ready and all
// nodes see equally many members. It stops at the first node that loses last copies or does not
// come back, and begins with those that do not run. So a broken program never costs the last of
// several nodes. An only node stays if its replacement has failed. If it is the whole cluster and
// has no spare port, the program is first tried beside it.
//
// If another roll is asked for meanwhile, it follows, because the program may have changed again.
// Node i of N has the processes i and N + i, which take turns.
//
// Pure: every function takes the time and returns what to do. The caller carries that out, and
// calls `tick` at `wake`. It passes all notices that have arrived before it calls `tick`.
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
  int signal = 0;  // 0 if it exited by itself
};
/// `exit code 3` or `signal 9, Killed`.
[[nodiscard]] std::string text(const exit_status& status);

/// A node, for people.
struct node {
  std::string name;
  phase state = phase::ended;
  time_point since{};  // of this state
  std::size_t restarts = 0;
  std::size_t process = 0;
  // What it has said last.
  std::size_t clients = 0;
  std::size_t rooms = 0;
  std::size_t members = 0;  // of the cluster, as it sees it
};

struct settings {
  std::vector<std::string> names;
  /// A node that did not say READY in this time has failed, unless it asks for more.
  duration start_time = seconds(60);
  /// A node that was told to end is killed after this time.
  duration leave_time = seconds(30);
  /// A node that is up and sends no WATCHDOG=1 for so long hangs, and is killed. 0: never.
  duration watchdog = seconds(30);
  /// False: every roll is in place.
  bool has_spare_ports = false;
  /// False: the operator has said that the program cannot run beside its predecessor.
  bool may_run_beside = true;
};

struct command {
  enum class kind : std::uint8_t { start, terminate, kill };
  kind action;
  std::size_t process;
  bool is_beside = false;  // start: the node's other process runs
};
struct line {
  log_level level;
  std::string text;
};
struct command_list {
  std::vector<command> commands;
  std::vector<line> log_lines;
  std::optional<int> exit_code;  // set when no process is left and none will be started
  time_point wake = time_point::max();
};

/// `2 min`, for people.
[[nodiscard]] std::string rough_text(duration time);

class supervision {
 public:
  static constexpr duration first_pause = milliseconds(100);
  static constexpr duration longest_pause = seconds(10);
  static constexpr std::size_t deaths_max = 10;  // in a minute
  /// A longer start is mentioned. The search of a new cluster takes 5 s by default.
  static constexpr duration slow_start = seconds(8);
  /// Replaces a longer `watchdog` before a roll. Nodes send a heartbeat every second.
  static constexpr duration watchdog_before_roll = seconds(5);

  explicit supervision(settings config);

  [[nodiscard]] command_list begin(time_point now);
  /// The process with this number sent a notice in the form of sd_notify(3).
  [[nodiscard]] command_list on_notice(std::size_t number, std::string_view notice, time_point now);
  [[nodiscard]] command_list on_exit(std::size_t number, const exit_status& status, time_point now);
  [[nodiscard]] command_list roll(time_point now);
  /// The second call kills the nodes that are left, unless it comes at once.
  [[nodiscard]] command_list stop(time_point now);
  [[nodiscard]] command_list tick(time_point now);

  [[nodiscard]] std::vector<node> nodes() const;
  /// All nodes have been ready once.
  [[nodiscard]] bool has_been_whole() const { return was_whole_; }
  [[nodiscard]] bool is_rolling() const {
    return checks_health_ || rolling_index_.has_value() || surge_ != surge::none;
  }
  [[nodiscard]] bool is_stopping() const { return is_stopping_; }

 private:
  struct supervised_node : node {
    time_point act_at = time_point::max();   // starting, leaving: its deadline; waiting: its start
    time_point warn_at = time_point::max();  // starting: says that it is slow
    time_point heard_at{};
    duration pause = first_pause;
    std::deque<time_point> deaths;
    std::size_t starts = 0;
    bool has_hung = false;         // until it is ready again
    bool has_lost_copies = false;  // in its stop
    std::string obstacle;          // why it is not ready, in its own words
    bool is_replaced = false;      // by the present roll
    [[nodiscard]] bool runs() const {
      return state == phase::starting || state == phase::up || state == phase::leaving;
    }
  };

  /// The step of a roll that runs two processes for each node.
  /// - `starting`: `others_` are the replacements, which are starting.
  /// - `before_in_place`: the replacements are being ended, and a roll in place follows.
  /// - `stopped`: the replacements are being ended, because the roll has failed.
  /// - `draining`: the replacements have taken over, and `others_` are the old nodes.
  enum class surge : std::uint8_t { none, starting, before_in_place, stopped, draining };

  [[nodiscard]] supervised_node& process(std::size_t number);
  [[nodiscard]] bool is_sibling(const supervised_node& child) const;
  void on_sibling_exit(supervised_node& child, bool was_leaving, const exit_status& status,
                       time_point now);
  void end_siblings(surge next, time_point now);
  void continue_surge(time_point now);
  void begin_in_place(time_point now);
  /// Empty if the roll has replaced all.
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
  void begin_health_check(time_point now);
  void check_health(time_point now);
  void begin_roll(time_point now);
  /// Why these nodes are not one whole cluster with all that are up, or empty. Leaves out one that
  /// the roll replaces next.
  [[nodiscard]] std::string find_disagreement(const std::vector<supervised_node>& children,
                                              const supervised_node* left_out) const;
  [[nodiscard]] command_list finish(time_point now);
  [[nodiscard]] std::size_t index_of(const supervised_node& child) const {
    return child.process % nodes_.size();
  }

  const settings settings_;
  std::vector<supervised_node> nodes_;
  std::vector<supervised_node> siblings_;  // the other process of each node
  surge surge_ = surge::none;
  command_list output_;
  bool was_whole_ = false;
  bool is_stopping_ = false;
  time_point stop_began_{};
  bool has_failed_ = false;
  bool has_lost_copies_ = false;              // in the stop of all nodes
  std::optional<std::size_t> rolling_index_;  // in place: the node whose turn it is
  bool checks_health_ = false;                // before a roll
  bool roll_again_ = false;                   // asked for while one was under way
  time_point roll_began_{};
  time_point roll_until_{};  // deadline of its present step
  time_point last_tick_{};
};

}  // namespace gossamer::supervisor
