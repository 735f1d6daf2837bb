// Broadcasts with acks, on the emitting node: gathers the acks of sockets on all nodes.
//
// Pure. Each node that gets the event reports how many of its sockets were asked. For each of them
// it then sends the ack, or reports that the socket has gone. A collection is complete when every
// node has reported its number, and all these sockets have answered or gone. It does not wait for a
// dead node. After the timeout the result contains the acks that arrived, and the nodes that still
// owe some.
//
// A node is *unlikely* if it has no known receivers. It is asked because a socket may just have
// joined there. Until it has reported anything, its silence or its end fails no collection, and it
// is awaited for at most `unlikely_wait`.
//
// Limits: the memory of collections, and the bytes of stored acks (64 more for each socket). If
// there is no space for an ack, it is dropped, and the result is not complete. Unexpected, repeated
// and late acks are ignored and counted.
#pragma once

#include "runtime/base/time.hpp"
#include "runtime/cluster/member.hpp"
#include "runtime/cluster/message.hpp"
#include "runtime/cluster/open_requests.hpp"
#include "runtime/cluster/pending_requests.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <unordered_set>
#include <utility>
#include <vector>

namespace gossamer::cluster {

struct ack_outcome {
  struct pending_node {
    member node;
    /// The number of sockets that have neither answered nor gone. Absent if the node has not
    /// reported its number.
    std::optional<std::uint32_t> sockets;
    bool operator==(const pending_node&) const = default;
  };
  request_id id{};
  bool complete = true;
  bool timed_out = false;
  /// The acks, in the order of their arrival.
  std::vector<ack_answer> answers;
  std::vector<pending_node> missing;
  std::vector<member> gone;
  std::uint64_t left_count = 0;
  std::uint64_t dropped_count = 0;  // The number of acks for which there was no space.
  /// The limit that has made the outcome incomplete, if there is one.
  error_code limit{};
  /// True if one of the nodes in `gone` was asked. The others had ended before the broadcast.
  bool has_lost_node = false;
  bool operator==(const ack_outcome&) const = default;
};

class ack_gatherer {
 public:
  static constexpr seconds unlikely_wait{1};

  explicit ack_gatherer(request_limits limits = {}) : open_(limits) {}

  /// Begins to gather acks. `targets` are the nodes that get the event, including this node if it
  /// has selected sockets.
  [[nodiscard]] error_code start(request_id id, std::span<const member> targets, duration timeout,
                                 time_point now, requester<ack_outcome> caller = {},
                                 std::span<const member> unlikely = {});
  void expect(const ack_expect& report, const node_id& sender);
  void answer(ack_answer ack, const node_id& sender);
  void left(const ack_left& report, const node_id& sender);
  /// Ends the wait for a node that has refused the event, or to which it could not be sent. Returns
  /// false if the request does not wait for that node. `limit` is the cause, if that is a limit.
  bool refuse(request_id id, const node_id& sender, error_code limit = {});
  /// Ends the wait for this member in all requests, or in `only_request`. The outcomes name it as
  /// gone.
  void member_gone(const node_id& peer_id, std::optional<request_id> only_request = {});
  /// Ends the wait for this member in all requests. The outcomes name it as missing.
  void member_silent(const node_id& peer_id);
  void expire(time_point now);
  /// Ends the requests of this owner without an outcome.
  void abandon(const void* owner) { open_.abandon(owner); }

  [[nodiscard]] std::vector<finished_request<ack_outcome>> take_finished() {
    return open_.take_finished();
  }
  [[nodiscard]] time_point deadline() const { return open_.deadline(); }
  [[nodiscard]] bool has_finished() const { return open_.has_finished(); }
  [[nodiscard]] bool waits_for(request_id id) const { return open_.contains(id); }
  [[nodiscard]] std::size_t size() const { return open_.size(); }
  [[nodiscard]] std::size_t kept_bytes() const { return open_.kept_bytes(); }
  /// Returns the counts of ignored messages. `gaps` is always 0, because acks have no parts.
  [[nodiscard]] const request_counters& counters() const { return counters_; }

 private:
  static constexpr std::size_t bytes_per_socket = 64;
  struct asked_node {
    member identity;
    std::optional<std::uint32_t> expected;
    std::unordered_set<socket_id, short_id_hash> settled;
    bool is_gone = false;
    bool is_refused = false;
    bool is_unlikely = false;
    [[nodiscard]] bool done() const {
      return is_gone || is_refused || (expected && settled.size() >= *expected);
    }
  };
  struct collection : open_request<ack_outcome> {
    std::map<node_id, asked_node> nodes;
    std::size_t open_nodes = 0;
    time_point timeout_at;  // The deadline may be earlier, to end the wait for unlikely nodes.
    ack_outcome result;
  };
  using open_set = open_requests<collection, ack_outcome>;
  using place = std::optional<open_set::place>;

  [[nodiscard]] asked_node* awaited_node(const place& entry, const node_id& sender);
  [[nodiscard]] bool settle(open_set::place entry, asked_node& node, const socket_id& socket);
  void check_done(open_set::place entry, const asked_node& node);
  void forget_unlikely(open_set::place entry, const node_id& peer_id);
  void finish(open_set::place entry, bool timed_out);

  open_set open_;
  request_counters counters_;
};

}  // namespace gossamer::cluster
