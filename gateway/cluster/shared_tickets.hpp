// Derives the keys of TLS session tickets from the secrets of a cluster, so that a client resumes
// its TLS session at any node.
//
// The sealing key changes every hour, without a message between the nodes. A node opens the tickets
// of the two hours before, which is their lifetime, and of the next hour, in case its clock is
// late.
//
// Runs on: any thread.
#pragma once

#include "gateway/http/ticket_key.hpp"
#include "runtime/membership/aead.hpp"

#include <chrono>
#include <memory>
#include <mutex>
#include <vector>

namespace gossamer::detail {

class shared_tickets {
 public:
  /// Returns the keys for this hour. `secrets` are `cluster_view::ticket_secrets`, and `now` counts
  /// from 1970.
  [[nodiscard]] std::shared_ptr<const http::ticket_keys> keys(
      const std::vector<membership::aead_key>& secrets, std::chrono::microseconds now);

 private:
  std::mutex mutex_;
  std::vector<membership::aead_key> secrets_;
  std::chrono::hours hour_{};
  std::shared_ptr<const http::ticket_keys> keys_;  // The keys for `secrets_` and `hour_`.
};

}  // namespace gossamer::detail
