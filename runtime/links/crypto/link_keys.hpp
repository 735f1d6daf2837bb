// The keys of links: one for each key of the cluster.
//
// All are derived with HKDF-SHA256 (RFC 5869), as `docs/internals/wire/links.md` describes. So
// links never use a key that also seals datagrams. A node without a secret has a single key, which
// is derived from the label alone. That key protects nothing, but lets all links work the same way.
//
// Errors: a failure of OpenSSL itself fails a check.
#pragma once

#include "runtime/directory/key.hpp"
#include "runtime/membership/envelope.hpp"
#include "runtime/membership/key_ring.hpp"

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::links {

/// Of a secret that operators give.
inline constexpr std::size_t secret_bytes_min = 16;

/// The key of a cluster whose operators have agreed on a text. Any text gives a key, but only a
/// long random one gives a good one.
[[nodiscard]] membership::aead_key cluster_key(std::string_view secret);

/// For the keys of the room directory. All nodes must have the same, also while the secret changes,
/// so it depends on the label only.
[[nodiscard]] directory::key_secret room_secret(std::string_view label);

/// What the keys of clients' TLS session tickets are derived from, for one key of the cluster.
[[nodiscard]] membership::aead_key ticket_secret(const membership::aead_key& root_key,
                                                 std::string_view label);

/// Names a key without telling anything about it.
enum class link_key_id : std::uint32_t {};
/// The key of a node without a secret.
inline constexpr link_key_id no_secret{0};

/// `3f2a91c0 77b0c4d2`, and `none` for `no_secret`.
[[nodiscard]] std::string text_of(std::span<const link_key_id> ids);

struct link_key {
  link_key_id id{};
  membership::aead_key key{};
};

/// What a node needs to know about its cluster to begin links. Make a new object when the key ring
/// changes.
class link_keys {
 public:
  static constexpr std::size_t keys_max = membership::key_ring::keys_max + 1;

  /// `label`, `mode` and `ring` are those of the node's `membership::envelope`. So the steps that
  /// rotate the key of datagrams also keep all links possible.
  link_keys(std::string_view label, membership::encryption mode, const membership::key_ring& ring);

  /// Only a hint that distinguishes another cluster from a wrong key. The keys depend on the label.
  [[nodiscard]] std::uint64_t label_hash() const { return label_hash_; }
  /// Never empty. The first one is the primary key.
  [[nodiscard]] std::span<const link_key> keys() const { return keys_; }
  [[nodiscard]] std::vector<link_key_id> ids() const;
  /// Null if this node does not have the key.
  [[nodiscard]] const link_key* find(link_key_id id) const;
  /// The key for a link to a node that has the keys `peer_keys`, its primary key first. It is their
  /// primary key if this node has it, otherwise this node's primary key, or any that both have.
  /// Null if there is none.
  [[nodiscard]] const link_key* common(std::span<const link_key_id> peer_keys) const;

 private:
  std::uint64_t label_hash_ = 0;
  std::vector<link_key> keys_;
};

/// Which end of a link a node is: the dialler opened the connection.
enum class link_end : std::uint8_t { dialler, acceptor };

}  // namespace gossamer::links
