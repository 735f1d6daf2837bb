#include "runtime/node/final_messages.hpp"

namespace gossamer::node {

final_messages::final_messages(const cluster::exchange& links, std::span<const node_id> members)
    : links_(links) {
  for (const node_id& id : members) {
    const auto* const link = links.outgoing(id);
    ends_[id] = {link->end(), link->owed_end(), link->inserted_count()};
  }
}

std::vector<node_id> final_messages::awaited() const {
  std::vector<node_id> ids;
  for (const auto& [id, end] : ends_) {
    const auto* const link = links_.outgoing(id);
    if (link != nullptr && link->confirmed() < end.pushed + end.shift_in(*link)) ids.push_back(id);
  }
  return ids;
}

std::vector<node_id> final_messages::owed() const {
  std::vector<node_id> ids;
  for (const auto& [id, end] : ends_) {
    const auto* const link = links_.outgoing(id);
    if (link != nullptr && link->acknowledged() < end.owed + end.shift_in(*link)) ids.push_back(id);
  }
  return ids;
}

}  // namespace gossamer::node
