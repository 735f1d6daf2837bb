// Delivers messages once and in order through a third node while the direct link is broken. It
// resends from the first unacknowledged message (go-back-N), and tries the next relay (*hop*) if no
// answer comes.
#include "runtime/node/service_tunnel.hpp"

#include "runtime/base/check.hpp"
#include "runtime/base/timeouts.hpp"

#include <algorithm>

namespace gossamer::node {

void service_tunnel::push(bytes message) {
  GOSSAMER_CHECK(is_open_);
  queue_.push_back(std::move(message));
}

tunnel_packet service_tunnel::packet(tunnel_packet::kind type, std::uint64_t number) const {
  return {type, self_, peer_, epoch_, peer_epoch_, is_open_, attempt_, number};
}

void service_tunnel::rewind() {
  sent_count_ = sent_bytes_ = 0;
  ++attempt_;
}

std::size_t service_tunnel::acknowledge(std::uint64_t end) {
  std::size_t size_bytes = 0;
  for (; acknowledged_ < end && !queue_.empty(); ++acknowledged_, queue_.pop_front()) {
    size_bytes += queue_.front().size();
    if (sent_count_ == 0) continue;
    --sent_count_;
    sent_bytes_ -= queue_.front().size();
  }
  GOSSAMER_CHECK(sent_count_ <= queue_.size() && (sent_count_ != 0 || sent_bytes_ == 0));
  return size_bytes;
}

service_tunnel::arrival service_tunnel::receive(const node_id& hop, const tunnel_packet& incoming,
                                                bool is_linked, time_point now) {
  using enum tunnel_packet::kind;
  arrival result;
  if (incoming.source_epoch < peer_epoch_) return result;
  const bool is_current = incoming.target_epoch == epoch_;
  const bool opens = !is_open_ && (incoming.is_open || (is_current && !is_linked));
  is_open_ |= opens;
  if (std::exchange(peer_epoch_, incoming.source_epoch) != incoming.source_epoch || opens) {
    result.has_restarted = is_open_;
    queue_.clear();
    acknowledged_ = expected_ = 0;
    answer_.reset();
    rewind();
  }
  if (is_current) heard_at_ = now;
  if (incoming.type == probe || incoming.type == data) {
    result.is_next =
        is_open_ && is_current && incoming.type == data && incoming.number == expected_;
    if (result.is_next) ++expected_;
    answer_.emplace(hop, packet(incoming.number > expected_ ? nack : ack, expected_));
    answer_->second.attempt = incoming.attempt;
  } else if (is_current) {
    result.acknowledged_bytes = acknowledge(incoming.number);
    if (hop == hop_) next_hop_at_ = now + timeouts::relay_answer();
    if (incoming.type == nack && incoming.attempt == attempt_) rewind();
  }
  return result;
}

std::vector<service_tunnel::routed_packet> service_tunnel::take(std::span<const node_id> hops,
                                                                time_point now) {
  std::vector<routed_packet> due;
  if (answer_) due.push_back(*std::exchange(answer_, std::nullopt));
  const bool probes = now >= probe_at_;
  if (probes) probe_at_ = now + timeouts::relay_probe();
  if (hops.empty()) return due;
  if (now >= next_hop_at_ || !std::ranges::binary_search(hops, hop_)) {
    const auto after = std::ranges::upper_bound(hops, hop_);
    const node_id& next = after == hops.end() ? hops.front() : *after;
    if (std::exchange(hop_, next) != next) rewind();
    next_hop_at_ = now + timeouts::relay_answer();
  }
  for (; sent_count_ < queue_.size() && sent_bytes_ < window_bytes; ++sent_count_) {
    due.emplace_back(hop_, packet(tunnel_packet::kind::data, acknowledged_ + sent_count_));
    due.back().second.payload = queue_[sent_count_];
    sent_bytes_ += queue_[sent_count_].size();
  }
  if (probes)
    due.emplace_back(hop_, packet(tunnel_packet::kind::probe, acknowledged_ + sent_count_));
  return due;
}

}  // namespace gossamer::node
