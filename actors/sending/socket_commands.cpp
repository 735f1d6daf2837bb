// Applies joins, leaves, disconnects and closes to the selected sockets of all nodes, on each
// socket's lane. A command is late if a partition or a pause has delayed it. Promising a room to a
// lane makes broadcasts go there even before it has members.
#include "actors/sending/socket_commands.hpp"

#include "actors/adapter/other_nodes.hpp"
#include "actors/handlers/user_call.hpp"
#include "actors/sending/broadcast.hpp"
#include "actors/sending/emit.hpp"
#include "actors/sending/lane_holds.hpp"
#include "actors/sending/socket_endings.hpp"
#include "gossamer/detail/operations.hpp"
#include "runtime/base/check.hpp"

#include <atomic>
#include <bit>
#include <span>

namespace gossamer::detail {
namespace {

struct dated_command {
  command_source source;
  bool is_late = false;

  /// Returns true if this late command was issued before the socket connected. A recovered socket
  /// does not count, because its session may be older than the command.
  [[nodiscard]] bool precedes(const socket_core& socket) const {
    return is_late && !socket.recovered && socket.created_at > source.issued_at;
  }
};

/// Decides whether a command is late. A command without a time counts as issued now.
dated_command dated(const server_core& server, const command_source& source) {
  const time_point now = server.lanes().now();
  if (source.issued_at == time_point{}) return {{source.node, now}};
  return {source, now - source.issued_at > command_late_after};
}

/// Returns recovery if commands also apply to the sessions of clients that are away, or else null.
recovery* commanded_sessions(const server_core& server) {
  return server.recovering != nullptr && server.recovering->revokes() ? server.recovering : nullptr;
}

/// Makes the job of a command. A socket with a hold may get its rooms before the command reaches
/// its lane, so the job then has the rooms of all its names, also those without members.
job_ptr command_job(nsp_core& nsp, const recipients& selection) {
  std::vector<rooms::room_ptr> named_rooms;
  if (nsp.hold_count != 0) {
    for (const auto* const names : {&selection.sockets.rooms, &selection.sockets.except}) {
      for (const auto& name : *names) named_rooms.push_back(nsp.rooms().find_or_create(name));
    }
  }
  return std::make_shared<const selection_job>(nsp, selection);
}

/// The rooms of a join command. Each room is promised to the selected lanes until they have run the
/// join, so that the sender's next emit to the room follows the join there. Any thread.
class promised_rooms {
 public:
  promised_rooms(nsp_core& nsp, std::vector<std::string> room_names)
      : names(std::move(room_names)) {
    for (const auto& name : names) rooms_.push_back(nsp.rooms().find_or_create(name));
  }
  promised_rooms(const promised_rooms&) = delete;
  promised_rooms& operator=(const promised_rooms&) = delete;
  /// Withdraws the promises of the lanes that have ended without running the join.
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
    GOSSAMER_CHECK((lanes_ & cluster::set_of(lane)) != 0);
    lanes_ &= ~cluster::set_of(lane);
    for (const auto& room : rooms_) room->withdraw(lane);
  }
  [[nodiscard]] std::span<const rooms::room_ptr> all() const { return rooms_; }

  const std::vector<std::string> names;

