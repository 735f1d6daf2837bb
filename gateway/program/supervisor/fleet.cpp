// The state machine that restarts and replaces the nodes of `gossamer cluster`. A roll either
// starts a second process, the sibling, beside each node (a surge), or replaces the nodes one by
// one (in place). A last copy is replicated state that no other node has.
#include "gateway/program/supervisor/fleet.hpp"

#include "runtime/node/membership_log.hpp"

#include <algorithm>
#include <charconv>
#include <cstring>
#include <fmt/format.h>
#include <utility>

namespace gossamer::supervisor {
namespace {

constexpr duration deaths_count_for = std::chrono::minutes(1);
constexpr duration same_signal = milliseconds(200);

// The most frequent reason for a node that does not become ready.
constexpr std::string_view hint =
    "If it is your own program: does it call gossamer::launched(how, where), then make "
    "server(how), then listen(where) or start()? Otherwise its log says what it waits for";

std::string why_unready(const std::string& obstacle) {
  return obstacle.empty() ? std::string(hint) : "It says: " + obstacle;
}

/// A node names this option or this command only if nothing else keeps it from being ready.
bool lacks_members(const std::string& obstacle) {
  return obstacle.contains("cluster_members_min") || obstacle.contains("gossamer ended");
}

/// Reads numbers that are separated by blanks. A variable without a number keeps its value.
void read_numbers(std::string_view text, std::initializer_list<std::size_t*> numbers) {
  const char* position = text.data();
  const char* const end = position + text.size();
  for (std::size_t* const number : numbers) {
    while (position != end && *position == ' ') ++position;
    position = std::from_chars(position, end, *number).ptr;
  }
}

}  // namespace

std::string rough_text(duration time) {
  return gossamer::node::rough_time(std::chrono::duration_cast<seconds>(time));
}

std::string_view text(phase state) {
  switch (state) {
    case phase::starting: return "starting";
    case phase::up: return "up";
    case phase::leaving: return "leaving";
    case phase::waiting: return "waiting";
    case phase::given_up: return "given up";
    case phase::ended: break;
  }
  return "ended";
}

std::string text(const exit_status& status) {
  if (status.signal == 0) return fmt::format("exit code {}", status.code);
  return fmt::format("signal {}, {}", status.signal, ::strsignal(status.signal));
}

supervision::supervision(settings config) : settings_(std::move(config)) {
  nodes_.resize(settings_.names.size());
  siblings_.resize(nodes_.size());
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    nodes_[i].name = siblings_[i].name = settings_.names[i];
    nodes_[i].process = i;
    siblings_[i].process = nodes_.size() + i;
  }
}

supervision::supervised_node& supervision::process(std::size_t number) {
  const std::size_t node = number % nodes_.size();
  return nodes_[node].process == number ? nodes_[node] : siblings_[node];
}

bool supervision::is_sibling(const supervised_node& child) const {
  return &child == &siblings_[index_of(child)];
}

std::vector<node> supervision::nodes() const {
  return {nodes_.begin(), nodes_.end()};
}

// -- what happens ---------------------------------------------------------------------------------

command_list supervision::begin(time_point now) {
  for (supervised_node& child : nodes_) start(child, now);
  return finish(now);
}

command_list supervision::on_notice(std::size_t number, std::string_view notice, time_point now) {
  supervised_node& sender = process(number);
  while (!notice.empty()) {
    const auto end = std::min(notice.find('\n'), notice.size());
    const auto entry = notice.substr(0, end);
    notice.remove_prefix(std::min(end + 1, notice.size()));
    constexpr std::string_view numbers = "X_GOSSAMER=";
    constexpr std::string_view extension = "EXTEND_TIMEOUT_USEC=";
    if (entry.starts_with(numbers)) {
      read_numbers(entry.substr(numbers.size()), {&sender.clients, &sender.rooms, &sender.members});
    } else if (entry.starts_with("STATUS=")) {
      constexpr std::string_view mark = "; not ready: ";
      const auto position = entry.find(mark);
      sender.obstacle =
          position == std::string_view::npos ? "" : entry.substr(position + mark.size());
    } else if (entry.starts_with(extension) && sender.state == phase::starting) {
      extend_start(sender, entry.substr(extension.size()), now);
    } else if (entry == "X_GOSSAMER_LOST=1") {
      sender.has_lost_copies = true;
    } else if (entry == "WATCHDOG=1") {  // A node that hangs omits only this line.
      sender.heard_at = now;
    } else if (entry == "READY=1" && sender.state == phase::starting) {
      on_ready(sender, now);
    } else if (entry == "STOPPING=1" && sender.state == phase::up) {
      set_phase(sender, phase::leaving, now);  // Somebody else has told the node to stop.
      sender.act_at = now + settings_.leave_time;
    }
  }
  // The missing members may be on hosts that are mended only after this roll.
  if (is_sibling(sender) && sender.state == phase::starting && lacks_members(sender.obstacle)) {
    const supervised_node& predecessor = nodes_[index_of(sender)];
    if (predecessor.state != phase::up || lacks_members(predecessor.obstacle))
      on_ready(sender, now);
  }
  return finish(now);
}

