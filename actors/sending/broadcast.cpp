#include "actors/sending/broadcast.hpp"

#include "actors/adapter/other_nodes.hpp"
#include "actors/handlers/dispatch.hpp"
#include "actors/sending/emit.hpp"
#include "actors/sending/room_actors.hpp"
#include "actors/socketio/read_back.hpp"
#include "gossamer/detail/operations.hpp"

namespace gossamer::detail {
namespace {

// -- fan-out --------------------------------------------------------------------------------------

struct fan_out_leftovers {
  std::vector<socket_ref> watching;    // have handlers for outgoing events
  std::vector<socket_ref> over_limit;  // are over their budget
};

/// `is_stored`: the watching sockets have got the event, because stored events are sent in the
/// order of their offsets. Otherwise their handlers run first, as in Node.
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

// The event for actors, decoded from the frames for sockets.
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

/// False if the tracer wants no further receivers.
[[gnu::cold]] bool trace_receiver(socket_tracer& tracer, const socket_core& socket,
                                  const socketio::frame_set& frames, bool is_volatile) {
  if (!is_volatile || socket.session->ready_for_volatile()) return tracer.on_sent(socket, frames);
  tracer.on_dropped(socket, frames, "volatile");
  return true;
}

/// `is_stored` is event.is_stored(). Most events are not, and then the loop has nothing to ask.
template <bool is_stored>
void fan_out_as(const selection_job& job, lane_index current_lane, lane_event& event) {
  fan_out_leftovers leftovers;
  const bool is_volatile = job.flags.is_volatile;
  std::uint64_t sent_count = 0;
  std::uint64_t dropped_count = 0;
  std::span<const shared_frame> as_sent;  // a stored event has them once there is a receiver
  if constexpr (!is_stored) as_sent = event.original().frames();
  // Copies of what never changes save a look-up for each receiver.
  auto send = [&, is_volatile, frames = as_sent,
               tracer = job.nsp.server().tracer.load()](socket_core& socket) mutable {
    if constexpr (is_stored) {
      if (!event.record(socket)) return;
      if (frames.empty()) frames = event.frames().frames();
      if (!socket.is_open()) return;  // sent when its client comes back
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
  job.each<is_stored>(current_lane, send);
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
  if (event.is_stored()) return fan_out_as<true>(job, current_lane, event);
  fan_out_as<false>(job, current_lane, event);
}

namespace {

// The same event, addressed to another namespace.
socketio::frame_set renamed(const socketio::frame_set& frames, const nsp_core& nsp) {
  const auto packet = socketio::read_back(frames, nsp.address().parser);
  if (!packet) return {};
  return socketio::encode_packet(socketio::packet_type::event, nsp.address(), std::nullopt,
                                 packet->payload, packet->args.attachments());
}

/// The result of sending a broadcast.
struct send_result {
  error_code cause;
  bool has_receivers = false;  // a lane or the other nodes have accepted it
  [[nodiscard]] error_code error() const {
    return cause == errc::lane_full && has_receivers ? partly_sent() : cause;
  }
};

/// `actor`: the room actor that sends it, and does not get it.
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
  // The rooms are looked up with the stamp, because a session of another node may bring new ones.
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
  // A parent reaches the sockets of all its children, each under its own name.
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
