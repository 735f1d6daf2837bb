#include "runtime/cluster/exchange.hpp"

#include <algorithm>
#include <array>
#include <tuple>
#include <type_traits>

namespace gossamer::cluster {

namespace {

/// The records of one message, encoded once for each requested version.
class encoded_once {
 public:
  explicit encoded_once(const message& m) : message_(m) {}
  const result<bytes>& as(std::uint8_t version) {
    auto& kept = records_[version];
    if (!kept) kept.emplace(encode(message_, version));
    return *kept;
  }

 private:
  const message& message_;
  std::array<std::optional<result<bytes>>, version_max + 1> records_;
};

template <class Message>
concept question = std::is_same_v<Message, fetch_sockets> ||
    std::is_same_v<Message, count_sockets> || std::is_same_v<Message, server_emit_ack>;

}  // namespace

std::string_view text_of(link_event what) {
  switch (what) {
    case link_event::degraded: return "degraded";
    case link_event::relieved: return "relieved";
    case link_event::lost: return "lost";
    case link_event::dropped: return "dropped";
    case link_event::missed: return "missed";
    case link_event::restarted: return "restarted";
    case link_event::unconfirmed: return "unconfirmed";
    case link_event::unsent: return "unsent";
  }
  return "unknown";
}

// -- members --------------------------------------------------------------------------------------

void exchange::member_up(const member& who) {
  peer& p = peers_.try_emplace(who.id, settings_.link).first->second;
  p.who = who;
  if (p.out) return;
  p.out.emplace(settings_.link, settings_.versions.newest, ++last_session_);
  p.greet_at = time_point::min();
  open(p);
  touch(p);
}

/// Opens the link if the peer's hello is known and has a version that this node knows too.
void exchange::open(peer& p) {
  if (!p.its_hello) return;
  const auto version = common_version(settings_.versions, p.its_hello->versions);
  if (version) p.out->open(*version, p.its_hello->window_bytes);
}

/// False if the peer's hello has no version that this node knows.
bool exchange::can_read(const peer& p) const {
  return !p.its_hello || common_version(settings_.versions, p.its_hello->versions).has_value();
}

/// Repeats this node's hello until it has the peer's. A hello can be lost, or arrive before the
/// peer knows this node.
void exchange::greet(peer& p, time_point now) {
  if (now < p.greet_at) return;
  const bool asks = !p.its_hello.has_value();
  p.greet_at = asks ? now + settings_.link.query_after : time_point::max();
  effects_.batches.push_back(
      {p.who.id, encode_hello({settings_.versions, settings_.link.window_bytes, asks})});
}

error_code exchange::meet(peer& p, std::string_view hello_bytes) {
  const auto its = decode_hello(hello_bytes);
  if (!its) return its.error();
  p.its_hello = *its;
  if (its->asks) p.greet_at = time_point::min();
  if (!can_read(p)) return errc::no_common_version;
  open(p);
  return {};
}

std::string exchange::reason(const node_id& id, error_code why) const {
  const auto at = peers_.find(id);
  if (why != errc::no_common_version || at == peers_.end() || !at->second.its_hello) {
    return why.message();
  }
  const auto range = [](const known_versions& v) {
    return std::to_string(v.oldest) + " to " + std::to_string(v.newest);
  };
  return "no common version: this node knows " + range(settings_.versions) + ", and " +
         at->second.who.name + " knows " + range(at->second.its_hello->versions);
}

void exchange::member_gone(const node_id& who, bool for_ever) {
  const auto at = peers_.find(who);
  if (at == peers_.end()) return;
  if (at->second.out) {
    // First the messages in flight, then those that were never sent.
    notice(who, link_event::unconfirmed, at->second.out->connection_lost(0));
    notice(who, link_event::unsent, at->second.out->close());
    at->second.out.reset();
  }
  index(at->second, time_point::max(), 0);
  at->second.degraded = false;
  requests_.member_gone(who);
  acks_.member_gone(who);
  owed_.origin_gone(who);
  if (for_ever) {
    peers_.erase(at);
  } else {
    forget_surplus();
  }
}

void exchange::renewed(const member& self) {
  settings_.self = self;
  head_ = 0;
  for (auto& [id, p] : peers_) {
    connection_lost(id);
    if (p.out) p.out->clear_heads();
  }
}

void exchange::forget_surplus() {
  std::size_t gone = 0;
  for (const auto& [id, p] : peers_) gone += p.out ? 0U : 1U;
  for (auto at = peers_.begin(); gone > remembered_max && at != peers_.end();) {
    if (at->second.out) {
      ++at;
    } else {
      at = peers_.erase(at);
      --gone;
    }
  }
}

bool exchange::is_up(const node_id& who) const {
  return outgoing(who) != nullptr;
}

const outgoing_link* exchange::outgoing(const node_id& peer) const {
  const auto at = peers_.find(peer);
  return at == peers_.end() || !at->second.out ? nullptr : &*at->second.out;
}

const incoming_link* exchange::incoming(const node_id& peer) const {
  const auto at = peers_.find(peer);
  return at == peers_.end() ? nullptr : &at->second.in;
}

// -- to others ------------------------------------------------------------------------------------

error_code exchange::send(const node_id& to, const message& m, priority how, time_point now) {
  const auto failed = send(std::span(&to, 1), m, how, now);
  return failed.empty() ? error_code() : failed.front().second;
}

std::vector<std::pair<node_id, error_code>> exchange::send(std::span<const node_id> to,
                                                           const message& m, priority how,
                                                           time_point now) {
  std::vector<std::pair<node_id, error_code>> failed;
  encoded_once once(m);
  for (const node_id& id : to) {
    const auto at = peers_.find(id);
    if (at == peers_.end() || !at->second.out) {
      failed.emplace_back(id, errc::unknown_peer);
      continue;
    }
    outgoing_link& link = *at->second.out;
    const auto& record = once.as(link.version());
    const error_code why = !can_read(at->second) ? errc::no_common_version
                           : !record             ? record.error()
                           : !fits(at->second, record->size(), how)
                               ? make_error_code(errc::link_full)
                               : link.push(*record, head_, how, now);
    if (why) failed.emplace_back(id, why);
    watch_degraded(at->second);
    touch(at->second);
  }
  return failed;
}

std::vector<member> exchange::members_of(std::span<const node_id> ids) const {
  std::vector<member> members;
  for (const node_id& id : ids) {
    const auto at = peers_.find(id);
    members.push_back(at == peers_.end() ? member{id, {}} : at->second.who);
  }
  return members;
}

result<request_id> exchange::request(std::span<const node_id> of, message asked, duration timeout,
                                     time_point now) {
  const request_id id = next_request();
  std::visit(
      [&](auto& m) {
        if constexpr (question<std::decay_t<decltype(m)>>) m.request = id;
      },
      asked);
  const auto members = members_of(of);
  // Before sending, so that a refused message can end the wait for its member.
  if (const auto failed = requests_.start(id, members, timeout, now)) return failed;
  for (const auto& [who, why] : send(of, asked, priority::control, now)) {
    if (why == errc::unknown_peer) {
      requests_.member_gone(who);
    } else {
      (void)requests_.refuse(id, who);
    }
  }
  return id;
}

result<request_id> exchange::request_acks(std::span<const node_id> to, bool here, broadcast_ack m,
                                          time_point now) {
  m.request = next_request();
  auto members = members_of(to);
  if (here) members.push_back(settings_.self);
  if (const auto failed = acks_.start(m.request, members, m.timeout, now)) return failed;
  const request_id id = m.request;
  for (const auto& [who, why] : send(to, message(std::move(m)), priority::data, now)) {
    if (why == errc::unknown_peer) {
      acks_.member_gone(who);
    } else {
      (void)acks_.refuse(id, who);
    }
  }
  return id;
}

void exchange::hear(message answer, time_point) {
  (void)take_answer(settings_.self.id, answer, 0);
}

// -- from others ----------------------------------------------------------------------------------

error_code exchange::receive(const node_id& from, std::string_view batch_bytes, time_point now) {
  const auto at = peers_.find(from);
  if (at == peers_.end() || !at->second.out) {
    ++counters_.from_strangers;
    return errc::unknown_peer;
  }
  peer& p = at->second;
  touch(p);
  if (is_hello(batch_bytes)) {
    const error_code failed = meet(p, batch_bytes);
    if (failed) ++counters_.refused_batches;
    return failed;
  }
  auto decoded = decode(batch_bytes);
  if (decoded && !settings_.versions.has(decoded->head.version)) decoded = errc::wrong_version;
  if (!decoded) {
    ++counters_.refused_batches;
    return decoded.error();
  }
  // `accept` changes the session, so note it first.
  const std::uint64_t before = p.in.session();
  const std::uint64_t session = decoded->head.session;
  for (const message& m : decoded->of_the_link) of_the_link(p, m, now);
  auto arrived = p.in.accept(std::move(*decoded), now);
  if (!arrived) {
    ++counters_.refused_batches;
    return arrived.error();
  }
  if (before != 0 && p.in.session() != before) notice(from, link_event::restarted, 1);
  notice(from, link_event::missed, arrived->lost);
  for (numbered& m : arrived->messages) dispatch(p, session, std::move(m), now);
  return {};
}

void exchange::of_the_link(peer& p, const message& m, time_point now) {
  if (const auto* granted = std::get_if<credit>(&m)) {
    const auto damage = p.out->granted(*granted, now);
    notice(p.who.id, link_event::lost, damage.lost);
    notice(p.who.id, link_event::dropped, damage.dropped);
  } else if (const auto* asked = std::get_if<credit_query>(&m)) {
    notice(p.who.id, link_event::missed, p.in.queried(*asked));
  }
}

void exchange::dispatch(peer& p, std::uint64_t session, numbered m, time_point now) {
  const message_place place{session, m.sequence};
  // Answers are consumed here. All other messages go to the owner, which reports when it has
  // consumed them.
  if (take_answer(p.who.id, m.what, m.size_bytes)) {
    p.in.consumed(place, now);
  } else {
    effects_.deliveries.push_back({p.who.id, place, std::move(m.what), m.head});
  }
}

bool exchange::take_answer(const node_id& from, message& m, std::size_t size_bytes) {
  if (auto* found = std::get_if<sockets_found>(&m)) {
    const auto [id, part, last] = std::tuple(found->request, found->part, found->last);
    requests_.answer(id, from, part, last, std::move(m), size_bytes);
  } else if (auto* rooms = std::get_if<rooms_found>(&m)) {
    const auto [id, part, last] = std::tuple(rooms->request, rooms->part, rooms->last);
    requests_.answer(id, from, part, last, std::move(m), size_bytes);
  } else if (auto* answered = std::get_if<server_answer>(&m)) {
    const request_id id = answered->request;
    requests_.answer(id, from, 0, true, std::move(m), size_bytes);
  } else if (auto* counted = std::get_if<socket_count>(&m)) {
    const request_id id = counted->request;
    requests_.answer(id, from, 0, true, std::move(m), size_bytes);
  } else if (const auto* no = std::get_if<refused>(&m)) {
    if (!requests_.refuse(no->request, from)) (void)acks_.refuse(no->request, from);
  } else if (const auto* many = std::get_if<ack_expect>(&m)) {
    acks_.expect(*many, from);
  } else if (auto* acked = std::get_if<ack_answer>(&m)) {
    acks_.answer(std::move(*acked), from);
  } else if (const auto* left = std::get_if<ack_left>(&m)) {
    acks_.left(*left, from);
  } else {
    return false;
  }
  return true;
}

lane_set exchange::assign(const node_id& from, const message_place& place, lane_set to,
                          priority how, time_point now) {
  const auto at = peers_.find(from);
  if (at == peers_.end()) return to;
  touch(at->second);
  return at->second.in.assign(place, to, how, now);
}

void exchange::consumed(const node_id& from, const message_place& place, time_point now,
                        lane_set by) {
  const auto at = peers_.find(from);
  if (at == peers_.end()) return;
  touch(at->second);
  at->second.in.consumed(place, now, by);
}

void exchange::connection_lost(const node_id& peer) {
  const auto at = peers_.find(peer);
  if (at == peers_.end() || !at->second.out) return;
  touch(at->second);
  notice(peer, link_event::unconfirmed, at->second.out->connection_lost(++last_session_));
}

}  // namespace gossamer::cluster
