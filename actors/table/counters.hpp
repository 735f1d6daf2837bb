// The counters of Socket.IO: written by one lane, read from any thread.
#pragma once

#include "gossamer/session.hpp"
#include "runtime/lanes/lane_counter.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>

namespace gossamer::detail {

inline constexpr std::size_t disconnect_reasons = 9;

/// The counters of one lane.
struct alignas(64) lane_counts {
  lane_counter events_received;
  lane_counter events_sent;        // A broadcast counts once for each receiver.
  lane_counter volatile_dropped;   // Volatile events whose receiver was not ready.
  lane_counter ack_table_full;     // Events not sent, because too many acks were pending.
  lane_counter ordered_overflows;  // Clients closed for too many waiting `in_order` events.
  lane_counter ordered_abandoned;  // `in_order` events that still waited at a disconnect.
  lane_counter late_packets;       // Packets for a socket that the server had disconnected.
  lane_counter unfinished_bytes;   // Bytes held now for packets that lack attachments.
  lane_counter unfinished_closed;  // Clients closed because `unfinished_bytes` was too high.
  lane_counter overloads;          // Packets refused for their client's unfinished work.
  lane_counter actor_overflows;    // Events not given to a room's actor, whose mailbox is full.
  lane_counter sockets_admitted;
  lane_counter sockets_refused;  // Joins that were answered with CONNECT_ERROR.
  lane_counter acks_expected, acks_answered, acks_expired, acks_abandoned;
  std::array<lane_counter, disconnect_reasons> disconnects;
};

/// The counts of one namespace. The counts of a parent namespace include all its children.
struct nsp_counts {
  std::string name;
  std::size_t sockets = 0;
  std::size_t rooms = 0;  // The rooms with members, without those named after a socket's id.
};

}  // namespace gossamer::detail