command_list supervision::on_exit(std::size_t number, const exit_status& status, time_point now) {
  supervised_node& child = process(number);
  const bool was_leaving = child.state == phase::leaving;
  const bool is_replaced = rolling_index_ == index_of(child) && was_leaving;
  if (std::exchange(child.has_lost_copies, false)) note_loss(child);
  set_phase(child, phase::ended, now);
  if (is_stopping_) {
    if (status.code != 0 || status.signal != 0) {
      log(log_level::warn, fmt::format("{} has ended ({})", child.name, text(status)));
    }
  } else if (is_sibling(child)) {
    on_sibling_exit(child, was_leaving, status, now);
  } else if (is_replaced) {
    start(child, now);
  } else if (!was_whole_) {
    const bool is_cause_known = status.signal != 0 || status.code == exit_status::bad_configuration;
    fail(fmt::format("{} ended before all nodes were ready ({}). {}", child.name, text(status),
                     is_cause_known ? "" : hint),
         now);
  } else {
    on_death(child, status, now);
  }
  return finish(now);
}

command_list supervision::roll(time_point now) {
  if (is_stopping_) return finish(now);
  if (!was_whole_) {
    log(log_level::warn, "no roll: the nodes are still starting");
  } else if (is_rolling()) {
    roll_again_ = true;
  } else {
    begin_checks(now);
  }
  return finish(now);
}

command_list supervision::on_checked(const std::optional<std::string>& problem, time_point now) {
  if (!std::exchange(checks_program_, false)) return finish(now);
  if (std::exchange(roll_again_, false)) {
    begin_checks(now);  // The program may have changed since this check.
  } else if (problem) {
    stop_roll("no node is replaced, because the program cannot start: " + *problem);
  } else {
    begin_health_check(now);
  }
  return finish(now);
}

command_list supervision::stop(time_point now) {
  if (is_stopping_) {
    // Programs such as `timeout` signal both the process and its group, which counts as one signal.
    if (now - stop_began_ < same_signal) return finish(now);
    log(log_level::warn, "the nodes that are left are killed, after a second signal");
    for (std::size_t i = 0; i < 2 * nodes_.size(); ++i) {
      if (process(i).runs()) kill(process(i));
    }
  } else {
    stop_began_ = now;
    end_all(now);
  }
  return finish(now);
}

command_list supervision::tick(time_point now) {
  // After a pause of this process, the nodes may have been paused too.
  if (now - last_tick_ > watchdog() / 2) {
    for (std::size_t i = 0; i < 2 * nodes_.size(); ++i) process(i).heard_at = now;
  }
  last_tick_ = now;
  // The surge's deadline is checked before the deadlines of its nodes.
  if (surge_ != surge::none) continue_surge(now);
  for (std::size_t i = 0; i < 2 * nodes_.size(); ++i) check_deadlines(process(i), now);
  return finish(now);
}

// -- one node -------------------------------------------------------------------------------------

void supervision::set_phase(supervised_node& child, phase state, time_point now) {
  child.state = state;
  child.since = now;
  child.act_at = child.warn_at = time_point::max();
}

void supervision::start(supervised_node& child, time_point now) {
  set_phase(child, phase::starting, now);
  child.warn_at = now + slow_start;
  child.act_at = now + settings_.start_time;
  child.clients = child.rooms = child.members = 0;
  child.obstacle.clear();
  child.restarts = child.starts++;
  const supervised_node& other_process = (is_sibling(child) ? nodes_ : siblings_)[index_of(child)];
  output_.commands.push_back({command::kind::start, child.process, other_process.runs()});
}

void supervision::terminate(supervised_node& child, time_point now) {
  set_phase(child, phase::leaving, now);
  child.act_at = now + settings_.leave_time;
  output_.commands.push_back({command::kind::terminate, child.process});
}

void supervision::kill(supervised_node& child) {
  child.act_at = time_point::max();
  output_.commands.push_back({command::kind::kill, child.process});
}

