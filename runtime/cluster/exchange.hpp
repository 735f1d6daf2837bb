// The messages of one node with all others: links, requests, acks.
//
// Pure. The owner reports members, connections, bytes and time, and carries out what `take`
// returns. Two nodes that meet exchange a hello first: their versions and windows. Messages to one
// peer keep their order, whatever they are. A peer's messages are passed
// on once and in order. Requests wait for members, so a death ends the wait for that member.
//
//     send, request -> outgoing_link -> batches -> connection      (to each peer)
//
//     connection -> receive -> incoming_link -+-> messages: deliveries
//                                             +-> answers: outcomes of requests
//
// Limits: those of its parts. Bytes from a node that is not a member are ignored.
// Errors: errc::unknown_peer, errc::link_full, errc::dropped, errc::too_many_requests, and those of
//   the codec. After an error of `receive` close the connection; `reason` says why.
#pragma once

#include "gossamer/bytes.hpp"
#include "runtime/base/time.hpp"
#include "runtime/cluster/ack_gatherer.hpp"
#include "runtime/cluster/codec.hpp"
#include "runtime/cluster/errc.hpp"
#include "runtime/cluster/incoming_link.hpp"
#include "runtime/cluster/link_settings.hpp"
#include "runtime/cluster/member.hpp"
#include "runtime/cluster/outgoing_link.hpp"
#include "runtime/cluster/owed_acks.hpp"
#include "runtime/cluster/pending_requests.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace gossamer::cluster {

enum class link_event : std::uint8_t {
  degraded,     // the queue to the peer is full: messages are refused
  relieved,     // the queue has space again
  lost,         // `count` of our messages never reached the peer
  dropped,      // `count` of our messages did not reach all lanes of the peer, because one is held
  missed,       // `count` of its messages never reached us
  restarted,    // the peer began a new link session: earlier messages may never have reached us
  unconfirmed,  // the connection broke while `count` of our messages were in flight
  unsent,       // the peer has gone, and `count` of our messages were not sent
};
[[nodiscard]] std::string_view text_of(link_event what);

struct link_notice {
  node_id peer;
  link_event what;
  std::uint64_t count = 0;
  bool operator==(const link_notice&) const = default;
};

/// What the owner must do, in this order.
struct exchange_effects {
  struct outgoing_batch {
    node_id to;
    bytes content;
  };
  /// A message for the layers above. Call `assign` before the next `take` if it goes to lanes, and
  /// `consumed` when it has been handled. It depends on the sender's interest up to the change
  /// `head` of its directory (0: none).
  struct delivery {
    node_id from;
    message_place place;
    message what;
    std::uint64_t head = 0;
  };
  std::vector<link_notice> notices;
  std::vector<delivery> deliveries;
  std::vector<request_outcome> requests;
  std::vector<ack_outcome> acks;
  std::vector<outgoing_batch> batches;
};

struct exchange_settings {
  member self;
  known_versions versions;
  link_settings link;
  request_limits requests;
  request_limits acks;
  owed_limits owed;
};

struct exchange_counters {
  std::uint64_t from_strangers = 0;   // batches from nodes that are not members
  std::uint64_t refused_batches = 0;  // malformed, wrong version, over the window
};

class exchange {
 public:
  explicit exchange(exchange_settings settings)
      : settings_(std::move(settings)),
        requests_(settings_.requests),
        acks_(settings_.acks),
        owed_(settings_.owed) {}

  // Members.
  void member_up(const member& who);
  /// The member is dead. `for_ever`: it has left, or a later boot has replaced it.
  void member_gone(const node_id& who, bool for_ever);
  /// This node continues with another id, so for others it is a new member. Answers to its earlier
  /// requests go to the old id, so these requests end by timeout. Renew the directory too, before
  /// the next `take`.
  void renewed(const member& self);
  [[nodiscard]] bool is_up(const node_id& who) const;

  // To others.
  /// Messages that are sent from now on depend on this change of this node's directory. Call it
  /// after each of its actions, with its `head`.
  void set_directory_head(std::uint64_t change) { head_ = change; }
  [[nodiscard]] error_code send(const node_id& to, const message& m, priority how, time_point now);
  /// Encodes the message once. Returns the peers to which it could not be sent, with the reason.
  std::vector<std::pair<node_id, error_code>> send(std::span<const node_id> to, const message& m,
                                                   priority how, time_point now);
  /// Sends a request to each of `of`: fetch_sockets, count_sockets or server_emit_ack. This sets
  /// its id.
  [[nodiscard]] result<request_id> request(std::span<const node_id> of, message question,
                                           duration timeout, time_point now);
  /// Emits to the sockets of each of `to`. With `here`, this node's own sockets are included: the
  /// owner emits to them itself, and passes their answers to `hear`, as if it were a peer.
  [[nodiscard]] result<request_id> request_acks(std::span<const node_id> to, bool here,
                                                broadcast_ack m, time_point now);
  /// Takes this node's answers to its own request_acks.
  void hear(message answer, time_point now);

