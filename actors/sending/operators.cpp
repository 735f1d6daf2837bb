#include "gossamer/operators.hpp"

#include "gossamer/waiting.hpp"

#include <functional>

namespace gossamer {
namespace {

task<found_sockets> wait_for_sockets(detail::nsp_ref nsp, detail::recipients which,
                                     fetch_options how) {
  auto found = co_await completion<detail::fetched_sockets>(
      [&](auto done) { detail::fetch_sockets(nsp, which, std::move(done), how); });
  co_return found_sockets(std::move(found));
}

task<counted_sockets> count_all(detail::nsp_ref nsp, detail::recipients which) {
  co_return co_await completion<counted_sockets>(
      [&](auto done) { detail::count_sockets(nsp, which, std::move(done)); });
}

task<counted_sockets> count_remote(detail::nsp_ref nsp, detail::recipients which) {
  co_return co_await completion<counted_sockets>(
      [&](auto done) { detail::count_remote_sockets(nsp, which, std::move(done)); });
}

task<applied_commands> confirm(detail::nsp_ref nsp, detail::recipients which,
                               bool until_published) {
  co_return co_await completion<applied_commands>(
      [&](auto done) { detail::confirm_commands(nsp, which, until_published, std::move(done)); });
}

}  // namespace

found_sockets::found_sockets(detail::fetched_sockets all)
    : complete(all.complete),
      missing(std::move(all.missing)),
      gone(std::move(all.gone)),
      omitted(all.omitted) {
  reserve(all.sockets.size());
  for (auto& one : all.sockets) emplace_back(std::move(one));
}

std::string remote_socket::id() const {
  return snapshot_.foreign_id ? *snapshot_.foreign_id : detail::id_of(snapshot_.ref);
}

error_code remote_socket::join(room_names rooms) const {
  const auto& who = snapshot_.ref;
  if (!who.is_elsewhere()) return detail::join(who, std::move(rooms.names));
  return detail::sockets_join(who.in(), detail::only(who, flags()), std::move(rooms.names));
}

error_code remote_socket::leave(room_names rooms) const {
  const auto& who = snapshot_.ref;
  if (!who.is_elsewhere()) return detail::leave(who, std::move(rooms.names));
  return detail::sockets_leave(who.in(), detail::only(who, flags()), std::move(rooms.names));
}

error_code remote_socket::disconnect(bool close) const {
  const auto& who = snapshot_.ref;
  if (!who.is_elsewhere()) return detail::disconnect(who, close);
  return detail::disconnect_sockets(who.in(), detail::only(who, flags()), close);
}

socket_operator socket_operator::volatile_() const {
  auto copy = *this;
  copy.flags_.is_volatile = true;
  return copy;
}

socket_operator socket_operator::compress(bool on) const {
  auto copy = *this;
  copy.flags_.compress = on;
  return copy;
}

socket_operator socket_operator::timeout(std::chrono::milliseconds limit) const {
  auto copy = *this;
  copy.flags_.timeout = limit;
  return copy;
}

broadcast_operator socket_operator::broadcast() const {
  return broadcast_operator(to_, flags_);
}

broadcast_operator::broadcast_operator(const detail::socket_ref& sender,
                                       const detail::emit_flags& flags)
    : nsp_(sender.in()) {
  which_.sender = sender;
  which_.flags = flags;
}

broadcast_operator broadcast_operator::to(room_names rooms) const& {
  return broadcast_operator(*this).to(std::move(rooms));
}

broadcast_operator broadcast_operator::to(room_names rooms) && {
  for (auto& name : rooms.names) which_.sockets.rooms.push_back(std::move(name));
  return std::move(*this);
}

broadcast_operator broadcast_operator::except(room_names rooms) const {
  auto copy = *this;
  for (auto& name : rooms.names) copy.which_.sockets.except.push_back(std::move(name));
  return copy;
}

broadcast_operator broadcast_operator::volatile_() const {
  auto copy = *this;
  copy.which_.flags.is_volatile = true;
  return copy;
}

broadcast_operator broadcast_operator::local() const {
  auto copy = *this;
  copy.which_.local = true;
  return copy;
}

broadcast_operator broadcast_operator::compress(bool on) const {
  auto copy = *this;
  copy.which_.flags.compress = on;
  return copy;
}

broadcast_operator broadcast_operator::timeout(std::chrono::milliseconds limit) const {
  auto copy = *this;
  copy.which_.flags.timeout = limit;
  return copy;
}

task<counted_sockets> broadcast_operator::count_sockets() const {
  return count_all(nsp_, which_);
}

task<counted_sockets> broadcast_operator::count_remote_sockets() const {
  return count_remote(nsp_, which_);
}

task<applied_commands> broadcast_operator::when_applied() const {
  return confirm(nsp_, which_, false);
}

task<applied_commands> broadcast_operator::when_published() const {
  return confirm(nsp_, which_, true);
}

task<found_sockets> broadcast_operator::fetch_sockets() const {
  return wait_for_sockets(nsp_, which_, {});
}

task<found_sockets> broadcast_operator::fetch_sockets(fetch_options how) const {
  return wait_for_sockets(nsp_, which_, how);
}

void broadcast_operator::fetch(std::function<void(found_sockets)> done) const {
  detail::fetch_sockets(nsp_, which_, [done = std::move(done)](detail::fetched_sockets found) {
    done(found_sockets(std::move(found)));
  });
}

}  // namespace gossamer
