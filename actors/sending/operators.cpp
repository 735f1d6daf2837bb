// Implements the public objects that choose receivers and flags, as in `io.to(room).except(other)`,
// and the sockets that `fetch_sockets` returns.
#include "gossamer/operators.hpp"

#include "gossamer/waiting.hpp"

#include <functional>

namespace gossamer {
namespace {

task<found_sockets> wait_for_sockets(detail::nsp_ref nsp, detail::recipients selection,
                                     fetch_options options) {
  auto fetched = co_await completion<detail::fetched_sockets>(
      [&](auto done) { detail::fetch_sockets(nsp, selection, std::move(done), options); });
  co_return found_sockets(std::move(fetched));
}

task<counted_sockets> count_all(detail::nsp_ref nsp, detail::recipients selection) {
  co_return co_await completion<counted_sockets>(
      [&](auto done) { detail::count_sockets(nsp, selection, std::move(done)); });
}

task<counted_sockets> count_remote(detail::nsp_ref nsp, detail::recipients selection) {
  co_return co_await completion<counted_sockets>(
      [&](auto done) { detail::count_remote_sockets(nsp, selection, std::move(done)); });
}

task<applied_commands> confirm(detail::nsp_ref nsp, detail::recipients selection,
                               bool until_published) {
  co_return co_await completion<applied_commands>([&](auto done) {
    detail::confirm_commands(nsp, selection, until_published, std::move(done));
  });
}

}  // namespace

found_sockets::found_sockets(detail::fetched_sockets fetched)
    : complete(fetched.complete),
      missing(std::move(fetched.missing)),
      gone(std::move(fetched.gone)),
      omitted(fetched.omitted) {
  reserve(fetched.sockets.size());
  for (auto& snapshot : fetched.sockets) emplace_back(std::move(snapshot));
}

std::string remote_socket::id() const {
  return snapshot_.foreign_id ? *snapshot_.foreign_id : detail::id_of(snapshot_.ref);
}

error_code remote_socket::join(room_names rooms) const {
  const auto& target = snapshot_.ref;
  if (!target.is_elsewhere()) return detail::join(target, std::move(rooms.names));
  return detail::sockets_join(target.in(), detail::only(target, flags()), std::move(rooms.names));
}

error_code remote_socket::leave(room_names rooms) const {
  const auto& target = snapshot_.ref;
  if (!target.is_elsewhere()) return detail::leave(target, std::move(rooms.names));
  return detail::sockets_leave(target.in(), detail::only(target, flags()), std::move(rooms.names));
}

error_code remote_socket::disconnect(bool close) const {
  const auto& target = snapshot_.ref;
  if (!target.is_elsewhere()) return detail::disconnect(target, close);
  return detail::disconnect_sockets(target.in(), detail::only(target, flags()), close);
}

socket_operator socket_operator::volatile_() const {
  auto copy = *this;
  copy.flags_.is_volatile = true;
  return copy;
}

socket_operator socket_operator::compress(bool enabled) const {
  auto copy = *this;
  copy.flags_.compress = enabled;
  return copy;
}

socket_operator socket_operator::timeout(std::chrono::milliseconds limit) const {
  auto copy = *this;
  copy.flags_.timeout = limit;
  return copy;
}

broadcast_operator socket_operator::broadcast() const {
  return broadcast_operator(target_, flags_);
}

broadcast_operator::broadcast_operator(const detail::socket_ref& sender,
                                       const detail::emit_flags& flags)
    : nsp_(sender.in()) {
  receivers_.sender = sender;
  receivers_.flags = flags;
}

broadcast_operator broadcast_operator::to(room_names rooms) const& {
  return broadcast_operator(*this).to(std::move(rooms));
}

broadcast_operator broadcast_operator::to(room_names rooms) && {
  auto& selected_rooms = receivers_.sockets.rooms;
  if (selected_rooms.empty()) {
    selected_rooms = std::move(rooms.names);
  } else {
    for (auto& name : rooms.names) selected_rooms.push_back(std::move(name));
  }
  return std::move(*this);
}

broadcast_operator broadcast_operator::except(room_names rooms) const {
  auto copy = *this;
  for (auto& name : rooms.names) copy.receivers_.sockets.except.push_back(std::move(name));
  return copy;
}

broadcast_operator broadcast_operator::volatile_() const {
  auto copy = *this;
  copy.receivers_.flags.is_volatile = true;
  return copy;
}

broadcast_operator broadcast_operator::local() const {
  auto copy = *this;
  copy.receivers_.local = true;
  return copy;
}

broadcast_operator broadcast_operator::compress(bool enabled) const {
  auto copy = *this;
  copy.receivers_.flags.compress = enabled;
  return copy;
}

broadcast_operator broadcast_operator::timeout(std::chrono::milliseconds limit) const {
  auto copy = *this;
  copy.receivers_.flags.timeout = limit;
  return copy;
}

task<counted_sockets> broadcast_operator::count_sockets() const {
  return count_all(nsp_, receivers_);
}

task<counted_sockets> broadcast_operator::count_remote_sockets() const {
  return count_remote(nsp_, receivers_);
}

task<applied_commands> broadcast_operator::when_applied() const {
  return confirm(nsp_, receivers_, /*until_published=*/false);
}

task<applied_commands> broadcast_operator::when_published() const {
  return confirm(nsp_, receivers_, /*until_published=*/true);
}

task<found_sockets> broadcast_operator::fetch_sockets() const {
  return wait_for_sockets(nsp_, receivers_, {});
}

task<found_sockets> broadcast_operator::fetch_sockets(fetch_options options) const {
  return wait_for_sockets(nsp_, receivers_, options);
}

void broadcast_operator::fetch(std::function<void(found_sockets)> done) const {
  detail::fetch_sockets(nsp_, receivers_,
                        [done = std::move(done)](detail::fetched_sockets fetched) {
                          done(found_sockets(std::move(fetched)));
                        });
}

}  // namespace gossamer
