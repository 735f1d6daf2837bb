// The messages that a simulated node sends and expects: numbered broadcasts, joins and leaves of
// sockets on other nodes, requests, and broadcasts with acks.
//
// Everything that a node sends carries a rising number, so that any two messages of one sender can
// be compared, whatever they are.
#pragma once

#include "tests/simulation/ledger.hpp"
#include "tests/simulation/wired_node.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace gossamer::simulation {

class message_load {
 public:
  using report = std::function<void(const std::string&)>;

  message_load(wired_node& owner, ledger& messages, duration work_max, report wrong)
      : node_(owner), ledger_(messages), work_max_(work_max), wrong_(std::move(wrong)) {}

  /// One step: sends a message or a request.
  void work();
  /// Handles received messages, and answers requests.
  void keep_up();
  [[nodiscard]] time_point wake() const;
  /// Sends a message that has the last result of `next_number`.
  void send_numbered(const std::vector<node_id>& to, const cluster::message& m,
                     cluster::priority how);
  /// The same for the nodes in `room`, or for all. Returns the receivers.
  std::vector<node_id> publish_numbered(std::optional<std::uint64_t> room,
                                        const cluster::message& m, cluster::priority how);
  [[nodiscard]] std::int64_t next_number() { return number_++; }

  // Events of the node.
  void member_changed(const membership::notice& n);
  void link(const cluster::link_notice& n);
  /// Checks the message, and handles it after a while.
  void heard(cluster::exchange_effects::delivery d);

  [[nodiscard]] std::uint64_t broadcasts_heard() const { return broadcasts_heard_; }
  /// `audit` checks what must be true at any time. `audit_calm` checks what must be true when only
  /// directories still send.
  void audit(time_point now) const;
  void audit_calm(time_point now) const;

  /// Called with the receivers of each held message that is published.
  std::function<void(std::optional<std::uint64_t> room, const std::vector<node_id>&)> published;

 private:
  static constexpr int sockets_of_a_node = 3;
  static constexpr std::size_t lanes = 3;
  struct job {
    time_point done_at;
    node_id from;
    cluster::message_place place;
    lane_index lane{};
  };
  struct asked {
    time_point deadline;
    std::set<node_id> members;
    std::set<node_id> silent;  // must not be awaited
    std::set<node_id> left;
  };
  struct from_peer {
    bool inside = false;  // its room has sockets of this node
    bool gap = true;      // something may have been missed since its last join or leave
    /// After an overflow or the end of a hold, the peer first repeats its leaves, also those before
    /// a join that is lost.
    bool may_repeat = false;
    std::array<time_point, lanes> waits_since{};  // when a lane last had none of its messages
  };
  struct late_answer {
    time_point when;
    node_id to;
    cluster::message what;
  };

  void answer(const node_id& to, const cluster::message& m);
  void ended(const cluster::request_outcome& r);
  void ended(const cluster::ack_outcome& r);
  void give_to_lanes(const cluster::exchange_effects::delivery& d);
  void hold_a_lane();
  void stop_awaiting(const node_id& who, bool has_left);
  void hear(const node_id& from, const cluster::message& m);
  void heard_number(const node_id& from, std::int64_t number);
  void heard_broadcast(const node_id& from, const cluster::broadcast& m);
  void heard_question(const node_id& from, const cluster::count_sockets& m);
  void asked_acks(const node_id& from, const cluster::broadcast_ack& m);
  void answer_late();
  template <class Outcome>
  void check_asked(const Outcome& r, const asked& a, const std::vector<cluster::member>& missing);

  [[nodiscard]] socket_id socket_at(int index) const;
  void say();
  void move_sockets();
  void ask_count();
  void ask_acks();
  [[nodiscard]] asked new_request(const std::vector<node_id>& to, duration timeout);

  wired_node& node_;
  ledger& ledger_;
  duration work_max_;
  report wrong_;
  std::int64_t number_ = 0;
  bool inside_ = false;  // this node's sockets on other nodes are in its room
  std::deque<job> jobs_;
  std::array<time_point, lanes> held_from_{};
  std::array<time_point, lanes> held_until_{};
  std::vector<late_answer> late_;
  std::map<node_id, from_peer> from_;
  std::set<node_id> down_;  // until their hold ends
  std::set<node_id> unlinked_;
  std::map<cluster::request_id, asked> open_;
  std::uint64_t broadcasts_heard_ = 0;
};

}  // namespace gossamer::simulation
