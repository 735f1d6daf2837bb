// The fields of each message in the order of the wire, as cereal's `serialize` functions.
//
// Only codec.cpp includes this. `Archive` is a span_writer or a span_reader.
#pragma once

#include "runtime/cluster/bounds.hpp"
#include "runtime/cluster/codec.hpp"
#include "runtime/cluster/message.hpp"
#include "runtime/cluster/span_archive.hpp"

#include <algorithm>
#include <cstddef>
#include <string>
#include <vector>

namespace gossamer::cluster {

inline text_field<std::string> name_field(std::string& name) {
  return {name, bounds::name_bytes_max};
}

inline text_field<bytes> data_field(bytes& data) {
  return {data, bounds::message_bytes_max};
}

inline auto rooms_field(std::vector<std::string>& rooms) {
  const auto field_of = [](std::string& room) {
    return text_field<std::string>{room, bounds::room_bytes_max};
  };
  return list_field<std::string, decltype(field_of)>{rooms, bounds::rooms_max, 4, field_of};
}

inline auto attachments_field(std::vector<bytes>& items) {
  return list_field<bytes, decltype(&data_field)>{items, bounds::attachments_max, 4, &data_field};
}

/// Describes a list of items that the archives can already read and write.
template <class Item>
auto list_of(std::vector<Item>& items, std::size_t count_max, std::size_t item_bytes_min) {
  const auto field_of = [](Item& item) -> Item& { return item; };
  return list_field<Item, decltype(field_of)>{items, count_max, item_bytes_min, field_of};
}

template <class Archive>
void serialize(Archive& io, selection& body) {
  io(rooms_field(body.rooms), rooms_field(body.except));
}

template <class Archive>
void serialize(Archive& io, event_image& body) {
  io(name_field(body.nsp), body.is_volatile, body.compress, data_field(body.json),
     attachments_field(body.attachments));
}

template <class Archive>
void serialize(Archive& io, broadcast& body) {
  io(body.image, body.to, name_field(body.from), body.serial);
}

template <class Archive>
void serialize(Archive& io, broadcast_ack& body) {
  io(body.request, timeout_field{body.timeout}, body.image, body.to, name_field(body.from));
}

template <class Archive>
void serialize(Archive& io, ack_expect& body) {
  io(body.request, body.count);
}

template <class Archive>
void serialize(Archive& io, ack_answer& body) {
  io(body.request, body.socket, data_field(body.json), attachments_field(body.attachments));
}

template <class Archive>
void serialize(Archive& io, ack_left& body) {
  io(body.request, body.socket);
}

template <class Archive>
void serialize(Archive& io, sockets_join& body) {
  io(name_field(body.nsp), body.receivers, rooms_field(body.rooms), time_field{body.issued_at});
}

template <class Archive>
void serialize(Archive& io, sockets_leave& body) {
  io(name_field(body.nsp), body.receivers, rooms_field(body.rooms), time_field{body.issued_at},
     body.serial);
}

template <class Archive>
void serialize(Archive& io, sockets_disconnect& body) {
  io(name_field(body.nsp), body.receivers, body.close, time_field{body.issued_at}, body.serial);
}

template <class Archive>
void serialize(Archive& io, sockets_close& body) {
  io(name_field(body.nsp), body.receivers, time_field{body.issued_at}, body.serial);
}

template <class Archive>
void serialize(Archive& io, fetch_sockets& body) {
  io(body.request, name_field(body.nsp), body.receivers, body.limit, body.with_handshakes);
}

template <class Archive>
void serialize(Archive& io, found_socket& body) {
  io(body.id, rooms_field(body.rooms), data_field(body.data_json), data_field(body.handshake_json));
}

template <class Archive>
void serialize(Archive& io, sockets_found& body) {
  io(body.request, body.part, body.last, list_of(body.sockets, bounds::found_sockets_max, 32),
     body.omitted);
  io.check(body.part <= bounds::parts_max);
}

template <class Archive>
void serialize(Archive& io, server_emit& body) {
  io(body.image);
}

template <class Archive>
void serialize(Archive& io, server_emit_ack& body) {
  io(body.request, timeout_field{body.timeout}, body.image);
}

template <class Archive>
void serialize(Archive& io, server_answer& body) {
  io(body.request, data_field(body.json), attachments_field(body.attachments));
}

template <class Archive>
void serialize(Archive& io, count_sockets& body) {
  io(body.request, name_field(body.nsp), body.receivers, body.purpose);
  // A later version may know more purposes.
  if constexpr (Archive::is_loading::value) {
    if (body.purpose > count_purpose::with_connecting) body.purpose = count_purpose::count;
  }
}

template <class Archive>
void serialize(Archive& io, socket_count& body) {
  io(body.request, body.count, rooms_field(body.unconfirmed));
}

template <class Archive>
void serialize(Archive& io, request_refusal& body) {
  io(body.request, name_field(body.reason));
}

template <class Archive>
void serialize(Archive& io, forward_request& body) {
  io(body.stream, name_field(body.engine), body.session, data_field(body.head),
     data_field(body.body));
}

template <class Archive>
void serialize(Archive& io, forward_answer& body) {
  io(body.stream, name_field(body.engine), body.status, body.compressible, data_field(body.head),
     data_field(body.body));
}

template <class Archive>
void serialize(Archive& io, forward_data& body) {
  io(body.stream, name_field(body.engine), body.to_session, data_field(body.payload));
}

template <class Archive>
void serialize(Archive& io, forward_credit& body) {
  io(body.stream, name_field(body.engine), body.to_session, body.total_bytes);
}

template <class Archive>
void serialize(Archive& io, forward_close& body) {
  io(body.stream, name_field(body.engine), body.to_session, body.at_once);
}

template <class Archive>
void serialize(Archive& io, layer_message& body) {
  io(body.owner, data_field(body.payload), time_field{body.issued_at}, body.is_for_actor);
}

template <class Archive>
void serialize(Archive& io, fetch_rooms& body) {
  io(body.request, name_field(body.nsp));
}

template <class Archive>
void serialize(Archive& io, rooms_found& body) {
  io(body.request, body.part, body.last, rooms_field(body.rooms));
  io.check(body.part <= bounds::parts_max);
}

template <class Archive>
void serialize(Archive& io, room_watched& body) {
  io(name_field(body.nsp), text_field<std::string>{body.room, bounds::room_bytes_max});
}

template <class Archive>
void serialize(Archive& io, gap_marker& body) {
  io(body.affects_clients);
}

template <class Archive>
void serialize(Archive& io, relayed_frame& body) {
  io(body.id, data_field(body.content));
}

template <class Archive>
void serialize(Archive& io, relay_group& body) {
  io(list_of(body.frames, bounds::relay_items_max, 4),
     list_of(body.streams, bounds::relay_items_max, 8));
}

template <class Archive>
void serialize(Archive& io, forward_frames& body) {
  io(name_field(body.engine), body.oldest_id, list_of(body.frames, bounds::relay_items_max, 12),
     list_of(body.groups, bounds::relay_items_max, 8));
}

template <class Archive>
void serialize(Archive& io, service_list::entry& body) {
  io(name_field(body.name), body.leaving);
}

template <class Archive>
void serialize(Archive& io, service_list& body) {
  io(body.asks, list_of(body.services, bounds::services_max, 5), body.serial);
}

template <class Archive>
void serialize(Archive& io, service_data& body) {
  io(name_field(body.service), body.total_bytes, body.offset, data_field(body.payload));
}

template <class Archive>
void serialize(Archive& io, barrier_request& body) {
  io(name_field(body.nsp), body.source.high, body.source.low, body.source_number,
     body.target_number);
}

template <class Archive>
void serialize(Archive& io, barrier& body) {
  io(name_field(body.nsp), body.number, body.serial);
}

struct node_field {
  node_id& id;
};

template <class Archive>
void serialize(Archive& io, node_field& body) {
  io(body.id.high, body.id.low);
}

template <class Archive>
void serialize(Archive& io, member_list& body) {
  const auto field_of = [](node_id& id) { return node_field{id}; };
  io(body.has_joined,
     list_field<node_id, decltype(field_of)>{body.members, bounds::members_max, 16, field_of});
}

template <class Archive>
void serialize(Archive& io, earlier_events& body) {
  io(time_field{body.issued_at});
}

template <class Archive>
void serialize(Archive& io, rooms_skipped::entry& body) {
  io(body.room, time_field{body.issued_at});
}

template <class Archive>
void serialize(Archive& io, rooms_skipped& body) {
  io(list_of(body.rooms, bounds::rooms_max, 16));
}

template <class Archive>
void serialize(Archive& io, source_ended& body) {
  io(node_field{body.source}, body.is_certain);
}

template <class Archive>
void serialize(Archive& io, member_ended& body) {
  io(node_field{body.member}, body.incarnation);
}

template <class Archive>
void serialize(Archive& io, removal_report::entry& body) {
  io(node_field{body.source}, body.serial, time_field{body.issued_at}, body.state);
  io.check(body.state <= removal_report::source_state::ended);
}

template <class Archive>
void serialize(Archive& io, removal_report& body) {
  io(list_of(body.entries, 2 * bounds::members_max, 33), body.has_lost_own);
}

template <class Archive>
void serialize(Archive& io, cursor_query& body) {
  io(name_field(body.nsp), body.number, body.after, body.through,
     list_of(body.room_keys, bounds::message_bytes_max / 8, 8));
}

template <class Archive>
void serialize(Archive& io, cursor_answer& body) {
  io(name_field(body.nsp), body.number, body.lacks_events, body.lacks_removals, body.serial);
}

template <class Archive>
void serialize(Archive& io, credit& body) {
  io(body.session, body.position, body.lost, body.dropped, body.free_bytes);
}

template <class Archive>
void serialize(Archive& io, heartbeat& body) {
  io(body.session, body.position, body.position_bytes, body.cause, time_field{body.sent_at},
     body.resets, body.stale_before, body.held_lost_before, body.actor_lost_before,
     body.missed_removal, body.needs_answer, body.is_idle);
  // A later version may know more causes.
  if constexpr (Archive::is_loading::value) body.cause = std::min(body.cause, gap_cause::reset);
}

template <class Archive>
void serialize(Archive& io, directory_head& body) {
  io(body.change);
}

}  // namespace gossamer::cluster
