// Encodes and decodes the messages of <gossamer/actors.hpp> for other nodes, and registers their
// types. docs/internals/wire/cluster.md describes the bytes.
#include "actors/sending/message_types_caf.hpp"

#include "actors/socketio/image.hpp"
#include "gossamer/actors.hpp"

#include <caf/deserializer.hpp>
#include <caf/serializer.hpp>

#include <cstdint>
#include <string>
#include <vector>

namespace gossamer {
namespace detail {
namespace {

// Arguments travel as the image of an event with a fixed name. So their placeholders are numbered
// from 0, and the receiver checks them as it checks a broadcast.
caf::error inspect_arguments(caf::serializer& sink, args& arguments) {
  const auto image = socketio::image_of("/", "a", arguments);
  std::string json(image.json.view());
  std::vector<std::string> attachments;
  attachments.reserve(image.attachments.size());
  for (const bytes& attachment : image.attachments) attachments.emplace_back(attachment.view());
  return sink(json, attachments);
}

caf::error inspect_arguments(caf::deserializer& source, args& arguments) {
  std::string json;
  std::vector<std::string> attachments;
  if (auto error = source(json, attachments)) return error;
  cluster::event_image image{"/", bytes(json), {}};
  for (const std::string& attachment : attachments) image.attachments.emplace_back(attachment);
  const auto event = socketio::event_in(image);
  if (!event) return {static_cast<std::uint8_t>(errc::bad_arguments), caf::atom("gossamer")};
  arguments = event->args.keep();
  return {};
}

template <class Inspector>
caf::error inspect_fields(Inspector& inspector, emit_event& message) {
  if (auto error = inspector(message.name)) return error;
  return inspect_arguments(inspector, message.arguments);
}

template <class Inspector>
caf::error inspect_fields(Inspector& inspector, emit_event_with_ack& message) {
  std::int64_t timeout_ms = message.timeout.count();
  if (auto error = inspector(timeout_ms)) return error;
  // Other threads may read a message while it is encoded.
  if constexpr (Inspector::writes_state) message.timeout = std::chrono::milliseconds(timeout_ms);
  return inspect_fields(inspector, message.event);
}

template <class Inspector>
caf::error inspect_fields(Inspector& inspector, client_ack& message) {
  return inspect_arguments(inspector, message.arguments);
}

template <class Inspector, class Message>
  requires is_one_of<Message, join_rooms, leave_rooms>
caf::error inspect_fields(Inspector& inspector, Message& message) {
  return inspector(message.names);
}

template <class Inspector>
caf::error inspect_fields(Inspector& inspector, disconnect_socket& message) {
  return inspector(message.close);
}

template <class Inspector>
caf::error inspect_fields(Inspector& inspector, room_event& message) {
  if (auto error = inspector(message.nsp, message.room, message.name, message.from)) return error;
  return inspect_arguments(inspector, message.arguments);
}

// CAF's `add_message_type` would also compile a stream and a vector of each type.
template <class Message>
void add_type(caf::actor_system_config& config, const std::string& name) {
  config.type_names_by_rtti.emplace(typeid(Message), name);
  config.value_factories_by_name.emplace(name, &caf::make_type_erased_value<Message>);
  config.value_factories_by_rtti.emplace(typeid(Message), &caf::make_type_erased_value<Message>);
}

}  // namespace

void add_message_types(caf::actor_system_config& config) {
  add_type<emit_event>(config, "gossamer::emit_event");
  add_type<emit_event_with_ack>(config, "gossamer::emit_event_with_ack");
  add_type<client_ack>(config, "gossamer::client_ack");
  add_type<join_rooms>(config, "gossamer::join_rooms");
  add_type<leave_rooms>(config, "gossamer::leave_rooms");
  add_type<disconnect_socket>(config, "gossamer::disconnect_socket");
  add_type<room_event>(config, "gossamer::room_event");
}

}  // namespace detail

template <detail::actor_message Message>
caf::error inspect(caf::serializer& sink, Message& message) {
  return detail::inspect_fields(sink, message);
}

template <detail::actor_message Message>
caf::error inspect(caf::deserializer& source, Message& message) {
  return detail::inspect_fields(source, message);
}

template caf::error inspect(caf::serializer&, emit_event&);
template caf::error inspect(caf::deserializer&, emit_event&);
template caf::error inspect(caf::serializer&, emit_event_with_ack&);
template caf::error inspect(caf::deserializer&, emit_event_with_ack&);
template caf::error inspect(caf::serializer&, client_ack&);
template caf::error inspect(caf::deserializer&, client_ack&);
template caf::error inspect(caf::serializer&, join_rooms&);
template caf::error inspect(caf::deserializer&, join_rooms&);
template caf::error inspect(caf::serializer&, leave_rooms&);
template caf::error inspect(caf::deserializer&, leave_rooms&);
template caf::error inspect(caf::serializer&, disconnect_socket&);
template caf::error inspect(caf::deserializer&, disconnect_socket&);
template caf::error inspect(caf::serializer&, room_event&);
template caf::error inspect(caf::deserializer&, room_event&);

}  // namespace gossamer
