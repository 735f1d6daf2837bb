// Checks the registered claims of a JWT (RFC 7519), and finds its user.
#include "gateway/tokens/claims.hpp"

#include "gateway/tokens/foreign_json.hpp"
#include "gossamer/json_codec.hpp"
#include "runtime/base/base64.hpp"

#include <algorithm>
#include <cmath>
#include <utility>
#include <vector>

namespace gossamer::tokens {
namespace {

bool read_id(json_reader& reader, std::string& id) {
  if (reader.next() != json_kind::number) return reader.string(id, "string or integer");
  id = reader.take();
  return id.find_first_of(".eE") == std::string::npos || reader.fail("must be an integer");
}

struct registered_claims {
  std::optional<double> exp, iat;
  double nbf = 0;
  std::string iss;
  std::vector<std::string> aud;
  // These claims stay JSON text, because they count only without `aud`.
  std::string_view client_id, azp;

  bool read(json_reader& reader, std::string_view name, const token_options& rules) {
    if (name == "exp") return read_exp(reader, exp.emplace());
    if (name == "iat") return read_iat(reader, iat);
    if (name == "nbf") return reader.number(nbf);
    if (name == "iss" && !rules.issuer.empty()) return reader.string(iss);
    if (name == "aud") {
      aud.clear();
      const auto read_one = [&](std::size_t) { return read_id(reader, aud.emplace_back()); };
      return reader.next() == json_kind::array ? reader.each_item(read_one) : read_one(0);
    }
    const std::string_view value = reader.take();
    if (name == "client_id") client_id = value;
    if (name == "azp") azp = value;
    return true;
  }

  /// Returns why the token is for none of the `expected` audiences, or null if it may pass.
  [[nodiscard]] const char* audience_fault(const std::vector<std::string>& expected) const {
    const auto is_expected = [&](const std::string& audience) {
      return std::ranges::contains(expected, audience);
    };
    const auto is_other = [&](std::string_view json) {
      json_reader reader(json);
      std::string id;
      return !json.empty() && !(read_id(reader, id) && is_expected(id));
    };
    if (expected.empty()) return aud.empty() ? nullptr : unset_audience_reason;
    if (std::ranges::any_of(aud, is_expected)) return nullptr;
    if (!aud.empty()) return "aud is not the expected audience";
    if (client_id.empty() && azp.empty()) return "aud is missing, and so are client_id and azp";
    if (is_other(client_id)) return "client_id is not the expected audience";
    return is_other(azp) ? "azp is not the expected audience" : nullptr;
  }
};

}  // namespace

bool read_user(json_reader& reader, std::string& user) {
  return read_id(reader, user) && ((!user.empty() && user.size() <= user_bytes_max) ||
                                   reader.fail("must have 1 to 128 bytes"));
}

bool read_exp(json_reader& reader, double& exp) {
  if (!reader.number(exp)) return false;
  // This range has today's dates in milliseconds. Such a token would never expire.
  if (exp >= 1e12 && exp < 5e12) return reader.fail("must be in seconds, not milliseconds");
  return std::isfinite(exp) || reader.fail("is too large");
}

bool read_iat(json_reader& reader, std::optional<double>& iat) {
  if (!json_reader(reader.take()).number(iat.emplace()) || !std::isfinite(*iat)) iat.reset();
  return true;
}

failure invalid_token(std::string_view reason) {
  return {"token_invalid", "the token is invalid: " + std::string(reason)};
}

failure expired_token() {
  return {"token_expired", "the token has expired"};
}

outcome<token> read_claims(std::string_view payload, const token_options& rules, double now) {
  const auto json = object_text(payload);
  if (!json) return invalid_token("its claims are no JSON object");
  std::string user;
  registered_claims claims;
  json_reader reader(*json);
  const bool is_read = reader.each_member([&](std::string_view name) {
    if (take_null(reader)) return true;
    if (name == rules.user_claim) {
      const auto begin = reader.position();
      if (!read_user(reader, user)) return false;
      reader.rewind(begin);  // The claim may have a second meaning, as client_id has.
    }
    return claims.read(reader, name, rules);
  });
  if (!is_read) return invalid_token(reader.take_error().message());
  if (user.empty() && rules.needs_user) return invalid_token(rules.user_claim + " is missing");
  if (!claims.exp) return invalid_token("exp is missing");
  if (claims.iss != rules.issuer) return invalid_token("iss is not the expected issuer");
  if (const char* const fault = claims.audience_fault(rules.audience)) return invalid_token(fault);
  if (*claims.exp <= now) return expired_token();
  if (claims.nbf > now + clock_leeway) return invalid_token("nbf is in the future");
  // An iat in milliseconds would be after every revocation.
  if (claims.iat > now + clock_leeway) claims.iat.reset();
  return token{std::move(user), *claims.exp, claims.iat, std::string(*json)};
}

std::string unchecked_claims(std::string_view text) {
  constexpr std::size_t bytes_max = 8192;
  text = text.substr(text.find('.') + 1, bytes_max);
  const auto payload = decode_unpadded_base64(text.substr(0, text.find_first_of(".=")));
  const auto json = payload ? object_text(payload->view()) : std::nullopt;
  return json ? std::string(*json) : std::string();
}

std::string unchecked_user(std::string_view text, std::string_view claim) {
  const std::string claims = unchecked_claims(text);
  std::string user;
  json_reader reader(claims);
  const bool is_read = !claims.empty() && reader.each_member([&](std::string_view name) {
    return name == claim ? read_user(reader, user) : !reader.take().empty();
  });
  return is_read ? user : std::string();
}

}  // namespace gossamer::tokens
