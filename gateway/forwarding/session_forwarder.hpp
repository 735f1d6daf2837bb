// Lets clients reach their sessions through any node, by forwarding requests and WebSockets from
// the *front*, which has the connection, to the *owner*, the node that has the session.
//
//     front's lane --> forwarder == forward_request ==> owner's forwarder --> session's lane
//     front's lane <-- forwarder <== forward_answer == owner's forwarder <-- session's lane
//
// A session's id contains a *tag* that names its owner. If several nodes have that tag, or the
// program made the id, the nodes are asked first. If the owner dies, the client gets the answer for
// an unknown session. If the owner never answers, the client gets 504. If the front's node dies,
// the session loses its request, as if the client had closed the connection.
//
// A *stream* is the number by which two nodes know a request, a WebSocket or a lookup. The state
// has shards, each with a mutex. A session's id chooses the shard, and the streams of its requests
// name that shard, so all requests of a session keep their order.
//
// Runs on: any thread.
#pragma once

#include "gateway/forwarding/chunked_bodies.hpp"
#include "gateway/forwarding/forwarded_requests.hpp"
#include "gateway/forwarding/relayed_websockets.hpp"
#include "gateway/forwarding/session_lookup.hpp"
#include "gateway/transport/engine.hpp"
#include "gateway/transport/session_nodes.hpp"
#include "runtime/cluster/session_channel.hpp"
#include "runtime/lanes/lane_group.hpp"

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <shared_mutex>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace gossamer::forwarding {

class session_forwarder final : public transport::session_nodes,
                                private cluster::session_channel::receiver,
                                public std::enable_shared_from_this<session_forwarder> {
 public:
  /// Relays and large bodies pause long before a link has this backlog. A link that reaches it
  /// counts as stuck: all streams with its node end, and no new ones begin.
  static constexpr std::size_t backlog_max = 512U << 20U;

  /// Calls a function on a lane after a time, or never if the server stops.
  using later = std::function<void(milliseconds, std::function<void()>)>;

  session_forwarder(lane_group& lanes, std::shared_ptr<cluster::session_channel> port,
                    forward_limits bounds, later call_later);
  /// Stops receiving messages, and tells other nodes that the sessions of their open requests are
  /// unknown. Call it when the server's sessions have ended, on a thread that is not a lane.
  void close();
  /// Asks other nodes to answer the polls that wait on this node, so that their sessions outlive
  /// its stop. Returns false if no such poll waits.
  bool release_polls();
  /// Ends the polls and WebSockets on this node whose sessions are elsewhere. Call it when the
  /// server stops.
  void end_clients();
  /// True if nothing is on its way to clients at other nodes.
  [[nodiscard]] bool is_idle();
  /// True if this node still has much to send to clients at other nodes.
  [[nodiscard]] bool has_large_output();
  /// When another node has last reported the progress of a large body or a relayed WebSocket.
  [[nodiscard]] time_point last_credit_at() const { return last_credit_at_; }
  void add(const std::shared_ptr<transport::engine>& engine);
  /// Sets a name for the checks that this server applies to requests. A request that a server with
  /// another name has forwarded has not passed these checks, so it is answered as if its session
  /// were unknown. Call this before the node joins its cluster.
  void set_entrance(std::string name) { entrance_ = std::move(name); }

  /// The number of WebSockets on this node whose sessions are elsewhere.
  [[nodiscard]] std::size_t relayed() { return relays_.connections(); }
  /// Closes `count` of the relayed WebSockets.
  void close_relayed(std::size_t count) { relays_.close_connections(count); }

  /// The counters for each node to which something was sent.
  using counts = std::map<node_id, std::shared_ptr<const forward_counters>>;
  [[nodiscard]] counts sent() const;

  /// True if the id's tag names another node. Also true for an unknown tag if this node has met
  /// other nodes in the last second, because it may not know all nodes yet.
  [[nodiscard]] bool is_elsewhere(const session_id& id) const override;
  [[nodiscard]] bool has_others() const override { return !port_->is_alone(); }
  void generated_id_changed(const std::string& engine, const session_id& id, bool opened) override;
  [[nodiscard]] transport::forward_result forward(const std::string& engine,
                                                  transport::session_request&& request) override;
  void join(const std::string& engine, lane& home, http::connection& connection,
            transport::websocket_request&& request) override;
  void answer(const std::string& engine, std::uint64_t number, http::response&& content) override;

 private:
  using engine_ptr = std::shared_ptr<transport::engine>;

  // A stream names a request, unless it has one of these bits.
  static constexpr std::uint64_t relay_bit = std::uint64_t{1} << 63U;
  static constexpr std::uint64_t lookup_bit = std::uint64_t{1} << 62U;
  // Three bits of a stream, or of the number of a request that is served here, name its shard.
  static constexpr unsigned shard_shift = 56;
  static constexpr std::size_t shard_count = 8;

  /// Messages pass to the port while the shard's mutex is held, so they keep their order.
  struct shard {
    shard(std::size_t index, forward_limits bounds, std::shared_ptr<forward_usage> usage)
        : mark(std::uint64_t{index} << shard_shift), requests(bounds, std::move(usage)) {}

    const std::uint64_t mark;  // The shard's index, shifted to its bits in a stream.
    std::mutex mutex;
    forwarded_requests requests;
    chunked_bodies bodies;
    session_lookup lookup;
    /// The streams, as varints, of the polls whose answers a lane has yet to confirm to an owner.
    std::map<std::pair<lane_index, node_id>, std::string> to_confirm;
  };
  [[nodiscard]] shard& shard_of(std::uint64_t stream) {
    return shards_[(stream >> shard_shift) % shard_count];
  }
  [[nodiscard]] shard& shard_of(const session_id& id) {
    return shards_[short_id_hash()(id) % shard_count];
  }
  [[nodiscard]] static std::uint64_t unmarked(std::uint64_t stream) {
    return stream & ((std::uint64_t{1} << shard_shift) - 1);
  }

  void receive(const node_id& sender, cluster::message message) override;
  void lost(const node_id& peer_id) override;
  void found(std::uint64_t number, std::vector<node_id> nodes) override;

  // These functions find a session's node. Hold the mutex of the session's shard.
  /// Calls `on_found` now or later with the session's node, or with nothing if no node is found.
  void with_owner(const transport::engine& engine, const session_id& id,
                  const session_lookup::found_handler& on_found);
  [[nodiscard]] std::optional<node_id> owner_of(const transport::engine& engine,
                                                const session_id& id);
  void look_up(shard& own_shard, std::uint64_t number);
  void look_up(shard& own_shard, std::uint64_t number, std::vector<node_id> nodes);
  void execute(shard& own_shard, const session_lookup::outcome& outcome);

  // These functions forward the requests of this node's clients. Hold the mutex of their shard.
  void send_to_owner(const transport::engine& engine, std::optional<node_id> owner,
                     std::uint64_t stream, const transport::session_request& request);
  /// Sends a request or an answer, in parts if its body is large. A request waits behind an earlier
  /// large body of its session, unless `may_overtake` is set.
  void send(shard& own_shard, const node_id& target, cluster::message message,
            bool may_overtake = false);
  /// Sends the messages that `chunked_bodies` has returned.
  void send_all(const node_id& target, std::vector<cluster::message> ready);
  void abort_at_owner(std::uint64_t stream, const forwarded_requests::sent_request& request);
  [[nodiscard]] std::shared_ptr<forward_counters> counters_of(const node_id& peer);
  void check_timeouts_later();

  [[nodiscard]] bool is_stuck(const node_id& peer) const {
    return port_->backlog_for(peer) >= backlog_max;
  }
  [[nodiscard]] bool has_output(std::size_t backlog_bytes);
  void check_timeouts();
  void count_refusal(const node_id& peer, forward_refusal reason);
  void begin_relay(const std::shared_ptr<channel_to_other_node>& channel, const node_id& owner,
                   const cluster::forward_request& message);
  void give_to_client(const node_id& sender, const cluster::forward_answer& message);
  void confirm(const node_id& target, std::uint64_t stream,
               const forwarded_requests::sent_request& poll);
  void on_server_stopped(const node_id& node, std::uint64_t stream);
  void answer_client(std::uint64_t stream, const std::string& engine, http::response&& content);
  void answer_client(const std::string& path, transport::session_answer&& response);

  void receive_on_stream(const node_id& sender, const cluster::forward_data& message);
  void receive_on_stream(const node_id& sender, const cluster::forward_credit& message);

  // These functions serve the requests from other nodes.
  void serve(const node_id& sender, cluster::forward_request&& message);
  void serve_confirmations(const node_id& sender, std::string_view streams);
  void serve_websocket(const node_id& sender, const cluster::forward_request& message,
                       const transport::session_request& upgrade);
  void post_to_session(const std::string& engine, transport::session_request&& request);
  void refuse(const std::string& engine, transport::session_request&& request, unsigned status);

  [[nodiscard]] static lane& home_of(lane_group& lanes, transport::engine& engine,
                                     const session_id& id);
  [[nodiscard]] engine_ptr find_engine(std::string_view path) const;

  lane_group& lanes_;
  const std::shared_ptr<cluster::session_channel> port_;
  const later call_later_;
  std::string entrance_;
  /// Guards `engines_` and `counters_`, which rarely change.
  mutable std::shared_mutex tables_mutex_;
  std::vector<std::weak_ptr<transport::engine>> engines_;
  std::map<node_id, std::shared_ptr<forward_counters>> counters_;

  std::deque<shard> shards_;
  std::atomic<bool> will_check_timeouts_{false};

  relayed_websockets relays_;
  std::atomic<std::uint64_t> last_relay_{0};
  std::atomic<time_point> last_credit_at_{};
};

}  // namespace gossamer::forwarding
