// Converts events to and from their image: the JSON array and the attachments, without any packet
// header. Nodes exchange images, because these do not depend on the clients' packet format.
#include "actors/socketio/image.hpp"

#include "actors/socketio/errc.hpp"
#include "actors/socketio/read_back.hpp"
#include "gossamer/json.hpp"

#include <string>
#include <string_view>

namespace gossamer::socketio {
namespace {

/// Returns the JSON array of a message such as `451-/nsp,12["a",...]`.
std::string_view payload_of(std::string_view message, std::size_t attachment_count,
                            std::string_view nsp) {
  if (attachment_count != 0) message.remove_prefix(message.find('-') + 1);
  // A namespace may have a bracket in its name.
  if (nsp != "/") message.remove_prefix(message.find(nsp) + nsp.size());
  return message.substr(message.find('['));
}

}  // namespace

std::optional<cluster::event_image> image_of(const frame_set& frames,
                                             const packet_address& address) {
  const auto list = frames.frames();
  if (list.empty()) return {};
  cluster::event_image image;
  image.nsp = address.nsp;
  if (address.parser == nullptr) {
    image.json = bytes(payload_of(list.front().payload(), list.size() - 1, address.nsp));
    for (const auto& attachment : list.subspan(1)) {
      image.attachments.emplace_back(attachment.payload());
    }
    return image;
  }
  const auto event = read_back(frames, address.parser);
  if (!event) return {};
  image.json = bytes(event->payload);
  const auto attachments = event->args.attachments();
  image.attachments.assign(attachments.begin(), attachments.end());
  return image;
}

cluster::event_image image_of(std::string_view nsp, std::string_view event,
                              const args_view& arguments) {
  cluster::event_image image;
  image.nsp = nsp;
  scratch_text text;
  json_writer writer(*text, image.attachments);
  writer.begin_array();
  writer.string(event);
  writer.splice(arguments);
  writer.end_array();
  image.json = bytes(*text);
  return image;
}

result<packet> event_in(const cluster::event_image& image) {
  auto decoded =
      checked_copy({packet_type::event, image.nsp, {}, image.json.view(), image.attachments});
  if (decoded && !decoded->has_name) return errc::invalid_payload;
  return decoded;
}

args args_in(const bytes& json, const std::vector<bytes>& attachments) {
  const auto decoded = checked_copy({packet_type::ack, "/", ack_id(0), json.view(), attachments});
  return decoded ? decoded->args.keep() : args();
}

}  // namespace gossamer::socketio
