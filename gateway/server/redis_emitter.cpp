// Publishes events and commands on the Redis channels of @socket.io/redis-adapter, for programs
// that are not servers. A `choice` is an emitter's immutable selection of receivers, with its
// flags.
#include "gossamer/redis_emitter.hpp"

#include "actors/socketio/errc.hpp"
#include "actors/socketio/image.hpp"
#include "actors/socketio/packet.hpp"
#include "gateway/redis/dialect.hpp"
#include "runtime/redis/publisher.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <set>
#include <stdexcept>
#include <utility>
#include <vector>

namespace gossamer {

struct redis_emitter::connection {
  connection(redis::url address, std::string channel_key, redis::format message_format)
      : publisher(std::move(address)),
        key(redis::key_or_default(std::move(channel_key))),
        format(message_format) {}
  result<std::size_t> publish(const std::string& channel, std::string message) {
    const auto text = redis::in_format(format, std::move(message));
    if (text.empty()) return make_error_code(boost::system::errc::value_too_large);
    return publisher.publish(channel, text);
  }
  result<std::size_t> ask(const std::string& nsp, const redis::request& request) {
    return publish(fmt::format("{}-request#{}#", key, nsp), redis::request_text(request));
  }

  redis::publisher publisher;
  const std::string key;
  const redis::format format;
};

struct redis_emitter::choice {
  std::string nsp = "/";
  cluster::selection selection;
  std::vector<std::pair<std::string, bool>> flags;

  /// Sets a flag. Like a key of a JavaScript object, a flag that is set again keeps its first
  /// place.
  void set(std::string_view flag, bool value) {
    const auto entry = std::find_if(flags.begin(), flags.end(),
                                    [&](const auto& pair) { return pair.first == flag; });
    if (entry != flags.end()) {
      entry->second = value;
    } else {
      flags.emplace_back(flag, value);
    }
  }
};

namespace {

void add_once(std::vector<std::string>& names, const room_names& rooms) {
  std::set<std::string> known(names.begin(), names.end());
  for (const auto& room : rooms.names) {
    if (known.insert(room).second) names.push_back(room);
  }
}

}  // namespace

redis_emitter::redis_emitter(std::string_view url, std::string key,
                             const redis_emitter_options& options)
    : choice_(std::make_shared<const choice>()) {
  auto address = redis::read_url(url);
  if (!address)
    throw std::invalid_argument("redis_emitter: must be " + std::string(redis::url_forms));
  const auto format = redis::format_named(options.parser);
  if (!format) throw std::invalid_argument("redis_emitter: the parser must be msgpack or json");
  if (!options.ca_file.empty()) address->files.authorities = options.ca_file;
  connection_ = std::make_shared<connection>(std::move(*address), std::move(key), *format);
}

std::string redis_emitter::last_failure() const {
  return connection_->publisher.last_failure();
}

redis_emitter redis_emitter::of(std::string_view nsp) const {
  auto changed = std::make_shared<choice>(*choice_);
  changed->nsp = nsp.starts_with('/') ? std::string(nsp) : "/" + std::string(nsp);
  return {*this, changed};
}
redis_emitter redis_emitter::to(const room_names& rooms) const {
  auto changed = std::make_shared<choice>(*choice_);
  add_once(changed->selection.rooms, rooms);
  return {*this, changed};
}
redis_emitter redis_emitter::except(const room_names& rooms) const {
  auto changed = std::make_shared<choice>(*choice_);
  add_once(changed->selection.except, rooms);
  return {*this, changed};
}
redis_emitter redis_emitter::volatile_() const {
  auto changed = std::make_shared<choice>(*choice_);
  changed->set("volatile", true);
  return {*this, changed};
}
redis_emitter redis_emitter::compress(bool enabled) const {
  auto changed = std::make_shared<choice>(*choice_);
  changed->set("compress", enabled);
  return {*this, changed};
}

result<std::size_t> redis_emitter::emit_args(std::string_view name, const args& values) const {
  if (socketio::is_reserved_event(name)) return socketio::errc::reserved_event_name;
  const auto image = socketio::image_of(choice_->nsp, name, values.view());
  auto channel = fmt::format("{}#{}#", connection_->key, choice_->nsp);
  if (choice_->selection.rooms.size() == 1) channel += choice_->selection.rooms.front() + "#";
  return connection_->publish(channel,
                              redis::emitter_text(image, choice_->selection, choice_->flags));
}

result<std::size_t> redis_emitter::sockets_join(const room_names& rooms) const {
  return connection_->ask(
      choice_->nsp,
      {.type = redis::request_type::join, .selection = choice_->selection, .rooms = rooms.names});
}
result<std::size_t> redis_emitter::sockets_leave(const room_names& rooms) const {
  return connection_->ask(
      choice_->nsp,
      {.type = redis::request_type::leave, .selection = choice_->selection, .rooms = rooms.names});
}
result<std::size_t> redis_emitter::disconnect_sockets(bool close) const {
  return connection_->ask(
      choice_->nsp,
      {.type = redis::request_type::disconnect, .selection = choice_->selection, .close = close});
}
result<std::size_t> redis_emitter::server_side_emit_args(std::string_view name,
                                                         const args& values) const {
  return connection_->ask(choice_->nsp,
                          {.type = redis::request_type::server_emit,
                           .uid = "emitter",
                           .event = socketio::image_of(choice_->nsp, name, values.view())});
}

}  // namespace gossamer
