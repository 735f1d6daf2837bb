// Knows which packets the newest official client refuses. Since socket.io-parser 4.2.8, it closes
// its connection at a packet with more than 100 elements. Older clients take such a packet, so it
// is still sent. The client's other limits concern names and binary data that a backend cannot
// send.
//
// Pure.
#pragma once

#include "gateway/program/backend/settings.hpp"

#include <cstddef>
#include <cstdint>
#include <fmt/format.h>
#include <string>
#include <string_view>

namespace gossamer::backend {

enum class packet_kind : std::uint8_t {
  ack,
  plain_event,    // The event is volatile, or asks for an ack.
  stored_event,   // With recovery, the event gets an offset as its last argument.
  history_entry,  // The entry gets its position as a further argument, and the offset too.
};

/// Returns a warning for the backend's developer, or an empty text if clients take the packet.
[[nodiscard]] inline std::string refusal_by_clients(const server_facts& facts, packet_kind kind,
                                                    std::size_t argument_count) {
  constexpr std::size_t elements_max = 100;
  std::size_t count_max = elements_max;
  if (kind != packet_kind::ack) --count_max;  // The event's name is an element too.
  if (kind >= packet_kind::stored_event && facts.has_recovery) --count_max;
  if (kind == packet_kind::history_entry) --count_max;
  if (argument_count <= count_max || !facts.has_default_parser) return {};
  const std::string_view removal =
      facts.has_store ? ", and publish that with `replaces` and this entry's position"
                      : ", and call `forget`, which removes this entry with the room's history";
  return fmt::format(
      "{} has {} arguments, but clients with socket.io-parser 4.2.8 or later close their "
      "connection at over {}; pass the list as one argument, as in [[...]]{}",
      kind == packet_kind::ack ? "an ack" : "an event", argument_count, count_max,
      kind == packet_kind::history_entry ? removal : "");
}

}  // namespace gossamer::backend
