// One key for the signatures of tokens (RFC 7518 and 8037). OpenSSL imports it and checks them.
//
// The key decides the algorithms: HS for a secret, RS and PS for RSA with at least 2048 bits, the
// ES of its curve, and for Ed25519 and Ed448 EdDSA or the name of the curve. A JWK with `alg`
// allows only that one.
//
// Pure. Copies share the key, and any thread may verify.
#pragma once

#include "gateway/tokens/hmac_key.hpp"
#include "gossamer/bytes.hpp"

#include <boost/json/object.hpp>

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

struct evp_pkey_st;

namespace gossamer::tokens {

enum class key_kind : std::uint8_t {
  secret,
  rsa,
  p256,
  p384,
  p521,
  ed25519,
  ed448,
  edwards  // No key has this kind. It marks the algorithm EdDSA, which allows both Edwards curves.
};

struct algorithm {
  std::string_view name;
  key_kind key;
  const char* digest;  // OpenSSL's name of the digest, or null for EdDSA.
};
/// Returns null for an unknown name, such as `none`.
[[nodiscard]] const algorithm* find_algorithm(std::string_view name);

/// Decodes base64url without padding. Returns nothing for an empty or malformed text.
[[nodiscard]] std::optional<bytes> from_base64url(std::string_view text);
/// Returns a member of a JWK or a header: nothing if it is missing or null, and an empty text if it
/// is no string.
[[nodiscard]] std::optional<std::string> text_at(const boost::json::object& object,
                                                 std::string_view name);

class verifying_key {
 public:
  [[nodiscard]] static verifying_key of_secret(const std::string& secret);
  /// Returns nothing unless the JWK is a usable public key for signatures.
  [[nodiscard]] static std::optional<verifying_key> of_jwk(const boost::json::object& jwk);
  /// The usable public keys and certificates. Of a chain of certificates, only the first counts.
  [[nodiscard]] static std::vector<verifying_key> of_pem(std::string_view text);

  [[nodiscard]] bool is_public() const { return kind_ != key_kind::secret; }
  [[nodiscard]] const std::optional<std::string>& id() const { return id_; }
  [[nodiscard]] bool allows(const algorithm& method) const;
  /// Call it only with an algorithm that the key `allows`.
  [[nodiscard]] bool verifies(const algorithm& method, std::string_view input,
                              std::string_view signature) const;

 private:
  verifying_key() = default;
  /// Takes the ownership of `key`, which may be null.
  [[nodiscard]] static std::optional<verifying_key> adopt(evp_pkey_st* key);

  key_kind kind_ = key_kind::secret;
  const algorithm* sole_algorithm_ = nullptr;
  std::optional<std::string> id_;
  std::map<const algorithm*, hmac_key> secrets_;
  std::shared_ptr<evp_pkey_st> key_;
};

/// True for a public key or a certificate in a usual form: PEM, its bare base64, a JWK or JWKS, or
/// OpenSSH.
[[nodiscard]] bool is_public_key_text(std::string_view text);

}  // namespace gossamer::tokens
