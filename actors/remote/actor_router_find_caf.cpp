// Finds the actors with a name, and checks them against the signatures of a typed handle.
#include "actors/remote/actor_router_caf.hpp"

#include <algorithm>
#include <fmt/ranges.h>
#include <iterator>
#include <ranges>

namespace gossamer::detail {

std::vector<caf::actor> actor_router::find(const std::string& name, std::size_t count_max,
                                           signature_source wanted) {
  std::vector<caf::actor> matches;
  std::shared_lock gate_lock(gate_);
  if (ended_) return matches;
  const hashed_signatures wanted_signatures = signatures_of(wanted);
  std::vector<caf::actor> partial_matches;
  bool has_mismatch = false;
  auto holders = names_.find(name);
  if (holders.local_actor != 0)
    holders.elsewhere.emplace(holders.elsewhere.begin(), system_.node(), holders.local_actor);
  for (const auto& [node, actor] : holders.elsewhere) {
    if (matches.size() >= count_max) break;
    const bool is_local = holders.local_actor == actor && node == system_.node();
    const auto handle =
        caf::actor_cast<caf::actor>(is_local ? own_actor(actor) : proxies_.get_or_put(node, actor));
    if (!handle) continue;
    const std::size_t missing_count = missing_of(wanted_signatures, name, handle).size();
    if (missing_count == 0) {
      matches.push_back(handle);
    } else if (missing_count < wanted_signatures.size()) {
      partial_matches.push_back(handle);
    } else {
      has_mismatch = true;
    }
  }
  matches.append_range(partial_matches);
  matches.resize(std::min(matches.size(), count_max));
  gate_lock.unlock();
  if (has_mismatch && log_limiter_.allows(name, clock::now()))
    service_->log().warn(
        "an actor named '{}' is not found, because it has another type, or the two programs have "
        "not registered its message types under the same names; this one wants {:.500}",
        name, fmt::to_string(fmt::join(std::views::keys(wanted_signatures), ", ")));
  return matches;
}

std::vector<std::string> actor_router::missing_signatures(const std::string& name,
                                                          const caf::actor& actor,
                                                          signature_source wanted) {
  const std::shared_lock gate_lock(gate_);
  if (ended_) return {};
  return missing_of(signatures_of(wanted), name, actor);
}

actor_router::hashed_signatures actor_router::signatures_of(signature_source wanted) const {
  hashed_signatures signatures;
  if (wanted == nullptr) return signatures;
  for (const std::string& signature : wanted(system_))
    signatures.emplace(signature, hash_of_signature(signature));
  return signatures;
}

std::vector<std::string> actor_router::missing_of(const hashed_signatures& wanted,
                                                  const std::string& name,
                                                  const caf::actor& actor) {
  std::vector<std::string> missing;
  if (wanted.empty()) return missing;
  const auto* const proxy =
      dynamic_cast<const remote_proxy*>(caf::actor_cast<caf::abstract_actor*>(actor));
  if (proxy == nullptr) {
    std::ranges::set_difference(std::views::keys(wanted), actor->message_types(),
                                std::back_inserter(missing));
    return missing;
  }
  const named_actor holder{name, actor.id()};
  const std::lock_guard lock(mutex_);
  const std::span known_hashes = interfaces_.of(proxy->home(), holder);
  for (const auto& [signature, hash] : wanted) {
    if (!std::ranges::binary_search(known_hashes, hash)) missing.push_back(signature);
  }
  return missing;
}

}  // namespace gossamer::detail
