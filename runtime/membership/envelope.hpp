// Wraps each gossip datagram in an *envelope*, its header and encryption, so that only nodes of the
// same cluster accept it. The *label* is the cluster's name, and a *sealed* payload is encrypted
// and authenticated.
//
//     'g'  format  label hash(4)  nonce(24)  sealed payload with tag(16)
//
// The label of the cluster is authenticated but not sent. Its hash only lets a node distinguish
// another cluster from a wrong key. There is no protection against replay, because a replayed
// datagram carries old incarnations, which have no effect.
//
// Errors: `errc::not_an_envelope`, `other_cluster`, `not_authentic`, `too_large`.
#pragma once

#include "runtime/base/random.hpp"
#include "runtime/membership/key_ring.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace gossamer::membership {

class envelope {
 public:
  static constexpr std::size_t label_bytes_max = 64;
  /// The bytes that sealing adds to a payload.
  static constexpr std::size_t overhead_bytes = 6 + aead_nonce_bytes + aead_tag_bytes;
  /// The largest datagram that a node accepts. It sends smaller ones, see codec.hpp.
  static constexpr std::size_t datagram_bytes_max = 1400;

  /// Cuts `label` at `label_bytes_max`. `keys` must not be empty.
  envelope(std::string_view label, key_ring keys, aead& cipher, random_source& random);

  [[nodiscard]] std::string seal(std::string_view payload);
  [[nodiscard]] result<std::string> open(std::string_view datagram);

  /// The keys may change at any time, so that a running cluster can rotate them.
  [[nodiscard]] key_ring& keys() { return keys_; }
  [[nodiscard]] const key_ring& keys() const { return keys_; }

 private:
  std::string label_;
  std::uint32_t label_hash_;
  key_ring keys_;
  aead& cipher_;
  random_source& random_;
};

}  // namespace gossamer::membership
