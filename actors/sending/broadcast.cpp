// Sends a broadcast to the other nodes, and to each lane with receivers. An event is stored if
// connection state recovery keeps it.
#include "actors/sending/broadcast.hpp"

#include "actors/adapter/other_nodes.hpp"
#include "actors/handlers/dispatch.hpp"
#include "actors/sending/emit.hpp"
#include "actors/sending/lane_holds.hpp"
#include "actors/sending/room_actors.hpp"
#include "actors/socketio/read_back.hpp"
#include "gossamer/detail/operations.hpp"

namespace gossamer::detail {
namespace {

// -- fan-out --------------------------------------------------------------------------------------

// The sockets that need more work after the loop of a fan-out, because that work may change rooms.
struct fan_out_leftovers {
  std::vector<socket_ref> watching;    // These have `on_any_outgoing` handlers.
  std::vector<socket_ref> over_limit;  // Their clients have too many unsent bytes.
};

/// Calls the `on_any_outgoing` handlers, and checks the budgets of slow clients. If the event
/// `is_stored` for recovery, the watching sockets have got it already, because stored events are
/// sent in the order of their offsets. Otherwise they get it here, after their handlers, as in
/// Node.
void finish_fan_out(const selection_job& job, const fan_out_leftovers& leftovers,
                    const socketio::frame_set& frames, bool is_stored) {
  auto& server = job.nsp.server();
  for (const auto& socket_handle : leftovers.watching) {
    if (auto* socket = server.find(socket_handle)) dispatch_outgoing(*socket, frames);
    if (is_stored) continue;
    auto* socket = server.find(socket_handle);
    if (socket == nullptr || !socket->is_open()) continue;
    auto& counts = server.counts(socket_handle.home);
    if (job.flags.is_volatile && !socket->session->ready_for_volatile()) {
      counts.volatile_dropped.add();
      continue;
    }
    counts.events_sent.add();
    if (socket->session->send(frames.frames()) == send_status::over_limit) {
      socket->session->check_budget();
    }
  }
  for (const auto& socket_handle : leftovers.over_limit) {
    auto* socket = server.find(socket_handle);
    if (socket != nullptr && socket->session != nullptr) socket->session->check_budget();
  }
}

// Returns the event in the form for actors. The first caller decodes it from the sockets' frames.
const std::optional<room_notification>& notification_of(const selection_job& job,
                                                        const socketio::frame_set& frames) {
  job.notification_once([&] {
    const auto packet = socketio::read_back(frames, job.nsp.address().parser);
    if (!packet || packet->type != socketio::packet_type::event) return;
    job.notification =
        room_notification{job.nsp.name(), std::string(packet->name()), packet->args.keep(),
                          job.sender ? id_of(*job.sender) : std::string()};
  });
  return job.notification;
}

}  // namespace

void notify_actors(const selection_job& job, lane_index current_lane,
                   const socketio::frame_set& frames) {
  for (const auto& room : job.rooms) {
    if (room->home() != current_lane || room->subscribers() == nullptr) continue;
    if (const auto& notification = notification_of(job, frames)) {
      hand_to_actors(*room, *notification, job.except, job.by_actor);
    }
  }
}

namespace {

/// Shows one receiver to the tracer. Returns false if the tracer wants no further receivers.
[[gnu::cold]] bool trace_receiver(socket_tracer& tracer, const socket_core& socket,
                                  const socketio::frame_set& frames, bool is_volatile) {
  if (!is_volatile || socket.session->ready_for_volatile()) return tracer.on_sent(socket, frames);
  tracer.on_dropped(socket, frames, "volatile");
  return true;
}

/// The loop of `fan_out`. `is_stored` equals `event.is_stored()`. It is a template parameter, so
/// that an event without recovery costs no test for each receiver.
template <bool is_stored>
void fan_out_as(const selection_job& job, lane_index current_lane, lane_event& event) {
  fan_out_leftovers leftovers;
  const bool is_volatile = job.flags.is_volatile;
  std::uint64_t sent_count = 0;
  std::uint64_t dropped_count = 0;
  // A stored event gets its frames, with the offset, only at its first receiver.
  std::span<const shared_frame> as_sent;
  if constexpr (!is_stored) as_sent = event.original().frames();
  // The lambda copies the values that never change, which saves a look-up for each receiver.
  auto send = [&, is_volatile, frames = as_sent,
               tracer = job.nsp.server().tracer.load()](socket_core& socket) mutable {
    if constexpr (is_stored) {
      if (!event.record(socket)) return;
      if (frames.empty()) frames = event.frames().frames();
      if (!socket.is_open()) return;  // The client gets the stored event when it comes back.
    }
    if (tracer != nullptr && !trace_receiver(*tracer, socket, event.original(), is_volatile))
      tracer = nullptr;
    if (socket.watches_outgoing) {
      leftovers.watching.push_back(socket.ref());
      if (!is_stored) return;
    }
    if (is_volatile && !socket.session->ready_for_volatile()) {
      ++dropped_count;
      return;
    }
    ++sent_count;
    if (socket.session->send(frames) == send_status::over_limit) {
      leftovers.over_limit.push_back(socket.ref());
    }
  };
  const auto mark = job.each<is_stored>(current_lane, send);
  if (job.nsp.shard(current_lane).holds != nullptr)
    hold_broadcast(job, current_lane, event.original(), mark);
  auto& counts = job.nsp.server().counts(current_lane);
  counts.events_sent.add(sent_count);
  counts.volatile_dropped.add(dropped_count);
  if (job.trace != nullptr)
    job.trace->on_lane(job, current_lane, event.original(),
                       sent_count + (is_stored ? 0 : leftovers.watching.size()), dropped_count);
  notify_actors(job, current_lane, event.original());
  if (!leftovers.watching.empty() || !leftovers.over_limit.empty())
    finish_fan_out(job, leftovers, event.frames(), is_stored);
}

}  // namespace

void fan_out(const selection_job& job, lane_index current_lane, lane_event& event) {
  event.store_away(job);
  if (event.is_stored()) return fan_out_as</*is_stored=*/true>(job, current_lane, event);
  fan_out_as</*is_stored=*/false>(job, current_lane, event);
}

namespace {

// Returns the same event, encoded for the namespace `nsp`.
socketio::frame_set renamed(const socketio::frame_set& frames, const nsp_core& nsp) {
  const auto packet = socketio::read_back(frames, nsp.address().parser);
  if (!packet) return {};
  return socketio::encode_packet(socketio::packet_type::event, nsp.address(), std::nullopt,
                                 packet->payload, packet->args.attachments());
}

/// The result of sending a broadcast.
struct send_result {
  error_code cause;
  bool has_receivers = false;  // A lane or the links to other nodes have accepted the event.
  [[nodiscard]] error_code error() const {
    return cause == errc::lane_full && has_receivers ? partly_sent() : cause;
  }
};

/// Sends the event to the other nodes and to this node's lanes. If an actor in the room is the
/// sender, `actor` names it, so that it does not get its own event.
send_result send_everywhere(nsp_core& nsp, const recipients& selection, socketio::frame_set frames,
                            const void* actor = nullptr) {
  auto* const nodes =
      selection.flags.is_volatile ? nodes_for(nsp, selection) : nodes_to_tell(nsp, selection);
  auto image = nodes == nullptr ? std::nullopt : image_for_nodes(nsp, selection, frames);
  if (!selection.flags.compress) frames.set_plain_only();
  const bool is_volatile = selection.flags.is_volatile;
  auto* const recovery = is_volatile ? nullptr : nsp.server().recovering;
  const auto cost = delivery_cost + frames.size_bytes();
  error_code link_error;
  bool has_lanes = false;
  socket_tracer* const tracer = nsp.server().tracer;
  const auto traced_frames = tracer == nullptr ? socketio::frame_set() : frames;
  std::shared_ptr<emit_trace> trace;
  // The rooms are looked up under recovery's lock, because a session that arrives from another node
  // may bring new rooms.
  const auto choose = [&]() -> receivers {
    if (image) {
      link_error = as_lane_full(
          nodes->send(cluster::broadcast{std::move(*image), by_names(selection),
                                         selection.sender ? id_of(*selection.sender) : ""},
                      is_volatile ? cluster::priority::optional : cluster::priority::data));
    }
    // A broadcast that the links refuse reaches nobody, so the caller can try again.
    if (link_error) return {};
    auto job = std::make_shared<const selection_job>(nsp, selection, actor);
    const auto lanes = job->lanes();
    has_lanes = lanes != 0;
    trace = job->trace;
    return {std::move(job), lanes};
  };
  const auto lane_error =
      on_receivers(nsp.server(), recovery, cost,
                   is_volatile ? post_kind::volatile_data : post_kind::data, choose,
                   [recovery, frames = std::move(frames)](
                       const selection_job& job, lane_index current_lane, std::uint64_t stamp) {
                     lane_event event(recovery, job.nsp, current_lane, frames, stamp);
                     fan_out(job, current_lane, event);
                   });
  if (tracer != nullptr && link_error) trace = tracer->begin_emit(nsp, selection);
  if (trace != nullptr) trace->on_source(nsp, traced_frames, link_error ? link_error : lane_error);
  if (link_error) return {link_error};
  return {lane_error,
          image.has_value() || was_partly_sent(lane_error) || (has_lanes && !lane_error)};
}

send_result broadcast(nsp_core& nsp, const recipients& selection, socketio::frame_set frames) {
  if (!nsp.matcher) return send_everywhere(nsp, selection, std::move(frames));
  // A parent namespace sends to the sockets of all its children, each under the child's name.
  send_result total;
  for (auto* child : nsp.server().children(nsp)) {
    const auto child_result = broadcast(*child, selection, renamed(frames, *child));
    if (child_result.cause) total.cause = child_result.cause;
    total.has_receivers = total.has_receivers || child_result.has_receivers;
  }
  return total;
}

}  // namespace

error_code broadcast(const nsp_ref& nsp, const recipients& selection, std::string_view event,
                     const args_view& arguments) {
  auto frames = encode_event(nsp, std::nullopt, event, arguments);
  if (!frames) return frames.error();
  const nsp_use pinned_nsp(nsp);
  if (!pinned_nsp) return gone_error(nsp);
  return broadcast(*nsp.core, selection, std::move(*frames)).error();
}

error_code broadcast_frames(nsp_core& nsp, const recipients& selection,
                            socketio::frame_set frames) {
  return send_everywhere(nsp, selection, std::move(frames)).error();
}

error_code broadcast_by_actor(nsp_core& nsp, std::string_view room, socketio::frame_set frames,
                              const void* actor) {
  const foreign_scope scope;
  recipients selection;
  selection.sockets.rooms.emplace_back(room);
  return send_everywhere(nsp, selection, std::move(frames), actor).error();
}

}  // namespace gossamer::detail
