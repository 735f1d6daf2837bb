#include "actors/sending/socket_commands.hpp"

#include "actors/adapter/other_nodes.hpp"
#include "actors/handlers/user_call.hpp"
#include "actors/sending/broadcast.hpp"
#include "actors/sending/socket_endings.hpp"
#include "gossamer/detail/operations.hpp"

#include <atomic>
#include <bit>
#include <span>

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

/// Null unless commands also apply to the sessions of clients that are away.
recovery* commanded_sessions(const server_core& server) {
  return server.recovering != nullptr && server.recovering->revokes() ? server.recovering : nullptr;
}

/// The rooms of a join. They announce their members before the lanes have run it, so that the
/// sender's next emit to them follows to these lanes. Any thread.
class promised_rooms {
 public:
  promised_rooms(nsp_core& nsp, std::vector<std::string> its_names) : names(std::move(its_names)) {
    for (const auto& name : names) rooms_.push_back(nsp.rooms().find_or_create(name));
  }
  promised_rooms(const promised_rooms&) = delete;
  promised_rooms& operator=(const promised_rooms&) = delete;
  /// Lanes that have ended never run the join.
  ~promised_rooms() {
    while (lanes_ != 0) withdraw(lane_index(std::countr_zero(lanes_.load())));
  }

  void promise(job_ptr job, std::uint64_t lanes) {
    job_ = std::move(job);
    lanes_ = lanes;
    for (; lanes != 0; lanes &= lanes - 1) {
      for (const auto& room : rooms_) room->promise(lane_index(std::countr_zero(lanes)));
    }
  }
  void withdraw(lane_index lane) {
    lanes_ &= ~cluster::set_of(lane);
    for (const auto& room : rooms_) room->withdraw(lane);
  }
  [[nodiscard]] std::span<const rooms::room_ptr> all() const { return rooms_; }

  const std::vector<std::string> names;

 private:
  job_ptr job_;  // It keeps the namespace, which must outlive its rooms.
  std::vector<rooms::room_ptr> rooms_;
  std::atomic<std::uint64_t> lanes_{0};
};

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
/// for the selected sockets here, which returns their `socket_ending`. It takes the path of a
/// broadcast, so that it finds a session that moves.
template <class Command, class Act>
error_code remove_access(const nsp_ref& nsp, const recipients& which, const command_source& from,
                         Command command, Act act) {
  const nsp_use in(nsp);
  if (!in) return gone(nsp);
  auto& server = nsp.core->server();
  auto* const revoking = commanded_sessions(server);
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
        if (const auto& announce = job.nsp.server().on_command) announce(job.nsp, what->to);
        const auto sockets = refs_of(job, here);
        dispatch_removal(job.nsp, here, *what, sockets);
        socket_endings endings;
        for (const auto& ref : sockets) {
          auto* const socket = job.nsp.server().find(ref);
          const auto how = socket == nullptr ? socket_ending::none : act(*socket, *what, when);
          if (how != socket_ending::none) endings.emplace_back(ref, how);
        }
        end_sockets(job.nsp.server(), std::move(endings));
      });
}

}  // namespace

error_code sockets_join(const nsp_ref& nsp, const recipients& which, std::vector<std::string> names,
                        const command_source& from) {
  const nsp_use in(nsp);
  if (!in) return gone(nsp);
  auto& server = nsp.core->server();
  const dated_command when = dated(server, from);
  auto* const sessions = commanded_sessions(server);
  const auto joined = std::make_shared<promised_rooms>(*nsp.core, std::move(names));
  const auto choose = [&]() -> receivers {
    if (auto* const nodes = nodes_to_tell(*nsp.core, which)) {
      (void)nodes->send(cluster::sockets_join{nsp.core->name(), by_names(which), joined->names,
                                              when.from.issued_at},
                        cluster::priority::control);
    }
    auto job = std::make_shared<const selection_job>(*nsp.core, which);
    const auto lanes = job->lanes();
    joined->promise(job, lanes);
    return {std::move(job), lanes};
  };
  return on_receivers(
      server, sessions, delivery_cost, post_kind::control, choose,
      [sessions, joined, when,
       selected = server.on_command ? which.sockets.rooms : std::vector<std::string>()](
          const selection_job& job, lane_index here, std::uint64_t) {
        if (const auto& announce = job.nsp.server().on_command) announce(job.nsp, selected);
        if (sessions != nullptr) sessions->join(here, job, joined->all(), when.is_late);
        for (const auto& ref : refs_of(job, here)) {
          when.is_late ? join_late(ref, joined->names, when.from) : (void)join(ref, joined->names);
        }
        joined->withdraw(here);
      });
}

error_code sockets_leave(const nsp_ref& nsp, const recipients& which,
                         std::vector<std::string> names, const command_source& from) {
  const auto act = [](socket_core& socket, const socket_removal& what, const dated_command& when) {
    const std::size_t rooms_before = socket.memberships().size();
    (void)remove_from_rooms(socket, *what.rooms);
    // The room may have been granted again, so the client must not lose it unnoticed.
    return when.precedes(socket) && socket.memberships().size() < rooms_before
               ? socket_ending::close_connection
               : socket_ending::none;
  };
  return remove_access(nsp, which, from, cluster::sockets_leave{{}, {}, std::move(names)}, act);
}

error_code disconnect_sockets(const nsp_ref& nsp, const recipients& which, bool close,
                              const command_source& from) {
  const auto act = [close](socket_core& socket, const auto&, const dated_command& when) {
    if (when.precedes(socket)) return socket_ending::close_connection;
    return close ? socket_ending::disconnect_and_close : socket_ending::disconnect;
  };
  return remove_access(nsp, which, from, cluster::sockets_disconnect{{}, {}, close}, act);
}

error_code close_connections(const nsp_ref& nsp, const recipients& which,
                             const command_source& from) {
  return remove_access(
      nsp, which, from, cluster::sockets_close{},
      [](const auto&, const auto&, const auto&) { return socket_ending::close_connection; });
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
