// Counts the clients of this node and of the other nodes that share its listening socket.
#include "gateway/server/shared_port.hpp"

#include "gateway/server/living_members.hpp"
#include "runtime/node/node_metadata.hpp"

#include <algorithm>

namespace gossamer::detail {

client_counts shared_port::count_clients() const {
  client_counts counts;
  table_.each_namespace([&](const nsp_core& nsp) {
    counts.local_clients += nsp.socket_count();
    counts.remote_clients += nsp.cluster_socket_count() - nsp.socket_count();
  });
  const auto view = cluster_.view();
  if (view == nullptr) return counts;
  const auto takes_clients = [](const auto& member) { return !node::is_clientless(member); };
  counts.other_nodes = std::max<std::size_t>(1, living_members(*view, takes_clients)) - 1;
  // Nodes that are stopping accept nobody, so their clients must not count.
  const auto leaving_count = living_members(
      *view, [&](const auto& member) { return member.leaving && takes_clients(member); });
  if (const auto staying = staying_clients_.load(); staying != nullptr && leaving_count != 0) {
    counts.other_nodes -= std::min(counts.other_nodes, leaving_count);
    counts.remote_clients = *staying;
  }
  return counts;
}

void shared_port::watch_staying_clients() {
  const auto adapter = cluster_.adapter();
  if (adapter != nullptr) staying_clients_ = adapter->watch(server_core::report_nsp, "staying");
}

}  // namespace gossamer::detail
