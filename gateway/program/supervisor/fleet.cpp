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
    "server(how), then "
    "listen(where)?";

std::string why_unready(const std::string& obstacle) {
  return obstacle.empty() ? std::string(hint) : "It says: " + obstacle;
}

/// Reads numbers with blanks between them. What is missing stays as it is.
void read_numbers(std::string_view text, std::initializer_list<std::size_t*> to) {
  const char* at = text.data();
  const char* const end = at + text.size();
  for (std::size_t* const number : to) {
    while (at != end && *at == ' ') ++at;
    at = std::from_chars(at, end, *number).ptr;
  }
}

}  // namespace

std::string rough(duration time) {
  return gossamer::node::rough_time(std::chrono::duration_cast<seconds>(time));
}

std::string_view text(phase of) {
  switch (of) {
    case phase::starting: return "starting";
    case phase::up: return "up";
    case phase::leaving: return "leaving";
    case phase::waiting: return "waiting";
    case phase::given_up: return "given up";
    case phase::ended: break;
  }
  return "ended";
}

std::string text(const exit_status& how) {
  if (how.signal == 0) return fmt::format("exit code {}", how.code);
  return fmt::format("signal {}, {}", how.signal, ::strsignal(how.signal));
}

supervision::supervision(settings how) : settings_(std::move(how)) {
  nodes_.resize(settings_.names.size());
  others_.resize(nodes_.size());
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    nodes_[i].name = others_[i].name = settings_.names[i];
    nodes_[i].process = i;
    others_[i].process = nodes_.size() + i;
  }
}

supervision::supervised_node& supervision::process(std::size_t number) {
  const std::size_t node = number % nodes_.size();
  return nodes_[node].process == number ? nodes_[node] : others_[node];
}

bool supervision::is_other(const supervised_node& which) const {
  return &which == &others_[index_of(which)];
}

std::vector<node> supervision::nodes() const {
  return {nodes_.begin(), nodes_.end()};
}

// -- what happens ---------------------------------------------------------------------------------

command_list supervision::begin(time_point now) {
  for (supervised_node& each : nodes_) start(each, now);
  return finish(now);
}

command_list supervision::heard(std::size_t number, std::string_view notice, time_point now) {
  supervised_node& from = process(number);
  while (!notice.empty()) {
    const auto end = std::min(notice.find('\n'), notice.size());
    const auto one = notice.substr(0, end);
    notice.remove_prefix(std::min(end + 1, notice.size()));
    constexpr std::string_view numbers = "X_GOSSAMER=";
    constexpr std::string_view extension = "EXTEND_TIMEOUT_USEC=";
    if (one.starts_with(numbers)) {
      read_numbers(one.substr(numbers.size()), {&from.clients, &from.rooms, &from.members});
    } else if (one.starts_with("STATUS=")) {
      constexpr std::string_view mark = "; not ready: ";
      const auto at = one.find(mark);
      from.obstacle = at == std::string_view::npos ? "" : one.substr(at + mark.size());
    } else if (one.starts_with(extension) && from.state == phase::starting) {
      extend_start(from, one.substr(extension.size()), now);
    } else if (one == "X_GOSSAMER_LOST=1") {
      from.has_lost_copies = true;
    } else if (one == "WATCHDOG=1") {  // a node with a hanging lane still sends the rest
      from.heard_at = now;
    } else if (one == "READY=1" && from.state == phase::starting) {
      ready(from, now);
    } else if (one == "STOPPING=1" && from.state == phase::up) {
      change(from, phase::leaving, now);  // somebody else has told it to
      from.act_at = now + settings_.leave_time;
    }
  }
  return finish(now);
}

command_list supervision::ended(std::size_t number, const exit_status& how, time_point now) {
  supervised_node& which = process(number);
  const bool was_told = which.state == phase::leaving;
  const bool is_replaced = rolling_ == index_of(which) && was_told;
  if (std::exchange(which.has_lost_copies, false)) note_loss(which);
  change(which, phase::ended, now);
  if (stopping_) {
    if (how.code != 0 || how.signal != 0) {
      say(log_level::warn, fmt::format("{} has ended ({})", which.name, text(how)));
    }
  } else if (is_other(which)) {
    other_ended(which, was_told, how, now);
  } else if (is_replaced) {
    start(which, now);
  } else if (!was_whole_) {
    const bool is_cause_known = how.signal != 0 || how.code == exit_status::bad_configuration;
    fail(fmt::format("{} ended before all nodes were ready ({}). {}", which.name, text(how),
                     is_cause_known ? "" : hint),
         now);
  } else {
    died(which, how, now);
  }
  return finish(now);
}

