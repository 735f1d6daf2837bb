// Nodes and a time for the tests of services.
#pragma once

#include "runtime/base/time.hpp"
#include "runtime/cluster/service.hpp"
#include "runtime/entities/entity_codec.hpp"
#include "runtime/recovery/session_codec.hpp"
#include "runtime/shards/view_agreement.hpp"

#include <chrono>
#include <utility>
#include <variant>
#include <vector>

namespace gossamer::service_tests {

using cluster::service_state;
using namespace entities;
using namespace session_recovery;
using shards::view_agreement;

inline constexpr time_point t0{std::chrono::hours(1)};
inline constexpr node_id here{1, 1};
inline constexpr node_id there{2, 2};
inline constexpr node_id third{3, 3};

inline cluster::roster roster_with(std::vector<cluster::roster::peer> peers) {
  return {here, true, std::move(peers)};
}

/// The messages of one kind.
template <class Kind, class Message>
std::vector<Kind> all_of_kind(const std::vector<Message>& sent) {
  std::vector<Kind> found;
  for (const Message& one : sent) {
    if (const auto* const m = std::get_if<Kind>(&one)) found.push_back(*m);
  }
  return found;
}

}  // namespace gossamer::service_tests
