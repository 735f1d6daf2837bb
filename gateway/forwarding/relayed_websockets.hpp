// Relays WebSockets whose connection is on one node and whose session is on another. The *front* is
// the end of a relay that has the connection, and a *stream* is the number of a relay.
//
//     relay_front -- channel_to_other_node
//                          == messages ==
//                               channel_to_front_node -- relayed_websocket
//
// Each end lives on one lane. The messages of other nodes find their end here, by stream. The
// *service lane* has no clients, and receives these messages.
//
// Runs on: any thread.
#pragma once

#include "gateway/forwarding/shared_frames.hpp"
#include "gateway/transport/forward_counters.hpp"
#include "gateway/transport/relay.hpp"
#include "gossamer/ids.hpp"
#include "runtime/cluster/session_channel.hpp"
#include "runtime/lanes/lane.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

namespace gossamer::forwarding {

using transport::forward_counters;
using transport::forward_refusal;

struct relay_end;

/// This bit is set in a relay's stream number if the relay's front accepts `forward_frames`.
inline constexpr std::uint64_t shared_frames_bit = std::uint64_t{1} << 61U;

/// Batches the frames that this node's sessions send to the connections at one other node. Each
/// lane sends the frames of one turn in one message.
class frames_for_node final : public std::enable_shared_from_this<frames_for_node> {
 public:
  frames_for_node(std::size_t lanes, std::uint64_t first_id)
      : lanes_(lanes), sent_frames_(first_id) {}

  /// `add` and `flush` run on the lane of `source`. Call `flush` before you send any other message
  /// of that end's stream.
  void add(const relay_end& source, std::vector<shared_frame> frames);
  void flush(const relay_end& source);

 private:
  struct alignas(64) lane_batch {
    relay_batch batch;
    bool will_flush = false;
  };
  std::vector<lane_batch> lanes_;
  /// Ensures that messages are sent in the order in which they have used `sent_frames_`.
  std::mutex mutex_;
  sent_frames sent_frames_;
};

/// One end of a relay between nodes, and the channel to the other end.
struct relay_end {
  /// All relays with a node pause while this many bytes wait for the link to that node.
  static constexpr std::size_t congested_bytes = 8U << 20U;

  [[nodiscard]] bool has_backlog() const;
  /// Sends `data` to the other end, and adds its size to the counters.
  void send_data(bool to_session, bytes data) const;

  lane& home;
  const std::shared_ptr<cluster::session_channel> port;
  const std::uint64_t stream;
  const std::string engine;
  node_id peer{};
  std::shared_ptr<forward_counters> counters{};
};

/// The end of a relay on the node that has the client's connection.
class channel_to_other_node final : public transport::channel_to_session, public relay_end {
 public:
  /// The session's node closes a client for which too much data waits. If that node fails to do so,
  /// this end closes the client at `queued_max` bytes.
  channel_to_other_node(relay_end end, std::size_t queued_max)
      : relay_end(std::move(end)), queued_max_(queued_max) {}
  /// Starts the relay. Call it when `peer` is set to the session's node.
  void begin();
  void give_to_client(const std::vector<shared_frame>& frames);
  void received(std::string data) override;
  void sent(std::uint64_t total) override;
  void closed() override;
  [[nodiscard]] bool is_congested() const override { return has_backlog(); }

 private:
  const std::size_t queued_max_;
  std::string early_data_;  // The client's bytes that came before `begin`.
  bool begun_ = false;
  bool closed_ = false;  // The connection has closed. `begin` reports an early close.
};

/// The end of a relay on the node that has the session.
class channel_to_front_node final : public transport::channel_to_front, public relay_end {
 public:
  /// `batcher` is null if the front does not take `forward_frames`.
  channel_to_front_node(relay_end end, std::shared_ptr<frames_for_node> batcher)
      : relay_end(std::move(end)), batcher_(std::move(batcher)) {}
  void consumed(std::uint64_t total) override;
  void send(std::vector<shared_frame> frames) override;
  void end(bool at_once) override;
  [[nodiscard]] bool is_congested() const override { return has_backlog(); }