 private:
  job_ptr job_;  // The job keeps the namespace, which must outlive its rooms.
  std::vector<rooms::room_ptr> rooms_;
  std::atomic<std::uint64_t> lanes_{0};
};

/// Applies a late join to one socket, without the rooms that a later removal has taken. If that
/// cannot be decided, or the socket would have been disconnected, closes the connection.
/// Runs on: the socket's lane.
void join_late(const socket_ref& socket_handle, const std::vector<std::string>& names,
               const command_source& source) {
  auto& server = socket_handle.nsp->server();
  const socket_core* const socket = server.find(socket_handle);
  if (socket == nullptr || socket->created_at > source.issued_at) return;
  auto remaining = server.removals()->remaining(socket_handle.nsp->name(), source,
                                                rooms_of(socket_handle), names);
  if (remaining && socket->left != nullptr)
    remaining = socket->left->remaining(source.issued_at, std::move(*remaining));
  if (remaining) {
    (void)join(socket_handle, std::move(*remaining));
  } else {
    (void)close_connection(socket_handle);
  }
}

/// Calls the namespace's handlers for a leave, disconnect or close. Runs on: `current_lane`.
void dispatch_removal(nsp_core& nsp, lane_index current_lane, const socket_removal& removal,
                      const std::vector<socket_ref>& selected) {
  const auto handlers = nsp.shard(current_lane).handlers;
  if (handlers->removals.empty()) return;
  const turn_scope turn(nsp.turns());
  for (const auto& handler : handlers->removals) {
    call_user(nsp, "removal", [&] { handler(removal, selected); });
  }
}

/// Sends `command` to the other nodes, and calls `action(socket, removal, timing)` for each
/// selected socket of this node. `action` returns whether and how that socket ends. The command
/// takes the path of a broadcast, so that it finds a session that moves.
template <class Command, class Act>
error_code remove_access(const nsp_ref& nsp, const recipients& selection,
                         const command_source& source, Command command, Act action) {
  const nsp_use pinned_nsp(nsp);
  if (!pinned_nsp) return gone_error(nsp);
  auto& server = nsp.core->server();
  auto* const revoking = commanded_sessions(server);
  auto selected = by_names(selection);
  const auto removal =
      std::make_shared<socket_removal>(socket_removal{selected.rooms, selected.except});
  if constexpr (requires { command.rooms; }) removal->rooms = command.rooms;
  const dated_command timing = dated(server, source);
  if (auto* const log = server.removals()) log->add(nsp.core->name(), removal, timing.source);
  const auto choose = [&]() -> receivers {
    // A node that is alone keeps its removals too, for the nodes that it meets later.
    if (const auto& nodes = server.nodes; nodes != nullptr && !selection.local) {
      command.nsp = nsp.core->name();
      command.receivers = std::move(selected);
      command.issued_at = timing.source.issued_at;
      (void)nodes->send(std::move(command), cluster::priority::control);
    }
    auto job = command_job(*nsp.core, selection);
    const auto lanes = job->lanes_with_connecting();
    return {std::move(job), lanes};
  };
  return on_receivers(server, revoking, delivery_cost, post_kind::control, choose,
                      [revoking, removal, timing, action](const selection_job& job,
                                                          lane_index current_lane, std::uint64_t) {
                        if (revoking != nullptr)
                          revoking->discard(current_lane, job, removal->rooms);
                        if (const auto& announce = job.nsp.server().on_command)
                          announce(job.nsp, removal->to);
                        hold_removal(job.nsp, current_lane, *removal);
                        const auto sockets = refs_of(job, current_lane);
                        dispatch_removal(job.nsp, current_lane, *removal, sockets);
                        socket_endings endings;
                        for (const auto& socket_handle : sockets) {
                          auto* const socket = job.nsp.server().find(socket_handle);
                          const auto ending = socket == nullptr ? socket_ending::none
                                                                : action(*socket, *removal, timing);
                          if (ending != socket_ending::none)
                            endings.emplace_back(socket_handle, ending);
                        }
                        end_sockets(job.nsp.server(), std::move(endings));
                      });
}

}  // namespace

lane_promises::~lane_promises() {
  for (const auto& room : rooms_) room->withdraw(home_);
}

void lane_promises::add(std::string_view name) {
  rooms_.push_back(nsp_.rooms().find_or_create(name));
  rooms_.back()->promise(home_);
}

void send_held_events(socket_core& socket) {
  for (const auto& frames : take_held_events(socket)) {
    if (socket.state != socket_state::connected) return;
    lane_event event(socket.nsp.server().recovering, socket.nsp, socket.home_lane, frames, 0);
    (void)send_now(socket, event, /*is_volatile=*/false);
  }
}

