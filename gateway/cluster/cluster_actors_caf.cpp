// The part of cluster_handle that knows actors.
#include "gateway/cluster/cluster_side.hpp"
#include "gossamer/actors.hpp"

namespace gossamer {

void cluster_handle::register_actor(std::string_view name, const caf::actor& actor) {
  side_->actors().add(std::string(name), actor);
}

void cluster_handle::unregister_actor(std::string_view name) {
  side_->actors().remove(std::string(name));
}

caf::actor cluster_handle::find(std::string_view name) const {
  const auto matches = find_matching(name, 1, nullptr);
  return matches.empty() ? caf::actor() : matches.front();
}

std::vector<caf::actor> cluster_handle::find_all(std::string_view name) const {
  return find_matching(name, SIZE_MAX, nullptr);
}

std::vector<caf::actor> cluster_handle::find_matching(std::string_view name, std::size_t count_max,
                                                      signature_source wanted) const {
  return side_->actors().find(std::string(name), count_max, wanted);
}

}  // namespace gossamer
