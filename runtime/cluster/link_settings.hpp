// The limits and times of the link between two nodes, and the two properties of a message that
// decide what happens at those limits. The *sources* are the clients, lanes and threads that send.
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
  /// When this many bytes wait for the window of a peer that makes progress, the sources are
  /// slowed.
  std::size_t queue_bytes_max = 16U << 20U;
  /// What sources may still add beyond `queue_bytes_max`, because a handler cannot be stopped.
  /// Beyond it the queue of a lagging peer is discarded, and beyond twice as much any queue.
  std::size_t headroom_bytes = 48U << 20U;
  /// Limits what waits for all peers together. Over it, the queue of a stalled or lagging peer that
  /// holds more than its share is discarded.
  std::size_t all_links_bytes_max = 256U << 20U;
  std::size_t batch_bytes = 64U << 10U;

  /// After an event, a server's next events wait for this time, and then share their writes.
  duration write_interval{};

  /// A node *watches* a link while it waits for credit, or while its owner wants to know soon that
  /// the link has failed. Otherwise its end of the link is *idle*, and has fewer heartbeats.
  duration heartbeat_interval = seconds(1);
  duration idle_heartbeat_interval = seconds(3);
  /// Returns the time without a batch after which the peer of a watched link counts as silent.
  [[nodiscard]] constexpr duration silent_after() const { return heartbeat_interval * 3 / 2; }
  /// A watched connection on which nothing has arrived for this time is closed. An idle one gets
  /// the difference of the two intervals in addition, which is then taken from `reconnect_within`.
  duration silence_max = seconds(3);
  /// A receiver sends credit after a quarter of the window, or after this time. The credit for
  /// messages that are `is_bookkeeping`, and for broadcasts without receivers, waits for the next
  /// other credit, or for a heartbeat.
  duration report_after = milliseconds(100);
  /// A lane that has messages and has handled none for this time is stalled. Until then it may
  /// fill the window, so that the sender waits and nothing is dropped.
  duration lane_timeout = seconds(1);
  /// A peer that has messages and has taken none for this time is stalled, and slows no source.
  /// Longer than `lane_timeout`, because one stalled lane does not make a stalled peer.
  duration stalled_after = milliseconds(1500);
  /// After this time a full queue for a stalled peer is discarded, and a missing link is reported.
  /// Opening a new connection takes less time.
  duration reconnect_within = seconds(5);
  /// A member that has had no working link for this time is unreachable.
  duration unreachable_after = seconds(30);
  /// How long messages wait for a member that is down, or whose link is missing.
  duration hold_time = seconds(60);

  /// The time between the rounds of a busy node, see round_pacer.hpp. With fewer peers than the
  /// minimum there are no rounds, because they would be shorter than a tick of a lane's timers.
  duration round_time_per_peer = std::chrono::microseconds(1500);
  duration round_time_max = milliseconds(35);
  std::size_t paced_peers_min = 7;
  /// Rounds are longer by this factor while many operations wait together.
  int storm_factor = 3;
};

/// What happens to a message when other messages wait for the link.
enum class priority : std::uint8_t {
  optional,  // The message is dropped if anything waits for the window (`errc::dropped`).
  data,      // The source is slowed or refused, and a stalled lane may miss the message.
  control,   // The message is always accepted.
  paced,     // Like `control`, but may wait for the next round unless another message follows.
  deferred,  // Like `paced`, but causes no write before a deadline; see `exchange::send_by`.
};

/// What happens to a message while its receiver cannot be reached. A link is *reset* when its peer
/// is down or unreachable, and a *gap* is the report of a loss to the application. The values are
/// an ordered scale: the loss of a later kind is worse.
enum class retention : std::uint8_t {
  transient,  // A reset drops the message, and its protocol copes with that.
  actor,      // A reset drops the message, which is a gap that does not affect clients.
  held,       // The message waits for `hold_time`, and its loss is a gap.
};

static_assert(2 * link_settings().heartbeat_interval < link_settings().silence_max);
static_assert(link_settings().heartbeat_interval < link_settings().stalled_after);
static_assert(link_settings().lane_timeout < link_settings().stalled_after);
static_assert(link_settings().silence_max < link_settings().reconnect_within);
static_assert(link_settings().idle_heartbeat_interval < link_settings().reconnect_within);
static_assert(link_settings().unreachable_after < link_settings().hold_time);

}  // namespace gossamer::cluster
