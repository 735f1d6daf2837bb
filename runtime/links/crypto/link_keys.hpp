// Derives the keys of the links between nodes: one for each key of the cluster. The *label* is the
// cluster's name, which keeps different clusters apart.
//
// All are derived with HKDF-SHA256 (RFC 5869), as `docs/internals/wire/links.md` describes. So
// links never use a key that also seals datagrams.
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

/// The least length of the secret that operators give a cluster.
inline constexpr std::size_t secret_bytes_min = 16;

/// Derives the key of a cluster from its secret. The key is only as good as the secret is long and
/// random.
[[nodiscard]] membership::aead_key cluster_key(std::string_view secret);

/// Returns the secret for the keys of the room directory. It depends only on the label, because all
/// nodes must agree on it even while the cluster's secret changes.
[[nodiscard]] directory::key_secret room_secret(std::string_view label);

/// Derives from a key of the cluster the secret for the keys of clients' TLS session tickets.
[[nodiscard]] membership::aead_key ticket_secret(const membership::aead_key& root_key,
                                                 std::string_view label);

/// Names a key without telling anything about it.
enum class link_key_id : std::uint32_t {};
/// No key has this id. A peer that offers it has no secret, and gets no link.
inline constexpr link_key_id no_secret{0};

/// Formats ids as `3f2a91c0 77b0c4d2`, with `none` for `no_secret`.
[[nodiscard]] std::string text_of(std::span<const link_key_id> ids);

struct link_key {
  link_key_id id{};
  membership::aead_key key{};
};

/// What a node needs to know about its cluster to begin links. Make a new object when the key ring
/// changes.
class link_keys {
 public:
  static constexpr std::size_t keys_max = membership::key_ring::keys_max;

  /// `label` and `ring` are those of the node's `membership::envelope`. So the steps that rotate
  /// the key of datagrams also keep all links possible. The ring must not be empty.
  link_keys(std::string_view label, const membership::key_ring& ring);

  /// The hash only helps to tell another cluster from a wrong key; the keys themselves depend on
  /// the label.
  [[nodiscard]] std::uint64_t label_hash() const { return label_hash_; }
  /// Returns at least one key. The first key is the primary key.
  [[nodiscard]] std::span<const link_key> keys() const { return keys_; }
  [[nodiscard]] std::vector<link_key_id> ids() const;
  /// Returns the key with this id, or null if this node does not have it.
  [[nodiscard]] const link_key* find(link_key_id id) const;

 private:
  std::uint64_t label_hash_ = 0;
  std::vector<link_key> keys_;
};

/// Which end of a link a node is: the dialler opened the connection.
enum class link_end : std::uint8_t { dialler, acceptor };

}  // namespace gossamer::links