void supervision::on_ready(supervised_node& child, time_point now) {
  set_phase(child, phase::up, now);
  child.heard_at = now;
  child.pause = first_pause;
  child.has_hung = false;
  log(log_level::info, (is_sibling(child) ? "the replacement of " : "") + child.name + " is up");
  const auto is_up = [](const supervised_node& candidate) { return candidate.state == phase::up; };
  if (!was_whole_ && std::all_of(nodes_.begin(), nodes_.end(), is_up)) was_whole_ = true;
}

void supervision::extend_start(supervised_node& child, std::string_view microseconds,
                               time_point now) {
  constexpr std::size_t hour = 3'600'000'000;
  std::size_t count = 0;
  read_numbers(microseconds, {&count});
  const time_point until = now + std::chrono::microseconds(std::min(count, hour));
  child.act_at = std::max(child.act_at, until);
  roll_until_ = std::max(roll_until_, until);
}

// Handles a node that has stopped with last copies. A roll must not go on and lose more state.
void supervision::note_loss(const supervised_node& child) {
  has_lost_copies_ |= is_stopping_;
  if (!rolling_index_ && surge_ != surge::draining) return;
  stop_roll(child.name + " has lost last copies in its stop");
  if (surge_ == surge::draining) surge_ = surge::stopped;
}

void supervision::on_death(supervised_node& child, const exit_status& status, time_point now) {
  log(log_level::warn, fmt::format("{} has ended ({})", child.name, text(status)));
  if (rolling_index_ == index_of(child)) stop_roll(child.name + " does not come back");
  auto& deaths = child.deaths;
  deaths.push_back(now);
  while (now - deaths.front() > deaths_count_for) deaths.pop_front();
  if (deaths.size() >= deaths_max) {
    set_phase(child, phase::given_up, now);
    log(log_level::error,
        fmt::format("{} has ended {} times in a minute, at last with {}: it is not started again "
                    "before a roll",
                    child.name, deaths.size(), text(status)));
    return;
  }
  set_phase(child, phase::waiting, now);
  child.act_at = now + child.pause;
  child.pause = std::min(2 * child.pause, longest_pause);
}

void supervision::check_deadlines(supervised_node& child, time_point now) {
  const bool is_due = child.act_at <= now;
  const time_point silent_since =
      std::max(child.heard_at, checks_health_ ? roll_began_ : time_point{});
  if (child.state == phase::waiting && is_due) {
    start(child, now);
  } else if (child.state == phase::leaving && is_due) {
    log(log_level::warn, fmt::format("{} has not ended after {}: it is killed", child.name,
                                     rough_text(settings_.leave_time)));
    kill(child);
  } else if (child.state == phase::starting && is_due) {
    const auto reason = fmt::format("{} is not ready after {}. {}", child.name,
                                    rough_text(settings_.start_time), why_unready(child.obstacle));
    if (!was_whole_) return fail(reason, now);
    log(log_level::error, reason);
    kill(child);
  } else if (child.state == phase::starting && child.warn_at <= now) {
    child.warn_at = time_point::max();
    log(log_level::warn, fmt::format("{} has not said yet that it is ready. {}", child.name,
                                     why_unready(child.obstacle)));
  } else if (child.state == phase::up && settings_.watchdog != duration::zero() &&
             now - silent_since >= watchdog()) {
    log(log_level::error, fmt::format("{} hangs: it has sent no heartbeat for {}. It is killed",
                                      child.name, rough_text(now - child.heard_at)));
    child.heard_at = now;  // This keeps the next tick from reporting the hang again.
    child.has_hung = true;
    kill(child);
  }
}

// -- all nodes ------------------------------------------------------------------------------------

void supervision::fail(std::string reason, time_point now) {
  log(log_level::error, std::move(reason));
  has_failed_ = true;
  end_all(now);
}

void supervision::end_all(time_point now) {
  is_stopping_ = output_.releases_port = true;
  checks_program_ = checks_health_ = false;
  rolling_index_.reset();
  surge_ = surge::none;
  for (std::size_t i = 0; i < 2 * nodes_.size(); ++i) {
    supervised_node& child = process(i);
    if (child.state == phase::leaving) continue;  // A second SIGTERM would end the node at once.
    if (child.runs()) {
      terminate(child, now);
    } else {
      set_phase(child, phase::ended, now);
    }
  }
}

