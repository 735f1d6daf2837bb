#include "gateway/tokens/option_rules.hpp"

#include "gateway/outbound/url.hpp"
#include "gateway/tokens/verifying_key.hpp"

#include <algorithm>
#include <fmt/format.h>

namespace gossamer::tokens {
std::optional<std::string> fault_in(const token_options& options, std::string_view prefix) {
  for (const auto& secret : options.secrets) {
    if (secret.size() < secret_bytes_min)
      return fmt::format("{}secret: must have at least 32 bytes", prefix);
    if (is_public_key_text(secret)) {
      return fmt::format(
          "{0}secret: is a public key, with which anybody could sign; name its file in {0}jwks",
          prefix);
    }
  }
  if (options.user_claim.empty()) return fmt::format("{}user_claim: must not be empty", prefix);
  if (std::ranges::contains(options.audience, ""))
    return fmt::format("{}audience: must have no empty text", prefix);
  if (options.jwks.empty()) return std::nullopt;
  const bool is_url = outbound::is_url(options.jwks);
  if (options.audience.empty() || (is_url && options.issuer.empty())) {
    return fmt::format("{0}jwks: needs {1}{0}audience, or tokens for other applications would pass",
                       prefix, is_url ? fmt::format("{}issuer and ", prefix) : "");
  }
  return is_url ? outbound::fault_of_url(fmt::format("{}jwks", prefix), options.jwks, true)
                : std::nullopt;
}

}  // namespace gossamer::tokens
