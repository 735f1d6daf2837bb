#include "runtime/shards/shard_placement.hpp"

#include "runtime/directory/key.hpp"
#include "runtime/directory/key_owner.hpp"

#include <algorithm>
#include <map>
#include <span>
#include <string>
#include <utility>

namespace gossamer::shards {

void shard_placement::update(const cluster::roster& now, bool is_leaving) {
  std::map<node_id, bool> providers{{now.self, is_leaving}};
  for (const auto& one : now.peers) {
    if (one.serves()) providers[one.id] = one.state == cluster::service_state::leaving;
  }
  const bool all_leave = std::ranges::all_of(providers, [](const auto& one) { return one.second; });
  std::string described;
  std::vector<std::string> names;
  std::vector<node_id> ids;
  for (const auto& [id, leaves] : providers) {
    described += id.text() + (leaves ? '-' : '+');
    if (leaves && !all_leave) continue;
    names.push_back(id.text());
    ids.push_back(id);
  }
  const auto digest = directory::siphash({}, described);
  if (std::exchange(digest_, digest) == digest) return;
  for (std::size_t shard = 0; shard < shard_count; ++shard) {
    holders_[shard].clear();
    for (std::size_t rank = 0; rank < std::min(copies_, ids.size()); ++rank) {
      const auto best = static_cast<std::size_t>(
          directory::owner_of(std::to_string(shard), std::span(names).subspan(rank)) -
          names.data());
      std::swap(names[rank], names[best]);
      std::swap(ids[rank], ids[best]);
      holders_[shard].push_back(ids[rank]);
    }
  }
}

}  // namespace gossamer::shards
