// Remembers when a peer's latest broadcasts stop waiting for acks, so that late acks need not cross
// a slow link.
//
// Pure. Limits: the last `requests_max` requests. Earlier ones count as open.
#pragma once

#include "runtime/base/time.hpp"
#include "runtime/cluster/message.hpp"

#include <cstddef>
#include <map>
#include <variant>

namespace gossamer::node {

class request_deadlines {
 public:
  static constexpr std::size_t requests_max = 1024;

  void add(cluster::request_id request, time_point until) {
    deadlines_[request] = until;
    if (deadlines_.size() > requests_max) deadlines_.erase(deadlines_.begin());
  }
  [[nodiscard]] bool is_too_late(const cluster::message& answer, time_point now) const {
    const auto* const ack = std::get_if<cluster::ack_answer>(&answer);
    const auto found = ack == nullptr ? deadlines_.end() : deadlines_.find(ack->request);
    return found != deadlines_.end() && found->second < now;
  }

 private:
  std::map<cluster::request_id, time_point> deadlines_;
};

}  // namespace gossamer::node
