// Digests and signatures, by OpenSSL. Any thread.
#pragma once

#include <array>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace gossamer::backend {

using digest = std::array<unsigned char, 32>;

[[nodiscard]] digest sha256(std::string_view data);
/// Its time does not depend on the content.
[[nodiscard]] bool is_among(const digest& one, std::span<const digest> all);
/// Padding is optional. Empty if the text is no base64.
[[nodiscard]] std::optional<std::string> from_base64(std::string_view text);
/// The header `webhook-signature` of Standard Webhooks, with one signature for each key.
[[nodiscard]] std::string webhook_signature(std::span<const std::string> keys, std::string_view id,
                                            std::string_view timestamp, std::string_view body);

/// A JWT with these claims, signed by HS256.
[[nodiscard]] std::string signed_token(std::string_view key, std::string_view claims);

}  // namespace gossamer::backend