  // From others.
  [[nodiscard]] error_code receive(const node_id& from, std::string_view batch_bytes,
                                   time_point now);
  /// The text for the log, and for the peer, when the connection is closed because of this error.
  [[nodiscard]] std::string reason(const node_id& peer, error_code why) const;
  /// The message is for these lanes. Pass it only to those that this returns. The others hold too
  /// much of the link's window, so it is dropped for them, and the sender is told. A node with one
  /// lane does not need this.
  [[nodiscard]] lane_set assign(const node_id& from, const message_place& place, lane_set to,
                                priority how, time_point now);
  /// These lanes have handled the message.
  void consumed(const node_id& from, const message_place& place, time_point now,
                lane_set by = ~lane_set{0});
  void connection_lost(const node_id& peer);

  /// The acks that this node's sockets owe to other nodes.
  [[nodiscard]] owed_acks& owed() { return owed_; }

  /// Ends requests whose time is over.
  void tick(time_point now);
  /// Returns what must be done now. Call it at the end of each turn.
  [[nodiscard]] exchange_effects take(time_point now);
  /// When to call `tick` and `take` next.
  [[nodiscard]] time_point wake() const;

  [[nodiscard]] const outgoing_link* outgoing(const node_id& peer) const;
  [[nodiscard]] const incoming_link* incoming(const node_id& peer) const;
  [[nodiscard]] const pending_requests& requests() const { return requests_; }
  [[nodiscard]] const ack_gatherer& acks() const { return acks_; }
  [[nodiscard]] const exchange_counters& counters() const { return counters_; }

 private:
  /// How many dead nodes are remembered, so that their links can continue from the same state.
  static constexpr std::size_t remembered_max = 1024;
  struct peer {
    member who;
    std::optional<outgoing_link> out;  // only while the peer is alive
    incoming_link in;
    std::optional<hello> its_hello;
    time_point greet_at = time_point::min();  // when it gets our hello next
    bool degraded = false;
    bool touched = false;
    time_point due = time_point::max();
    std::size_t held_bytes = 0;  // what waits for it, or is not confirmed by it
    explicit peer(const link_settings& s) : in(s) {}
  };
  using peer_map = std::map<node_id, peer>;

  [[nodiscard]] std::vector<member> members_of(std::span<const node_id> ids) const;
  [[nodiscard]] request_id next_request() { return request_id{++last_request_}; }
  [[nodiscard]] error_code meet(peer& p, std::string_view hello_bytes);
  void open(peer& p);
  void greet(peer& p, time_point now);
  [[nodiscard]] bool can_read(const peer& p) const;
  void of_the_link(peer& p, const message& m, time_point now);
  void dispatch(peer& p, std::uint64_t session, numbered m, time_point now);
  [[nodiscard]] bool take_answer(const node_id& from, message& m, std::size_t size_bytes);
  void notice(const node_id& peer, link_event what, std::uint64_t count);
  [[nodiscard]] bool fits(const peer& p, std::size_t size_bytes, priority how) const;
  void touch(peer& p);
  void serve(peer& p, time_point now);
  void index(peer& p, time_point due, std::size_t held_bytes);
  [[nodiscard]] static time_point due_of(const peer& p);
  void watch_degraded(peer& p);
  void forget_surplus();

  exchange_settings settings_;
  peer_map peers_;
  // A turn costs nothing for peers that have nothing to do.
  std::vector<node_id> touched_;                   // since the last `take`
  std::set<std::pair<time_point, node_id>> dues_;  // of the others
  std::size_t held_bytes_ = 0;                     // of all peers
  pending_requests requests_;
  ack_gatherer acks_;
  owed_acks owed_;
  exchange_effects effects_;
  exchange_counters counters_;
  std::uint64_t last_request_ = 0;
  std::uint64_t last_session_ = 0;
  std::uint64_t head_ = 0;
};

}  // namespace gossamer::cluster