error_code sockets_join(const nsp_ref& nsp, const recipients& selection,
                        std::vector<std::string> names, const command_source& source) {
  const nsp_use pinned_nsp(nsp);
  if (!pinned_nsp) return gone_error(nsp);
  auto& server = nsp.core->server();
  const dated_command timing = dated(server, source);
  auto* const sessions = commanded_sessions(server);
  const auto joined = std::make_shared<promised_rooms>(*nsp.core, std::move(names));
  const auto choose = [&]() -> receivers {
    if (auto* const nodes = nodes_to_tell(*nsp.core, selection)) {
      (void)nodes->send(cluster::sockets_join{nsp.core->name(), by_names(selection), joined->names,
                                              timing.source.issued_at},
                        cluster::priority::control);
    }
    auto job = command_job(*nsp.core, selection);
    const auto lanes = job->except_names ? job->all_lanes() : job->lanes();
    joined->promise(job, lanes);
    return {std::move(job), lanes};
  };
  return on_receivers(
      server, sessions, delivery_cost, post_kind::control, choose,
      [sessions, joined, timing,
       selected = server.on_command ? selection.sockets.rooms : std::vector<std::string>()](
          const selection_job& job, lane_index current_lane, std::uint64_t) {
        if (const auto& announce = job.nsp.server().on_command) announce(job.nsp, selected);
        if (sessions != nullptr) sessions->join(current_lane, job, joined->all(), timing.is_late);
        hold_join(job, current_lane, joined->names,
                  timing.is_late ? std::optional(timing.source.issued_at) : std::nullopt);
        for (const auto& socket_handle : refs_of(job, current_lane)) {
          if (timing.is_late) {
            join_late(socket_handle, joined->names, timing.source);
          } else {
            (void)join(socket_handle, joined->names);
          }
          // The later events of these rooms must not overtake those that a hold has kept.
          if (auto* const socket = job.nsp.server().find(socket_handle)) send_held_events(*socket);
        }
        joined->withdraw(current_lane);
      });
}

error_code sockets_leave(const nsp_ref& nsp, const recipients& selection,
                         std::vector<std::string> names, const command_source& source) {
  // A long list is indexed, so that a socket with few rooms costs little.
  constexpr std::size_t short_list_max = 16;
  const auto long_list =
      names.size() > short_list_max ? std::make_shared<const room_list>(names) : nullptr;
  const auto action = [long_list](socket_core& socket, const socket_removal& removal,
                                  const dated_command& timing) {
    const std::size_t rooms_before = socket.memberships().size();
    (void)(long_list != nullptr ? remove_from_rooms(socket, long_list->joined_by(socket.ref()))
                                : remove_from_rooms(socket, *removal.rooms));
    // A newer socket may have been granted the room again. Closing its connection makes the client
    // reconnect, instead of losing the room unnoticed.
    return timing.precedes(socket) && socket.memberships().size() < rooms_before
               ? socket_ending::close_connection
               : socket_ending::none;
  };
  return remove_access(nsp, selection, source, cluster::sockets_leave{{}, {}, std::move(names)},
                       action);
}

error_code disconnect_sockets(const nsp_ref& nsp, const recipients& selection, bool close,
                              const command_source& source) {
  const auto action = [close](socket_core& socket, const auto&, const dated_command& timing) {
    if (timing.precedes(socket)) return socket_ending::close_connection;
    return close ? socket_ending::disconnect_and_close : socket_ending::disconnect;
  };
  return remove_access(nsp, selection, source, cluster::sockets_disconnect{{}, {}, close}, action);
}

error_code close_connections(const nsp_ref& nsp, const recipients& selection,
                             const command_source& source) {
  return remove_access(
      nsp, selection, source, cluster::sockets_close{},
      [](const auto&, const auto&, const auto&) { return socket_ending::close_connection; });
}

// -- the commands of this node --------------------------------------------------------------------

error_code sockets_join(const nsp_ref& nsp, const recipients& selection,
                        std::vector<std::string> names) {
  return sockets_join(nsp, selection, std::move(names), {});
}

error_code sockets_leave(const nsp_ref& nsp, const recipients& selection,
                         std::vector<std::string> names) {
  return sockets_leave(nsp, selection, std::move(names), {});
}

error_code disconnect_sockets(const nsp_ref& nsp, const recipients& selection, bool close) {
  return disconnect_sockets(nsp, selection, close, {});
}

error_code close_connections(const nsp_ref& nsp, const recipients& selection) {
  return close_connections(nsp, selection, {});
}

}  // namespace gossamer::detail
