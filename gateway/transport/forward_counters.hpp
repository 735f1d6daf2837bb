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
  unknown_stream,  // a message for a request or WebSocket that has ended, or never existed
  malformed,       // a message that no correct node sends, e.g. credit for bytes that nobody sent
  too_large,       // a body or a WebSocket's data is over its limit
  no_answer,       // the client got 504
  full,            // this node holds too much for others: the client got 503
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
  std::atomic<std::uint64_t> bytes{0};  // bodies and WebSocket data, for clients and for sessions
  std::array<std::atomic<std::uint64_t>, forward_refusal_count> refusals{};
};

}  // namespace gossamer::transport
