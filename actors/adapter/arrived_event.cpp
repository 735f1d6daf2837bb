// Decodes an event from another node, and encodes it for clients, each at most once.
#include "actors/adapter/arrived_event.hpp"

#include "actors/socketio/image.hpp"
#include "gossamer/placeholders.hpp"

#include <utility>

namespace gossamer::detail {

arrived_event::arrived_event(cluster::event_image image, std::string sender_id,
                             std::optional<std::uint32_t> id)
    : image_(std::move(image)), sender_id_(std::move(sender_id)), ack_id_(id) {}

const socketio::packet* arrived_event::open(const selection_job& job) const {
  opened_([&] {
    auto packet = socketio::event_in(image_);
    if (!packet) return;
    // Redis and nodes with another parser may send an event that the default parser cannot encode.
    if (job.nsp.address().parser == nullptr &&
        !socketio::fits_default_parser(packet->payload, image_.attachments.size())) {
      job.nsp.server().log().debug("event dropped nsp={} event={} code=bad_arguments",
                                   job.nsp.name(), packet->name());
      return;
    }
    job.notification_once([&] {
      job.notification = room_notification{job.nsp.name(), std::string(packet->name()),
                                           packet->args.keep(), sender_id_};
    });
    event_ = std::move(*packet);
  });
  return event_ ? &*event_ : nullptr;
}

const socketio::frame_set& arrived_event::frames(const nsp_core& nsp) const {
  encoded_([&] {
    const std::optional<socketio::ack_id> id =
        ack_id_ ? std::optional<socketio::ack_id>(*ack_id_) : std::nullopt;
    frames_ = socketio::encode_packet(socketio::packet_type::event, nsp.address(), id,
                                      event_->payload, event_->args.attachments());
    if (!image_.compress) frames_.set_plain_only();
  });
  return frames_;
}

}  // namespace gossamer::detail