command_list supervision::roll(time_point now) {
  if (stopping_) return finish(now);
  if (!was_whole_) {
    say(log_level::warn, "no roll: the nodes are still starting");
  } else if (is_rolling()) {
    roll_again_ = true;
  } else {
    begin_health_check(now);
  }
  return finish(now);
}

command_list supervision::stop(time_point now) {
  if (stopping_) {
    // `timeout` and others send one signal to the process and one to its group.
    if (now - stop_began_ < same_signal) return finish(now);
    say(log_level::warn, "the nodes that are left are killed, after a second signal");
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
  if (surge_ != surge::none) continue_surge(now);  // its deadline comes before those of its nodes
  for (std::size_t i = 0; i < 2 * nodes_.size(); ++i) check(process(i), now);
  return finish(now);
}

// -- one node -------------------------------------------------------------------------------------

void supervision::change(supervised_node& of, phase to, time_point now) {
  of.state = to;
  of.since = now;
  of.act_at = of.warn_at = time_point::max();
}

void supervision::start(supervised_node& which, time_point now) {
  change(which, phase::starting, now);
  which.warn_at = now + slow_start;
  which.act_at = now + settings_.start_time;
  which.clients = which.rooms = which.members = 0;
  which.obstacle.clear();
  which.restarts = which.starts++;
  const supervised_node& sibling = (is_other(which) ? nodes_ : others_)[index_of(which)];
  out_.commands.push_back({command::kind::start, which.process, sibling.runs()});
}

void supervision::terminate(supervised_node& which, time_point now) {
  change(which, phase::leaving, now);
  which.act_at = now + settings_.leave_time;
  out_.commands.push_back({command::kind::terminate, which.process});
}

void supervision::kill(supervised_node& which) {
  which.act_at = time_point::max();
  out_.commands.push_back({command::kind::kill, which.process});
}

void supervision::ready(supervised_node& which, time_point now) {
  change(which, phase::up, now);
  which.heard_at = now;
  which.pause = first_pause;
  which.has_hung = false;
  say(log_level::info, (is_other(which) ? "the replacement of " : "") + which.name + " is up");
  const auto is_up = [](const supervised_node& each) { return each.state == phase::up; };
  if (!was_whole_ && std::all_of(nodes_.begin(), nodes_.end(), is_up)) was_whole_ = true;
}

void supervision::extend_start(supervised_node& which, std::string_view microseconds,
                               time_point now) {
  constexpr std::size_t hour = 3'600'000'000;
  std::size_t count = 0;
  read_numbers(microseconds, {&count});
  const time_point until = now + std::chrono::microseconds(std::min(count, hour));
  which.act_at = std::max(which.act_at, until);
  roll_until_ = std::max(roll_until_, until);
}

void supervision::note_loss(const supervised_node& which) {
  has_lost_copies_ |= stopping_;
  if (!rolling_ && surge_ != surge::draining) return;
  stop_roll(which.name + " has lost last copies in its stop");
  if (surge_ == surge::draining) surge_ = surge::stopped;
}

void supervision::died(supervised_node& which, const exit_status& how, time_point now) {
  say(log_level::warn, fmt::format("{} has ended ({})", which.name, text(how)));
  if (rolling_ == index_of(which)) stop_roll(which.name + " does not come back");
  auto& deaths = which.deaths;
  deaths.push_back(now);
  while (now - deaths.front() > deaths_count_for) deaths.pop_front();
  if (deaths.size() >= deaths_max) {
    change(which, phase::given_up, now);
    say(log_level::error,
        fmt::format("{} has ended {} times in a minute, at last with {}: it is not started again "
                    "before a roll",
                    which.name, deaths.size(), text(how)));
    return;
  }
  change(which, phase::waiting, now);
  which.act_at = now + which.pause;
  which.pause = std::min(2 * which.pause, longest_pause);
}

void supervision::check(supervised_node& which, time_point now) {
  const bool is_due = which.act_at <= now;
  const time_point silent_since =
      std::max(which.heard_at, checks_health_ ? roll_began_ : time_point{});
  if (which.state == phase::waiting && is_due) {
    start(which, now);
  } else if (which.state == phase::leaving && is_due) {
    say(log_level::warn, fmt::format("{} has not ended after {}: it is killed", which.name,
                                     rough(settings_.leave_time)));
    kill(which);
  } else if (which.state == phase::starting && is_due) {
    const auto why = fmt::format("{} is not ready after {}. {}", which.name,
                                 rough(settings_.start_time), why_unready(which.obstacle));
    if (!was_whole_) return fail(why, now);
    say(log_level::error, why);
    kill(which);
  } else if (which.state == phase::starting && which.warn_at <= now) {
    which.warn_at = time_point::max();
    say(log_level::warn, fmt::format("{} has not said yet that it is ready. {}", which.name,
                                     why_unready(which.obstacle)));
  } else if (which.state == phase::up && settings_.watchdog != duration::zero() &&
             now - silent_since >= watchdog()) {
    say(log_level::error, fmt::format("{} hangs: it has sent no heartbeat for {}. It is killed",
                                      which.name, rough(now - which.heard_at)));
    which.heard_at = now;  // said once
    which.has_hung = true;
    kill(which);
  }
}

// -- all nodes ------------------------------------------------------------------------------------

void supervision::fail(std::string why, time_point now) {
  say(log_level::error, std::move(why));
  failed_ = true;
  end_all(now);
}

void supervision::end_all(time_point now) {
  stopping_ = true;
  checks_health_ = false;
  rolling_.reset();
  surge_ = surge::none;
  for (std::size_t i = 0; i < 2 * nodes_.size(); ++i) {
    supervised_node& each = process(i);
    if (each.state == phase::leaving) continue;  // a second SIGTERM would end it at once
    if (each.runs()) {
      terminate(each, now);
    } else {
      change(each, phase::ended, now);
    }
  }
}

command_list supervision::finish(time_point now) {
  if (checks_health_) check_health(now);
  if (surge_ != surge::none) continue_surge(now);
  if (rolling_) continue_roll(now);
  const auto is_left = [](const supervised_node& each) { return each.runs(); };
  const auto is_given_up = [](const supervised_node& each) {
    return each.state == phase::given_up;
  };
  const bool any_runs =
      std::ranges::any_of(nodes_, is_left) || std::ranges::any_of(others_, is_left);
  if (stopping_ && !any_runs) {
    out_.exit_code = failed_ ? 1 : has_lost_copies_ ? exit_status::lost_copies : 0;
  } else if (!any_runs && std::all_of(nodes_.begin(), nodes_.end(), is_given_up)) {
    out_.exit_code = 1;
  }
  for (std::size_t i = 0; i < 2 * nodes_.size(); ++i) {
    out_.wake = std::min({out_.wake, process(i).act_at, process(i).warn_at});
  }
  if (rolling_ || surge_ == surge::starting) out_.wake = std::min(out_.wake, roll_until_);
  if (settings_.watchdog != duration::zero()) {
    out_.wake = std::min(out_.wake, now + watchdog() / 4);
  }
  return std::exchange(out_, {});
}

// -- rolls ----------------------------------------------------------------------------------------

// How a supervision replaces its nodes.

duration supervision::watchdog() const {
  return checks_health_ ? std::min(settings_.watchdog, watchdog_before_roll) : settings_.watchdog;
}

void supervision::begin_health_check(time_point now) {
  checks_health_ = true;
  roll_began_ = last_tick_ = now;
  check_health(now);
}

void supervision::check_health(time_point now) {
  const auto is_awaited = [this](const supervised_node& one) {
    if (one.has_hung) return one.state != phase::given_up;
    return one.state == phase::up && one.heard_at < roll_began_;
  };
  const bool may_wait =
      settings_.watchdog != duration::zero() && now < roll_began_ + settings_.start_time;
  if (may_wait && std::ranges::any_of(nodes_, is_awaited)) return;
  checks_health_ = false;
  begin_roll(now);
}

void supervision::begin_roll(time_point now) {
  roll_began_ = now;
  // No other member has to reach such a trial, so it needs no port that a firewall passes.
  const bool is_trial = settings_.may_run_beside && has_only_node_up() && nodes_[0].members <= 1;
  if (!settings_.has_spare_ports && !is_trial) return begin_in_place(now);
  say(log_level::info, settings_.has_spare_ports ? "replacements start beside the nodes"
                                                 : "the program is tried beside the only node");
  surge_ = surge::starting;
  roll_until_ = now + settings_.start_time;
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    others_[i].starts = nodes_[i].starts;
    others_[i].deaths.clear();
    others_[i].replaced = true;
    start(others_[i], now);
  }
}

