// Finds the keys that may have signed a JWT, and verifies its signature with them.
#include "gateway/tokens/key_set.hpp"

#include "gateway/tokens/foreign_json.hpp"
#include "gossamer/ascii.hpp"
#include "gossamer/json_codec.hpp"

#include <algorithm>
#include <array>
#include <cctype>
#include <fmt/format.h>
#include <utility>

namespace gossamer::tokens {
namespace {

using status = verification::status;

failure too_many_keys() {
  return {"bad_jwks", "has over 100 keys"};
}

outcome<std::vector<verifying_key>> keys_in(std::string_view text) {
  const auto document = from_json<boost::json::object>(bare_text(text));
  if (!document && text.contains("-----BEGIN ")) return verifying_key::of_pem(text);
  const auto* const list = document ? document->if_contains("keys") : nullptr;
  if (list == nullptr || !list->is_array()) {
    return failure{"bad_jwks", R"(is no key set: it must be JSON as {"keys":[...]}, or PEM)"};
  }
  if (list->get_array().size() > key_set::public_keys_max) return too_many_keys();
  std::vector<verifying_key> keys;
  for (const auto& jwk : list->get_array()) {
    auto usable = jwk.is_object() ? verifying_key::of_jwk(jwk.get_object()) : std::nullopt;
    if (usable) keys.push_back(std::move(*usable));
  }
  return keys;
}

/// Returns true if the header's `typ` marks a JWT for another purpose than a login (RFC 8725,
/// 3.11). Issuers use many types for logins, so this lists the types to refuse.
bool is_other_type(std::string_view typ) {
  constexpr std::array<std::string_view, 10> other_types{"logout+jwt",
                                                         "secevent+jwt",
                                                         "dpop+jwt",
                                                         "oauth-authz-req+jwt",
                                                         "token-introspection+jwt",
                                                         "client-authentication+jwt",
                                                         "entity-statement+jwt",
                                                         "jwk-set+jwt",
                                                         "kb+jwt",
                                                         "statuslist+jwt"};
  constexpr std::string_view prefix = "application/";
  const std::string name = lower_case(typ);
  return std::ranges::contains(other_types,
                               name.substr(name.starts_with(prefix) ? prefix.size() : 0));
}

verification unknown_algorithm(std::string name) {
  constexpr std::size_t shown_bytes_max = 20;
  name.resize(std::min(name.size(), shown_bytes_max));
  std::ranges::replace_if(
      name, [](unsigned char c) { return c > 'z' || (std::isalnum(c) == 0 && c != '-'); }, '?');
  return {status::bad,
          fmt::format(
              "alg '{}' is not supported; use HS, RS, PS or ES with 256, 384 or 512 bits, or EdDSA",
              name)};
}

}  // namespace

key_set::key_set(std::span<const std::string> secrets) {
  for (const auto& secret : secrets) keys_.push_back(verifying_key::of_secret(secret));
}

outcome<key_set> key_set::with_public_keys(std::string_view text) const {
  const auto public_keys = keys_in(text);
  if (!public_keys) return public_keys.error();
  if (public_keys->size() > public_keys_max) return too_many_keys();
  if (public_keys->empty()) {
    return failure{"bad_jwks",
                   "has no key for signatures: a public key of RSA (2048 bits or more), P-256, "
                   "P-384, P-521, Ed25519 or Ed448"};
  }
  key_set combined = *this;
  std::erase_if(combined.keys_, [](const verifying_key& key) { return key.is_public(); });
  combined.keys_.insert(combined.keys_.end(), public_keys->begin(), public_keys->end());
  return combined;
}

verification key_set::lack_of_key(const algorithm& method, const std::string& id) const {
  if (std::ranges::any_of(keys_, [&id](const auto& key) { return key.id() == id; })) {
    return {status::bad, fmt::format("the key with its kid does not allow alg {}", method.name)};
  }
  const bool may_come = method.key != key_kind::secret &&
                        (!id.empty() || std::ranges::none_of(keys_, &verifying_key::is_public));
  return {may_come ? status::unknown_key : status::bad,
          fmt::format("there is no key for its alg {}{}", method.name,
                      id.empty() ? "" : " and its kid"),
          {},
          id};
}

verification key_set::verify(std::string_view token) const {
  const std::size_t first_dot = token.find('.');
  const std::size_t last_dot = token.rfind('.');
  const auto header_json = from_base64url(token.substr(0, first_dot));
  if (first_dot == last_dot || !header_json) return {};
  const auto header = from_json<boost::json::object>(bare_text(header_json->view()));
  if (!header) return {};
  // A token with critical extensions that we do not know must be refused (RFC 7515, 4.1.11).
  if (text_at(*header, "crit"))
    return {status::bad, "its header has crit, and no extension is supported"};
  if (is_other_type(text_at(*header, "typ").value_or("")))
    return {status::bad, "its typ is not that of a login"};
  const std::string name = text_at(*header, "alg").value_or("");
  const algorithm* const method = find_algorithm(name);
  if (method == nullptr) return unknown_algorithm(name);
  const auto payload = from_base64url(token.substr(first_dot + 1, last_dot - first_dot - 1));
  const auto signature = from_base64url(token.substr(last_dot + 1));
  if (!payload || !signature) return {};
  const std::string id = text_at(*header, "kid").value_or("");
  bool has_key = false;
  for (const auto& key : keys_) {
    if (!key.allows(*method) || (!id.empty() && key.id() && key.id() != id)) continue;
    if (key.verifies(*method, token.substr(0, last_dot), signature->view()))
      return {status::good, {}, *payload};
    has_key = true;
  }
  return has_key ? verification{status::bad, "its signature matches no key"}
                 : lack_of_key(*method, id);
}

}  // namespace gossamer::tokens
