// Chooses the Redis channel and payload for a node's message. Each payload has a *uid*, a sender id
// with a MAC, so that the nodes of one cluster (a fleet) can skip each other's messages.
#include "gateway/redis/writer.hpp"

#include "gateway/redis/fleet_mac.hpp"
#include "runtime/base/random.hpp"

#include <algorithm>
#include <fmt/format.h>

namespace gossamer::redis {
namespace {

constexpr std::size_t random_size = 12;

}  // namespace

fleet_uids::fleet_uids(std::vector<std::string> keys, random_source& random)
    : random_(fmt::format("{:012x}", random.next() >> 16U)), keys_(std::move(keys)) {
  if (keys_.empty()) keys_ = {fmt::format("{:x}{:x}", random.next(), random.next())};
  all_keys_.insert(keys_.begin(), keys_.end());
}

bool fleet_uids::follow(const std::vector<std::string>& keys) {
  const std::lock_guard lock(mutex_);
  if (keys.empty() || keys == keys_) return false;
  keys_ = keys;
  all_keys_.insert(keys.begin(), keys.end());
  return true;
}

std::string fleet_uids::own() const {
  const std::lock_guard lock(mutex_);
  return random_ + fleet_mac(keys_.front(), random_);
}

bool fleet_uids::has(std::string_view uid) const {
  if (uid.size() != random_size + fleet_mac_size) return false;
  const std::lock_guard lock(mutex_);
  return std::any_of(all_keys_.begin(), all_keys_.end(), [&](const std::string& key) {
    return uid.substr(random_size) == fleet_mac(key, uid.substr(0, random_size));
  });
}

std::vector<std::string> fleet_uids::channel_names() const {
  const std::lock_guard lock(mutex_);
  std::vector<std::string> names;
  names.reserve(keys_.size());
  for (const auto& key : keys_) names.push_back(fleet_mac(key, "channel"));
  return names;
}

std::optional<channel_message> writer::text_of(const cluster::message& message) const {
  const auto encode_command = [&](const std::string& nsp, request command) {
    command.uid = uids_.own();
    return channel_message{request_channel(nsp), in_format(format_, request_text(command))};
  };
  if (const auto* const event = std::get_if<cluster::broadcast>(&message)) {
    auto channel = fmt::format("{}#{}#", key_, event->image.nsp);
    if (event->to.rooms.size() == 1) channel += event->to.rooms.front() + "#";
    return channel_message{std::move(channel),
                           in_format(format_, event_text(uids_.own(), event->image, event->to))};
  }
  if (const auto* const join = std::get_if<cluster::sockets_join>(&message)) {
    return encode_command(
        join->nsp,
        {.type = request_type::join, .selection = join->receivers, .rooms = join->rooms});
  }
  if (const auto* const leave = std::get_if<cluster::sockets_leave>(&message)) {
    return encode_command(
        leave->nsp,
        {.type = request_type::leave, .selection = leave->receivers, .rooms = leave->rooms});
  }
  if (const auto* const disconnection = std::get_if<cluster::sockets_disconnect>(&message)) {
    return encode_command(disconnection->nsp, {.type = request_type::disconnect,
                                               .selection = disconnection->receivers,
                                               .close = disconnection->close});
  }
  if (const auto* const emit = std::get_if<cluster::server_emit>(&message)) {
    return encode_command(emit->image.nsp,
                          {.type = request_type::server_emit, .event = emit->image});
  }
  return std::nullopt;
}

std::string writer::request_channel(std::string_view nsp) const {
  return fmt::format("{}-request#{}#", key_, nsp);
}
std::string writer::response_channel(std::string_view nsp) const {
  return fmt::format("{}-response#{}#", key_, nsp);
}
std::vector<std::string> writer::fleet_channels(std::string_view nsp) const {
  auto channels = uids_.channel_names();
  for (auto& channel : channels) channel = fmt::format("{}-gossamer-{}#{}#", key_, channel, nsp);
  return channels;
}

}  // namespace gossamer::redis
