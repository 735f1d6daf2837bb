#include "gateway/program/backend/key_set.hpp"

#include "gateway/program/backend/json_fields.hpp"
#include "runtime/base/check.hpp"

#include <algorithm>
#include <cjose/cjose.h>
#include <openssl/err.h>

namespace gossamer::backend {
namespace {

constexpr std::string_view hs256 = "HS256";
constexpr std::string_view rs256 = "RS256";
constexpr std::string_view es256 = "ES256";
constexpr std::size_t rsa_bits_min = 2048;
constexpr std::size_t hs256_signature_bytes = 32;
constexpr std::size_t es256_signature_bytes = 64;

// TLS connections on this thread would take the errors of a bad signature for their own.
struct openssl_error_scope {
  ~openssl_error_scope() { ERR_clear_error(); }
};

std::shared_ptr<void> owned(cjose_jwk_t* jwk) {
  return {jwk, [](void* gone) { cjose_jwk_release(static_cast<cjose_jwk_t*>(gone)); }};
}

using signed_token = std::unique_ptr<cjose_jws_t, void (*)(cjose_jws_t*)>;

signed_token imported(std::string_view token) {
  return {cjose_jws_import(token.data(), token.size(), nullptr), &cjose_jws_release};
}

// cjose aborts the process on some malformed base64url, such as padding after a single character.
// So it decodes only text that has passed this check, which allows no padding.
bool is_base64url(std::string_view text) {
  const auto is_allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
           c == '_';
  };
  return !text.empty() && text.size() % 4 != 1 && std::ranges::all_of(text, is_allowed);
}

bool is_compact_form(std::string_view token) {
  const std::size_t first = token.find('.');
  const std::size_t last = token.rfind('.');
  return first != last && is_base64url(token.substr(0, first)) &&
         is_base64url(token.substr(first + 1, last - first - 1)) &&
         is_base64url(token.substr(last + 1));
}

std::optional<std::string> header_text(cjose_jws_t* jws, const char* name) {
  const char* const text = cjose_header_get(cjose_jws_get_protected(jws), name, nullptr);
  return text == nullptr ? std::nullopt : std::optional<std::string>(text);
}

// RFC 7515, 4.1.11: we know no extension. cjose does not show a `crit` that is a scalar.
bool has_plain_header(std::string_view token) {
  std::uint8_t* decoded = nullptr;
  std::size_t size = 0;
  if (!cjose_base64url_decode(token.data(), token.find('.'), &decoded, &size, nullptr))
    return false;
  const std::unique_ptr<void, void (*)(void*)> owner(decoded, cjose_get_dealloc());
  const auto header = from_json<boost::json::object>({reinterpret_cast<char*>(decoded), size});
  return header && !header->contains("crit");
}

// cjose reads past the end of a short signature, and ignores the end of a long one.
bool has_signature_of(std::string_view token, std::size_t size_bytes) {
  return token.size() - token.rfind('.') - 1 == (4 * size_bytes + 2) / 3;
}

std::optional<std::string> text_at(const boost::json::object& in, std::string_view name) {
  const auto* const found = in.if_contains(name);
  if (found == nullptr || !found->is_string()) return std::nullopt;
  return std::string(found->get_string());
}

}  // namespace

key_set::key_set(std::span<const std::string> secrets) {
  for (const auto& one : secrets) {
    auto* const jwk = cjose_jwk_create_oct_spec(reinterpret_cast<const std::uint8_t*>(one.data()),
                                                one.size(), nullptr);
    GOSSAMER_CHECK(jwk != nullptr);
    keys_.push_back({hs256, std::nullopt, owned(jwk), hs256_signature_bytes});
  }
}

std::optional<key_set::key> key_set::public_key_of(const boost::json::object& given) {
  const auto kind = text_at(given, "kty");
  const bool is_rsa = kind == "RSA";
  if (!is_rsa && (kind != "EC" || text_at(given, "crv") != "P-256")) return std::nullopt;
  const std::string_view algorithm = is_rsa ? rs256 : es256;
  if (given.contains("alg") && text_at(given, "alg") != algorithm) return std::nullopt;
  if (given.contains("use") && text_at(given, "use") != "sig") return std::nullopt;
  object_writer public_part;
  public_part.add("kty", *kind);
  if (!is_rsa) public_part.add("crv", "P-256");
  for (const char* name : {is_rsa ? "n" : "x", is_rsa ? "e" : "y"}) {
    std::string number = text_at(given, name).value_or("");
    number.erase(number.find_last_not_of('=') + 1);  // Some issuers pad their numbers.
    if (!is_base64url(number)) return std::nullopt;
    public_part.add(name, number);
  }
  const std::string json = public_part.finish();
  auto* const jwk = cjose_jwk_import(json.data(), json.size(), nullptr);
  if (jwk == nullptr) return std::nullopt;
  const std::size_t bits = cjose_jwk_get_keysize(jwk, nullptr);
  key made{algorithm, text_at(given, "kid"), owned(jwk),
           is_rsa ? (bits + 7) / 8 : es256_signature_bytes};
  if (is_rsa && bits < rsa_bits_min) return std::nullopt;
  return made;
}

outcome<key_set> key_set::with_jwks(std::string_view jwks) const {
  const openssl_error_scope errors;
  const auto read = from_json<boost::json::object>(jwks);
  const auto* const list = read ? read->if_contains("keys") : nullptr;
  if (list == nullptr || !list->is_array()) {
    return failure{"bad_jwks", R"(is no key set: it must be JSON as {"keys":[...]})"};
  }
  if (list->get_array().size() > public_keys_max) return failure{"bad_jwks", "has over 100 keys"};
  key_set made = *this;
  std::erase_if(made.keys_, [](const key& one) { return one.algorithm != hs256; });
  for (const auto& one : list->get_array()) {
    auto usable = one.is_object() ? public_key_of(one.get_object()) : std::nullopt;
    if (usable) made.keys_.push_back(std::move(*usable));
  }
  if (made.has_public_keys()) return made;
  return failure{"bad_jwks", "has no key for RS256 (2048 bits or more) or ES256"};
}

bool key_set::has_public_keys() const {
  return !keys_.empty() && keys_.back().algorithm != hs256;
}

verification key_set::verify(std::string_view token) const {
  if (!is_compact_form(token)) return {};
  const openssl_error_scope errors;
  auto jws = imported(token);
  if (jws == nullptr || !has_plain_header(token)) return {};
  const auto algorithm = header_text(jws.get(), "alg");
  const auto id = header_text(jws.get(), "kid");
  bool has_key = false;
  for (const auto& one : keys_) {
    if (algorithm != one.algorithm || (id && one.id && id != one.id)) continue;
    if (std::exchange(has_key, true)) jws = imported(token);  // a check changes it
    if (!has_signature_of(token, one.signature_bytes)) continue;
    std::uint8_t* payload = nullptr;
    std::size_t size = 0;
    if (cjose_jws_verify(jws.get(), static_cast<const cjose_jwk_t*>(one.jwk.get()), nullptr) &&
        cjose_jws_get_plaintext(jws.get(), &payload, &size, nullptr)) {
      return {verification::status::good,
              std::string(reinterpret_cast<const char*>(payload), size)};
    }
  }
  const bool is_unknown = !has_key && (algorithm == rs256 || algorithm == es256);
  return {is_unknown ? verification::status::unknown_key : verification::status::bad,
          {},
          has_key ? "its signature matches no key"
                  : "there is no key for its alg and kid; alg must be HS256, RS256 or ES256"};
}

}  // namespace gossamer::backend
