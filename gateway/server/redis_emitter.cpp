#include "gossamer/redis_emitter.hpp"

#include "actors/socketio/errc.hpp"
#include "actors/socketio/image.hpp"
#include "actors/socketio/packet.hpp"
#include "gateway/redis/dialect.hpp"
#include "runtime/redis/publisher.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <stdexcept>
#include <utility>
#include <vector>

namespace gossamer {

struct redis_emitter::connection {
  connection(redis::url where, std::string its_key, redis::format its_format)
      : to(std::move(where)), key(redis::key_or_default(std::move(its_key))), format(its_format) {}
  result<std::size_t> publish(const std::string& channel, std::string message) {
    const auto text = redis::in_format(format, std::move(message));
    if (text.empty()) return make_error_code(boost::system::errc::value_too_large);
    return to.publish(channel, text);
  }
  result<std::size_t> ask(const std::string& nsp, const redis::request& what) {
    return publish(fmt::format("{}-request#{}#", key, nsp), redis::request_text(what));
  }

  redis::publisher to;
  const std::string key;
  const redis::format format;
};

struct redis_emitter::choice {
  std::string nsp = "/";
  cluster::selection which;
  std::vector<std::pair<std::string, bool>> flags;

  /// As keys of an object in JavaScript: each once, at its first place.
  void set(std::string_view flag, bool value) {
    const auto found = std::find_if(flags.begin(), flags.end(),
                                    [&](const auto& one) { return one.first == flag; });
    if (found != flags.end()) {
      found->second = value;
    } else {
      flags.emplace_back(flag, value);
    }
  }
};

namespace {

void add_once(std::vector<std::string>& to, const room_names& rooms) {
  for (const auto& room : rooms.names) {
    if (std::find(to.begin(), to.end(), room) == to.end()) to.push_back(room);
  }
}

}  // namespace

redis_emitter::redis_emitter(std::string_view url, std::string key,
                             const redis_emitter_options& how)
    : which_(std::make_shared<const choice>()) {
  auto where = redis::read_url(url);
  if (!where)
    throw std::invalid_argument("redis_emitter: must be " + std::string(redis::url_forms));
  const auto format = redis::format_named(how.parser);
  if (!format) throw std::invalid_argument("redis_emitter: the parser must be msgpack or json");
  if (!how.ca_file.empty()) where->files.authorities = how.ca_file;
  connection_ = std::make_shared<connection>(std::move(*where), std::move(key), *format);
}

std::string redis_emitter::last_failure() const {
  return connection_->to.last_failure();
}

redis_emitter redis_emitter::of(std::string_view nsp) const {
  auto changed = std::make_shared<choice>(*which_);
  changed->nsp = nsp.starts_with('/') ? std::string(nsp) : "/" + std::string(nsp);
  return {*this, changed};
}
redis_emitter redis_emitter::to(const room_names& rooms) const {
  auto changed = std::make_shared<choice>(*which_);
  add_once(changed->which.rooms, rooms);
  return {*this, changed};
}
redis_emitter redis_emitter::except(const room_names& rooms) const {
  auto changed = std::make_shared<choice>(*which_);
  add_once(changed->which.except, rooms);
  return {*this, changed};
}
redis_emitter redis_emitter::volatile_() const {
  auto changed = std::make_shared<choice>(*which_);
  changed->set("volatile", true);
  return {*this, changed};
}
redis_emitter redis_emitter::compress(bool on) const {
  auto changed = std::make_shared<choice>(*which_);
  changed->set("compress", on);
  return {*this, changed};
}

result<std::size_t> redis_emitter::emit_args(std::string_view name, const args& values) const {
  if (socketio::is_reserved_event(name)) return socketio::errc::reserved_event_name;
  const auto image = socketio::image_of(which_->nsp, name, values.view());
  auto channel = fmt::format("{}#{}#", connection_->key, which_->nsp);
  if (which_->which.rooms.size() == 1) channel += which_->which.rooms.front() + "#";
  return connection_->publish(channel, redis::emitter_text(image, which_->which, which_->flags));
}

result<std::size_t> redis_emitter::sockets_join(const room_names& rooms) const {
  return connection_->ask(
      which_->nsp,
      {.type = redis::request_type::join, .selection = which_->which, .rooms = rooms.names});
}
result<std::size_t> redis_emitter::sockets_leave(const room_names& rooms) const {
  return connection_->ask(
      which_->nsp,
      {.type = redis::request_type::leave, .selection = which_->which, .rooms = rooms.names});
}
result<std::size_t> redis_emitter::disconnect_sockets(bool close) const {
  return connection_->ask(
      which_->nsp,
      {.type = redis::request_type::disconnect, .selection = which_->which, .close = close});
}
result<std::size_t> redis_emitter::server_side_emit_args(std::string_view name,
                                                         const args& values) const {
  return connection_->ask(which_->nsp,
                          {.type = redis::request_type::server_emit,
                           .uid = "emitter",
                           .event = socketio::image_of(which_->nsp, name, values.view())});
}

}  // namespace gossamer
