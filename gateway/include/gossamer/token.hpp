// A checked JSON Web Token, and the rules for the check. See <gossamer/tokens.hpp>.
#pragma once

#include "gossamer/log.hpp"

#include <boost/describe/class.hpp>

#include <chrono>
#include <optional>
#include <string>
#include <vector>

namespace gossamer {

struct token_options {
  /// Keys for HS256, HS384 and HS512, of at least 32 bytes each.
  std::vector<std::string> secrets{};
  /// Public keys: the https URL of a JWKS, or a file with a JWKS, PEM public keys or certificates.
  std::string jwks{};
  /// If set, tokens must have this `iss`. It is required if `jwks` is a URL.
  std::string issuer{};
  /// If the list is not empty, a token's `aud` must name one of its entries. With `jwks`, the list
  /// must not be empty.
  std::vector<std::string> audience{};
  /// The claim that names the user.
  std::string user_claim = "sub";
  /// If false, a token without `user_claim` is valid too.
  bool needs_user = true;
  /// The timeout of a request for `jwks`.
  std::chrono::milliseconds timeout{5'000};
  /// Gets a warning when `jwks` cannot be loaded.
  logger log{log_level::warn, stderr_sink()};
};

/// The claims of a valid token. Times are in seconds since 1970.
struct token {
  /// The value of `user_claim`, which has 1 to 128 bytes, and may be empty without `needs_user`. An
  /// integer becomes its digits.
  std::string user{};
  double exp = 0;
  /// The time of issue. Empty if the claim is missing, is not a number, or is over 30 s in the
  /// future.
  std::optional<double> iat{};
  /// All claims, as a JSON object for `from_json`.
  std::string claims_json{};
};
BOOST_DESCRIBE_STRUCT(token, (), (user, exp, iat, claims_json))

}  // namespace gossamer
