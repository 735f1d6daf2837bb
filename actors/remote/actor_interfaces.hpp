// The interfaces of the typed actors that have names on other nodes. An *interface* is the sorted
// hashes of an actor's signatures, as CAF spells them.
//
// Pure. Limits: `signatures_max` for one actor, and `entries_max` names for each member.
#pragma once

#include "actors/remote/actor_names.hpp"
#include "gossamer/ids.hpp"
#include "runtime/base/wire.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

namespace gossamer::detail {

using actor_interface = std::vector<std::uint64_t>;

/// Hashes with FNV-1a, which is the same on all nodes.
[[nodiscard]] inline std::uint64_t hash_of_signature(const std::string& signature) {
  std::uint64_t hash = 0xcbf29ce484222325;
  for (const char letter : signature)
    hash = (hash ^ static_cast<std::uint8_t>(letter)) * 0x100000001b3;
  return hash;
}

[[nodiscard]] inline actor_interface interface_with(const std::set<std::string>& signatures) {
  actor_interface hashes;
  for (const std::string& signature : signatures) hashes.push_back(hash_of_signature(signature));
  std::ranges::sort(hashes);
  return hashes;
}

class actor_interfaces {
 public:
  static constexpr std::size_t signatures_max = 1024;
  static constexpr std::size_t entries_max = 131'072;

  /// Appends the fields of an `interface` frame.
  static void put(std::string& frame, const named_actor& holder, const actor_interface& hashes) {
    wire::put_varint(frame, holder.actor);
    wire::put_text(frame, holder.name);
    for (const std::uint64_t hash : hashes) wire::put_fixed(frame, hash, 8);
  }
  /// Reads these fields, and ignores a damaged frame.
  void hear(const node_id& member, wire::reader frame) {
    entry news{frame.varint(~std::uint64_t{0}), {}};
    std::string name(frame.text(actor_names::name_bytes_max));
    while (frame.left() != 0 && !frame.failed() && news.hashes.size() < signatures_max)
      news.hashes.push_back(frame.fixed(8));
    auto& entries = members_[member];
    if (frame.failed() || entries.size() >= entries_max) return;
    std::ranges::sort(news.hashes);
    entries[std::move(name)] = std::move(news);
  }
  /// Forgets the interface of a name that another actor, or none, has now.
  void renamed(const node_id& member, const named_actor& holder) {
    auto& entries = members_[member];
    const auto position = entries.find(holder.name);
    if (position != entries.end() && position->second.actor != holder.actor)
      entries.erase(position);
  }
  void forget(const node_id& member) { members_.erase(member); }

  /// Returns the interface of the actor with this name, which is empty if none is known. It is
  /// valid until the next change.
  [[nodiscard]] std::span<const std::uint64_t> of(const node_id& member,
                                                  const named_actor& holder) const {
    const auto entries = members_.find(member);
    if (entries == members_.end()) return {};
    const auto position = entries->second.find(holder.name);
    if (position == entries->second.end() || position->second.actor != holder.actor) return {};
    return position->second.hashes;
  }

 private:
  struct entry {
    std::uint64_t actor = 0;
    actor_interface hashes;
  };
  std::map<node_id, std::map<std::string, entry>> members_;
};

}  // namespace gossamer::detail
