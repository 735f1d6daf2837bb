// Translates between the pub/sub messages of Socket.IO's Redis adapter and this node's cluster
// messages. A *passive* bridge only listens, for all namespaces.
#include "gateway/redis/bridge.hpp"

#include "gateway/redis/packed.hpp"
#include "runtime/base/wire.hpp"
#include "runtime/discovery/seed_source.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

namespace gossamer::redis {
namespace {

constexpr milliseconds answer_timeout{5'000};  // The `requestsTimeout` of Node's adapters.

/// Escapes `text` for PSUBSCRIBE, whose patterns are globs.
std::string glob_escaped(std::string_view text) {
  std::string pattern;
  for (const char character : text) {
    if (character == '*' || character == '?' || character == '[' || character == ']' ||
        character == '\\')
      pattern += '\\';
    pattern += character;
  }
  return pattern;
}

/// Returns false if an undecoded msgpack event surely names just one room. Old emitters publish a
/// copy of an event for several rooms on the channel of each room.
bool names_several_rooms(std::string_view payload) {
  constexpr std::string_view key = "\xa5rooms";
  constexpr char list_of_one = '\x91';
  const auto offset = payload.rfind(key);
  return offset == std::string_view::npos || offset + key.size() >= payload.size() ||
         payload[offset + key.size()] != list_of_one;
}

}  // namespace

// -- life -----------------------------------------------------------------------------------------

bridge::bridge(lane_group& lanes, const bridge_settings& settings,
               std::shared_ptr<writer> message_writer, const room_interest& interest,
               bridge_counters& counters, receiver deliver, gap_listener on_gap)
    : lanes_(lanes),
      home_(lanes.service()),
      writer_(std::move(message_writer)),
      namespace_as_socket_id_(settings.namespace_as_socket_id),
      is_passive_(settings.is_passive),
      interest_(interest),
      counters_(counters),
      deliver_(std::move(deliver)),
      on_gap_(std::move(on_gap)),
      log_(lanes.options().log),
      requester_(home_, connection_, *writer_, log_,
                 [this](const channel_message& message) { publish(message); }),
      connection_(home_, settings.location, settings.tls,
                  fmt::format("{}-beat#{}", writer_->key(), writer_->uids().own()), *this) {
  const std::string key = glob_escaped(writer_->key());
  if (is_passive_) {
    subscribe_pattern(key + "#*#*", subscription::kind::events);
    subscribe_pattern(key + "-request#*#", subscription::kind::requests);
    subscribe_pattern(key + "-gossamer#*#", subscription::kind::barriers);
  } else {
    // In old emitters, `of(id)` meant a socket. These patterns match any id of 20 characters.
    const std::string any_id(short_id::length, '?');
    for (const char* const slash : {"/", ""})
      subscribe_pattern(fmt::format("{}#{}{}#*", key, slash, any_id), subscription::kind::events);
  }
  if (settings.old_emitters) {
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
  if (const auto unconfirmed = counters_.unconfirmed.load(); unconfirmed != 0) {
    log_.warn("redis: the server stops, and Redis has not confirmed its last {} messages",
              unconfirmed);
  }
}

void bridge::on_up() {
  // The gap must be reported before `is_connected` lets sessions recover again.
  if (counters_.has_tried) on_gap_(gap_cause::redis);
  if (counters_.has_tried) requester_.on_reconnect();
  counters_.on_replica = connection_.server().is_replica;
  counters_.is_connected = true;
  counters_.has_tried = true;
  log_.info("redis: connected to {}", connection_.server().destination.address.text());
  warn_of_replica();
  count_known_servers();
}

void bridge::count_known_servers() {
  if (counters_.is_connected && !is_passive_) requester_.count_known_servers();
}

void bridge::warn_of_replica() {
  if (!counters_.is_connected || !counters_.on_replica ||
      !log_limiter_.allows("replica", home_.now()))
    return;
  log_.warn(
      "redis: {} is a replica, and the URL leads to no primary: this server hears events, but its "
      "own reach only that replica's subscribers",
      connection_.server().destination.address.text());
}

void bridge::on_down(const std::string& reason) {
  counters_.has_tried = true;
  requester_.on_down();
  // Repeated attempts to connect mostly fail for the same reason, which is logged only rarely.
  const bool is_worth_logging = log_limiter_.allows("down " + reason, home_.now());
  if (counters_.is_connected.exchange(false) || is_worth_logging) {
    log_.warn("redis: away: {}. This server goes on without it, and connects again by itself",
              reason.ends_with('.') ? reason.substr(0, reason.size() - 1) : reason);
  }
}

void bridge::add_namespace(const std::string& name) {
  if (is_passive_) return;
  auto& channels = channels_of_[name];
  const auto add = [&](const std::string& channel, subscription::kind kind) {
    if (!channels.insert(channel).second) return;
    subscriptions_[channel] = {name, kind};
    if (kind == subscription::kind::events) {
      connection_.subscribe_pattern(channel);
    } else {
      connection_.subscribe(channel);
    }
  };
  add(glob_escaped(fmt::format("{}#{}#", writer_->key(), name)) + "*", subscription::kind::events);
  // Some emitters leave out the leading slash. `//a` is exempt, as `/a` is another namespace.
  if (name.size() > 1 && name[1] != '/') {
    add(glob_escaped(fmt::format("{}#{}#", writer_->key(), name.substr(1))) + "*",
        subscription::kind::events);
  }
  add(writer_->request_channel(name), subscription::kind::requests);
  add(writer_->response_channel(name), subscription::kind::responses);
  add(writer_->response_channel(name) + writer_->uids().own() + "#", subscription::kind::responses);
  for (const auto& channel : writer_->fleet_channels(name))
    add(channel, subscription::kind::barriers);
}

void bridge::remove_namespace(const std::string& name) {
  const auto channels = channels_of_.extract(name);
  if (channels.empty()) return;
  for (const auto& channel : channels.mapped()) {
    const auto entry = subscriptions_.find(channel);
    if (entry->second.traffic == subscription::kind::events) {
      connection_.unsubscribe_pattern(channel);
    } else {
      connection_.unsubscribe(channel);
    }
    subscriptions_.erase(entry);
  }
}

void bridge::tick() {
  warn_of_replica();
  count_known_servers();
  if (!writer_->follow_keys()) return;
  std::vector<std::string> names;
  names.reserve(channels_of_.size());
  for (const auto& [name, channels] : channels_of_) names.push_back(name);
  for (const auto& name : names) add_namespace(name);
}

// -- what arrives ---------------------------------------------------------------------------------

void bridge::on_message(std::string_view subscribed, std::string_view channel,
                        std::string_view payload) {
  const auto entry = subscriptions_.find(subscribed);
  if (entry == subscriptions_.end()) return;  // The subscription has just been cancelled.
  ++counters_.received;
  if (payload.size() > message_max) {
    ++counters_.refused;
    on_gap_(gap_cause::refused);
    if (log_limiter_.allows("large", home_.now())) {
      log_.warn("redis: a message of {} bytes is dropped, at most {} are read", payload.size(),
                message_max);
    }
    return;
  }
  subscription source = entry->second;
  if (is_passive_ && source.traffic == subscription::kind::events)
    return hear_event_of_any_namespace(channel, payload);
  if (is_passive_) {
    const std::size_t name_begin = channel.find('#', writer_->key().size()) + 1;
    source.nsp = channel.substr(name_begin, channel.size() - name_begin - 1);
  }
  switch (source.traffic) {
    case subscription::kind::events: return hear_event(source, channel, payload);
    case subscription::kind::old_events: return hear_old_event(channel, payload);
    case subscription::kind::requests: return hear_request(source.nsp, payload);
    case subscription::kind::responses: return hear_response(payload);
    case subscription::kind::barriers: return hear_barrier(source.nsp, payload);
  }
}

void bridge::report_malformed(std::string_view channel, std::string_view payload) {
  ++counters_.malformed;
  if (!log_limiter_.allows("malformed", home_.now())) return;
  std::string sample;
  for (const char byte : payload.substr(0, 40)) {
    sample += fmt::format("{:02x}", static_cast<unsigned char>(byte));
  }
  log_.warn("redis: a message on {} is none of a known emitter or adapter: {}",
            discovery::excerpt(channel), sample);
}

/// Warns if a sender writes JSON and this server msgpack, or the reverse. An emitter's format
/// matters only if there are other servers that read it.
void bridge::check_format(std::string_view uid, std::string_view payload) {
  const bool is_json = is_json_message(payload);
  if (is_json == (writer_->writes() == format::json)) return;
  if ((uid == "emitter" && !requester_.knows_servers()) ||
      !log_limiter_.allows("format", home_.now()))
    return;
  log_.warn(
      "redis: {} writes {}, and this server does not. Node servers crash on what their adapter's "
      "parser cannot read: redis_parser and all emitters must match it",
      uid == "emitter" ? "an emitter" : "another server", is_json ? "JSON" : "msgpack");
}

// Old emitters publish an event once for each room, and name all rooms each time. Returns true for
// every copy but the one on the first room's channel.
bool bridge::repeats_event(std::string_view channel_room,
                           const std::vector<std::string>& rooms) const {
  return !channel_room.empty() && rooms.size() > 1 && rooms.front() != channel_room &&
         rooms.front() != std::string(number_prefix()).append(channel_room);
}

/// Delivers an event at a passive bridge, whose one pattern covers all namespaces.
void bridge::hear_event_of_any_namespace(std::string_view channel, std::string_view payload) {
  auto event = read_event(payload, number_mark);
  if (!event) {
    // The payload may be a real event that exceeds a limit, such as the depth of nesting.
    on_gap_(gap_cause::refused);
    return report_malformed(channel, payload);
  }
  // The channel is `key#namespace#room#`. Some emitters leave out the namespace's slash, and both
  // names may contain `#`.
  const std::string name = event->image.nsp.substr(1);
  std::string_view room = channel.substr(std::min(writer_->key().size() + 1, channel.size()));
  if (room.starts_with('/')) room.remove_prefix(1);
  if (!room.starts_with(name + "#")) return;
  room.remove_prefix(name.size() + 1);
  if (room.ends_with('#')) room.remove_suffix(1);
  if (repeats_event(room, event->receivers.rooms)) return;
  if (namespace_as_socket_id_ && means_socket(name)) {
    event->image.nsp = "/";
    event->receivers.rooms = {name};
  }
  (void)deliver(cluster::broadcast{std::move(event->image), std::move(event->receivers), {}},
                payload.size());
}

/// Delivers an event from the single channel `key#emitter`, which the oldest emitters use.
void bridge::hear_old_event(std::string_view channel, std::string_view payload) {
  auto event = read_event(payload, number_prefix());
  if (!event) return report_malformed(channel, payload);
  (void)deliver(cluster::broadcast{std::move(event->image), std::move(event->receivers), {}},
                payload.size());
}

// Returns true if the namespace `name` in a channel is really a socket id. A real namespace may
// look like an id too, even one that exists only on other servers. So without the option
// redis_namespace_as_socket_id, only an id that this node has made counts, and causes a warning.
bool bridge::means_socket(std::string_view name) const {
  const auto id = socket_id::parse(name);
  if (!id || channels_of_.contains("/" + std::string(name))) return false;
  return namespace_as_socket_id_ || id->tag() == lanes_.tag();
}

/// Delivers an event, unless it is a copy, comes from this cluster, or is for a room without local
/// members. An empty `source.nsp` means that the channel may name a socket instead of a namespace.
void bridge::hear_event(const subscription& source, std::string_view channel,
                        std::string_view payload) {
  // The channel is `key#namespace#room#`, where the room may contain `#`.
  const auto name_begin = writer_->key().size() + 1;
  const auto name_end =
      channel.find('#', name_begin + (source.nsp.empty() ? 0 : source.nsp.size() - 1));
  if (name_end == std::string_view::npos) return;
  auto room = channel.substr(name_end + 1);
  if (room.ends_with('#')) room.remove_suffix(1);
  auto id = channel.substr(name_begin, name_end - name_begin);
  if (id.starts_with('/')) id.remove_prefix(1);
  if (source.nsp.empty() && !means_socket(id)) return;
  // `interest_` lacks the rooms named after socket ids. A 2.x client's id is `<namespace>#<id>`.
  const bool may_be_id = short_id::looks_like(room.substr(room.rfind('#') + 1));
  if (!source.nsp.empty() && !room.empty() && !may_be_id && unhandled_joins_.empty() &&
      !interest_.has(source.nsp, room) && !names_several_rooms(payload)) {
    ++counters_.unwanted;
    return;
  }
  auto event = read_event(payload);
  if (!event) return report_malformed(channel, payload);
  // An event from a node of this cluster also arrives over that node's link.
  if (writer_->uids().has(event->uid)) return;
  check_format(event->uid, payload);
  if (source.nsp.empty()) {
    if (!namespace_as_socket_id_) {
      if (log_limiter_.allows("of", home_.now())) {
        log_.warn(
            "redis: an emitter uses of(id) for the socket {}...: it must use to(id), or set "
            "redis_namespace_as_socket_id",
            id.substr(0, 4));  // The whole id is not logged, as it may be a session's id.
      }
      return;
    }
    event->image.nsp = "/";
    event->receivers.rooms = {std::string(id)};
  } else if (event->image.nsp != source.nsp) {
    return;  // The pattern of /a also matches the channels of /a#b.
  }
  if (repeats_event(room, event->receivers.rooms)) return;
  (void)deliver(cluster::broadcast{std::move(event->image), std::move(event->receivers), {}},
                payload.size());
}

bool bridge::deliver(cluster::message message, std::size_t size) {
  if (unhandled_bytes_ + size > held_max) {
    ++counters_.refused;
    on_gap_(gap_cause::blocked_lane);
    if (log_limiter_.allows("full", home_.now())) {
      log_.warn("redis: events are dropped, because {}",
                is_passive_ ? "the application is too slow" : "a handler holds a lane");
    }
    return false;
  }
  unhandled_.emplace(++last_number_, size);
  unhandled_bytes_ += size;
  if (std::holds_alternative<cluster::sockets_join>(message)) unhandled_joins_.insert(last_number_);
  deliver_({others, {1, last_number_}}, std::move(message));
  return true;
}

void bridge::handled(const cluster::message_place& place) {
  const auto entry = unhandled_.find(place.sequence);
  if (entry == unhandled_.end()) return;
  unhandled_bytes_ -= entry->second;
  unhandled_joins_.erase(place.sequence);
  unhandled_.erase(entry);
}

void bridge::hear_response(std::string_view payload) {
  auto incoming = read_response(payload);
  if (!incoming) return report_malformed("responses", payload);
  requester_.hear_response(std::move(*incoming), payload.size());
}

/// Delivers another server's command or request, and remembers a request until it is answered.
void bridge::hear_request(const std::string& nsp, std::string_view payload) {
  auto parsed = read_request(payload, number_prefix());
  if (parsed.is_of_old_adapter) {
    if (log_limiter_.allows("old", home_.now())) {
      log_.warn(
          "redis: a server has an adapter before 6.0, whose requests are not understood: update "
          "@socket.io/redis-adapter");
    }
    return;
  }
  if (!parsed.content) return report_malformed(writer_->request_channel(nsp), payload);
  request& incoming = *parsed.content;
  if (writer_->uids().has(incoming.uid)) return;
  const auto size = payload.size();
  const cluster::request_id id{last_number_ + 1};
  const auto deliver_query = [&](cluster::message query) {
    if (incoming.id.empty() || is_passive_ || !open_request(id, nsp, incoming)) return;
    if (!deliver(std::move(query), size)) forget_request(id);
  };
  const auto deliver_command = [&](cluster::message message) {
    (void)deliver(std::move(message), size);
  };
  switch (incoming.type) {
    case request_type::join:
      return deliver_command(
          cluster::sockets_join{nsp, std::move(incoming.selection), std::move(incoming.rooms)});
    case request_type::leave:
      return deliver_command(
          cluster::sockets_leave{nsp, std::move(incoming.selection), std::move(incoming.rooms)});
    case request_type::disconnect:
      return deliver_command(
          cluster::sockets_disconnect{nsp, std::move(incoming.selection), incoming.close});
    case request_type::sockets:
    case request_type::fetch:
      return deliver_query(cluster::fetch_sockets{id, nsp, std::move(incoming.selection)});
    case request_type::all_rooms: return deliver_query(cluster::fetch_rooms{id, nsp});
    case request_type::server_emit:
      incoming.event.nsp = nsp;
      if (incoming.id.empty())
        return deliver_command(cluster::server_emit{std::move(incoming.event)});
      return deliver_query(cluster::server_emit_ack{id, answer_timeout, std::move(incoming.event)});
    case request_type::broadcast:
      incoming.event.nsp = nsp;
      if (incoming.timeout.count() <= 0) incoming.timeout = answer_timeout;
      return deliver_query(cluster::broadcast_ack{
          id, incoming.timeout, std::move(incoming.event), std::move(incoming.selection), {}});
    default: return;
  }
}

bool bridge::open_request(cluster::request_id id, const std::string& nsp, const request& query) {
  while (const auto entry = incoming_requests_.overdue(home_.now()))
    incoming_requests_.forget(*entry);
  const auto entry = incoming_requests_.open(
      id, home_.now() + query.timeout + answer_timeout,
      sizeof(incoming_request) + nsp.size() + query.uid.size() + 2 * query.id.size());
  if (!entry) {
    ++counters_.refused;
    if (log_limiter_.allows("requests", home_.now()))
      log_.warn("redis: a request of another server is dropped: {}", entry.error().message());
    return false;
  }
  incoming_request& pending = (*entry)->second;
  pending.query = {query.type, query.uid, query.id};
  pending.nsp = nsp;
  pending.collected.id = query.id;
  return true;
}

void bridge::forget_request(cluster::request_id id) {
  if (const auto entry = incoming_requests_.find(id)) incoming_requests_.forget(*entry);
}

/// Collects the parts of this node's answer to another server, and publishes the answer after its
/// last part. Acks, their expected count and barriers are published at once.
void bridge::answer(cluster::message message) {
  if (const auto* const barrier = std::get_if<cluster::barrier_request>(&message)) {
    return publish_barrier(*barrier);
  }
  const auto with_request = [&](cluster::request_id id, const auto& visit) {
    const auto entry = incoming_requests_.find(id);
    if (!entry) return;
    incoming_request& pending = (*entry)->second;
    visit(pending);
    if (pending.asked_count == pending.settled_count) forget_request(id);
  };
  const auto end = [&](cluster::request_id id) {
    with_request(id, [&](incoming_request& pending) { respond(pending, pending.collected); });
    forget_request(id);
  };
  if (auto* const sockets = std::get_if<cluster::sockets_found>(&message)) {
    with_request(sockets->request, [&](incoming_request& pending) {
      std::move(sockets->sockets.begin(), sockets->sockets.end(),
                std::back_inserter(pending.collected.sockets));
    });
    if (sockets->last) end(sockets->request);
  } else if (auto* const rooms = std::get_if<cluster::rooms_found>(&message)) {
    with_request(rooms->request, [&](incoming_request& pending) {
      std::move(rooms->rooms.begin(), rooms->rooms.end(),
                std::back_inserter(pending.collected.rooms));
    });
    if (rooms->last) end(rooms->request);
  } else if (auto* const value = std::get_if<cluster::server_answer>(&message)) {
    with_request(value->request, [&](incoming_request& pending) {
      pending.collected.type = request_type::server_emit;
      pending.collected.json = std::move(value->json);
      pending.collected.attachments = std::move(value->attachments);
    });
    end(value->request);
  } else if (const auto* const expected = std::get_if<cluster::ack_expect>(&message)) {
    with_request(expected->request, [&](incoming_request& pending) {
      pending.asked_count = expected->count;
      respond(
          pending,
          {.id = pending.query.id, .type = request_type::client_count, .count = expected->count});
    });
  } else if (auto* const ack = std::get_if<cluster::ack_answer>(&message)) {
    with_request(ack->request, [&](incoming_request& pending) {
      ++pending.settled_count;
      respond(pending, {.id = pending.query.id,
                        .type = request_type::ack,
                        .json = std::move(ack->json),
                        .attachments = std::move(ack->attachments)});
    });
  } else if (const auto* const left = std::get_if<cluster::ack_left>(&message)) {
    with_request(left->request, [](incoming_request& pending) { ++pending.settled_count; });
  } else if (const auto* const refusal = std::get_if<cluster::request_refusal>(&message)) {
    // The server that asked gets no answer, and waits until its timeout.
    forget_request(refusal->request);
  }
}

void bridge::respond(const incoming_request& pending, const response& content) {
  publish({writer_->response_channel(pending.nsp),
           in_format(writer_->writes(), response_text(content, pending.query.type))});
}

void bridge::publish(const channel_message& message) {
  if (message.payload.empty()) {
    ++counters_.lost;
    if (log_limiter_.allows("json", home_.now())) {
      log_.warn(
          "redis: a message is not sent: too deep, or too many binaries for redis_parser json");
    }
    return;
  }
  const auto earlier_count = counters_.unconfirmed++;
  connection_.publish(message.channel, message.payload);
  const bool is_refused = counters_.unconfirmed == earlier_count && connection_.is_up();
  if (is_refused && log_limiter_.allows("slow", home_.now()))
    log_.warn("redis: messages are dropped, because {} MiB wait for Redis",
              connection::unsent_max >> 20U);
}

void bridge::on_published(bool is_confirmed) noexcept {
  if (is_confirmed) {
    ++counters_.published;
  } else {
    ++counters_.lost;
  }
  --counters_.unconfirmed;
}

// -- barriers -------------------------------------------------------------------------------------

// When a session moves from a source node to a target node, a barrier marks which events each of
// them must deliver. All nodes receive Redis's messages in one order, so a single message divides
// the events in the same place for both.

namespace {

constexpr unsigned number_bytes = 8;

}  // namespace

void bridge::publish_barrier(const cluster::barrier_request& barrier) {
  std::string payload;
  wire::put_fixed(payload, barrier.source_number, number_bytes);
  wire::put_fixed(payload, barrier.target_number, number_bytes);
  publish({is_passive_ ? fmt::format("{}-gossamer#{}#", writer_->key(), barrier.nsp)
                       : writer_->fleet_channels(barrier.nsp).front(),
           std::move(payload)});
}

// Delivers both numbers of a barrier. They are random, so only the node that chose a number knows
// it.
void bridge::hear_barrier(const std::string& nsp, std::string_view payload) {
  wire::reader reader(payload);
  const auto source_number = reader.fixed(number_bytes);
  const auto target_number = reader.fixed(number_bytes);
  if (reader.failed()) return report_malformed("barriers", payload);
  for (const auto number : {source_number, target_number})
    (void)deliver(cluster::barrier{nsp, number}, 0);
}

}  // namespace gossamer::redis
