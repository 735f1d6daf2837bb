// The fields of each message in the order of the wire, as cereal's `serialize` functions.
//
// Only codec.cpp includes this. `Archive` is a span_writer or a span_reader.
#pragma once

#include "runtime/cluster/bounds.hpp"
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
  const auto each = [](std::string& room) {
    return text_field<std::string>{room, bounds::room_bytes_max};
  };
  return list_field<std::string, decltype(each)>{rooms, bounds::rooms_max, 4, each};
}

inline auto attachments_field(std::vector<bytes>& all) {
  return list_field<bytes, decltype(&data_field)>{all, bounds::attachments_max, 4, &data_field};
}

/// Describes a list of items that the archives can already read and write.
template <class Item>
auto list_of(std::vector<Item>& all, std::size_t count_max, std::size_t item_bytes_min) {
  const auto each = [](Item& item) -> Item& { return item; };
  return list_field<Item, decltype(each)>{all, count_max, item_bytes_min, each};
}

template <class Archive>
void serialize(Archive& io, selection& m) {
  io(rooms_field(m.rooms), rooms_field(m.except));
}

template <class Archive>
void serialize(Archive& io, event_image& m) {
  io(name_field(m.nsp), m.is_volatile, m.compress, data_field(m.json),
     attachments_field(m.attachments));
}

template <class Archive>
void serialize(Archive& io, broadcast& m) {
  io(m.image, m.to);
  if (io.since(2)) io(name_field(m.from));
  if (io.since(6)) io(m.serial);
}

template <class Archive>
void serialize(Archive& io, broadcast_ack& m) {
  io(m.request, timeout_field{m.timeout}, m.image, m.to);
  if (io.since(2)) io(name_field(m.from));
}

template <class Archive>
void serialize(Archive& io, ack_expect& m) {
  io(m.request, m.count);
}

template <class Archive>
void serialize(Archive& io, ack_answer& m) {
  io(m.request, m.socket, data_field(m.json), attachments_field(m.attachments));
}

template <class Archive>
void serialize(Archive& io, ack_left& m) {
  io(m.request, m.socket);
}

template <class Archive>
void serialize(Archive& io, sockets_join& m) {
  io(name_field(m.nsp), m.which, rooms_field(m.rooms));
  if (io.since(6)) io(time_field{m.issued_at});
}

template <class Archive>
void serialize(Archive& io, sockets_leave& m) {
  io(name_field(m.nsp), m.which, rooms_field(m.rooms));
  if (io.since(6)) io(time_field{m.issued_at}, m.serial);
}

template <class Archive>
void serialize(Archive& io, sockets_disconnect& m) {
  io(name_field(m.nsp), m.which, m.close);
  if (io.since(6)) io(time_field{m.issued_at}, m.serial);
}

template <class Archive>
void serialize(Archive& io, sockets_close& m) {
  io(name_field(m.nsp), m.which);
  if (io.since(6)) io(time_field{m.issued_at}, m.serial);
}

template <class Archive>
void serialize(Archive& io, fetch_sockets& m) {
  io(m.request, name_field(m.nsp), m.which);
  if (io.since(6)) io(m.limit, m.with_handshakes);
}

template <class Archive>
void serialize(Archive& io, found_socket& m) {
  io(m.id, rooms_field(m.rooms), data_field(m.data_json), data_field(m.handshake_json));
}

template <class Archive>
void serialize(Archive& io, sockets_found& m) {
  io(m.request, m.part, m.last, list_of(m.sockets, bounds::found_sockets_max, 32));
  if (io.since(6)) io(m.omitted);
  io.check(m.part <= bounds::parts_max);
}

template <class Archive>
void serialize(Archive& io, server_emit& m) {
  io(m.image);
}

template <class Archive>
void serialize(Archive& io, server_emit_ack& m) {
  io(m.request, timeout_field{m.timeout}, m.image);
}

template <class Archive>
void serialize(Archive& io, server_answer& m) {
  io(m.request, data_field(m.json), attachments_field(m.attachments));
}

template <class Archive>
void serialize(Archive& io, count_sockets& m) {
  io(m.request, name_field(m.nsp), m.which);
  if (io.since(5)) io(m.purpose);
  // A later version may know more purposes.
  if constexpr (Archive::is_loading::value) {
    if (m.purpose > count_purpose::with_connecting) m.purpose = count_purpose::count;
  }
}

template <class Archive>
void serialize(Archive& io, socket_count& m) {
  io(m.request, m.count);
  if (io.since(5)) io(rooms_field(m.unconfirmed));
}

template <class Archive>
void serialize(Archive& io, request_refusal& m) {
  io(m.request, name_field(m.reason));
}

template <class Archive>
void serialize(Archive& io, forward_request& m) {
  io(m.stream, name_field(m.engine), m.session, data_field(m.head), data_field(m.body));
}

