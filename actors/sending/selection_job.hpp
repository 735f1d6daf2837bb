// A selection of sockets with its names resolved, and the deliveries to their lanes.
//
//     caller ── resolves names to rooms once ── selection_job, shared
//        ├── own lane: at once, if the caller is in a callback
//        └── every other lane with members: one delivery
#pragma once

#include "actors/sending/room_actors.hpp"
#include "actors/table/callback_scope.hpp"
#include "actors/table/server_core.hpp"
#include "gossamer/detail/operations.hpp"
#include "runtime/lanes/once.hpp"

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

namespace gossamer::detail {

class stored_event;

/// A number that no earlier fan-out on this lane has used.
[[nodiscard]] inline std::uint64_t next_mark() {
  static thread_local std::uint64_t last = 0;
  return ++last;
}

/// The lanes share a job and only read it, except that the first lane that needs `notification` or
/// `stored` makes it.
struct selection_job {
  nsp_core& nsp;
  bool whole_nsp = false;
  bool skips_sockets = false;
  std::vector<rooms::room_ptr> rooms;
  // The room that is named after a socket's id.
  struct own_room {
    socket_id id;
    bool old_name = false;
  };
  std::vector<own_room> ids;
  std::vector<rooms::room_ptr> except;
  std::vector<own_room> except_ids;
  std::optional<socket_ref> sender;
  const void* by_actor = nullptr;  // the actor that emits, or null
  emit_flags flags;
  std::shared_ptr<const void> held;   // released when all lanes have done their part
  std::shared_ptr<emit_trace> trace;  // null unless an operator watches
  // The event as actors in the rooms get it.
  mutable once notification_once;
  mutable std::optional<room_notification> notification;
  // The event as recovery stores it.
  mutable once stored_once;
  mutable std::shared_ptr<const stored_event> stored;

  selection_job(nsp_core& in, const recipients& which, const void* actor = nullptr)
      : nsp(in),
        whole_nsp(which.sockets.rooms.empty()),
        skips_sockets(which.skips_own_sockets),
        sender(which.sender),
        by_actor(actor),
        flags(which.flags),
        held(which.held) {
    resolve(which.sockets.rooms, rooms, ids);
    resolve(which.sockets.except, except, except_ids);
    if (socket_tracer* const tracer = in.server().tracer) trace = tracer->begin_emit(in, which);
  }

  /// A bit for each lane that may have selected sockets.
  [[nodiscard]] std::uint64_t lanes() const {
    std::uint64_t mask = 0;
    for (std::size_t i = 0, n = nsp.server().lanes().size(); i < n; ++i) {
      if (concerns(lane_index(i))) mask |= std::uint64_t{1} << i;
    }
    return mask;
  }

  /// As `lanes`, but includes the lanes whose only selected sockets are still connecting.
  [[nodiscard]] std::uint64_t lanes_with_connecting() const {
    return whole_nsp ? ~std::uint64_t{0} >> (lane_count_max - nsp.server().lanes().size())
                     : lanes();
  }

  /// False if no socket on this lane can be selected.
  [[nodiscard]] bool has_sockets(lane_index here) const {
    if (whole_nsp) return !nsp.shard(here).sockets.empty();
    return !ids.empty() || std::any_of(rooms.begin(), rooms.end(), [here](const auto& room) {
      return room->member_count(here) != 0;
    });
  }

