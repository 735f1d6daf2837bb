// The limits and times of the link between two nodes.
#pragma once

#include "runtime/base/time.hpp"

#include <cstddef>
#include <cstdint>

namespace gossamer::cluster {

struct link_settings {
  /// What this node accepts from each peer: the bytes that were sent to it and are not yet
  /// consumed. Peers learn this when they meet it, and may have other windows. A message that
  /// is larger than the window may be sent if nothing else is in flight.
  std::size_t window_bytes = 8U << 20U;
  /// What may wait for the window. When the queue is full, messages are refused
  /// (`errc::link_full`), and the peer counts as degraded until half of the queue is free.
  std::size_t queue_bytes_max = 8U << 20U;
  std::size_t queue_messages_max = 65'536;
  /// Limits what waits for all peers together. Over it, a peer that holds more than its share gets
  /// no more data, so that standing peers do not stop the traffic of others.
  std::size_t all_links_bytes_max = 256U << 20U;
  /// Additional space for messages of the cluster itself (interest, answers, leaves).
  std::size_t reserve_bytes = 1U << 20U;
  std::size_t reserve_messages = 4096;
  std::size_t batch_bytes = 64U << 10U;
  duration batch_delay{};
  /// A sender that has seen no progress for this time asks for credit. A node that does not know
  /// the window of a peer asks for it as often.
  duration query_after = seconds(1);
  /// A receiver sends credit after a quarter of the window, or after this time.
  duration report_after = milliseconds(100);
  /// A lane that has messages and has handled none for this time stands still. Until then it may
  /// fill the window, so that the sender waits and nothing is dropped.
  duration lane_patience = milliseconds(200);
};

/// What happens to a message when others wait.
enum class priority : std::uint8_t {
  optional,  // dropped if anything waits for the window (`errc::dropped`)
  data,      // refused when the queue is full
  control,   // refused when the reserve is full too
};

}  // namespace gossamer::cluster
