// Reads and checks the claims of a JWT whose signature is good. Times are in seconds since 1970.
//
// Pure.
#pragma once

#include "gossamer/errc.hpp"
#include "gossamer/json.hpp"
#include "gossamer/token.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace gossamer::tokens {

inline constexpr std::size_t user_bytes_max = 128;

/// The number of seconds by which an issuer's clock may be ahead of ours.
inline constexpr double clock_leeway = 30;

/// Why a token with `aud` is invalid if the rules have no audience (RFC 7519, 4.1.3).
inline constexpr const char* unset_audience_reason = "it has aud, but the server has no audience";

/// Errors: token_invalid, token_expired. Their messages name the claim and repeat no value.
[[nodiscard]] outcome<token> read_claims(std::string_view payload, const token_options& rules,
                                         double now);

/// Reads a user's name: a string or an integer of 1 to 128 bytes.
[[nodiscard]] bool read_user(json_reader& reader, std::string& user);
[[nodiscard]] bool read_exp(json_reader& reader, double& exp);
/// Reads any JSON value, and sets `iat` only if the value is a finite number.
[[nodiscard]] bool read_iat(json_reader& reader, std::optional<double>& iat);

[[nodiscard]] failure invalid_token(std::string_view reason);
[[nodiscard]] failure expired_token();

/// The claims of a JWT as JSON, without any check of its signature, or an empty text. They serve
/// only to explain a refusal.
[[nodiscard]] std::string unchecked_claims(std::string_view text);
/// Returns the user in this claim of an unchecked JWT, or an empty text.
[[nodiscard]] std::string unchecked_user(std::string_view text, std::string_view claim);

}  // namespace gossamer::tokens
