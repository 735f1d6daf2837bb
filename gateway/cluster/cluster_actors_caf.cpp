// The part of cluster_handle that knows actors.
#include "gateway/cluster/cluster_side.hpp"
#include "gossamer/actors.hpp"

namespace gossamer {

void cluster_handle::register_actor(std::string_view name, const caf::actor& actor) {
  side_->stable_actors().add_name(std::string(name), actor);
}

void cluster_handle::unregister_actor(std::string_view name) {
  side_->stable_actors().remove_name(std::string(name));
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

void cluster_handle::watch_actors(std::string_view name,
                                  std::function<void(const std::vector<caf::actor>&)> handler,
                                  signature_source wanted) {
  side_->stable_actors().watch(std::string(name), std::move(handler), wanted);
}

void cluster_handle::offer_singleton(std::string_view name,
                                     const std::function<caf::actor(std::uint64_t)>& factory,
                                     signature_source signatures) {
  side_->stable_actors().offer(std::string(name), factory, signatures);
}

caf::actor cluster_handle::stable_handle(std::string_view name, bool is_singleton,
                                         signature_source wanted) const {
  return side_->stable_actors().handle_of(std::string(name), is_singleton, wanted);
}

}  // namespace gossamer
