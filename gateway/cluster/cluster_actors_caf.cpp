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
  return side_->actors().find(std::string(name));
}

std::vector<caf::actor> cluster_handle::find_all(std::string_view name) const {
  return side_->actors().find_all(std::string(name));
}

}  // namespace gossamer