command_list supervision::finish(time_point now) {
  if (checks_health_) check_health(now);
  if (surge_ != surge::none) continue_surge(now);
  if (rolling_index_) continue_roll(now);
  const auto is_running = [](const supervised_node& child) { return child.runs(); };
  const auto is_given_up = [](const supervised_node& child) {
    return child.state == phase::given_up;
  };
  const bool any_runs =
      std::ranges::any_of(nodes_, is_running) || std::ranges::any_of(siblings_, is_running);
  if (is_stopping_ && !any_runs) {
    output_.exit_code = has_failed_ ? 1 : has_lost_copies_ ? exit_status::lost_copies : 0;
  } else if (!any_runs && std::all_of(nodes_.begin(), nodes_.end(), is_given_up)) {
    output_.exit_code = 1;
  }
  for (std::size_t i = 0; i < 2 * nodes_.size(); ++i) {
    output_.wake = std::min({output_.wake, process(i).act_at, process(i).warn_at});
  }
  if (rolling_index_ || surge_ == surge::starting)
    output_.wake = std::min(output_.wake, roll_until_);
  if (settings_.watchdog != duration::zero()) {
    output_.wake = std::min(output_.wake, now + watchdog() / 4);
  }
  return std::exchange(output_, {});
}

// -- rolls ----------------------------------------------------------------------------------------

duration supervision::watchdog() const {
  return checks_health_ ? std::min(settings_.watchdog, watchdog_before_roll) : settings_.watchdog;
}

void supervision::begin_checks(time_point now) {
  if (!settings_.checks_program) return begin_health_check(now);
  checks_program_ = true;
  output_.commands.push_back({command::kind::check, 0});
}

void supervision::begin_health_check(time_point now) {
  checks_health_ = true;
  roll_began_ = last_tick_ = now;
  check_health(now);
}

// Begins the requested roll once each node has sent a new heartbeat, or has been restarted after a
// hang. It waits at most for `start_time`.
void supervision::check_health(time_point now) {
  const auto is_awaited = [this](const supervised_node& child) {
    if (child.has_hung) return child.state != phase::given_up;
    return child.state == phase::up && child.heard_at < roll_began_;
  };
  const bool may_wait =
      settings_.watchdog != duration::zero() && now < roll_began_ + settings_.start_time;
  if (may_wait && std::ranges::any_of(nodes_, is_awaited)) return;
  checks_health_ = false;
  begin_roll(now);
}

void supervision::begin_roll(time_point now) {
  roll_began_ = now;
  has_other_hosts_ = std::ranges::any_of(
      nodes_, [this](const node& child) { return child.members > nodes_.size(); });
  // A trial runs the new program beside the only node. No other member has to reach that process,
  // so it needs no port that a firewall passes.
  const bool is_trial = settings_.may_run_beside && has_only_node_up() && nodes_[0].members <= 1;
  if (!settings_.has_spare_ports && !is_trial) return begin_in_place(now);
  log(log_level::info, settings_.has_spare_ports ? "replacements start beside the nodes"
                                                 : "the program is tried beside the only node");
  surge_ = surge::starting;
  roll_until_ = now + settings_.start_time;
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    siblings_[i].starts = nodes_[i].starts;
    siblings_[i].deaths.clear();
    siblings_[i].is_replaced = true;
    start(siblings_[i], now);
  }
}

void supervision::end_roll(time_point now) {
  rolling_index_.reset();
  surge_ = surge::none;
  if (std::exchange(roll_again_, false)) return begin_checks(now);
  log(log_level::info, fmt::format("all nodes were replaced in {}", rough_text(now - roll_began_)));
}

void supervision::stop_roll(const std::string& reason) {
  rolling_index_.reset();
  roll_again_ = false;
  log(log_level::error,
      fmt::format("the roll stops: {}. The other nodes stay as they are", reason));
}

std::string supervision::find_disagreement(const std::vector<supervised_node>& children,
                                           const supervised_node* left_out) const {
  const auto up_count =
      static_cast<std::size_t>(std::ranges::count(nodes_, phase::up, &supervised_node::state) +
                               std::ranges::count(siblings_, phase::up, &supervised_node::state));
  const supervised_node* first = nullptr;
  for (const supervised_node& child : children) {
    if (&child == left_out || (child.state == phase::given_up && !child.is_replaced)) continue;
    if (child.state != phase::up) return fmt::format("{} is {}", child.name, text(child.state));
    if (first == nullptr) first = &child;
    // Programs without a cluster see no members.
    if (child.members != 0 && child.members < up_count) {
      return fmt::format("{} sees {} of {} nodes", child.name, child.members, up_count);
    }
    if (child.members != first->members) {
      return fmt::format("{} sees {} members and {} sees {}", first->name, first->members,
                         child.name, child.members);
    }
  }
  return {};
}