void supervision::end_roll(time_point now) {
  rolling_.reset();
  surge_ = surge::none;
  if (std::exchange(roll_again_, false)) return begin_health_check(now);
  say(log_level::info, fmt::format("all nodes were replaced in {}", rough(now - roll_began_)));
}

void supervision::stop_roll(const std::string& why) {
  rolling_.reset();
  roll_again_ = false;
  say(log_level::error, fmt::format("the roll stops: {}. The other nodes stay as they are", why));
}

std::string supervision::discord(const std::vector<supervised_node>& of,
                                 const supervised_node* left_out) const {
  const auto up =
      static_cast<std::size_t>(std::ranges::count(nodes_, phase::up, &supervised_node::state) +
                               std::ranges::count(others_, phase::up, &supervised_node::state));
  const supervised_node* first = nullptr;
  for (const supervised_node& each : of) {
    if (&each == left_out || (each.state == phase::given_up && !each.replaced)) continue;
    if (each.state != phase::up) return fmt::format("{} is {}", each.name, text(each.state));
    if (first == nullptr) first = &each;
    // Programs without a cluster see no members.
    if (each.members != 0 && each.members < up) {
      return fmt::format("{} sees {} of {} nodes", each.name, each.members, up);
    }
    if (each.members != first->members) {
      return fmt::format("{} sees {} members and {} sees {}", first->name, first->members,
                         each.name, each.members);
    }
  }
  return {};
}

