// The interface for the authenticated encryption of datagrams, which keeps OpenSSL out of this
// folder. `runtime/links` implements it.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace gossamer::membership {

inline constexpr std::size_t aead_nonce_bytes = 24;
inline constexpr std::size_t aead_tag_bytes = 16;

using aead_key = std::array<std::uint8_t, 32>;
using aead_nonce = std::array<std::uint8_t, aead_nonce_bytes>;

/// AES-256-GCM with a nonce that is long enough to be random for every datagram. Use an object on
/// one thread at a time.
class aead {
 public:
  virtual ~aead() = default;

  /// Returns the ciphertext with its tag. `associated` is authenticated but not sent.
  [[nodiscard]] virtual std::string seal(const aead_key& key, const aead_nonce& nonce,
                                         std::string_view associated, std::string_view plain) = 0;

  /// Returns the plain text, or nothing if the key, the nonce, the associated data or any bit
  /// differs.
  [[nodiscard]] virtual std::optional<std::string> open(const aead_key& key,
                                                        const aead_nonce& nonce,
                                                        std::string_view associated,
                                                        std::string_view sealed) = 0;
};

}  // namespace gossamer::membership
