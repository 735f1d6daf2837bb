// The load of messages: what a simulated node sends and requests, and its checks.
#include "tests/simulation/message_load.hpp"

#include <algorithm>
#include <fmt/format.h>

namespace gossamer::simulation {

using namespace gossamer::cluster;

namespace {

/// Digests and similar messages continue when everything else is silent. They may be in flight for
/// this long, because only the next heartbeat asks for their credit. An idle link need not ask.
constexpr duration murmur = cluster::link_settings().heartbeat_interval + milliseconds(500);

}  // namespace

socket_id message_load::socket_at(int index) const {
  const std::uint64_t number = node_.boot().boot * 10 + static_cast<std::uint64_t>(index);
  return *socket_id::parse(fmt::format("{:020}", number));
}

void message_load::answer(const node_id& to, const message& m) {
  (void)node_.exchange().send(to, m, priority::control, node_.now());
}

void message_load::send_numbered(const std::vector<node_id>& to, const message& m, priority how) {
  for (const auto& [id, why] : node_.exchange().send(to, m, how, node_.now())) {
    if (why != errc::dropped) wrong_("cannot send to a member: " + why.message());
  }
  if (how == priority::optional) return;
  for (const node_id& id : to) ledger_.owe(node_.self(), id, {number_ - 1, node_.now()});
}

std::vector<node_id> message_load::publish_numbered(std::optional<std::uint64_t> room,
                                                    const message& m, priority how) {
  const directory::room_key key{room.value_or(0), {}};
  auto to = node_.publish({&key, room ? 1U : 0U}, m, how);
  if (how == priority::optional) return to;
  for (const node_id& id : to) ledger_.owe(node_.self(), id, {number_ - 1, node_.now()});
  published(room, to);
  return to;
}

void message_load::work() {
  const std::uint64_t drawn = node_.random().below(12);
  if (drawn == 0) return ask_count();
  if (drawn == 1) return ask_acks();
  if (drawn == 2) return move_sockets();
  if (drawn == 3 && node_.random().below(8) == 0) return hold_a_lane();
  for (std::uint64_t burst = node_.random().below(40) == 0 ? 60 : 1; burst > 0; --burst) say();
}

/// This node's sockets on all other nodes join its room, or leave it. A node that misses this order
/// learns of it with the next change.
void message_load::move_sockets() {
  const std::string number = fmt::to_string(next_number());
  inside_ = !inside_;
  message m = sockets_leave{"/", {}, {number}};
  if (inside_) m = sockets_join{"/", {}, {number}};
  publish_numbered({}, m, priority::control);
}

/// Sends a broadcast to this node's room.
void message_load::say() {
  broadcast m{{"/", bytes(fmt::format("[\"n\",{}]", next_number())), {}, false, true},
              {{inside_ ? "inside" : "outside"}, {}},
              {}};
  m.image.is_volatile = node_.random().below(5) == 0;
  publish_numbered({}, m, m.image.is_volatile ? priority::optional : priority::data);
}

message_load::asked message_load::new_request(const std::vector<node_id>& to, duration timeout) {
  asked made{node_.now() + timeout, down_, down_, {}};
  for (const node_id& id : to) {
    made.members.insert(id);
    if (unlinked_.contains(id)) made.silent.insert(id);
    if (!node_.exchange().is_held(id))
      ledger_.owe(node_.self(), id, {number_ - 1, node_.now(), false});
  }
  return made;
}

void message_load::ask_count() {
  const auto to = node_.peers();
  const duration timeout = seconds(3 + node_.random().below(4));
  const count_sockets question{{}, fmt::to_string(next_number()), {}};
  const auto done = [this](const request_outcome& r) { ended(r); };
  const auto id = node_.exchange().request(to, question, timeout, node_.now(), {done});
  if (!id) return wrong_("cannot send a request: " + id.error().message());
  open_[*id] = new_request(to, timeout);
}

void message_load::ask_acks() {
  const auto to = node_.peers();
  broadcast_ack question;
  question.timeout = milliseconds(3000 + node_.random().below(4000));
  question.image = {fmt::to_string(next_number()), bytes("[\"ask\"]"), {}, false, true};
  const auto done = [this](const ack_outcome& r) { ended(r); };
  const auto id = node_.exchange().request_acks(to, question, node_.now(), {done});
  if (!id) return wrong_("cannot ask for acks: " + id.error().message());
  open_[*id] = new_request(to, question.timeout);
}

// -- events ---------------------------------------------------------------------------------------

void message_load::keep_up() {
  std::erase_if(jobs_, [this](const job& j) {
    if (j.done_at > node_.now()) return false;
    node_.exchange().consumed(j.from, j.place, node_.now(), set_of(j.lane));
    return true;
  });
  answer_late();
}

time_point message_load::wake() const {
  time_point first = time_point::max();
  for (const job& j : jobs_) first = std::min(first, j.done_at);
  for (const late_answer& l : late_) first = std::min(first, l.when);
  return first;
}

void message_load::stop_awaiting(const node_id& who, bool has_left) {
  for (auto& [id, a] : open_) {
    if (node_.now() < a.deadline) a.silent.insert(who);
    if (has_left) a.left.insert(who);
  }
}

void message_load::member_changed(const membership::notice& n) {
  using kind = membership::notice_kind;
  const node_id& who = n.subject.id;
  const bool is_down = n.kind == kind::down || n.kind == kind::found_down;
  const bool has_left = n.kind == kind::left || n.kind == kind::replaced;
  if (is_down) down_.insert(who);
  if (has_left || n.kind == kind::up) down_.erase(who);
  if (has_left) from_.erase(who);
  if (!is_down && !has_left) return;
  unlinked_.erase(who);
  stop_awaiting(who, has_left);
}

void message_load::link(const link_notice& n) {
  ledger_.noticed(node_.self(), n, node_.now());
  if (n.kind == link_event::gap) {
    from_[n.peer].gap = true;
    from_[n.peer].may_repeat |= n.cause == gap_cause::overflow || n.cause == gap_cause::partition ||
                                n.cause == gap_cause::unreachable;
  }
  if (n.kind == link_event::hold_ended) down_.erase(n.peer);
  if (n.kind == link_event::restored) unlinked_.erase(n.peer);
  if (n.kind != link_event::missing) return;
  unlinked_.insert(n.peer);
  stop_awaiting(n.peer, false);
}

// -- audits ---------------------------------------------------------------------------------------

void message_load::audit(time_point now) const {
  for (const auto& [id, a] : open_) {
    if (now > a.deadline + seconds(1)) wrong_("a request has not ended");
    if (std::ranges::includes(a.silent, a.members)) wrong_("a request waits for silent nodes only");
  }
  const link_settings& bounds = node_.options().link;
  for (const node_id& id : node_.peers()) {
    const auto* out = node_.exchange().outgoing(id);
    if (out == nullptr) {
      wrong_("has no link to a member");
    } else if (out->queued_bytes() > bounds.queue_bytes_max + 2 * bounds.headroom_bytes) {
      wrong_("a link queues " + std::to_string(out->queued_bytes()) + " bytes, over its limit");
    } else if (out->unconfirmed() != 0 &&
               out->flying_bytes() > std::max(out->window_bytes(), out->last_sent_bytes())) {
      // Only a message that is alone in the window may exceed it. Earlier ones may still be
      // unconfirmed then, because the peer frees their bytes before it confirms them.
      wrong_("a link has sent " + std::to_string(out->flying_bytes()) + " bytes into a window of " +
             std::to_string(out->window_bytes()));
    }
  }
}

void message_load::audit_calm(time_point now) const {
  const cluster::exchange& talk = node_.exchange();
  if (!open_.empty() || talk.requests().size() + talk.acks().size() != 0) {
    wrong_("requests are still open in a calm cluster");
  }
  if (talk.requests().kept_bytes() + talk.acks().kept_bytes() != 0) {
    wrong_("keeps bytes of ended requests");
  }
  if (talk.pressure() > node_.options().link.queue_bytes_max || node_.core().yields() != nullptr) {
    wrong_("has not recovered from a fault of its links");
  }
  for (const node_id& id : node_.peers()) {
    const auto* out = talk.outgoing(id);
    const auto* in = talk.incoming(id);
    if (out == nullptr || in == nullptr) continue;
    if (talk.state_of(id) != link_state::working) wrong_("a link does not work");
    if (const auto lost = ledger_.settled(id, node_.self()); !lost.empty()) wrong_(lost);
    if (node_.murmured(id, now - murmur)) continue;
    if (out->awaits_credit() && out->queued_count() != 0) wrong_("messages still wait");
    if (out->awaits_credit() && out->flying_bytes() != 0) wrong_("messages were never settled");
    if (in->outstanding_bytes() != 0) wrong_("messages are never consumed");
  }
}

}  // namespace gossamer::simulation
