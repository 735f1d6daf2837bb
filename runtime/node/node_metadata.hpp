// What a node publishes by gossip: its version, and what it cannot say over its links. For example
// `0.9.0`, or `0.9.0 unlinked=2 unsent=3f2a91c0,77b0c4d2`.
//
// Pure.
#pragma once

#include "gossamer/ids.hpp"
#include "runtime/cluster/service.hpp"
#include "runtime/membership/record.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace gossamer::node {

inline constexpr std::size_t unsent_named_max = 32;

/// Returns the whole text. `unlinked` is the number of members without a link. `unsent` has the
/// members that lose messages if this node ends now. A list of more than `unsent_named_max` ids is
/// written as `*`, which stands for all members.
[[nodiscard]] std::string metadata_of(std::string_view version, std::size_t unlinked,
                                      std::span<const node_id> unsent = {});
/// Returns what follows the `version` to announce a zone and a host. Both may be empty.
[[nodiscard]] std::string domain_metadata(std::string_view zone, std::string_view host);
[[nodiscard]] cluster::failure_domain domain_of(const membership::member_record& node);
/// Follows the `version` of a node that votes, and is followed by the name of its host.
inline constexpr std::string_view host_metadata = " host=";
/// Returns an empty name for a node that does not vote.
[[nodiscard]] std::string_view host_in(std::string_view metadata);
/// Marks the `version` of a node that starts beside the node which it replaces.
[[nodiscard]] std::string as_replacement(std::string_view version);
[[nodiscard]] bool is_replacement(std::string_view metadata);
[[nodiscard]] std::string_view version_in(std::string_view metadata);
/// The oldest release whose nodes may be members. A cluster of an older one upgrades to it first.
inline constexpr std::string_view release_min = "0.8";
/// Returns true if the metadata begins with the version of a release before `release_min`.
[[nodiscard]] bool is_outdated(std::string_view metadata);
[[nodiscard]] std::size_t unlinked_in(std::string_view metadata);
[[nodiscard]] bool has_unsent(std::string_view metadata);
[[nodiscard]] bool has_unsent_for(std::string_view metadata, const node_id& peer_id);

/// Tells apart the Socket.IO servers of Node applications, whose nodes all have the same scope.
struct server_mark {
  std::uint32_t group = 0;  // A hash that the workers at one address and port share.
  std::uint32_t name = 0;   // A hash of the server's name, which follows from its path.
};
/// Returns what follows the `version` to announce a `server_mark`.
[[nodiscard]] std::string server_metadata(std::string_view group, std::string_view name);
/// Returns nothing for a node that is not the child of a worker.
[[nodiscard]] std::optional<server_mark> server_mark_of(const membership::member_record& node);

/// Follows the `version` of a node that only emits, such as the child of a Node job. Such a node
/// counts towards no minimum, gets no requests, and makes no other node unready.
inline constexpr std::string_view emitter_metadata = " emitter";
[[nodiscard]] inline bool only_emits(const membership::member_record& member) {
  return member.metadata.contains(emitter_metadata);
}

/// Follows the `version` of a full member that has no port for clients. The others then expect it
/// to take no share of the clients.
inline constexpr std::string_view clientless_metadata = " clientless";
[[nodiscard]] inline bool is_clientless(const membership::member_record& member) {
  return member.metadata.contains(clientless_metadata);
}

}  // namespace gossamer::node
