// The sending end of a link to a peer: queue, batches, credit.
//
// Pure. Messages are sent in the order of `push`. A message ends in one of three ways: it arrives;
// the peer reports it as lost, or as dropped for some of its lanes; or the connection breaks and
// this reports it as unconfirmed. It is never sent twice. `push` reports a refused message at once.
//
//     push -> [ queue, bounded ] -> window open? -> batch -> connection
//                                       ^                       |
//                                       +--- credit (free bytes) +
//
// The window is the peer's. Nothing is sent before the peer has announced it. Credit always has the
// newest state, so a lost or repeated one does no harm. A sender that gets no credit asks for it.
//
// Limits: link_settings.hpp.
// Errors: errc::link_full, errc::dropped.
#pragma once

#include "gossamer/bytes.hpp"
#include "runtime/base/time.hpp"
#include "runtime/cluster/batch_queue.hpp"
#include "runtime/cluster/errc.hpp"
#include "runtime/cluster/link_settings.hpp"
#include "runtime/cluster/message.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace gossamer::cluster {

struct outgoing_counters {
  std::uint64_t sent = 0;  // messages
  std::uint64_t batches = 0;
  std::uint64_t dropped_there = 0;  // the peer reports that they did not reach all their lanes
  std::uint64_t refused = 0;        // link_full
  std::uint64_t dropped = 0;        // volatile
  std::uint64_t lost = 0;           // the peer reports that they never arrived
  std::uint64_t unconfirmed = 0;    // the connection broke; they may have arrived
  std::uint64_t unsent = 0;         // still waiting when the peer went
  std::uint64_t queries = 0;
  std::uint64_t odd_credits = 0;  // of another session, or beyond what was sent
};

class outgoing_link {
 public:
  /// `session` must be larger than that of every earlier link to this peer. `newest` is the version
  /// for messages that wait before `open`: a reader ignores the fields that it does not know.
  outgoing_link(const link_settings& settings, std::uint8_t newest, std::uint64_t session)
      : settings_(settings),
        version_(newest),
        session_(session),
        queue_(settings.batch_bytes, settings.batch_delay) {}

  /// The peer's window, and the newest version that both know.
  void open(std::uint8_t version, std::uint64_t window_bytes);

  /// Queues an encoded message, which depends on the change `head` of this node's directory.
  [[nodiscard]] error_code push(bytes record, std::uint64_t head, priority how, time_point now);
  /// Adds the newest credit for the other direction to the next batch.
  void attach(const credit& c);
  /// The batches to send now, in order.
  [[nodiscard]] std::vector<bytes> flush(time_point now);

  struct damage {
    std::uint64_t lost = 0;
    std::uint64_t dropped = 0;
    bool operator==(const damage&) const = default;
  };
  /// Handles credit from the peer. Returns how many more messages it reports as lost and dropped.
  [[nodiscard]] damage granted(const credit& c, time_point now);
  /// The connection broke, but the peer is still a member. Waiting messages go over the next
  /// connection, in a new link session. Returns the number of unconfirmed messages.
  [[nodiscard]] std::uint64_t connection_lost(std::uint64_t new_session);
  /// This node's directory begins a new stream, so the numbers of the old one mean nothing.
  void clear_heads() { queue_.clear_heads(); }
  /// The peer has gone. Returns the number of messages that will not be sent.
  [[nodiscard]] std::uint64_t close();

  /// When to call `flush` next.
  [[nodiscard]] time_point wake() const;
  [[nodiscard]] bool degraded() const { return degraded_; }
  [[nodiscard]] std::uint8_t version() const { return version_; }
  [[nodiscard]] std::uint64_t session() const { return session_; }
  [[nodiscard]] std::size_t queued_bytes() const { return queue_.size_bytes(); }
  [[nodiscard]] std::size_t queued_count() const { return queue_.count(); }
  /// What uses the peer's window.
  [[nodiscard]] std::size_t flying_bytes() const { return sent_bytes_ - free_bytes_; }
  /// Messages that may not have arrived.
  [[nodiscard]] std::uint64_t unconfirmed() const { return next_ - confirmed_; }
  [[nodiscard]] std::uint64_t window_bytes() const { return window_bytes_.value_or(0); }
  [[nodiscard]] const outgoing_counters& counters() const { return counters_; }

 private:
  [[nodiscard]] bool fits(std::size_t size, priority how) const;
  [[nodiscard]] bool window_open() const;
  [[nodiscard]] bool settled() const { return confirmed_ == next_ && free_bytes_ == sent_bytes_; }
  [[nodiscard]] bytes record_of(const message& m) const;
  [[nodiscard]] std::vector<bytes> link_records(time_point now);
  [[nodiscard]] bytes batch_of_next(std::vector<bytes> records);

  link_settings settings_;
  std::uint8_t version_;
  std::uint64_t session_;
  batch_queue queue_;
  std::optional<std::uint64_t> window_bytes_;
  // Of this session:
  std::uint64_t next_ = 0;        // number of the next message
  std::uint64_t sent_bytes_ = 0;  // of all messages before it
  std::uint64_t confirmed_ = 0;   // all before it have arrived or are lost
  std::uint64_t free_bytes_ = 0;  // of the sent ones, no longer in the window
  damage reported_;
  std::optional<credit> attached_;
  time_point query_at_ = time_point::max();
  bool degraded_ = false;
  outgoing_counters counters_;
};

}  // namespace gossamer::cluster
