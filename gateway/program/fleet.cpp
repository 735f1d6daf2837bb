#include "gateway/program/fleet.hpp"

#include "runtime/node/membership_news.hpp"

#include <algorithm>
#include <charconv>
#include <cstring>
#include <fmt/format.h>
#include <utility>

namespace gossamer::fleet {
namespace {

constexpr duration deaths_count_for = std::chrono::minutes(1);
constexpr duration same_signal = milliseconds(200);

std::string rough(duration time) {
  return links::rough_time(std::chrono::duration_cast<seconds>(time));
}

// The most frequent reason for a node that does not become ready.
constexpr std::string_view question =
    "If it is your own program: does it call gossamer::launched(how, where), then make "
    "server(how), then "
    "listen(where)?";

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

std::string text(const ending& how) {
  if (how.signal == 0) return fmt::format("exit code {}", how.code);
  return fmt::format("signal {}, {}", how.signal, ::strsignal(how.signal));
}

supervision::supervision(settings how) : settings_(std::move(how)) {
  nodes_.resize(settings_.names.size());
  for (std::size_t i = 0; i < nodes_.size(); ++i) nodes_[i].name = settings_.names[i];
}

std::vector<node> supervision::nodes() const {
  return {nodes_.begin(), nodes_.end()};
}

// -- what happens ---------------------------------------------------------------------------------

orders supervision::begin(time_point now) {
  for (watched& each : nodes_) start(each, now);
  return finish(now);
}

orders supervision::heard(std::size_t node, std::string_view notice, time_point now) {
  watched& from = nodes_[node];
  while (!notice.empty()) {
    const auto end = std::min(notice.find('\n'), notice.size());
    const auto one = notice.substr(0, end);
    notice.remove_prefix(std::min(end + 1, notice.size()));
    constexpr std::string_view numbers = "X_GOSSAMER=";
    if (one.starts_with(numbers)) {
      read_numbers(one.substr(numbers.size()), {&from.clients, &from.rooms, &from.members});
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

orders supervision::ended(std::size_t node, const ending& how, time_point now) {
  watched& which = nodes_[node];
  const bool is_replaced = rolling_ == node && which.state == phase::leaving;
  change(which, phase::ended, now);
  if (stopping_) {
    if (how.code != 0 || how.signal != 0) {
      say(log_level::warn, fmt::format("{} has ended ({})", which.name, text(how)));
    }
  } else if (is_replaced) {
    start(which, now);
  } else if (!was_whole_) {
    fail(fmt::format("{} ended before all nodes were ready ({}). {}", which.name, text(how),
                     how.signal == 0 ? question : ""),
         now);
  } else {
    died(which, how, now);
  }
  return finish(now);
}

orders supervision::roll(time_point now) {
  if (stopping_) return finish(now);
  if (!was_whole_) {
    say(log_level::warn, "no roll: the nodes are still starting");
  } else if (rolling_) {
    roll_again_ = true;
  } else {
    begin_roll(now);
  }
  return finish(now);
}

void supervision::begin_roll(time_point now) {
  say(log_level::info, "the nodes are replaced, one by one");
  for (watched& each : nodes_) each.replaced = false;
  rolling_ = 0;
  roll_began_ = now;
  roll_until_ = now + settings_.start_time;
}

orders supervision::stop(time_point now) {
  if (stopping_) {
    // `timeout` and others send one signal to the process and one to its group.
    if (now - stop_began_ < same_signal) return finish(now);
    say(log_level::warn, "the nodes that are left are killed, after a second signal");
    for (watched& each : nodes_) {
      if (each.runs()) kill(each);
    }
  } else {
    stop_began_ = now;
    end_all(now);
  }
  return finish(now);
}

orders supervision::tick(time_point now) {
  // After a pause of this process, the nodes may have been paused too.
  if (now - last_tick_ > settings_.watchdog / 2) {
    for (watched& each : nodes_) each.heard_at = now;
  }
  last_tick_ = now;
  for (watched& each : nodes_) check(each, now);
  return finish(now);
}

// -- one node -------------------------------------------------------------------------------------

void supervision::change(watched& of, phase to, time_point now) {
  of.state = to;
  of.since = now;
  of.act_at = of.warn_at = time_point::max();
}

void supervision::start(watched& which, time_point now) {
  change(which, phase::starting, now);
  which.warn_at = now + slow_start;
  which.act_at = now + settings_.start_time;
  which.clients = which.rooms = which.members = 0;
  which.restarts = which.starts++;
  out_.todo.push_back({order::kind::start, index_of(which)});
}

void supervision::terminate(watched& which, time_point now) {
  change(which, phase::leaving, now);
  which.act_at = now + settings_.leave_time;
  out_.todo.push_back({order::kind::terminate, index_of(which)});
}

void supervision::kill(watched& which) {
  which.act_at = time_point::max();
  out_.todo.push_back({order::kind::kill, index_of(which)});
}

void supervision::ready(watched& which, time_point now) {
  change(which, phase::up, now);
  which.heard_at = now;
  which.pause = first_pause;
  say(log_level::info, which.name + " is up");
  const auto is_up = [](const watched& each) { return each.state == phase::up; };
  if (!was_whole_ && std::all_of(nodes_.begin(), nodes_.end(), is_up)) was_whole_ = true;
}

void supervision::died(watched& which, const ending& how, time_point now) {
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

void supervision::check(watched& which, time_point now) {
  const bool is_due = which.act_at <= now;
  if (which.state == phase::waiting && is_due) {
    start(which, now);
  } else if (which.state == phase::leaving && is_due) {
    say(log_level::warn, fmt::format("{} has not ended after {}: it is killed", which.name,
                                     rough(settings_.leave_time)));
    kill(which);
  } else if (which.state == phase::starting && is_due) {
    const auto why = fmt::format("{} is not ready after {}. {}", which.name,
                                 rough(settings_.start_time), question);
    if (!was_whole_) return fail(why, now);
    say(log_level::error, why);
    kill(which);
  } else if (which.state == phase::starting && which.warn_at <= now) {
    which.warn_at = time_point::max();
    say(log_level::warn,
        fmt::format("{} has not said yet that it is ready. {}", which.name, question));
  } else if (which.state == phase::up && settings_.watchdog != duration::zero() &&
             now - which.heard_at >= settings_.watchdog) {
    say(log_level::error, fmt::format("{} hangs: it has sent no heartbeat for {}. It is killed",
                                      which.name, rough(now - which.heard_at)));
    which.heard_at = now;  // said once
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
  rolling_.reset();
  for (watched& each : nodes_) {
    if (each.state == phase::leaving) continue;  // a second SIGTERM would end it at once
    if (each.runs()) {
      terminate(each, now);
    } else {
      change(each, phase::ended, now);
    }
  }
}

std::string supervision::discord(const watched* left_out) const {
  const watched* first = nullptr;
  std::size_t up = 0;
  for (const watched& each : nodes_) up += each.state == phase::up ? 1 : 0;
  for (const watched& each : nodes_) {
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

void supervision::continue_roll(time_point now) {
  watched& next = nodes_[*rolling_];
  // A node that does not run needs nobody's consent to be started.
  const auto why = discord(!next.replaced && !next.runs() ? &next : nullptr);
  if (!why.empty()) {
    if (now >= roll_until_) stop_roll(why);
    return;
  }
  roll_until_ = now + settings_.leave_time + settings_.start_time;
  if (!std::exchange(next.replaced, true))
    return next.runs() ? terminate(next, now) : start(next, now);
  if (++*rolling_ != nodes_.size()) return continue_roll(now);
  rolling_.reset();
  if (std::exchange(roll_again_, false)) {
    begin_roll(now);
    return continue_roll(now);
  }
  say(log_level::info, fmt::format("all nodes were replaced in {}", rough(now - roll_began_)));
}

void supervision::stop_roll(const std::string& why) {
  rolling_.reset();
  roll_again_ = false;
  say(log_level::error, fmt::format("the roll stops: {}. The other nodes stay as they are", why));
}

orders supervision::finish(time_point now) {
  if (rolling_) continue_roll(now);
  const auto is_left = [](const watched& each) { return each.runs(); };
  const auto is_given_up = [](const watched& each) { return each.state == phase::given_up; };
  if (stopping_ && std::none_of(nodes_.begin(), nodes_.end(), is_left)) {
    out_.exit_code = failed_ ? 1 : 0;
  } else if (std::all_of(nodes_.begin(), nodes_.end(), is_given_up)) {
    out_.exit_code = 1;
  }
  for (const watched& each : nodes_) out_.wake = std::min({out_.wake, each.act_at, each.warn_at});
  if (rolling_) out_.wake = std::min(out_.wake, roll_until_);
  if (settings_.watchdog != duration::zero()) {
    out_.wake = std::min(out_.wake, now + settings_.watchdog / 4);
  }
  return std::exchange(out_, {});
}

}  // namespace gossamer::fleet
