// Answers what handlers ask about their socket.
//
// Runs on: the socket's lane.
#include "actors/table/server_core.hpp"
#include "gossamer/detail/operations.hpp"
#include "runtime/base/accounts.hpp"
#include "runtime/base/siphash.hpp"

#include <algorithm>
#include <map>
#include <ranges>

namespace gossamer::detail {

bool connected(const socket_ref& socket_handle) {
  const auto* socket = on_lane(socket_handle);
  return socket != nullptr &&
         (socket->state == socket_state::connected || socket->state == socket_state::closing);
}

std::vector<std::string> rooms_of(const socket_ref& socket_handle) {
  const auto* socket = on_lane(socket_handle);
  if (socket == nullptr) return {};
  std::vector<std::string> names;
  if (socket->state != socket_state::closed) names.push_back(id_of(socket_handle));
  for (const auto& membership : socket->memberships())
    names.emplace_back(membership.joined_room->name());
  return names;
}

bool is_in_room(const socket_ref& socket_handle, std::string_view room) {
  const auto* socket = on_lane(socket_handle);
  if (socket == nullptr) return false;
  // Comparing a few names is cheaper than the lock of the table of rooms.
  constexpr std::size_t few_rooms = 32;
  if (socket->memberships().size() > few_rooms) {
    if (const auto found = socket->nsp.rooms().find(room); found && socket->in(*found)) return true;
  } else {
    for (const auto& membership : socket->memberships()) {
      if (membership.joined_room->name() == room) return true;
    }
  }
  return socket->state != socket_state::closed && room == id_of(socket_handle);
}

room_list::room_list(const std::vector<std::string>& names) {
  sorted_.reserve(names.size());
  for (const auto& name : names) sorted_.emplace_back(name, sorted_.size());
  std::ranges::sort(sorted_);
  const auto repeats = std::ranges::unique(sorted_, {}, &decltype(sorted_)::value_type::first);
  sorted_.erase(repeats.begin(), repeats.end());
}

std::vector<std::string> room_list::joined_by(const socket_ref& socket_handle) const {
  const auto* socket = on_lane(socket_handle);
  if (socket == nullptr) return {};
  std::map<std::size_t, std::string> by_place;
  if (sorted_.size() <= socket->memberships().size()) {
    for (const auto& [name, place] : sorted_) {
      if (is_in_room(socket_handle, name)) by_place.emplace(place, name);
    }
  } else {
    for (const auto& name : rooms_of(socket_handle)) {
      const auto entry =
          std::ranges::lower_bound(sorted_, name, {}, &decltype(sorted_)::value_type::first);
      if (entry != sorted_.end() && entry->first == name) by_place.emplace(entry->second, name);
    }
  }
  return by_place | std::views::values | std::views::as_rvalue | std::ranges::to<std::vector>();
}

handshake handshake_of(const socket_ref& socket_handle) {
  const auto* socket = on_lane(socket_handle);
  if (socket == nullptr || socket->session == nullptr) return {};
  return {socket->session->handshake(), socket->extras == nullptr ? args() : socket->extras->auth};
}

transport_kind transport_of(const socket_ref& socket_handle) {
  const auto* socket = on_lane(socket_handle);
  return socket == nullptr || socket->session == nullptr ? transport_kind::polling
                                                         : socket->session->transport();
}

bool recovered(const socket_ref& socket_handle) {
  const auto* socket = on_lane(socket_handle);
  return socket != nullptr && socket->recovered;
}

int revision_of(const socket_ref& socket_handle) {
  const auto* socket = on_lane(socket_handle);
  return socket == nullptr || socket->session == nullptr ? 4 : socket->session->revision();
}

void charge_to(const socket_ref& socket_handle, std::string_view user) {
  const auto* socket = on_lane(socket_handle);
  if (socket == nullptr || socket->session == nullptr) return;
  socket->session->charge_to(user_account(user));
  if (socket->is_open()) trace_step(*socket, socket_step::user);
}

// Returns a hash that all sockets of one connection share, or 0 for a socket that is gone.
std::uint64_t connection_key(const socket_ref& socket_handle) {
  const auto* socket = on_lane(socket_handle);
  return socket == nullptr || socket->session == nullptr
             ? 0
             : siphash({}, socket->session->id().text());
}

boost::json::object& data_of(const socket_ref& socket_handle) {
  // A socket that is gone gets this empty object.
  static thread_local boost::json::object discarded;
  auto* socket = on_lane(socket_handle);
  if (socket != nullptr) return socket->extra().data;
  discarded.clear();
  return discarded;
}

std::shared_ptr<void> typed_data_of(const socket_ref& socket_handle, const void* type) {
  const auto* socket = on_lane(socket_handle);
  if (socket == nullptr || socket->extras == nullptr) return nullptr;
  for (const auto& [key, data] : socket->extras->typed_data) {
    if (key == type) return data;
  }
  return nullptr;
}

bool set_typed_data(const socket_ref& socket_handle, std::shared_ptr<void> data, const void* type) {
  auto* socket = on_lane(socket_handle);
  if (socket == nullptr) return false;
  for (auto& [key, stored] : socket->extra().typed_data) {
    if (key != type) continue;
    stored = std::move(data);
    return true;
  }
  socket->extra().typed_data.emplace_back(type, std::move(data));
  return true;
}

std::stop_token stop_token_of(const socket_ref& socket_handle) {
  auto* socket = on_lane(socket_handle);
  if (socket == nullptr || socket->state == socket_state::closed) {
    std::stop_source stopped;
    stopped.request_stop();
    return stopped.get_token();
  }
  auto& stop = socket->extra().stop;
  if (!stop.stop_possible()) stop = std::stop_source();
  return stop.get_token();
}

}  // namespace gossamer::detail
