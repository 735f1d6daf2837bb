// Finds the sockets that a broadcast, request or command is for. A *job* is a selection whose names
// of rooms have been looked up once, so that all lanes can share the result.
//
//     caller ── resolves names to rooms once ── selection_job, shared
//        ├── own lane: at once, if the caller is in a callback
//        └── every other lane with members: one delivery
#pragma once

#include "actors/sending/room_actors.hpp"
#include "actors/table/callback_scope.hpp"
#include "actors/table/server_core.hpp"
#include "gossamer/detail/operations.hpp"
#include "runtime/cluster/exact_selection.hpp"
#include "runtime/lanes/once.hpp"

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::detail {

class stored_event;

/// Returns a number that no earlier fan-out on this lane has used.
[[nodiscard]] inline std::uint64_t next_mark() {
  static thread_local std::uint64_t last = 0;
  return ++last;
}

/// The lanes share a job and only read it, except that the first lane that needs `notification` or
/// `stored` makes it.
struct selection_job {
  nsp_core& nsp;
  bool whole_nsp = false;
  bool skips_sockets = false;  // True if no socket of this node is selected.
  std::vector<rooms::room_ptr> rooms;
  // The room that is named after a socket's id.
  struct own_room {
    socket_id id;
    bool old_name = false;  // The name is `<namespace>#<id>`, as for clients of revision 3.
  };
  std::vector<own_room> ids;
  std::vector<rooms::room_ptr> except;
  std::vector<own_room> except_ids;
  /// The job has these names only if the namespace has holds, which may then keep its event.
  std::optional<std::vector<std::string>> except_names;
  std::optional<socket_ref> sender;
  const void* by_actor = nullptr;  // The actor that emits, or null.
  emit_flags flags;
  std::shared_ptr<const void> guard;  // It is released when all lanes have done their part.
  std::shared_ptr<emit_trace> trace;  // Null unless an operator traces this server.
  // The event as actors in the rooms get it.
  mutable once notification_once;
  mutable std::optional<room_notification> notification;
  // The event as recovery stores it.
  mutable once stored_once;
  mutable std::shared_ptr<const stored_event> stored;

  selection_job(nsp_core& target_nsp, const recipients& selection, const void* actor = nullptr)
      : nsp(target_nsp),
        whole_nsp(selection.sockets.rooms.empty()),
        skips_sockets(selection.skips_own_sockets),
        sender(selection.sender),
        by_actor(actor),
        flags(selection.flags),
        guard(selection.held) {
    resolve(selection.sockets.rooms, rooms, ids);
    resolve(selection.sockets.except, except, except_ids);
    if (cluster::is_exact(selection.sockets.except)) rooms.clear();
    if (nsp.hold_count != 0) except_names = selection.sockets.except;
    if (socket_tracer* const tracer = target_nsp.server().tracer)
      trace = tracer->begin_emit(target_nsp, selection);
  }

  /// Returns a mask with a bit for each lane that may have selected sockets.
  [[nodiscard]] std::uint64_t lanes() const {
    std::uint64_t mask = 0;
    for (std::size_t i = 0, count = nsp.server().lanes().size(); i < count; ++i) {
      if (concerns(lane_index(i))) mask |= std::uint64_t{1} << i;
    }
    return mask;
  }

  /// Returns `lanes()`, plus the lanes whose only selected sockets may still be connecting. A
  /// socket with a hold may get any room.
  [[nodiscard]] std::uint64_t lanes_with_connecting() const {
    return whole_nsp || except_names ? all_lanes() : lanes();
  }
  [[nodiscard]] std::uint64_t all_lanes() const {
    return ~std::uint64_t{0} >> (lane_count_max - nsp.server().lanes().size());
  }

  /// Returns false if the selection certainly has no socket and no hold on this lane.
  [[nodiscard]] bool has_sockets(lane_index current_lane) const {
    if (except_names && nsp.shard(current_lane).holds != nullptr) return true;
    if (whole_nsp) return !nsp.shard(current_lane).sockets.empty();
    return !ids.empty() ||
           std::any_of(rooms.begin(), rooms.end(), [current_lane](const auto& room) {
             return room->member_count(current_lane) != 0;
           });
  }

  /// Calls `visit(socket_core&)` once for each selected open socket on this lane. `closing_too`
  /// adds the sockets whose `disconnecting` handlers run, or that a command is about to end.
  /// `connecting_too` adds the sockets that middleware has put into a room. `visit` must not change
  /// rooms. Returns the `fan_out_mark` of the sockets that were visited or excluded.
  template <bool closing_too = false, bool connecting_too = false, class Visit>
  std::uint64_t each(lane_index current_lane, Visit&& visit) const {
    const auto mark = next_mark();
    if (skips_sockets) return mark;
    const auto exclude = [mark](rooms::member& member) { member.fan_out_mark = mark; };
    for (const auto& room : except) room->each(current_lane, exclude);
    for (const auto& id : except_ids) {
      if (auto* socket = find(current_lane, id)) exclude(*socket);
    }
    if (sender && sender->home == current_lane) {
      if (auto* socket = nsp.server().find(*sender)) exclude(*socket);
    }
    const auto visit_once = [mark, &visit](rooms::member& member) {
      auto& socket = static_cast<socket_core&>(member);
      if (member.fan_out_mark == mark) return;
      if (!socket.is_open() &&
          !(closing_too &&
            (socket.state == socket_state::closing || socket.state == socket_state::connected)) &&
          !(connecting_too && socket.state == socket_state::connecting)) {
        return;
      }
      member.fan_out_mark = mark;
      visit(socket);
    };
    if (whole_nsp) {
      const auto& sockets = nsp.shard(current_lane).sockets;
      for (std::size_t i = 0, count = sockets.size(); i < count; ++i) {
        if (i + 8 < count) __builtin_prefetch(sockets[i + 8]);
        visit_once(*sockets[i]);
      }
      return mark;
    }
    for (const auto& room : rooms) room->each(current_lane, visit_once);
    for (const auto& id : ids) {
      if (auto* socket = find(current_lane, id)) visit_once(*socket);
    }
    return mark;
  }

 private:
  /// Looks up each name both as a room and as the id of a socket.
  void resolve(const std::vector<std::string>& names, std::vector<rooms::room_ptr>& found_rooms,
               std::vector<own_room>& found_ids) const {
    for (const auto& name : names) {
      if (auto room = nsp.rooms().find(name)) found_rooms.push_back(std::move(room));
      if (const auto id_room = own_room_of(name)) found_ids.push_back(*id_room);
    }
  }
  [[nodiscard]] std::optional<own_room> own_room_of(std::string_view name) const {
    if (const auto id = socket_id::parse(name)) return own_room{*id, /*old_name=*/false};
    const std::string_view prefix = nsp.name();
    if (!name.starts_with(prefix) || !name.substr(prefix.size()).starts_with('#')) return {};
    const auto id = socket_id::parse(name.substr(prefix.size() + 1));
    return id ? std::optional(own_room{*id, /*old_name=*/true}) : std::nullopt;
  }
  [[nodiscard]] socket_core* find(lane_index current_lane, const own_room& id_room) const {
    auto* socket = nsp.find(current_lane, id_room.id);
    if (socket == nullptr || socket->has_left_own_room) return nullptr;
    return socket->has_old_name == id_room.old_name ? socket : nullptr;
  }
  /// Returns true if `lane` may have selected sockets. Any thread.
  [[nodiscard]] bool concerns(lane_index lane) const {
    if (whole_nsp)
      return except_names || nsp.shard(lane).count.load(std::memory_order_acquire) != 0;
    for (const auto& room : rooms) {
      if (!room->idle_on(lane)) return true;
    }
    const bool any_lane = !nsp.server().options().ids_name_lanes;
    return std::any_of(ids.begin(), ids.end(), [lane, any_lane](const own_room& id_room) {
      return any_lane || id_room.id.lane() == lane;
    });
  }
};

using job_ptr = std::shared_ptr<const selection_job>;

/// Calls `action(lane_index)` on each lane of `mask`: at once if the caller is in a callback of
/// that lane, and otherwise through its queue. Calls `on_refused(lane_index)` for each lane that
/// refuses the delivery, and returns the last such error.
template <class Act, class Refused>
error_code on_lanes(const job_ptr& job, std::uint64_t mask, std::size_t cost, post_kind kind,
                    const Act& action, const Refused& on_refused) {
  error_code error;
  auto& lanes = job->nsp.server().lanes();
  for (; mask != 0; mask &= mask - 1) {
    auto& home = lanes.at(static_cast<std::size_t>(std::countr_zero(mask)));
    if (acting_lane() == &home) {
      action(home.index());
      continue;
    }
    const auto posted = home.post(
        [&home, action] {
          const callback_scope scope(home);
          action(home.index());
        },
        cost, kind);
    if (posted == post_result::accepted) continue;
    on_refused(home.index());
    error = server_core::to_error(posted);
  }
  return error;
}

template <class Act>
error_code on_lanes(const job_ptr& job, std::size_t cost, post_kind kind, const Act& action) {
  return on_lanes(job, job->lanes(), cost, kind, action, [](lane_index) {});
}

/// Returns handles to the selected sockets on this lane, for a loop in which application code may
/// run. Sockets that a command is about to end are included, because their sessions may recover.
[[nodiscard]] inline std::vector<socket_ref> refs_of(const selection_job& job,
                                                     lane_index current_lane) {
  std::vector<socket_ref> handles;
  job.each</*closing_too=*/true>(current_lane, [&](socket_core& socket) {
    if (socket.state == socket_state::connected) handles.push_back(socket.ref());
  });
  return handles;
}

}  // namespace gossamer::detail