// -- replacements first ---------------------------------------------------------------------------

void supervision::end_others(surge next, time_point now) {
  surge_ = next;
  for (supervised_node& each : others_) {
    if (!each.runs()) {
      change(each, phase::ended, now);
    } else if (each.state != phase::leaving) {
      terminate(each, now);
    }
  }
}

void supervision::other_ended(supervised_node& which, bool was_told, const exit_status& how,
                              time_point now) {
  const bool is_hopeless =
      how.code == exit_status::bad_configuration || how.code == exit_status::cannot_run;
  if (surge_ == surge::starting && is_hopeless) {
    stop_roll(fmt::format("the replacement of {} cannot start ({})", which.name, text(how)));
    end_others(surge::stopped, now);
  } else if (surge_ == surge::starting && has_only_node_up()) {
    stop_roll(
        fmt::format("the replacement of {}, the only node, has ended ({}). If its program cannot "
                    "run beside the old one, restart with --roll-in-place",
                    which.name, text(how)));
    end_others(surge::stopped, now);
  } else if (surge_ == surge::starting) {
    say(log_level::warn,
        fmt::format("the replacement of {} has ended ({}). Its program may be unable to run beside "
                    "the old one, so the roll is done in place",
                    which.name, text(how)));
    end_others(surge::before_in_place, now);
  } else if (surge_ == surge::draining && (!was_told || how.code != 0 || how.signal != 0)) {
    say(log_level::warn, fmt::format("the old {} has ended ({})", which.name, text(how)));
  }
}

void supervision::continue_surge(time_point now) {
  if (surge_ == surge::starting) {
    const auto why = discord(others_, nullptr);
    if (!settings_.has_spare_ports && others_.front().state == phase::up) {
      end_others(surge::before_in_place, now);
    } else if (why.empty()) {
      say(log_level::info, "all replacements are up: the old nodes drain");
      nodes_.swap(others_);
      end_others(surge::draining, now);
    } else if (now >= roll_until_) {
      stop_roll("the replacement of " + why);
      end_others(surge::stopped, now);
    }
  }
  if (surge_ == surge::starting || std::ranges::any_of(others_, &supervised_node::runs)) return;
  const surge ended = std::exchange(surge_, surge::none);
  if (ended == surge::draining) return end_roll(now);
  if (ended == surge::before_in_place) return begin_in_place(now);
  if (std::exchange(roll_again_, false)) begin_health_check(now);
}

// -- in place -------------------------------------------------------------------------------------

void supervision::begin_in_place(time_point now) {
  say(log_level::info, "the nodes are replaced, one by one");
  for (supervised_node& each : nodes_) each.replaced = false;
  rolling_ = next_to_replace();
  roll_until_ = now + settings_.start_time;
}

std::optional<std::size_t> supervision::next_to_replace() const {
  auto next =
      std::ranges::find_if(nodes_, [](const auto& one) { return !one.replaced && !one.runs(); });
  if (next == nodes_.end()) next = std::ranges::find(nodes_, false, &supervised_node::replaced);
  return next == nodes_.end() ? std::nullopt : std::optional(index_of(*next));
}

void supervision::continue_roll(time_point now) {
  while (rolling_) {
    if (!nodes_[*rolling_].replaced) rolling_ = next_to_replace();  // one may have been given up
    supervised_node& next = nodes_[*rolling_];
    // A node that does not run needs nobody's consent to be started.
    const auto why = discord(nodes_, !next.replaced && !next.runs() ? &next : nullptr);
    if (!why.empty()) {
      if (now >= roll_until_) stop_roll(why);
      return;
    }
    roll_until_ = now + settings_.leave_time + settings_.start_time;
    if (!std::exchange(next.replaced, true)) {
      return next.runs() ? terminate(next, now) : start(next, now);
    }
    rolling_ = next_to_replace();
    if (!rolling_) end_roll(now);
  }
}

}  // namespace gossamer::supervisor
