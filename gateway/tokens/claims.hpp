// The claims of a JWT whose signature is good. Times are in seconds since 1970.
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

/// An issuer's clock may be so many seconds ahead.
inline constexpr double clock_leeway = 30;

/// Errors: token_invalid, token_expired. Their messages name the claim and repeat no value.
[[nodiscard]] outcome<token> read_claims(std::string_view payload, const token_options& rules,
                                         double now);

/// Takes a string or an integer of 1 to 128 bytes.
[[nodiscard]] bool read_user(json_reader& reader, std::string& user);
[[nodiscard]] bool read_exp(json_reader& reader, double& exp);
/// Takes any value, and keeps it if it is a number.
[[nodiscard]] bool read_iat(json_reader& reader, std::optional<double>& iat);

[[nodiscard]] failure invalid_token(std::string_view reason);
[[nodiscard]] failure expired_token();

/// True if valid claims say for which application they are.
[[nodiscard]] bool has_audience(std::string_view claims);

/// The claims of a JWT as JSON, without any check of its signature, or an empty text. They serve
/// only to explain a refusal.
[[nodiscard]] std::string unchecked_claims(std::string_view text);
/// The same for the user in one of these claims.
[[nodiscard]] std::string unchecked_user(std::string_view text, std::string_view claim);

}  // namespace gossamer::tokens
