// Counts what one node has forwarded to another for clients that are not connected to their
// session's node, and what it has refused.
//
// Runs on: any thread.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace gossamer::transport {

enum class forward_refusal : std::uint8_t {
  unknown_stream,  // A message was for a request or WebSocket that has ended, or never existed.
  malformed,       // No correct node sends such a message, e.g. credit for unsent bytes.
  too_large,       // A body or a WebSocket's data was over its limit.
  no_answer,       // The other node did not answer in time, so the client got 504.
  full,            // Too much data waited for other nodes, so the client got 503.
};
inline constexpr std::size_t forward_refusal_count = 5;

[[nodiscard]] constexpr std::string_view label_of(forward_refusal reason) {
  switch (reason) {
    case forward_refusal::unknown_stream: return "unknown_stream";
    case forward_refusal::malformed: return "malformed";
    case forward_refusal::too_large: return "too_large";
    case forward_refusal::no_answer: return "no_answer";
    case forward_refusal::full: return "full";
  }
  return "unknown";
}

struct forward_counters {
  void count(forward_refusal reason) { ++refusals[static_cast<std::size_t>(reason)]; }

  std::atomic<std::uint64_t> requests{0};
  std::atomic<std::uint64_t> websockets{0};
  std::atomic<std::uint64_t> bytes{0};  // The bytes of bodies and WebSockets, in both directions.
  std::array<std::atomic<std::uint64_t>, forward_refusal_count> refusals{};
};

}  // namespace gossamer::transport