template <class Archive>
void serialize(Archive& io, forward_answer& m) {
  io(m.stream, name_field(m.engine), m.status, m.compressible, data_field(m.head),
     data_field(m.body));
}

template <class Archive>
void serialize(Archive& io, forward_data& m) {
  io(m.stream, name_field(m.engine), m.to_session, data_field(m.payload));
}

template <class Archive>
void serialize(Archive& io, forward_credit& m) {
  io(m.stream, name_field(m.engine), m.to_session, m.total_bytes);
}

template <class Archive>
void serialize(Archive& io, forward_close& m) {
  io(m.stream, name_field(m.engine), m.to_session, m.at_once);
}

template <class Archive>
void serialize(Archive& io, layer_message& m) {
  io(m.whose, data_field(m.payload));
  if (io.since(6)) io(time_field{m.issued_at}, m.is_for_actor);
}

template <class Archive>
void serialize(Archive& io, fetch_rooms& m) {
  io(m.request, name_field(m.nsp));
}

template <class Archive>
void serialize(Archive& io, rooms_found& m) {
  io(m.request, m.part, m.last, rooms_field(m.rooms));
  io.check(m.part <= bounds::parts_max);
}

template <class Archive>
void serialize(Archive& io, room_watched& m) {
  io(name_field(m.nsp), text_field<std::string>{m.room, bounds::room_bytes_max});
}

template <class Archive>
void serialize(Archive& io, gap_marker& m) {
  io(m.affects_clients);
}

template <class Archive>
void serialize(Archive& io, relayed_frame& m) {
  io(m.id, data_field(m.content));
}

template <class Archive>
void serialize(Archive& io, relay_group& m) {
  io(list_of(m.frames, bounds::relay_items_max, 4), list_of(m.streams, bounds::relay_items_max, 8));
}

template <class Archive>
void serialize(Archive& io, forward_frames& m) {
  io(name_field(m.engine), m.oldest_id, list_of(m.frames, bounds::relay_items_max, 12),
     list_of(m.groups, bounds::relay_items_max, 8));
}

template <class Archive>
void serialize(Archive& io, service_list::entry& m) {
  io(name_field(m.name), m.leaving);
}

template <class Archive>
void serialize(Archive& io, service_list& m) {
  io(m.asks, list_of(m.services, bounds::services_max, 5));
  if (io.since(6)) io(m.serial);
}

template <class Archive>
void serialize(Archive& io, service_data& m) {
  io(name_field(m.service), m.total_bytes, m.offset, data_field(m.payload));
}

template <class Archive>
void serialize(Archive& io, barrier_request& m) {
  io(name_field(m.nsp), m.source.high, m.source.low, m.source_number, m.target_number);
}

template <class Archive>
void serialize(Archive& io, barrier& m) {
  io(name_field(m.nsp), m.number);
  if (io.since(6)) io(m.serial);
}

struct node_field {
  node_id& id;
};

template <class Archive>
void serialize(Archive& io, node_field& m) {
  io(m.id.high, m.id.low);
}

template <class Archive>
void serialize(Archive& io, member_list& m) {
  const auto each = [](node_id& id) { return node_field{id}; };
  io(m.has_joined, list_field<node_id, decltype(each)>{m.members, bounds::members_max, 16, each});
}

template <class Archive>
void serialize(Archive& io, earlier_events& m) {
  io(time_field{m.issued_at});
}

template <class Archive>
void serialize(Archive& io, rooms_skipped::entry& m) {
  io(m.room, time_field{m.issued_at});
}

template <class Archive>
void serialize(Archive& io, rooms_skipped& m) {
  io(list_of(m.rooms, bounds::rooms_max, 16));
}

template <class Archive>
void serialize(Archive& io, source_ended& m) {
  io(node_field{m.source}, m.is_certain);
}

template <class Archive>
void serialize(Archive& io, cursor_query& m) {
  io(name_field(m.nsp), m.number, m.after, m.through,
     list_of(m.room_keys, bounds::message_bytes_max / 8, 8));
}

template <class Archive>
void serialize(Archive& io, cursor_answer& m) {
  io(name_field(m.nsp), m.number, m.lacks_events, m.lacks_removals, m.serial);
}

template <class Archive>
void serialize(Archive& io, credit& m) {
  io(m.session, m.position, m.lost, m.dropped, m.free_bytes);
}

template <class Archive>
void serialize(Archive& io, heartbeat& m) {
  io(m.session, m.position, m.position_bytes);
  if (io.since(3)) io(m.cause);
  if (io.since(6)) {
    io(time_field{m.sent_at}, m.resets, m.stale_before, m.held_lost_before, m.actor_lost_before,
       m.missed_removal);
  }
  // A later version may know more causes.
  if constexpr (Archive::is_loading::value) m.cause = std::min(m.cause, gap_cause::reset);
}

template <class Archive>
void serialize(Archive& io, directory_head& m) {
  io(m.change);
}

}  // namespace gossamer::cluster
