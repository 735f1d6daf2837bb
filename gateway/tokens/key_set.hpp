// Verifies a token's signature with the configured secrets and public keys. A token can only choose
// among these keys, by its `alg` and `kid`.
//
// Pure. Copies share the keys, and any thread may verify.
#pragma once

#include "gateway/tokens/verifying_key.hpp"
#include "gossamer/errc.hpp"

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::tokens {

struct verification {
  enum class status : std::uint8_t {
    good,
    bad,
    unknown_key,  // The token is for a public key that this set lacks.
  };
  status verdict = status::bad;
  std::string problem = "it is no JWT";
  bytes payload{};
  std::string key_id{};  // The token's `kid`, if its key is unknown.
};

class key_set {
 public:
  static constexpr std::size_t public_keys_max = 100;

  explicit key_set(std::span<const std::string> secrets);
  /// Returns a set with this set's secrets and the usable public keys of a JWKS or a PEM file.
  /// Errors: the text has neither format, no usable key, or too many keys.
  [[nodiscard]] outcome<key_set> with_public_keys(std::string_view text) const;

  /// `token` is a JWS in the compact form.
  [[nodiscard]] verification verify(std::string_view token) const;

 private:
  [[nodiscard]] verification lack_of_key(const algorithm& method, const std::string& id) const;

  std::vector<verifying_key> keys_;
};

}  // namespace gossamer::tokens
