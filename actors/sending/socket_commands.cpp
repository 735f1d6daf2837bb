#include "actors/sending/socket_commands.hpp"

#include "actors/adapter/other_nodes.hpp"
#include "actors/handlers/user_call.hpp"
#include "actors/sending/broadcast.hpp"
#include "gossamer/detail/operations.hpp"

namespace gossamer::detail {
namespace {

struct dated_command {
  command_source from;
  bool is_late = false;

  /// A session that has recovered may be older than the command.
  [[nodiscard]] bool precedes(const socket_core& socket) const {
    return is_late && !socket.recovered && socket.created_at > from.issued_at;
  }
};

/// A command without a time counts as issued now.
dated_command dated(const server_core& server, const command_source& from) {
  const time_point now = server.lanes().now();
  if (from.issued_at == time_point{}) return {{from.node, now}};
  return {from, now - from.issued_at > command_late_after};
}

/// Runs on: the socket's lane.
void join_late(const socket_ref& who, const std::vector<std::string>& names,
               const command_source& from) {
  auto& server = who.nsp->server();
  const socket_core* const socket = server.find(who);
  if (socket == nullptr || socket->created_at > from.issued_at) return;
  auto rest = server.removals()->remaining(who.nsp->name(), from, rooms_of(who), names);
  if (rest && socket->left != nullptr)
    rest = socket->left->remaining(from.issued_at, std::move(*rest));
  (void)(rest ? join(who, std::move(*rest)) : close_connection(who));
}

/// Runs on: `here`.
void dispatch_removal(nsp_core& nsp, lane_index here, const socket_removal& what,
                      const std::vector<socket_ref>& selected) {
  const auto handlers = nsp.shard(here).handlers;
  if (handlers->removals.empty()) return;
  const turn_scope turn(nsp.turns());
  for (const auto& handler : handlers->removals) {
    call_user(nsp, "removal", [&] { handler(what, selected); });
  }
}

/// Sends `command` to the other nodes, and calls `act(socket_core, socket_removal, dated_command)`
/// for the selected sockets here. It takes the path of a broadcast, so that it finds a session that
/// moves.
template <class Command, class Act>
error_code remove_access(const nsp_ref& nsp, const recipients& which, const command_source& from,
                         Command command, Act act) {
  const nsp_use in(nsp);
  if (!in) return gone(nsp);
  auto& server = nsp.core->server();
  auto* const sessions = server.recovering;
  auto* const revoking = sessions != nullptr && sessions->revokes() ? sessions : nullptr;
  auto selected = by_names(which);
  const auto what =
      std::make_shared<socket_removal>(socket_removal{selected.rooms, selected.except});
  if constexpr (requires { command.rooms; }) what->rooms = command.rooms;
  const dated_command when = dated(server, from);
  if (auto* const log = server.removals()) log->add(nsp.core->name(), what, when.from);
  const auto choose = [&]() -> receivers {
    if (auto* const nodes = nodes_to_tell(*nsp.core, which)) {
      command.nsp = nsp.core->name();
      command.which = std::move(selected);
      command.issued_at = when.from.issued_at;
      (void)nodes->send(std::move(command), cluster::priority::control);
    }
    auto job = std::make_shared<const selection_job>(*nsp.core, which);
    const auto lanes = job->lanes_with_connecting();
    return {std::move(job), lanes};
  };
  return on_receivers(
      server, revoking, delivery_cost, post_kind::control, choose,
      [revoking, what, when, act](const selection_job& job, lane_index here, std::uint64_t) {
        if (revoking != nullptr) revoking->discard(here, job);
        const auto sockets = refs_of(job, here);
        dispatch_removal(job.nsp, here, *what, sockets);
        for (const auto& ref : sockets) {
          if (auto* const socket = job.nsp.server().find(ref)) act(*socket, *what, when);
        }
      });
}

}  // namespace

error_code sockets_join(const nsp_ref& nsp, const recipients& which, std::vector<std::string> names,
                        const command_source& from) {
  const nsp_use in(nsp);
  if (!in) return gone(nsp);
  const dated_command when = dated(nsp.core->server(), from);
  if (auto* const nodes = nodes_to_tell(*nsp.core, which)) {
    (void)nodes->send(
        cluster::sockets_join{nsp.core->name(), by_names(which), names, when.from.issued_at},
        cluster::priority::control);
  }
  const auto job = std::make_shared<const selection_job>(*nsp.core, which);
  const auto mask = job->lanes();
  // Announces the members now, so that the sender's next emit to these rooms follows to the lanes.
  const auto promised = std::make_shared<std::vector<rooms::room_ptr>>();
  for (const auto& name : names) promised->push_back(nsp.core->rooms().find_or_create(name));
  const auto withdraw = [promised](lane_index lane) {
    for (const auto& room : *promised) room->withdraw(lane);
  };
  for (auto left = mask; left != 0; left &= left - 1) {
    for (const auto& room : *promised) room->promise(lane_index(std::countr_zero(left)));
  }
  return on_lanes(
      job, mask, delivery_cost, post_kind::control,
      [job, withdraw, when, names = std::move(names)](lane_index here) {
        for (const auto& ref : refs_of(*job, here)) {
          when.is_late ? join_late(ref, names, when.from) : (void)join(ref, names);
        }
        withdraw(here);
      },
      withdraw);
}

error_code sockets_leave(const nsp_ref& nsp, const recipients& which,
                         std::vector<std::string> names, const command_source& from) {
  const auto act = [](socket_core& socket, const socket_removal& what, const dated_command& when) {
    const std::size_t rooms_before = socket.memberships().size();
    (void)remove_from_rooms(socket, *what.rooms);
    // The room may have been granted again, so the client must not lose it unnoticed.
    if (when.precedes(socket) && socket.memberships().size() < rooms_before)
      (void)close_connection(socket.ref());
  };
  return remove_access(nsp, which, from, cluster::sockets_leave{{}, {}, std::move(names)}, act);
}

error_code disconnect_sockets(const nsp_ref& nsp, const recipients& which, bool close,
                              const command_source& from) {
  const auto act = [close](socket_core& socket, const auto&, const dated_command& when) {
    (void)(when.precedes(socket) ? close_connection(socket.ref())
                                 : disconnect(socket.ref(), close));
  };
  return remove_access(nsp, which, from, cluster::sockets_disconnect{{}, {}, close}, act);
}

error_code close_connections(const nsp_ref& nsp, const recipients& which,
                             const command_source& from) {
  return remove_access(
      nsp, which, from, cluster::sockets_close{},
      [](auto& socket, const auto&, const auto&) { (void)close_connection(socket.ref()); });
}

// -- the commands of this node --------------------------------------------------------------------

error_code sockets_join(const nsp_ref& nsp, const recipients& which,
                        std::vector<std::string> names) {
  return sockets_join(nsp, which, std::move(names), {});
}

error_code sockets_leave(const nsp_ref& nsp, const recipients& which,
                         std::vector<std::string> names) {
  return sockets_leave(nsp, which, std::move(names), {});
}

error_code disconnect_sockets(const nsp_ref& nsp, const recipients& which, bool close) {
  return disconnect_sockets(nsp, which, close, {});
}

error_code close_connections(const nsp_ref& nsp, const recipients& which) {
  return close_connections(nsp, which, {});
}

}  // namespace gossamer::detail
