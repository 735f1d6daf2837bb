// Keeps track of all answers that this node awaits from other nodes.
//
// Plain requests and broadcasts with acks wait in two tables, but share their ids. This class
// passes each answer to the right table, and news about members and time to both.
//
// Pure.
#pragma once

#include "runtime/cluster/ack_gatherer.hpp"
#include "runtime/cluster/pending_requests.hpp"

#include <cstddef>
#include <cstdint>

namespace gossamer::cluster {

class request_tracker {
 public:
  request_tracker(request_limits for_requests, request_limits for_acks)
      : requests_(for_requests), acks_(for_acks) {}

  [[nodiscard]] request_id next_id() { return request_id{++last_id_}; }
  /// Gives an answer to its request. Returns false, and leaves `content` unchanged, if the message
  /// is not an answer.
  [[nodiscard]] bool take_answer(const node_id& sender, message& content, std::size_t size_bytes);
  /// Ends every wait for this member. The outcomes name it as gone.
  void member_gone(const node_id& peer_id);
  /// Ends every wait for this member. The outcomes name it as missing.
  void member_silent(const node_id& peer_id);
  /// Ends the requests with this `requester::owner`, without an outcome.
  void abandon(const void* owner);
  /// Ends the requests whose timeout has passed.
  void expire(time_point now);
  /// Returns when to call `expire` next.
  [[nodiscard]] time_point deadline() const;
  [[nodiscard]] bool has_finished() const {
    return requests_.has_finished() || acks_.has_finished();
  }

  [[nodiscard]] pending_requests& requests() { return requests_; }
  [[nodiscard]] const pending_requests& requests() const { return requests_; }
  [[nodiscard]] ack_gatherer& acks() { return acks_; }
  [[nodiscard]] const ack_gatherer& acks() const { return acks_; }

 private:
  pending_requests requests_;
  ack_gatherer acks_;
  std::uint64_t last_id_ = 0;
};

}  // namespace gossamer::cluster
