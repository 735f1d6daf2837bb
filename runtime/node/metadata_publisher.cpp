#include "runtime/node/metadata_publisher.hpp"

#include "runtime/node/node_metadata.hpp"

#include <algorithm>

namespace gossamer::node {

void metadata_publisher::set_host(std::string_view name) {
  version_.replace(version_.find(host_metadata) + host_metadata.size(), host_in(version_).size(),
                   name);
}

void metadata_publisher::update_unsent(time_point now, const cluster::exchange& links) {
  constexpr duration scan_interval = milliseconds(100);
  if (now < unsent_check_at_) return;
  unsent_check_at_ = now + scan_interval;
  const auto unsent = links.unreached(unsent_named_max / 2);
  has_changed_ |= std::exchange(unsent_, unsent) != unsent;
}

bool metadata_publisher::set_final_unsent(const cluster::exchange& links,
                                          const std::vector<node_id>& unconfirmed) {
  unsent_check_at_ = time_point::max();
  auto unsent = links.unreached(unsent_named_max / 2);
  for (const node_id& id : unconfirmed) {
    if (!std::ranges::contains(unsent, id)) unsent.push_back(id);
  }
  return std::exchange(unsent_, unsent) != unsent;
}

membership::actions metadata_publisher::publish(time_point now, membership::swim& members) {
  const std::uint64_t before = members.self().incarnation;
  const std::string head = version_ + std::string(is_clientless_ ? clientless_metadata : "");
  auto orders = members.set_metadata(now, metadata_of(head, unlinked_.size(), unsent_));
  own_updates_ += members.self().incarnation - before;
  known_at_ = now + gossip_time_;
  return orders;
}

}  // namespace gossamer::node
