#include "gateway/redis/bridge.hpp"

#include "gateway/redis/packed.hpp"
#include "runtime/base/random.hpp"
#include "runtime/base/wire.hpp"
#include "runtime/discovery/seed_source.hpp"
#include "runtime/net/address_text.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

namespace gossamer::redis {
namespace {

constexpr milliseconds answers_take{5'000};  // requestsTimeout of the adapters
constexpr seconds others_reconnect_in{10};

/// For PSUBSCRIBE, whose patterns are globs.
std::string literal(std::string_view text) {
  std::string out;
  for (const char c : text) {
    if (c == '*' || c == '?' || c == '[' || c == ']' || c == '\\') out += '\\';
    out += c;
  }
  return out;
}

/// True for one copy of an event for several rooms. Old emitters publish it to each of them.
bool names_several_rooms(std::string_view payload) {
  constexpr std::string_view key = "\xa5rooms";
  constexpr char list_of_one = '\x91';
  const auto at = payload.rfind(key);
  return at == std::string_view::npos || at + key.size() >= payload.size() ||
         payload[at + key.size()] != list_of_one;
}

}  // namespace

// -- life -----------------------------------------------------------------------------------------

bridge::bridge(lane_group& lanes, const bridge_settings& how, std::shared_ptr<writer> by,
               const room_interest& interest, bridge_counters& counters, receiver deliver,
               gap_listener missed)
    : lanes_(lanes),
      home_(lanes.service()),
      writer_(std::move(by)),
      namespace_as_socket_id_(how.namespace_as_socket_id),
      is_passive_(how.is_passive),
      interest_(interest),
      counters_(counters),
      deliver_(std::move(deliver)),
      missed_(std::move(missed)),
      log_(lanes.options().log),
      connection_(home_, how.where, how.tls,
                  fmt::format("{}-beat#{}", writer_->key(), writer_->uids().own()), *this) {
  const std::string key = literal(writer_->key());
  if (is_passive_) {
    subscribe_pattern(key + "#*#*", subscription::kind::events);
    subscribe_pattern(key + "-request#*#", subscription::kind::requests);
    subscribe_pattern(key + "-gossamer#*#", subscription::kind::barriers);
  } else {
    // `of(id)` of old emitters meant a socket. Its id has 20 characters.
    const std::string any_id(short_id::length, '?');
    for (const char* const slash : {"/", ""})
      subscribe_pattern(fmt::format("{}#{}{}#*", key, slash, any_id), subscription::kind::events);
  }
  if (how.old_emitters) {
    const auto channel = writer_->key() + "#emitter";
    subscriptions_[channel] = {"", subscription::kind::old_events};
    connection_.subscribe(channel);
  }
}

void bridge::subscribe_pattern(const std::string& pattern, subscription::kind kind) {
  subscriptions_[pattern] = {"", kind};
  connection_.subscribe_pattern(pattern);
}

bridge::~bridge() {
  timer::cancel();
  if (const auto left = counters_.unconfirmed.load(); left != 0) {
    log_.warn("redis: the server stops, and Redis has not confirmed its last {} messages", left);
  }
}

void bridge::on_up() {
  if (counters_.has_tried) missed_(gap_cause::redis);  // before sessions may recover again
  if (counters_.has_tried) others_back_by_ = home_.now() + others_reconnect_in;
  counters_.on_replica = connection_.server().is_replica;
  counters_.up = true;
  counters_.has_tried = true;
  log_.info("redis: connected to {}", connection_.server().at.address.text());
  warn_of_replica();
  count_known_servers();
}

void bridge::warn_of_replica() {
  if (!counters_.up || !counters_.on_replica || !log_limiter_.lets("replica", home_.now())) return;
  log_.warn(
      "redis: {} is a replica, and the URL leads to no primary: this server hears events, but its "
      "own reach only that replica's subscribers",
      connection_.server().at.address.text());
}

void bridge::on_down(const std::string& reason) {
  counters_.has_tried = true;
  present_servers_ = 0;
  // The attempts that follow mostly say the same.
  const bool is_worth_logging = log_limiter_.lets("down " + reason, home_.now());
  if (counters_.up.exchange(false) || is_worth_logging) {
    log_.warn("redis: away: {}. This server goes on without it, and connects again by itself",
              reason.ends_with('.') ? reason.substr(0, reason.size() - 1) : reason);
  }
}

void bridge::add_namespace(const std::string& name) {
  if (is_passive_) return;
  auto& channels = channels_of_[name];
  const auto add = [&](const std::string& channel, subscription::kind of) {
    if (!channels.insert(channel).second) return;
    subscriptions_[channel] = {name, of};
    if (of == subscription::kind::events) {
      connection_.subscribe_pattern(channel);
    } else {
      connection_.subscribe(channel);
    }
  };
  add(literal(fmt::format("{}#{}#", writer_->key(), name)) + "*", subscription::kind::events);
  // Some emitters leave out the slash. Without its first one, //a would be another namespace.
  if (name.size() > 1 && name[1] != '/') {
    add(literal(fmt::format("{}#{}#", writer_->key(), name.substr(1))) + "*",
        subscription::kind::events);
  }
  add(writer_->request_channel(name), subscription::kind::requests);
  add(writer_->response_channel(name), subscription::kind::responses);
  add(writer_->response_channel(name) + writer_->uids().own() + "#", subscription::kind::responses);
  for (const auto& one : writer_->fleet_channels(name)) add(one, subscription::kind::barriers);
}

void bridge::remove_namespace(const std::string& name) {
  const auto channels = channels_of_.extract(name);
  if (channels.empty()) return;
  for (const auto& channel : channels.mapped()) {
    const auto found = subscriptions_.find(channel);
    if (found->second.of == subscription::kind::events) {
      connection_.unsubscribe_pattern(channel);
    } else {
      connection_.unsubscribe(channel);
    }
    subscriptions_.erase(found);
  }
}

void bridge::tick() {
  warn_of_replica();
  count_known_servers();
  if (!writer_->follow_keys()) return;
  std::vector<std::string> names;
  for (const auto& [name, channels] : channels_of_) names.push_back(name);
  for (const auto& name : names) add_namespace(name);
}

// -- what arrives ---------------------------------------------------------------------------------

void bridge::on_message(std::string_view subscribed, std::string_view channel,
                        std::string_view payload) {
  const auto found = subscriptions_.find(subscribed);
  if (found == subscriptions_.end()) return;  // taken back just now
  ++counters_.received;
  if (payload.size() > message_max) {
    ++counters_.refused;
    missed_(gap_cause::refused);
    if (log_limiter_.lets("large", home_.now())) {
      log_.warn("redis: a message of {} bytes is dropped, at most {} are read", payload.size(),
                message_max);
    }
    return;
  }
  subscription on = found->second;
  if (is_passive_ && on.of == subscription::kind::events)
    return hear_event_of_any_namespace(channel, payload);
  if (is_passive_) {
    const std::size_t name_begin = channel.find('#', writer_->key().size()) + 1;
    on.nsp = channel.substr(name_begin, channel.size() - name_begin - 1);
  }
  switch (on.of) {
    case subscription::kind::events: return hear_event(on, channel, payload);
    case subscription::kind::old_events: return hear_old_event(channel, payload);
    case subscription::kind::requests: return hear_request(on.nsp, payload);
    case subscription::kind::responses: return hear_response(payload);
    case subscription::kind::barriers: return hear_barrier(on.nsp, payload);
  }
}

void bridge::malformed(std::string_view channel, std::string_view payload) {
  ++counters_.malformed;
  if (!log_limiter_.lets("malformed", home_.now())) return;
  std::string sample;
  for (const char c : payload.substr(0, 40)) {
    sample += fmt::format("{:02x}", static_cast<unsigned char>(c));
  }
  log_.warn("redis: a message on {} is none of a known emitter or adapter: {}",
            discovery::excerpt(channel), sample);
}

/// An emitter's format matters only if there are adapters that read it.
void bridge::check_format(std::string_view uid, std::string_view payload) {
  const bool is_json = is_json_message(payload);
  if (is_json == (writer_->writes() == format::json)) return;
  if ((uid == "emitter" && known_servers_ == 0) || !log_limiter_.lets("format", home_.now()))
    return;
  log_.warn(
      "redis: {} writes {}, and this server does not. Node servers crash on what their adapter's "
      "parser cannot read: redis_parser and all emitters must match it",
      uid == "emitter" ? "an emitter" : "another server", is_json ? "JSON" : "msgpack");
}

// Old emitters publish an event once for each room, and name all rooms each time.
bool bridge::repeats_event(std::string_view channel_room,
                           const std::vector<std::string>& rooms) const {
  return !channel_room.empty() && rooms.size() > 1 && rooms.front() != channel_room &&
         rooms.front() != std::string(number_prefix()).append(channel_room);
}

void bridge::hear_event_of_any_namespace(std::string_view channel, std::string_view payload) {
  auto event = read_event(payload, number_mark);
  if (!event) {
    missed_(gap_cause::refused);  // It may be an event beyond the limits, such as that of depth.
    return malformed(channel, payload);
  }
  // The channel is P#N#room#. Some emitters leave out the slash of N, and both may contain #.
  const std::string name = event->image.nsp.substr(1);
  std::string_view room = channel.substr(std::min(writer_->key().size() + 1, channel.size()));
  if (room.starts_with('/')) room.remove_prefix(1);
  if (!room.starts_with(name + "#")) return;
  room.remove_prefix(name.size() + 1);
  if (room.ends_with('#')) room.remove_suffix(1);
  if (repeats_event(room, event->to.rooms)) return;
  if (namespace_as_socket_id_ && means_socket(name)) {
    event->image.nsp = "/";
    event->to.rooms = {name};
  }
  (void)deliver(cluster::broadcast{std::move(event->image), std::move(event->to), {}},
                payload.size());
}

void bridge::hear_old_event(std::string_view channel, std::string_view payload) {
  auto event = read_event(payload, number_prefix());
  if (!event) return malformed(channel, payload);
  (void)deliver(cluster::broadcast{std::move(event->image), std::move(event->to), {}},
                payload.size());
}

// A namespace may have a name like an id too, also one that exists only on other servers. So
// without the option only an id that this node has made is worth a warning.
bool bridge::means_socket(std::string_view name) const {
  const auto id = socket_id::parse(name);
  if (!id || channels_of_.contains("/" + std::string(name))) return false;
  return namespace_as_socket_id_ || id->tag() == lanes_.tag();
}

void bridge::hear_event(const subscription& on, std::string_view channel,
                        std::string_view payload) {
  // P#N#room#, where the room may contain #.
  const auto name_begin = writer_->key().size() + 1;
  const auto name_end = channel.find('#', name_begin + (on.nsp.empty() ? 0 : on.nsp.size() - 1));
  if (name_end == std::string_view::npos) return;
  auto room = channel.substr(name_end + 1);
  if (room.ends_with('#')) room.remove_suffix(1);
  auto id = channel.substr(name_begin, name_end - name_begin);
  if (id.starts_with('/')) id.remove_prefix(1);
  if (on.nsp.empty() && !means_socket(id)) return;
  // That of a 2.x client is `<namespace>#<id>`.
  const bool may_be_id = short_id::looks_like(room.substr(room.rfind('#') + 1));
  if (!on.nsp.empty() && !room.empty() && !may_be_id && moves_.empty() &&
      !interest_.has(on.nsp, room) && !names_several_rooms(payload)) {
    ++counters_.unwanted;
    return;
  }
  auto event = read_event(payload);
  if (!event) return malformed(channel, payload);
  if (writer_->uids().has(event->uid)) return;  // the cluster delivers it over a link
  check_format(event->uid, payload);
  if (on.nsp.empty()) {
    if (!namespace_as_socket_id_) {
      if (log_limiter_.lets("of", home_.now())) {
        log_.warn(
            "redis: an emitter uses of(id) for the socket {}...: it must use to(id), or set "
            "redis_namespace_as_socket_id",
            id.substr(0, 4));  // The whole id may be that of a session.
      }
      return;
    }
    event->image.nsp = "/";
    event->to.rooms = {std::string(id)};
  } else if (event->image.nsp != on.nsp) {
    return;  // the pattern of /a also matches the channels of /a#b
  }
  if (repeats_event(room, event->to.rooms)) return;
  (void)deliver(cluster::broadcast{std::move(event->image), std::move(event->to), {}},
                payload.size());
}

bool bridge::deliver(cluster::message what, std::size_t size) {
  if (held_bytes_ + size > held_max) {
    ++counters_.refused;
    missed_(gap_cause::blocked_lane);
    if (log_limiter_.lets("full", home_.now())) {
      log_.warn("redis: events are dropped, because {}",
                is_passive_ ? "the application is too slow" : "a handler holds a lane");
    }
    return false;
  }
  held_.emplace(++last_, size);
  held_bytes_ += size;
  if (std::holds_alternative<cluster::sockets_join>(what)) moves_.insert(last_);
  deliver_({others, {1, last_}}, std::move(what));
  return true;
}

void bridge::handled(const cluster::message_place& which) {
  const auto found = held_.find(which.sequence);
  if (found == held_.end()) return;
  held_bytes_ -= found->second;
  moves_.erase(which.sequence);
  held_.erase(found);
}

void bridge::hear_request(const std::string& nsp, std::string_view payload) {
  auto heard = read_request(payload, number_prefix());
  if (heard.is_of_old_adapter) {
    if (log_limiter_.lets("old", home_.now())) {
      log_.warn(
          "redis: a server has an adapter before 6.0, whose requests are not understood: update "
          "@socket.io/redis-adapter");
    }
    return;
  }
  if (!heard.what) return malformed(writer_->request_channel(nsp), payload);
  request& r = *heard.what;
  if (writer_->uids().has(r.uid)) return;
  const auto size = payload.size();
  const cluster::request_id id{last_ + 1};
  const auto asked = [&](cluster::message query) {
    if (r.id.empty() || is_passive_) return;
    forget_old_requests();
    if (asked_here_.size() >= requests_max) return (void)++counters_.refused;
    asked_here_[id] = {{r.type, r.uid, r.id}, nsp, {r.id}, home_.now() + r.timeout + answers_take};
    if (!deliver(std::move(query), size)) asked_here_.erase(id);
  };
  const auto order = [&](cluster::message what) { (void)deliver(std::move(what), size); };
  switch (r.type) {
    case request_type::join:
      return order(cluster::sockets_join{nsp, std::move(r.which), std::move(r.rooms)});
    case request_type::leave:
      return order(cluster::sockets_leave{nsp, std::move(r.which), std::move(r.rooms)});
    case request_type::disconnect:
      return order(cluster::sockets_disconnect{nsp, std::move(r.which), r.close});
    case request_type::sockets:
    case request_type::fetch: return asked(cluster::fetch_sockets{id, nsp, std::move(r.which)});
    case request_type::all_rooms: return asked(cluster::fetch_rooms{id, nsp});
    case request_type::server_emit:
      r.event.nsp = nsp;
      if (r.id.empty()) return order(cluster::server_emit{std::move(r.event)});
      return asked(cluster::server_emit_ack{id, answers_take, std::move(r.event)});
    case request_type::broadcast:
      r.event.nsp = nsp;
      if (r.timeout.count() <= 0) r.timeout = answers_take;
      return asked(
          cluster::broadcast_ack{id, r.timeout, std::move(r.event), std::move(r.which), {}});
    default: return;
  }
}

/// Acks may come until their time is over.
void bridge::forget_old_requests() {
  if (home_.now() < forget_at_) return;
  forget_at_ = home_.now() + seconds(1);
  std::erase_if(asked_here_,
                [now = home_.now()](const auto& one) { return one.second.until < now; });
}

void bridge::answer(cluster::message what) {
  if (const auto* const asked = std::get_if<cluster::barrier_request>(&what)) {
    return publish_barrier(*asked);
  }
  const auto with = [&](cluster::request_id id, const auto& use) {
    const auto found = asked_here_.find(id);
    if (found != asked_here_.end()) use(found->second);
  };
  const auto end = [&](cluster::request_id id) {
    with(id, [&](incoming_request& to) { respond(to, to.collected); });
    asked_here_.erase(id);
  };
  if (auto* const found = std::get_if<cluster::sockets_found>(&what)) {
    with(found->request, [&](incoming_request& to) {
      std::move(found->sockets.begin(), found->sockets.end(),
                std::back_inserter(to.collected.sockets));
    });
    if (found->last) end(found->request);
  } else if (auto* const rooms = std::get_if<cluster::rooms_found>(&what)) {
    with(rooms->request, [&](incoming_request& to) {
      std::move(rooms->rooms.begin(), rooms->rooms.end(), std::back_inserter(to.collected.rooms));
    });
    if (rooms->last) end(rooms->request);
  } else if (auto* const value = std::get_if<cluster::server_answer>(&what)) {
    with(value->request, [&](incoming_request& to) {
      to.collected.type = request_type::server_emit;
      to.collected.json = std::move(value->json);
      to.collected.attachments = std::move(value->attachments);
    });
    end(value->request);
  } else if (const auto* const many = std::get_if<cluster::ack_expect>(&what)) {
    with(many->request, [&](const incoming_request& to) {
      respond(to, {.id = to.what.id, .type = request_type::client_count, .count = many->count});
    });
  } else if (auto* const ack = std::get_if<cluster::ack_answer>(&what)) {
    with(ack->request, [&](const incoming_request& to) {
      respond(to, {.id = to.what.id,
                   .type = request_type::ack,
                   .json = std::move(ack->json),
                   .attachments = std::move(ack->attachments)});
    });
  } else if (const auto* const no = std::get_if<cluster::request_refusal>(&what)) {
    asked_here_.erase(no->request);  // the server that asked waits until its time is over
  }
}

void bridge::respond(const incoming_request& to, const response& what) {
  publish({writer_->response_channel(to.nsp),
           in_format(writer_->writes(), response_text(what, to.what.type))});
}

void bridge::publish(const channel_message& what) {
  if (what.payload.empty()) {
    ++counters_.lost;
    if (log_limiter_.lets("json", home_.now())) {
      log_.warn(
          "redis: a message is not sent: too deep, or too many binaries for redis_parser json");
    }
    return;
  }
  ++counters_.unconfirmed;
  connection_.publish(what.channel, what.payload);
}

void bridge::on_published(bool is_confirmed) noexcept {
  ++(is_confirmed ? counters_.published : counters_.lost);
  --counters_.unconfirmed;
}

// -- requests to other servers --------------------------------------------------------------------

// The requests of this node to the other servers on Redis, and their answers.

namespace {

std::string random_id(random_source& random) {
  return fmt::format("{:012x}", random.next() >> 16U);
}

const cluster::member all_others{{bridge::others.high, 0}, "the servers on Redis"};

template <class Outcome>
Outcome without_others(Outcome found) {
  found.complete = false;
  auto& missing = found.missing.emplace_back();
  if constexpr (requires { missing.node; }) {
    missing.node = all_others;
  } else {
    missing = all_others;
  }
  return found;
}

template <class Outcome>
Outcome incomplete() {
  auto found = without_others(Outcome());
  found.timed_out = true;
  return found;
}

/// The reply to PUBSUB NUMSUB has pairs of names and numbers: all servers, then this cluster's.
std::optional<std::size_t> others_in(const reply& found) {
  if (found.values.size() < 4) return std::nullopt;
  const auto at = [&](std::size_t i) {
    return net::number_in<std::size_t>(found.values[i]).value_or(0);
  };
  std::size_t ours = 0;  // while a secret changes, some nodes have only one of two keys
  for (std::size_t i = 3; i < found.values.size(); i += 2) ours = std::max(ours, at(i));
  return at(1) - std::min(at(1), ours);
}

/// The servers for whose answers a request waits. These servers have no names.
std::vector<cluster::member> servers(std::size_t count) {
  std::vector<cluster::member> all;
  for (std::size_t i = 1; i <= count; ++i) {
    all.push_back({{bridge::others.high, i}, fmt::format("server {} on Redis", i)});
  }
  return all;
}

}  // namespace

void bridge::count_others(const std::string& nsp, time_point until, std::size_t size,
                          count_handler then) {
  if (!connection_.is_up()) return then(0);
  if (counting_.size() >= requests_max || counting_bytes_ + size > held_max) return then({});
  const auto number = ++last_;
  counting_.emplace(number, pending_count{until, size, std::move(then)});
  counting_bytes_ += size;
  arm();
  connection_.command(count_command(nsp), [this, number](const reply& found) {
    if (!found.error.empty() && connection_.is_up() && log_limiter_.lets("count", home_.now())) {
      log_.warn("redis: questions stay incomplete, because PUBSUB NUMSUB fails: {}",
                found.error_text());
    }
    const auto count = others_in(found);
    present_servers_ = std::max(present_servers_, count.value_or(0));
    known_servers_ = std::max(known_servers_, present_servers_);
    counted(number, count);
  });
}

std::vector<std::string> bridge::count_command(const std::string& nsp) const {
  std::vector<std::string> words{"PUBSUB", "NUMSUB", writer_->request_channel(nsp)};
  for (auto& one : writer_->fleet_channels(nsp)) words.push_back(std::move(one));
  return words;
}

/// Every server has the main namespace.
void bridge::count_known_servers() {
  if (!counters_.up || is_passive_) return;
  connection_.command(count_command("/"), [this](const reply& found) {
    const auto count = others_in(found);
    if (!count) return;
    present_servers_ = *count;
    const bool may_lack_some = connection_.server().is_replica || home_.now() < others_back_by_;
    known_servers_ = may_lack_some ? std::max(known_servers_, *count) : *count;
  });
}

template <class Outcome>
std::function<void(Outcome)> bridge::minding_known(std::function<void(Outcome)> done) const {
  if (present_servers_ >= known_servers_) return done;
  return [done = std::move(done)](Outcome found) {
    done(found.complete ? without_others(std::move(found)) : std::move(found));
  };
}

void bridge::counted(std::uint64_t which, std::optional<std::size_t> count) {
  const auto found = counting_.extract(which);
  if (found.empty()) return;  // too late
  counting_bytes_ -= found.mapped().size;
  found.mapped().then(count);
}

void bridge::send_request(const std::string& nsp, request what, const outgoing_request& about) {
  what.uid = writer_->uids().own();
  what.id = random_id(home_.random());
  asked_there_[what.id] = about;
  publish({writer_->request_channel(nsp), in_format(writer_->writes(), request_text(what))});
}

void bridge::ask(const cluster::message& query, duration timeout, outcome_handler done) {
  std::string nsp;
  request what;
  bool counts_only = false;
  if (const auto* const fetch = std::get_if<cluster::fetch_sockets>(&query)) {
    nsp = fetch->nsp;
    what = {.type = request_type::fetch, .which = fetch->which};
  } else if (const auto* const count = std::get_if<cluster::count_sockets>(&query)) {
    nsp = count->nsp;
    what = {.type = request_type::fetch, .which = count->which};
    // Any answer confirms the earlier commands, so no server needs to send its sockets.
    if (count->only_confirms()) what.which = {{""}, {}};
    counts_only = true;
  } else if (const auto* const rooms = std::get_if<cluster::fetch_rooms>(&query)) {
    nsp = rooms->nsp;
    what = {.type = request_type::all_rooms};
  } else if (const auto* const emit = std::get_if<cluster::server_emit_ack>(&query)) {
    nsp = emit->image.nsp;
    what = {.type = request_type::server_emit, .event = emit->image};
  } else {
    return done({});
  }
  const auto until = home_.now() + timeout;
  const auto size = what.event.size_bytes();
  count_others(nsp, until, size,
               [=, this, what = std::move(what),
                done = minding_known(std::move(done))](std::optional<std::size_t> count) mutable {
                 if (count == 0U) return done({});
                 const cluster::request_id id{++last_};
                 const auto left = std::max(until - home_.now(), duration::zero());
                 if (!count || requests_.start(id, servers(*count), left, home_.now(), {done})) {
                   return done(incomplete<cluster::request_outcome>());
                 }
                 const outgoing_request about{
                     .id = id, .type = what.type, .counts_only = counts_only, .servers = *count};
                 send_request(nsp, std::move(what), about);
                 finish();
               });
}

void bridge::ask(cluster::broadcast_ack query, acks_handler done) {
  const std::string nsp = query.image.nsp;
  const auto until = home_.now() + query.timeout;
  const auto size = query.image.size_bytes();
  count_others(nsp, until, size,
               [=, this, query = std::move(query),
                done = minding_known(std::move(done))](std::optional<std::size_t> count) mutable {
                 if (count == 0U) return done({});
                 const cluster::request_id id{++last_};
                 const auto left = std::max(until - home_.now(), duration::zero());
                 if (!count || acks_.start(id, servers(1), left, home_.now(), {done})) {
                   return done(incomplete<cluster::ack_outcome>());
                 }
                 request what{.type = request_type::broadcast,
                              .which = std::move(query.to),
                              .event = std::move(query.image),
                              .timeout = query.timeout};
                 send_request(nsp, std::move(what),
                              {.id = id, .type = request_type::broadcast, .servers = *count});
                 finish();
               });
}

void bridge::hear_response(std::string_view payload) {
  auto found = read_response(payload);
  if (!found) return malformed("responses", payload);
  const auto at = asked_there_.find(found->id);
  if (at == asked_there_.end()) return;  // for another server, or too late
  outgoing_request& about = at->second;
  const node_id first{others.high, 1};
  if (found->type == request_type::client_count) {
    about.clients += found->count;
    if (++about.answers == about.servers) acks_.expect({about.id, about.clients}, first);
    return finish();
  }
  if (found->type == request_type::ack) {
    // The others do not say which client has answered.
    const auto name = fmt::format("{:020}", ++about.acks);
    acks_.answer({about.id, *socket_id::parse(name), found->json, found->attachments}, first);
    return finish();
  }
  const node_id from{others.high, ++about.answers};
  cluster::message part = cluster::rooms_found{about.id, 0, true, std::move(found->rooms)};
  if (about.counts_only) {
    part = cluster::socket_count{about.id, found->sockets.size()};
  } else if (about.type == request_type::fetch) {
    part = cluster::sockets_found{about.id, 0, true, std::move(found->sockets)};
  } else if (about.type == request_type::server_emit) {
    part = cluster::server_answer{about.id, found->json, found->attachments};
  }
  requests_.answer(about.id, from, 0, true, std::move(part), payload.size());
  finish();
}

void bridge::end_requests() {
  for (const auto& [name, about] : asked_there_) {
    for (const auto& one : servers(about.servers)) {
      requests_.member_gone(one.id);
      acks_.member_gone(one.id);
    }
  }
  finish();
}

void bridge::finish() {
  const auto forget = [&](cluster::request_id id) {
    std::erase_if(asked_there_, [&](const auto& one) { return one.second.id == id; });
  };
  for (auto& one : requests_.take_finished()) {
    forget(one.id);
    one.call_requester();
  }
  for (auto& one : acks_.take_finished()) {
    forget(one.id);
    one.call_requester();
  }
  arm();
}

void bridge::arm() {
  auto next = std::min(requests_.deadline(), acks_.deadline());
  for (const auto& [number, one] : counting_) next = std::min(next, one.until);
  if (next != time_point::max()) home_.arm(*this, next);
}

void bridge::on_timer(time_point now) {
  std::vector<std::uint64_t> late;
  for (const auto& [number, one] : counting_) {
    if (one.until <= now) late.push_back(number);
  }
  for (const auto number : late) counted(number, {});
  requests_.expire(now);
  acks_.expire(now);
  finish();
}

// -- barriers -------------------------------------------------------------------------------------

// Barriers for the handover of sessions. All nodes hear Redis in one order, so one message divides
// its events alike for the source and the target.

namespace {

constexpr unsigned number_bytes = 8;

}  // namespace

void bridge::publish_barrier(const cluster::barrier_request& asked) {
  std::string payload;
  wire::put_fixed(payload, asked.source_number, number_bytes);
  wire::put_fixed(payload, asked.target_number, number_bytes);
  publish({is_passive_ ? fmt::format("{}-gossamer#{}#", writer_->key(), asked.nsp)
                       : writer_->fleet_channels(asked.nsp).front(),
           std::move(payload)});
}

// The numbers are random, so only their own node knows them.
void bridge::hear_barrier(const std::string& nsp, std::string_view payload) {
  wire::reader in(payload);
  const auto source_number = in.fixed(number_bytes);
  const auto target_number = in.fixed(number_bytes);
  if (in.failed()) return malformed("barriers", payload);
  for (const auto number : {source_number, target_number})
    (void)deliver(cluster::barrier{nsp, number}, 0);
}

}  // namespace gossamer::redis
