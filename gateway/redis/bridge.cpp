#include "gateway/redis/bridge.hpp"

#include "runtime/base/random.hpp"
#include "runtime/links/seed_source.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

namespace gossamer::redis {
namespace {

constexpr milliseconds answers_take{5'000};  // requestsTimeout of the adapters

/// For PSUBSCRIBE, whose patterns are globs.
std::string literal(std::string_view text) {
  std::string out;
  for (const char c : text) {
    if (c == '*' || c == '?' || c == '[' || c == ']' || c == '\\') out += '\\';
    out += c;
  }
  return out;
}

std::string random_id(random_source& random) {
  return fmt::format("{:012x}", random.next() >> 16U);
}

/// True for one copy of an event for several rooms. Old emitters publish it to each of them.
bool names_several_rooms(std::string_view payload) {
  constexpr std::string_view key = "\xa5rooms";
  constexpr char list_of_one = '\x91';
  const auto at = payload.rfind(key);
  return at == std::string_view::npos || at + key.size() >= payload.size() ||
         payload[at + key.size()] != list_of_one;
}

const cluster::member all_others{{bridge::others.high, 0}, "the servers on Redis"};

template <class Outcome>
Outcome incomplete() {
  Outcome found;
  found.complete = false;
  found.timed_out = true;
  auto& missing = found.missing.emplace_back();
  if constexpr (requires { missing.node; }) {
    missing.node = all_others;
  } else {
    missing = all_others;
  }
  return found;
}

/// The servers whose answers a question waits for. They have no names.
std::vector<cluster::member> servers(std::size_t count) {
  std::vector<cluster::member> all;
  for (std::size_t i = 1; i <= count; ++i) {
    all.push_back({{bridge::others.high, i}, fmt::format("server {} on Redis", i)});
  }
  return all;
}

}  // namespace

// -- life -----------------------------------------------------------------------------------------

bridge::bridge(lane_group& lanes, const bridge_settings& how, std::shared_ptr<writer> by,
               const room_interest& interest, bridge_counters& counters, receiver deliver)
    : home_(lanes.service()),
      writer_(std::move(by)),
      namespace_as_socket_id_(how.namespace_as_socket_id),
      interest_(interest),
      counters_(counters),
      deliver_(std::move(deliver)),
      log_(lanes.options().log),
      connection_(home_, how.where,
                  fmt::format("{}-beat#{}", writer_->key(), writer_->uids().own()), *this) {
  // `of(id)` of old emitters meant a socket. Its id has 20 characters.
  const std::string any_id(short_id::length, '?');
  for (const char* const slash : {"/", ""}) {
    const auto pattern = fmt::format("{}#{}{}#*", literal(writer_->key()), slash, any_id);
    subscriptions_[pattern] = {"", subscription::kind::events};
    connection_.subscribe_pattern(pattern);
  }
  if (how.old_emitters) {
    const auto channel = writer_->key() + "#emitter";
    subscriptions_[channel] = {"", subscription::kind::old_events};
    connection_.subscribe(channel);
  }
}

bridge::~bridge() {
  timer::cancel();
}

void bridge::on_up() {
  counters_.up = true;
  log_.info("redis: connected");
}

void bridge::on_down(const std::string& reason) {
  // The attempts that follow say the same.
  const bool is_news = brake_.lets("down", home_.now());
  if (counters_.up.exchange(false) || is_news) {
    log_.warn("redis: away: {}. This server goes on without it, and connects again by itself",
              reason.ends_with('.') ? reason.substr(0, reason.size() - 1) : reason);
  }
}

void bridge::add_namespace(const std::string& name) {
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
  for (const auto& one : writer_->fleet_channels(name)) add(one, subscription::kind::responses);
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

void bridge::follow_keys() {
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
    if (brake_.lets("large", home_.now())) {
      log_.warn("redis: a message of {} bytes is dropped, at most {} are read", payload.size(),
                message_max);
    }
    return;
  }
  const subscription on = found->second;
  switch (on.of) {
    case subscription::kind::events: return hear_event(on, channel, payload);
    case subscription::kind::old_events: return hear_old_event(channel, payload);
    case subscription::kind::requests: return hear_request(on.nsp, payload);
    case subscription::kind::responses: return hear_response(payload);
  }
}

void bridge::malformed(std::string_view channel, std::string_view payload) {
  ++counters_.malformed;
  if (!brake_.lets("malformed", home_.now())) return;
  std::string sample;
  for (const char c : payload.substr(0, 40)) {
    sample += fmt::format("{:02x}", static_cast<unsigned char>(c));
  }
  log_.warn("redis: a message on {} is none of a known emitter or adapter: {}",
            links::excerpt(channel), sample);
}

void bridge::hear_old_event(std::string_view channel, std::string_view payload) {
  auto event = read_event(payload);
  if (!event) return malformed(channel, payload);
  (void)deliver(cluster::broadcast{std::move(event->image), std::move(event->to), {}},
                payload.size());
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
  if (on.nsp.empty() && !short_id::looks_like(id)) return;  // the pattern also matches other names
  const bool may_be_id = short_id::looks_like(room);
  if (!on.nsp.empty() && !room.empty() && !may_be_id && moves_.empty() &&
      !interest_.has(on.nsp, room) && !names_several_rooms(payload)) {
    ++counters_.unwanted;
    return;
  }
  auto event = read_event(payload);
  if (!event) return malformed(channel, payload);
  if (writer_->uids().has(event->uid)) return;  // the cluster has its own way
  if (on.nsp.empty()) {
    if (!namespace_as_socket_id_) {
      if (brake_.lets("of", home_.now())) {
        log_.warn(
            "redis: an emitter uses of(id) for the socket {}: it must use to(id), or set "
            "redis_namespace_as_socket_id",
            id);
      }
      return;
    }
    event->image.nsp = "/";
    event->to.rooms = {std::string(id)};
  } else if (event->image.nsp != on.nsp) {
    return;  // the pattern of /a also matches the channels of /a#b
  }
  // Old emitters publish once for each room, and name all rooms each time.
  const auto& rooms = event->to.rooms;
  if (!room.empty() && rooms.size() > 1 && rooms.front() != room) return;
  (void)deliver(cluster::broadcast{std::move(event->image), std::move(event->to), {}},
                payload.size());
}

bool bridge::deliver(cluster::message what, std::size_t size) {
  if (held_bytes_ + size > held_max) {
    ++counters_.refused;
    if (brake_.lets("full", home_.now())) {
      log_.warn("redis: events are dropped, because a handler holds a lane");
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
  auto heard = read_request(payload);
  if (heard.is_of_old_adapter) {
    if (brake_.lets("old", home_.now())) {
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
  const auto asked = [&](cluster::message question) {
    if (r.id.empty()) return;
    forget_old_questions();
    if (asked_here_.size() >= questions_max) return (void)++counters_.refused;
    asked_here_[id] = {{r.type, r.uid, r.id}, nsp, {r.id}, home_.now() + r.timeout + answers_take};
    if (!deliver(std::move(question), size)) asked_here_.erase(id);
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
void bridge::forget_old_questions() {
  if (home_.now() < forget_at_) return;
  forget_at_ = home_.now() + seconds(1);
  std::erase_if(asked_here_,
                [now = home_.now()](const auto& one) { return one.second.until < now; });
}

void bridge::answer(cluster::message what) {
  const auto with = [&](cluster::request_id id, const auto& use) {
    const auto found = asked_here_.find(id);
    if (found != asked_here_.end()) use(found->second);
  };
  const auto end = [&](cluster::request_id id) {
    with(id, [&](asked_here& to) { respond(to, to.collected); });
    asked_here_.erase(id);
  };
  if (auto* const found = std::get_if<cluster::sockets_found>(&what)) {
    with(found->request, [&](asked_here& to) {
      std::move(found->sockets.begin(), found->sockets.end(),
                std::back_inserter(to.collected.sockets));
    });
    if (found->last) end(found->request);
  } else if (auto* const rooms = std::get_if<cluster::rooms_found>(&what)) {
    with(rooms->request, [&](asked_here& to) {
      std::move(rooms->rooms.begin(), rooms->rooms.end(), std::back_inserter(to.collected.rooms));
    });
    if (rooms->last) end(rooms->request);
  } else if (auto* const value = std::get_if<cluster::server_answer>(&what)) {
    with(value->request, [&](asked_here& to) {
      to.collected.type = request_type::server_emit;
      to.collected.json = std::move(value->json);
      to.collected.attachments = std::move(value->attachments);
    });
    end(value->request);
  } else if (const auto* const many = std::get_if<cluster::ack_expect>(&what)) {
    with(many->request, [&](const asked_here& to) {
      respond(to, {.id = to.what.id, .type = request_type::client_count, .count = many->count});
    });
  } else if (auto* const ack = std::get_if<cluster::ack_answer>(&what)) {
    with(ack->request, [&](const asked_here& to) {
      respond(to, {.id = to.what.id,
                   .type = request_type::ack,
                   .json = std::move(ack->json),
                   .attachments = std::move(ack->attachments)});
    });
  } else if (const auto* const no = std::get_if<cluster::refused>(&what)) {
    asked_here_.erase(no->request);  // the server that asked waits until its time is over
  }
}

void bridge::respond(const asked_here& to, const response& what) {
  publish({writer_->response_channel(to.nsp), response_text(what, to.what.type)});
}

void bridge::publish(const written& what) {
  ++(connection_.publish(what.channel, what.payload) ? counters_.published : counters_.lost);
}

// -- questions to others --------------------------------------------------------------------------

void bridge::count_others(const std::string& nsp, time_point until, std::size_t size,
                          count_handler then) {
  if (!connection_.is_up()) return then(0);
  if (counting_.size() >= questions_max || counting_bytes_ + size > held_max) return then({});
  const auto number = ++last_;
  counting_.emplace(number, counting{until, size, std::move(then)});
  counting_bytes_ += size;
  arm();
  std::vector<std::string> words{"PUBSUB", "NUMSUB", writer_->request_channel(nsp)};
  for (auto& one : writer_->fleet_channels(nsp)) words.push_back(std::move(one));
  connection_.command(words, [this, number](const redis::answer& found) {
    // Pairs of names and numbers.
    if (found.values.size() < 4) return counted(number, {});
    const auto at = [&](std::size_t i) { return std::atoll(found.values[i].c_str()); };
    long long ours = 0;  // while a secret changes, some nodes have only one of two keys
    for (std::size_t i = 3; i < found.values.size(); i += 2) ours = std::max(ours, at(i));
    counted(number, static_cast<std::size_t>(std::max(0LL, at(1) - ours)));
  });
}

void bridge::counted(std::uint64_t which, std::optional<std::size_t> count) {
  const auto found = counting_.extract(which);
  if (found.empty()) return;  // too late
  counting_bytes_ -= found.mapped().size;
  found.mapped().then(count);
}

void bridge::send_question(const std::string& nsp, request what, const asked_there& about) {
  what.uid = writer_->uids().own();
  what.id = random_id(home_.random());
  asked_there_[what.id] = about;
  publish({writer_->request_channel(nsp), request_text(what)});
}

void bridge::ask(const cluster::message& question, duration timeout, outcome_handler done) {
  std::string nsp;
  request what;
  bool counts_only = false;
  if (const auto* const fetch = std::get_if<cluster::fetch_sockets>(&question)) {
    nsp = fetch->nsp;
    what = {.type = request_type::fetch, .which = fetch->which};
  } else if (const auto* const count = std::get_if<cluster::count_sockets>(&question)) {
    nsp = count->nsp;
    what = {.type = request_type::fetch, .which = count->which};
    counts_only = true;
  } else if (const auto* const rooms = std::get_if<cluster::fetch_rooms>(&question)) {
    nsp = rooms->nsp;
    what = {.type = request_type::all_rooms};
  } else if (const auto* const emit = std::get_if<cluster::server_emit_ack>(&question)) {
    nsp = emit->image.nsp;
    what = {.type = request_type::server_emit, .event = emit->image};
  } else {
    return done({});
  }
  const auto until = home_.now() + timeout;
  const auto size = what.event.size_bytes();
  count_others(nsp, until, size,
               [=, this, what = std::move(what),
                done = std::move(done)](std::optional<std::size_t> count) mutable {
                 if (count == 0U) return done({});
                 const cluster::request_id id{++last_};
                 const auto left = std::max(until - home_.now(), duration::zero());
                 if (!count || requests_.start(id, servers(*count), left, home_.now())) {
                   return done(incomplete<cluster::request_outcome>());
                 }
                 outcome_handlers_.emplace(id, std::move(done));
                 const asked_there about{
                     .id = id, .type = what.type, .counts_only = counts_only, .servers = *count};
                 send_question(nsp, std::move(what), about);
                 finish();
               });
}

void bridge::ask(cluster::broadcast_ack question, acks_handler done) {
  const std::string nsp = question.image.nsp;
  const auto until = home_.now() + question.timeout;
  const auto size = question.image.size_bytes();
  count_others(nsp, until, size,
               [=, this, question = std::move(question),
                done = std::move(done)](std::optional<std::size_t> count) mutable {
                 if (count == 0U) return done({});
                 const cluster::request_id id{++last_};
                 const auto left = std::max(until - home_.now(), duration::zero());
                 if (!count || acks_.start(id, servers(1), left, home_.now())) {
                   return done(incomplete<cluster::ack_outcome>());
                 }
                 acks_handlers_.emplace(id, std::move(done));
                 request what{.type = request_type::broadcast,
                              .which = std::move(question.to),
                              .event = std::move(question.image),
                              .timeout = question.timeout};
                 send_question(nsp, std::move(what),
                               {.id = id, .type = request_type::broadcast, .servers = *count});
                 finish();
               });
}

void bridge::hear_response(std::string_view payload) {
  auto found = read_response(payload);
  if (!found) return malformed("responses", payload);
  const auto at = asked_there_.find(found->id);
  if (at == asked_there_.end()) return;  // for another server, or too late
  asked_there& about = at->second;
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

void bridge::end_questions() {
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
    const auto done = outcome_handlers_.extract(one.id);
    if (!done.empty()) done.mapped()(std::move(one));
  }
  for (auto& one : acks_.take_finished()) {
    forget(one.id);
    const auto done = acks_handlers_.extract(one.id);
    if (!done.empty()) done.mapped()(std::move(one));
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

}  // namespace gossamer::redis
