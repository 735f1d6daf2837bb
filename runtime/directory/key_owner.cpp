#include "runtime/directory/key_owner.hpp"

#include "runtime/directory/key.hpp"

#include <utility>

namespace gossamer::directory {

const std::string* owner_of(std::string_view key, std::span<const std::string> nodes) {
  constexpr key_secret same_everywhere{};
  const std::string* owner = nullptr;
  std::uint64_t highest = 0;
  for (const std::string& node : nodes) {
    std::string node_and_key = node;
    node_and_key += '\0';  // No name of a node contains this separator.
    node_and_key += key;
    const std::uint64_t hash = siphash(same_everywhere, node_and_key);
    const bool wins = owner == nullptr || hash > highest || (hash == highest && node > *owner);
    if (!wins) continue;
    owner = &node;
    highest = hash;
  }
  return owner;
}

}  // namespace gossamer::directory
