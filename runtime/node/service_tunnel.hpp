// Carries the messages of services to a member whose link is broken, through a third node.
//
//     source ── probe, data ──> relay ──> target ── ack, on the same path ──> source
//
// A tunnel opens when a probe has been answered and the link is still broken. It stays open while
// the peer is up, and uses the link once that works again. Messages are numbered and sent again
// (go-back-N), so a change of the path loses none. Each end has an epoch, so that an end which has
// begun anew gets no message that was meant for its predecessor.
//
// Pure. Limits: `window_bytes` are on their way. The services bound what waits.
#pragma once

#include "runtime/cluster/service.hpp"

#include <deque>
#include <optional>
#include <span>
#include <utility>
#include <vector>

namespace gossamer::node {

struct tunnel_packet {
  enum class kind : std::uint8_t { probe, data, ack, nack };

  kind type = kind::probe;
  node_id source;
  node_id target;
  std::uint64_t source_epoch = 0;
  std::uint64_t target_epoch = 0;
  bool is_open = false;
  std::uint64_t attempt = 0;  // An answer repeats this number, so that one loss causes one retry.
  /// The number of the payload, or without one the next number to send or to receive.
  std::uint64_t number = 0;
  bytes payload{};
};

template <class Io>
void fields(Io& io, tunnel_packet& packet) {
  io(packet.type, packet.source, packet.target, packet.source_epoch, packet.target_epoch,
     packet.is_open, packet.attempt, packet.number, packet.payload);
}

class service_tunnel {
 public:
  static constexpr std::size_t window_bytes = std::size_t{1} << 20U;

  struct arrival {
    bool has_restarted = false;  // Earlier messages in either direction may be lost.
    bool is_next = false;        // The payload is the peer's next message.
    std::size_t acknowledged_bytes = 0;
  };
  /// A packet with its first hop.
  using routed_packet = std::pair<node_id, tunnel_packet>;

  /// `epoch` must be higher than that of each earlier tunnel to this peer.
  service_tunnel(const node_id& self, const node_id& peer, std::uint64_t epoch)
      : self_(self), peer_(peer), epoch_(epoch) {}

  /// Queues a message. The tunnel must be open.
  void push(bytes message);
  [[nodiscard]] arrival receive(const node_id& hop, const tunnel_packet& incoming, bool is_linked,
                                time_point now);
  /// Returns what is due. `hops` are the possible first hops, ascending.
  [[nodiscard]] std::vector<routed_packet> take(std::span<const node_id> hops, time_point now);

  [[nodiscard]] time_point wake() const { return probe_at_; }
  [[nodiscard]] bool is_open() const { return is_open_; }
  [[nodiscard]] time_point heard_at() const { return heard_at_; }
  [[nodiscard]] bool is_idle() const { return queue_.empty(); }

 private:
  [[nodiscard]] tunnel_packet packet(tunnel_packet::kind type, std::uint64_t number) const;
  [[nodiscard]] std::size_t acknowledge(std::uint64_t end);
  void rewind();

  node_id self_;
  node_id peer_;
  std::uint64_t epoch_;
  std::uint64_t peer_epoch_ = 0;
  bool is_open_ = false;
  node_id hop_;
  std::deque<bytes> queue_;  // The first message has the number `acknowledged_`.
  std::uint64_t acknowledged_ = 0;
  std::size_t sent_count_ = 0;
  std::size_t sent_bytes_ = 0;
  std::uint64_t attempt_ = 0;
  std::uint64_t expected_ = 0;
  std::optional<routed_packet> answer_;
  time_point heard_at_ = time_point::min();
  time_point probe_at_ = time_point::min();
  time_point next_hop_at_ = time_point::min();
};

}  // namespace gossamer::node
