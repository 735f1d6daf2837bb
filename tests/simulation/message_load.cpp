#include "tests/simulation/message_load.hpp"

#include <algorithm>
#include <charconv>
#include <fmt/format.h>
#include <utility>

namespace gossamer::simulation {

using namespace gossamer::cluster;

namespace {

constexpr std::size_t largest_broadcast = 200;

std::int64_t number_in(std::string_view text) {
  std::int64_t number = -1;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

std::uint64_t count_of(const node_id& id) {
  return id.low >> 1U;
}

}  // namespace

// -- received messages ----------------------------------------------------------------------------

void message_load::heard(exchange_effects::delivery d) {
  hear(d.from, d.content);
  give_to_lanes(d);
}

/// Each lane handles its messages after a while. A held lane handles none until it is released, and
/// must leave space for the others.
void message_load::give_to_lanes(const exchange_effects::delivery& d) {
  const time_point now = node_.now();
  const bool data = std::holds_alternative<broadcast>(d.content);
  const lane_set to = 1 + node_.random().below((1U << lanes) - 1);
  auto& talk = node_.exchange();
  const auto* before = node_.exchange().incoming(d.from);
  for (std::size_t i = 0; i < lanes; ++i) {
    const bool had_none = before == nullptr || before->held_bytes(static_cast<lane_index>(i)) == 0;
    if (had_none) from_[d.from].waits_since[i] = now;
  }
  const lane_set allowed =
      talk.assign(d.from, d.place, to, data ? priority::data : priority::control, now);
  if (!data && allowed != to) wrong_("drops a control message for a lane");
  const auto* in = node_.exchange().incoming(d.from);
  for (std::size_t i = 0; i < lanes; ++i) {
    const auto lane = static_cast<lane_index>(i);
    if ((allowed & set_of(lane)) == 0) continue;
    const auto& link = node_.options().link;
    const time_point still_from = std::max(held_from_[i] + work_max_, from_[d.from].waits_since[i]);
    const bool stands_still = now >= still_from + link.lane_timeout && now < held_until_[i];
    const std::size_t held_max = link.window_bytes / 2 + largest_broadcast;
    if (data && stands_still && in != nullptr && in->held_bytes(lane) > held_max) {
      wrong_("lets a lane that stands still use more than half of a window");
    }
    const auto slow = work_max_ / 1000 * static_cast<int>(node_.random().below(1000));
    const time_point done_at = std::max(now + slow, held_until_[i]);
    if (done_at > now) {
      jobs_.push_back({done_at, d.from, d.place, lane});
    } else {
      talk.consumed(d.from, d.place, now, set_of(lane));
    }
  }
}

void message_load::hold_a_lane() {
  const std::size_t lane = node_.random().below(lanes);
  held_from_[lane] = node_.now();
  held_until_[lane] = node_.now() + milliseconds(node_.random().below(3000));
}

void message_load::hear(const node_id& from, const message& m) {
  if (const auto* b = std::get_if<broadcast>(&m)) {
    heard_broadcast(from, *b);
  } else if (const auto* j = std::get_if<sockets_join>(&m)) {
    heard_number(from, number_in(j->rooms.at(0)));
    from_[from].inside = true;
    from_[from].gap = false;
  } else if (const auto* l = std::get_if<sockets_leave>(&m)) {
    heard_number(from, number_in(l->rooms.at(0)));
    from_[from].inside = false;
    from_[from].gap = from_[from].may_repeat;
  } else if (const auto* c = std::get_if<count_sockets>(&m)) {
    heard_question(from, *c);
  } else if (const auto* a = std::get_if<broadcast_ack>(&m)) {
    heard_number(from, number_in(a->image.nsp));
    asked_acks(from, *a);
  } else if (const auto* e = std::get_if<server_emit>(&m)) {
    heard_number(from, number_in(e->image.nsp));
  }
}

void message_load::heard_question(const node_id& from, const count_sockets& m) {
  heard_number(from, number_in(m.nsp));
  const std::uint64_t mood = node_.random().below(40);
  if (mood == 0) return;  // this node never answers
  const socket_count count{m.request, count_of(node_.self())};
  answer(from, count);
  if (mood == 1) answer(from, count);
}

/// Invariants 1, 2 and 4.
void message_load::heard_number(const node_id& from, std::int64_t number) {
  if (const auto wrong = ledger_.heard(from, node_.self(), number); !wrong.empty()) wrong_(wrong);
}

/// Invariant 3: after a leave the room is empty, and after a join it is not.
void message_load::heard_broadcast(const node_id& from, const broadcast& m) {
  ++broadcasts_heard_;
  heard_number(from, number_in(m.image.json.view().substr(5)));
  from_peer& f = from_[from];
  f.may_repeat = false;
  const std::string& room = m.to.rooms.at(0);
  if (room != "inside" && room != "outside") return;
  if ((room == "inside") != f.inside && !f.gap) {
    wrong_(fmt::format("a broadcast of {:04x} overtook a join or leave", from.low & 0xffffU));
  }
}

void message_load::asked_acks(const node_id& from, const broadcast_ack& m) {
  for (int i = 0; i < sockets_of_a_node; ++i) {
    if (node_.random().below(60) == 0) continue;  // this client never answers
    message what = ack_answer{m.request, socket_at(i), bytes("[1]"), {}};
    if (node_.random().below(5) == 0) what = ack_left{m.request, socket_at(i)};
    late_.push_back({node_.now() + milliseconds(node_.random().below(300)), from, std::move(what)});
    if (node_.random().below(10) == 0) late_.push_back(late_.back());  // and this one twice
  }
  answer(from, ack_expect{m.request, sockets_of_a_node});
}

void message_load::answer_late() {
  std::erase_if(late_, [this](const late_answer& one) {
    if (one.when <= node_.now()) answer(one.to, one.what);
    return one.when <= node_.now();
  });
}

template <class Outcome>
void message_load::check_asked(const Outcome& r, const asked& a,
                               const std::vector<member>& missing) {
  for (const member& m : r.gone) {
    if (!a.left.contains(m.id) && !node_.was_refused_by(m.id))
      wrong_("reports a member as gone that is not: " + m.name);
  }
  const auto is_silent = [&a](const member& m) { return a.silent.contains(m.id); };
  if (r.timed_out != (node_.now() >= a.deadline) && r.timed_out) wrong_("a request ends too early");
  if (r.timed_out && std::ranges::all_of(missing, is_silent))
    wrong_("a request waits although no answer can come");
  if (r.complete != missing.empty()) wrong_("a request is complete without an answer");
}

void message_load::ended(const request_outcome& r) {
  const auto at = open_.find(r.id);
  if (at == open_.end()) return wrong_("a request ends twice");
  check_asked(r, at->second, r.missing);
  for (const auto& answer : r.answers) {
    const auto* count = std::get_if<socket_count>(&answer.parts.at(0));
    if (answer.parts.size() != 1 || count == nullptr || count->count != count_of(answer.from.id)) {
      wrong_("a request has the wrong answer from " + answer.from.name);
    }
  }
  if (r.answers.size() + r.missing.size() + r.gone.size() != at->second.members.size()) {
    wrong_("a request loses a member");
  }
  open_.erase(at);
}

void message_load::ended(const ack_outcome& r) {
  const auto at = open_.find(r.id);
  if (at == open_.end()) return wrong_("acks end twice");
  std::vector<member> missing;
  for (const auto& m : r.missing) missing.push_back(m.node);
  check_asked(r, at->second, missing);
  std::set<socket_id> once;
  for (const auto& answer : r.answers) {
    if (!once.insert(answer.socket).second) wrong_("an ack counts twice");
  }
  const std::size_t sockets = r.answers.size() + r.left_count;
  const std::size_t nodes = at->second.members.size();
  if (sockets > nodes * sockets_of_a_node) wrong_("more sockets answered than were asked");
  if (r.complete && sockets < (nodes - r.gone.size()) * sockets_of_a_node) {
    wrong_("acks are complete without an answer");
  }
  open_.erase(at);
}

}  // namespace gossamer::simulation