// -- replacements first ---------------------------------------------------------------------------

void supervision::end_siblings(surge next, time_point now) {
  surge_ = next;
  for (supervised_node& child : siblings_) {
    if (!child.runs()) {
      set_phase(child, phase::ended, now);
    } else if (child.state != phase::leaving) {
      terminate(child, now);
    }
  }
}

void supervision::on_sibling_exit(supervised_node& child, bool was_leaving,
                                  const exit_status& status, time_point now) {
  const bool is_hopeless =
      status.code == exit_status::bad_configuration || status.code == exit_status::cannot_run;
  if (surge_ == surge::starting && is_hopeless) {
    stop_roll(fmt::format("the replacement of {} cannot start ({})", child.name, text(status)));
    end_siblings(surge::stopped, now);
  } else if (surge_ == surge::starting && has_only_node_up()) {
    stop_roll(
        fmt::format("the replacement of {}, the only node, has ended ({}). If its program cannot "
                    "run beside the old one, restart with --roll-in-place",
                    child.name, text(status)));
    end_siblings(surge::stopped, now);
  } else if (surge_ == surge::starting) {
    log(log_level::warn,
        fmt::format("the replacement of {} has ended ({}). Its program may be unable to run beside "
                    "the old one, so the roll is done in place",
                    child.name, text(status)));
    end_siblings(surge::before_in_place, now);
  } else if (surge_ == surge::draining &&
             (!was_leaving || status.code != 0 || status.signal != 0)) {
    log(log_level::warn, fmt::format("the old {} has ended ({})", child.name, text(status)));
  }
}

void supervision::continue_surge(time_point now) {
  if (surge_ == surge::starting) {
    const auto reason = find_disagreement(siblings_, nullptr);
    if (!settings_.has_spare_ports && siblings_.front().state == phase::up) {
      end_siblings(surge::before_in_place, now);
    } else if (reason.empty()) {
      log(log_level::info, "all replacements are up: the old nodes drain");
      nodes_.swap(siblings_);
      end_siblings(surge::draining, now);
    } else if (now >= roll_until_) {
      stop_roll("the replacement of " + reason);
      end_siblings(surge::stopped, now);
    }
  }
  if (surge_ == surge::starting || std::ranges::any_of(siblings_, &supervised_node::runs)) return;
  const surge finished_step = std::exchange(surge_, surge::none);
  if (finished_step == surge::draining) return end_roll(now);
  if (finished_step == surge::before_in_place) return begin_in_place(now);
  if (std::exchange(roll_again_, false)) begin_checks(now);
}

// -- in place -------------------------------------------------------------------------------------

void supervision::begin_in_place(time_point now) {
  log(log_level::info, "the nodes are replaced, one by one");
  for (supervised_node& child : nodes_) child.is_replaced = false;
  rolling_index_ = next_to_replace();
  roll_until_ = now + settings_.start_time;
}

std::optional<std::size_t> supervision::next_to_replace() const {
  auto next = std::ranges::find_if(
      nodes_, [](const auto& child) { return !child.is_replaced && !child.runs(); });
  if (next == nodes_.end()) next = std::ranges::find(nodes_, false, &supervised_node::is_replaced);
  return next == nodes_.end() ? std::nullopt : std::optional(index_of(*next));
}

// Advances a roll in place. The next node is replaced only when all nodes agree about the cluster.
void supervision::continue_roll(time_point now) {
  while (rolling_index_) {
    if (!nodes_[*rolling_index_].is_replaced)
      rolling_index_ = next_to_replace();  // A node may have been given up meanwhile.
    supervised_node& next = nodes_[*rolling_index_];
    // A node that does not run cannot agree with the cluster, so the check leaves it out.
    const auto reason =
        find_disagreement(nodes_, !next.is_replaced && !next.runs() ? &next : nullptr);
    if (!reason.empty()) {
      if (now >= roll_until_) stop_roll(reason);
      return;
    }
    roll_until_ = now + settings_.leave_time + settings_.start_time;
    if (!std::exchange(next.is_replaced, true)) {
      if (next.runs()) {
        terminate(next, now);
        output_.releases_port =
            has_other_hosts_ && !std::ranges::contains(nodes_, phase::up, &node::state);
      } else {
        start(next, now);
      }
      return;
    }
    rolling_index_ = next_to_replace();
    if (!rolling_index_) end_roll(now);
  }
}

}  // namespace gossamer::supervisor
