// The answers and session messages of one port that wait for space on the links to other nodes.
//
// Runs on: the service lane, except where marked.
// Limits: an answer becomes a refusal if more answers wait than their receiver would keep.
#pragma once

#include "runtime/lanes/lane.hpp"
#include "runtime/node/request_deadlines.hpp"
#include "runtime/node/stream_backlog.hpp"

#include <cstddef>
#include <functional>
#include <map>
#include <mutex>

namespace gossamer::node {

class port_backlogs {
 public:
  /// Returns null for a node that is no member.
  using link_function = std::function<const cluster::outgoing_link*(const node_id&)>;
  /// Returns false for a message that is too large.
  using send_function = std::function<bool(const node_id&, const cluster::message&)>;

  port_backlogs(lane& service, link_function link_to, send_function send);

  /// Acks for this request are dropped if they still wait after `until`.
  void set_deadline(const node_id& sender, cluster::request_id request, time_point until);
  void queue_answer(const node_id& target, cluster::message&& answer);
  /// Sends a refusal in place of an answer that is too large.
  void refuse(const node_id& target, const cluster::message& answer);
  /// The message must have been counted with `count_as_waiting`.
  void queue_for_session(const node_id& target, cluster::message&& message);
  /// Sends what fits on the links. Call it periodically while `has_waiting`.
  void send_all();
  void drop(const node_id& target);
  [[nodiscard]] bool has_waiting() const { return has_waiting_; }

  // Session messages count from the moment when a lane gives them to the port. Any thread.
  void count_as_waiting(const node_id& target, std::size_t size_bytes);
  void count_as_sent(const node_id& target, std::size_t size_bytes);
  [[nodiscard]] std::size_t session_bytes(const node_id& target) const;

 private:
  /// The messages that wait for space on the link to one node.
  struct peer_backlog {
    stream_backlog answers;
    request_deadlines deadlines;  // of the requests that `answers` belong to
    stream_backlog sessions;
  };
  /// Sends what fits on the link, and drops everything if there is none.
  void send_backlog(const node_id& target, peer_backlog& backlog);

  lane& service_;
  const link_function link_to_;
  const send_function send_;
  std::map<node_id, peer_backlog> backlogs_;
  bool has_waiting_ = false;

  mutable std::mutex mutex_;  // It guards only `session_bytes_`.
  std::map<node_id, std::size_t> session_bytes_;
};

}  // namespace gossamer::node