  /// Calls `visit(socket_core&)` once for each selected socket on this lane. Sockets whose
  /// `disconnecting` handlers run, or that have an `ending`, are left out, unless `closing_too`,
  /// and so are those that middleware has put into a room, unless `connecting_too`. `visit` must
  /// not change rooms.
  template <bool closing_too = false, bool connecting_too = false, class Visit>
  void each(lane_index here, Visit&& visit) const {
    if (skips_sockets) return;
    const auto mark = next_mark();
    const auto exclude = [mark](rooms::member& who) { who.fan_out_mark = mark; };
    for (const auto& room : except) room->each(here, exclude);
    for (const auto& id : except_ids) {
      if (auto* socket = find(here, id)) exclude(*socket);
    }
    if (sender && sender->home == here) {
      if (auto* socket = nsp.server().find(*sender)) exclude(*socket);
    }
    const auto once = [mark, &visit](rooms::member& who) {
      auto& socket = static_cast<socket_core&>(who);
      if (who.fan_out_mark == mark) return;
      if (!socket.is_open() &&
          !(closing_too &&
            (socket.state == socket_state::closing || socket.state == socket_state::connected)) &&
          !(connecting_too && socket.state == socket_state::connecting)) {
        return;
      }
      who.fan_out_mark = mark;
      visit(socket);
    };
    if (whole_nsp) {
      const auto& all = nsp.shard(here).sockets;
      for (std::size_t i = 0, n = all.size(); i < n; ++i) {
        if (i + 8 < n) __builtin_prefetch(all[i + 8]);
        once(*all[i]);
      }
      return;
    }
    for (const auto& room : rooms) room->each(here, once);
    for (const auto& id : ids) {
      if (auto* socket = find(here, id)) once(*socket);
    }
  }

 private:
  void resolve(const std::vector<std::string>& names, std::vector<rooms::room_ptr>& into,
               std::vector<own_room>& into_ids) const {
    for (const auto& name : names) {
      if (auto room = nsp.rooms().find(name)) into.push_back(std::move(room));
      if (const auto own = own_room_of(name)) into_ids.push_back(*own);
    }
  }
  [[nodiscard]] std::optional<own_room> own_room_of(std::string_view name) const {
    if (const auto id = socket_id::parse(name)) return own_room{*id, false};
    const std::string_view prefix = nsp.name();
    if (!name.starts_with(prefix) || !name.substr(prefix.size()).starts_with('#')) return {};
    const auto id = socket_id::parse(name.substr(prefix.size() + 1));
    return id ? std::optional(own_room{*id, true}) : std::nullopt;
  }
  [[nodiscard]] socket_core* find(lane_index here, const own_room& named) const {
    auto* socket = nsp.find(here, named.id);
    if (socket == nullptr || socket->has_left_own_room) return nullptr;
    return socket->has_old_name == named.old_name ? socket : nullptr;
  }
  [[nodiscard]] bool concerns(lane_index lane) const {
    if (whole_nsp) return nsp.shard(lane).count.load(std::memory_order_acquire) != 0;
    for (const auto& room : rooms) {
      if (!room->idle_on(lane)) return true;
    }
    const bool any_lane = !nsp.server().options().ids_name_lanes;
    return std::any_of(ids.begin(), ids.end(), [lane, any_lane](const own_room& one) {
      return any_lane || one.id.lane() == lane;
    });
  }
};

using job_ptr = std::shared_ptr<const selection_job>;

/// Calls `act(lane_index)` for each lane of `mask`: at once on the acting lane, through the queue
/// on others. Calls `refused(lane_index)` for each lane that refuses the delivery.
template <class Act, class Refused>
error_code on_lanes(const job_ptr& job, std::uint64_t mask, std::size_t cost, post_kind kind,
                    const Act& act, const Refused& refused) {
  error_code worst;
  auto& lanes = job->nsp.server().lanes();
  for (; mask != 0; mask &= mask - 1) {
    auto& home = lanes.at(static_cast<std::size_t>(std::countr_zero(mask)));
    if (acting_lane() == &home) {
      act(home.index());
      continue;
    }
    const auto posted = home.post(
        [&home, act] {
          const callback_scope scope(home);
          act(home.index());
        },
        cost, kind);
    if (posted == post_result::accepted) continue;
    refused(home.index());
    worst = server_core::to_error(posted);
  }
  return worst;
}

template <class Act>
error_code on_lanes(const job_ptr& job, std::size_t cost, post_kind kind, const Act& act) {
  return on_lanes(job, job->lanes(), cost, kind, act, [](lane_index) {});
}

/// The selected sockets on this lane, to be changed one by one: application code may run in
/// between. Those with an `ending` are among them, because their sessions may recover.
[[nodiscard]] inline std::vector<socket_ref> refs_of(const selection_job& job, lane_index here) {
  std::vector<socket_ref> found;
  job.each<true>(here, [&](socket_core& socket) {
    if (socket.state == socket_state::connected) found.push_back(socket.ref());
  });
  return found;
}

}  // namespace gossamer::detail
