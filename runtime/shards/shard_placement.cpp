// Ranks the nodes for each shard by rendezvous hashing, so that all nodes choose the same owner and
// replicas without a coordinator.
#include "runtime/shards/shard_placement.hpp"

#include "runtime/directory/key.hpp"
#include "runtime/directory/key_owner.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <span>
#include <string>
#include <utility>

namespace gossamer::shards {
namespace {

using cluster::failure_domain;

struct provider {
  node_id id;
  failure_domain domain;
  bool is_leaving = false;
};

/// Chooses the shard's owner or next replica among the nodes from the index `rank` on, and swaps it
/// to that index. Only the nodes in the least used zone and host compete. `names` are the ids of
/// `nodes`.
void choose_holder(const std::string& shard, std::size_t rank, std::vector<provider>& nodes,
                   std::vector<std::string>& names) {
  const auto exchange = [&](std::size_t a, std::size_t b) {
    std::swap(nodes[a], nodes[b]);
    std::swap(names[a], names[b]);
  };
  const auto uses_of = [&](const provider& candidate) {
    std::pair<int, int> uses;
    for (const provider& holder : std::span(nodes).first(rank)) {
      uses.first += holder.domain.zone == candidate.domain.zone ? 1 : 0;
      uses.second += holder.domain.host == candidate.domain.host ? 1 : 0;
    }
    return uses;
  };
  std::size_t end = rank != 0 ? rank + 1 : nodes.size();
  for (std::size_t i = end; i < nodes.size(); ++i) {
    if (uses_of(nodes[i]) < uses_of(nodes[rank])) end = rank;
    if (uses_of(nodes[i]) <= uses_of(nodes[rank])) exchange(end++, i);
  }
  exchange(rank, static_cast<std::size_t>(
                     directory::owner_of(shard, std::span(names).subspan(rank, end - rank)) -
                     names.data()));
}

}  // namespace

void shard_placement::update(const cluster::roster& members, bool is_leaving) {
  std::vector<provider> nodes;
  if (members.is_provider) nodes.push_back({members.self, members.domain, is_leaving});
  has_several_hosts_ = false;
  for (const auto& peer : members.peers) {
    const bool leaves = peer.state == cluster::service_state::leaving;
    if (peer.serves()) nodes.push_back({peer.id, peer.domain, leaves});
    has_several_hosts_ |= !leaves && peer.domain.host != members.domain.host;
  }
  std::ranges::sort(nodes, {}, &provider::id);
  std::string description;
  for (const provider& node : nodes) {
    description += node.id.text() + (node.is_leaving ? '-' : '+');
    description += fmt::format("{}/{} ", node.domain.zone, node.domain.host);
  }
  const auto digest = directory::siphash({}, description);
  if (std::exchange(digest_, digest) == digest) return;

  if (!std::ranges::all_of(nodes, &provider::is_leaving))
    std::erase_if(nodes, [](const provider& node) { return node.is_leaving; });
  std::vector<std::string> names;
  names.reserve(nodes.size());
  for (const provider& node : nodes) names.push_back(node.id.text());
  for (std::size_t shard = 0; shard < shard_count; ++shard) {
    holders_[shard].clear();
    is_on_one_host_[shard] = copies_ > 1;
    for (std::size_t rank = 0; rank < std::min(copies_, nodes.size()); ++rank) {
      choose_holder(std::to_string(shard), rank, nodes, names);
      holders_[shard].push_back(nodes[rank].id);
      if (nodes[rank].domain.host != nodes.front().domain.host) is_on_one_host_.reset(shard);
    }
  }
}

}  // namespace gossamer::shards