 private:
  const std::shared_ptr<frames_for_node> batcher_;
};

/// A table of relay ends, by the node at the other end and the stream. It does not own the ends.
template <class Channel>
class relay_ends {
 public:
  void add(const std::shared_ptr<Channel>& channel) {
    const std::lock_guard lock(mutex_);
    if (channels_.size() >= forget_at_) {
      std::erase_if(channels_, [](const auto& entry) { return entry.second.expired(); });
      forget_at_ = std::max(forget_at_min, 2 * channels_.size());
    }
    channels_[{channel->peer, channel->stream}] = channel;
  }
  /// The end with this peer and stream, or null.
  [[nodiscard]] std::shared_ptr<Channel> find(const node_id& peer, std::uint64_t stream) {
    const std::lock_guard lock(mutex_);
    const auto entry = channels_.find({peer, stream});
    return entry == channels_.end() ? nullptr : entry->second.lock();
  }
  /// Calls `visit(channel)` for each of the streams, with null for a stream that has no end here.
  template <class Visit>
  void find_each(const node_id& peer, const std::vector<std::uint64_t>& streams, Visit visit) {
    const std::lock_guard lock(mutex_);
    for (const std::uint64_t stream : streams) {
      const auto entry = channels_.find({peer, stream});
      visit(entry == channels_.end() ? nullptr : entry->second.lock());
    }
  }

  /// Returns up to `count_max` ends that still exist.
  [[nodiscard]] std::vector<std::shared_ptr<Channel>> live_channels(std::size_t count_max) {
    const std::lock_guard lock(mutex_);
    std::vector<std::shared_ptr<Channel>> channels;
    for (auto entry = channels_.begin(); entry != channels_.end() && channels.size() < count_max;
         ++entry) {
      if (auto channel = entry->second.lock()) channels.push_back(std::move(channel));
    }
    return channels;
  }
  [[nodiscard]] std::size_t count() {
    const std::lock_guard lock(mutex_);
    std::erase_if(channels_, [](const auto& entry) { return entry.second.expired(); });
    return channels_.size();
  }
  [[nodiscard]] std::vector<std::uint64_t> streams_of(const node_id& peer) {
    const std::lock_guard lock(mutex_);
    std::vector<std::uint64_t> streams;
    for (auto entry = channels_.lower_bound({peer, 0});
         entry != channels_.end() && entry->first.first == peer; ++entry) {
      streams.push_back(entry->first.second);
    }
    return streams;
  }

 private:
  static constexpr std::size_t forget_at_min = 1024;
  std::mutex mutex_;
  std::map<std::pair<node_id, std::uint64_t>, std::weak_ptr<Channel>> channels_;
  std::size_t forget_at_ = forget_at_min;
};

class relayed_websockets {
 public:
  void add(const std::shared_ptr<channel_to_other_node>& front) { fronts_.add(front); }
  void add(const std::shared_ptr<channel_to_front_node>& websocket) { websockets_.add(websocket); }
  /// Passes a message of the other end to its relay. Returns false if there is no such relay with
  /// `sender`.
  bool receive(const node_id& sender, const cluster::forward_data& message);
  bool receive(const node_id& sender, const cluster::forward_credit& message);
  bool receive(const node_id& sender, const cluster::forward_close& message);
  /// Passes a batch of frames to the connections that it names. Runs on: the service lane.
  void receive(const node_id& sender, const cluster::forward_frames& message);
  /// The batcher of frames for the relays whose fronts are on node `front`.
  /// Runs on: the service lane.
  [[nodiscard]] std::shared_ptr<frames_for_node> frames_for(const node_id& front,
                                                            std::size_t lanes);
  /// The number of connections on this node whose sessions are on other nodes.
  [[nodiscard]] std::size_t connections() { return fronts_.count(); }
  /// The number of relays whose session end is on this node, even if the session has closed.
  [[nodiscard]] std::size_t websocket_count() { return websockets_.count(); }
  /// Closes `count` of the connections whose sessions are on other nodes, after their last frames.
  void close_connections(std::size_t count);
  /// Ends all relays with `peer_id`, as if the connections had broken. Runs on: the service lane.
  void lose(const node_id& peer_id);

 private:
  /// Calls `at_front` or `at_session` on the lane of the end that the message is for. Returns false
  /// if that end does not exist.
  template <class Message, class AtFront, class AtSession>
  bool post(const node_id& sender, const Message& message, std::size_t size_bytes, AtFront at_front,
            AtSession at_session);

  relay_ends<channel_to_other_node> fronts_;
  relay_ends<channel_to_front_node> websockets_;
  std::map<node_id, std::shared_ptr<frames_for_node>> sent_;
  std::map<node_id, received_frames> received_;
};

}  // namespace gossamer::forwarding
