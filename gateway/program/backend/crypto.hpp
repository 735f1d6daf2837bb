// Hashes API keys, and signs hook requests and tokens, by OpenSSL.
//
// Runs on: any thread.
#pragma once

#include "gateway/tokens/hmac_key.hpp"

#include <array>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::backend {

using digest = std::array<unsigned char, 32>;

[[nodiscard]] digest sha256(std::string_view data);
/// Compares in constant time, so that the duration tells nothing about the digests.
[[nodiscard]] bool is_among(const digest& candidate, std::span<const digest> digests);
/// Decodes base64, with or without padding. Returns nothing for a malformed text.
[[nodiscard]] std::optional<std::string> from_base64(std::string_view text);

/// Signs requests as Standard Webhooks.
class webhook_signer {
 public:
  explicit webhook_signer(std::span<const std::string> keys);
  /// The header `webhook-signature`, with one signature for each key.
  [[nodiscard]] std::string signature(std::string_view id, std::string_view timestamp,
                                      std::string_view body) const;

 private:
  std::vector<tokens::hmac_key> keys_;
};

/// A JWT with these claims, signed by HS256.
[[nodiscard]] std::string signed_token(std::string_view key, std::string_view claims);

}  // namespace gossamer::backend
