// Imports secrets, JWKs and PEM files into OpenSSL, and verifies the signatures of JWTs with them.
#include "gateway/tokens/verifying_key.hpp"

#include "gateway/tokens/foreign_json.hpp"
#include "runtime/base/base64.hpp"
#include "runtime/base/check.hpp"
#include "runtime/base/openssl_errors.hpp"

#include <algorithm>
#include <array>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>
#include <openssl/pem.h>
#include <openssl/rsa.h>
#include <openssl/x509.h>
#include <utility>

namespace gossamer::tokens {
namespace {

constexpr int rsa_bits_min = 2048;

constexpr std::array<algorithm, 15> algorithms{{
    {"HS256", key_kind::secret, "SHA256"},
    {"HS384", key_kind::secret, "SHA384"},
    {"HS512", key_kind::secret, "SHA512"},
    {"RS256", key_kind::rsa, "SHA256"},
    {"RS384", key_kind::rsa, "SHA384"},
    {"RS512", key_kind::rsa, "SHA512"},
    {"PS256", key_kind::rsa, "SHA256"},
    {"PS384", key_kind::rsa, "SHA384"},
    {"PS512", key_kind::rsa, "SHA512"},
    {"ES256", key_kind::p256, "SHA256"},
    {"ES384", key_kind::p384, "SHA384"},
    {"ES512", key_kind::p521, "SHA512"},
    {"EdDSA", key_kind::edwards, nullptr},
    {"Ed25519", key_kind::ed25519, nullptr},
    {"Ed448", key_kind::ed448, nullptr},
}};

struct curve {
  std::string_view jwk_name;
  std::string_view openssl_name;
  key_kind kind;
  std::size_t number_bytes;
};
constexpr std::array<curve, 3> curves{{{"P-256", "prime256v1", key_kind::p256, 32},
                                       {"P-384", "secp384r1", key_kind::p384, 48},
                                       {"P-521", "secp521r1", key_kind::p521, 66}}};

// Clears OpenSSL's error queue at the end of a scope. TLS connections on this thread would
// otherwise take the errors of a bad key or signature for their own.
struct openssl_error_scope {
  ~openssl_error_scope() { clear_openssl_errors(); }
};

template <class T, class Free>
std::unique_ptr<T, Free> owned(T* object, Free free) {
  return {object, free};
}

const unsigned char* octets(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

auto big_number(std::string_view big_endian) {
  return owned(BN_bin2bn(octets(big_endian), static_cast<int>(big_endian.size()), nullptr),
               BN_free);
}

std::optional<key_kind> kind_of(const EVP_PKEY* key) {
  if (EVP_PKEY_is_a(key, "RSA") == 1 && EVP_PKEY_get_bits(key) >= rsa_bits_min)
    return key_kind::rsa;
  if (EVP_PKEY_is_a(key, "ED25519") == 1) return key_kind::ed25519;
  if (EVP_PKEY_is_a(key, "ED448") == 1) return key_kind::ed448;
  std::array<char, 64> name{};
  if (EVP_PKEY_get_group_name(key, name.data(), name.size(), nullptr) != 1) return std::nullopt;
  const auto* const found =
      std::ranges::find(curves, std::string_view(name.data()), &curve::openssl_name);
  return found == curves.end() ? std::nullopt : std::optional(found->kind);
}

// -- JWK ------------------------------------------------------------------------------------------

/// Returns the bytes of a base64url member, or an empty text if it is missing or malformed.
std::string decoded_at(const boost::json::object& jwk, std::string_view name) {
  std::string text = text_at(jwk, name).value_or("");
  text.erase(text.find_last_not_of('=') + 1);  // Some issuers pad their numbers.
  const auto decoded = from_base64url(text);
  return decoded ? std::string(decoded->view()) : std::string();
}

EVP_PKEY* key_from(const char* type, OSSL_PARAM_BLD* builder) {
  const auto parameters = owned(OSSL_PARAM_BLD_to_param(builder), OSSL_PARAM_free);
  const auto context = owned(EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr), EVP_PKEY_CTX_free);
  EVP_PKEY* key = nullptr;
  const bool is_made =
      EVP_PKEY_fromdata_init(context.get()) == 1 &&
      EVP_PKEY_fromdata(context.get(), &key, EVP_PKEY_PUBLIC_KEY, parameters.get()) == 1;
  return is_made ? key : nullptr;
}

EVP_PKEY* rsa_key_of(const boost::json::object& jwk) {
  const auto modulus = big_number(decoded_at(jwk, "n"));
  const auto exponent = big_number(decoded_at(jwk, "e"));
  if (BN_num_bits(exponent.get()) < 2 || BN_is_zero(modulus.get()) == 1) return nullptr;
  const auto builder = owned(OSSL_PARAM_BLD_new(), OSSL_PARAM_BLD_free);
  OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_N, modulus.get());
  OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_E, exponent.get());
  return key_from("RSA", builder.get());
}

EVP_PKEY* ec_key_of(const boost::json::object& jwk) {
  const auto* const key_curve =
      std::ranges::find(curves, text_at(jwk, "crv").value_or(""), &curve::jwk_name);
  if (key_curve == curves.end()) return nullptr;
  std::string point(1, POINT_CONVERSION_UNCOMPRESSED);
  for (const char* name : {"x", "y"}) {
    // Some issuers drop leading zeros, and some add one as a sign.
    std::string number = decoded_at(jwk, name);
    number.erase(0, number.find_first_not_of('\0'));
    if (number.empty() || number.size() > key_curve->number_bytes) return nullptr;
    point.append(key_curve->number_bytes - number.size(), '\0').append(number);
  }
  const auto builder = owned(OSSL_PARAM_BLD_new(), OSSL_PARAM_BLD_free);
  OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME,
                                  key_curve->openssl_name.data(), key_curve->openssl_name.size());
  OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(),
                                   point.size());
  return key_from("EC", builder.get());
}

EVP_PKEY* key_of(const boost::json::object& jwk) {
  const auto type = text_at(jwk, "kty");
  if (type == "RSA") return rsa_key_of(jwk);
  if (type == "EC") return ec_key_of(jwk);
  const auto name = text_at(jwk, "crv");
  if (type != "OKP" || (name != "Ed25519" && name != "Ed448")) return nullptr;
  const std::string point = decoded_at(jwk, "x");
  return EVP_PKEY_new_raw_public_key(name == "Ed448" ? EVP_PKEY_ED448 : EVP_PKEY_ED25519, nullptr,
                                     octets(point), point.size());
}

// -- PEM ------------------------------------------------------------------------------------------

/// The label and the content of each block. Lines may be indented, and may have any ending.
std::vector<std::pair<std::string, std::string>> blocks_of(std::string_view pem) {
  std::string lines;
  for (std::size_t begin = 0, end = 0; begin < pem.size(); begin = end + 1) {
    end = std::min(pem.find_first_of("\r\n", begin), pem.size());
    if (const auto line = bare_text(pem.substr(begin, end - begin)); !line.empty())
      lines.append(line) += '\n';
  }
  const auto source =
      owned(BIO_new_mem_buf(lines.data(), static_cast<int>(lines.size())), BIO_free);
  std::vector<std::pair<std::string, std::string>> blocks;
  char* label = nullptr;
  char* header = nullptr;
  unsigned char* content = nullptr;
  for (long size = 0; PEM_read_bio(source.get(), &label, &header, &content, &size) == 1;) {
    blocks.emplace_back(label, std::string(content, content + size));
    OPENSSL_free(label);
    OPENSSL_free(header);
    OPENSSL_free(content);
  }
  return blocks;
}

// -- signatures -----------------------------------------------------------------------------------

/// A token has the two numbers of ECDSA side by side, and OpenSSL takes them as DER.
std::string as_der(std::string_view numbers) {
  const auto pair = owned(ECDSA_SIG_new(), ECDSA_SIG_free);
  const std::size_t half = numbers.size() / 2;
  GOSSAMER_CHECK(ECDSA_SIG_set0(pair.get(), big_number(numbers.substr(0, half)).release(),
                                big_number(numbers.substr(half)).release()) == 1);
  std::string der(static_cast<std::size_t>(i2d_ECDSA_SIG(pair.get(), nullptr)), '\0');
  auto* cursor = reinterpret_cast<unsigned char*>(der.data());
  i2d_ECDSA_SIG(pair.get(), &cursor);
  return der;
}

bool is_signature(EVP_PKEY* key, const algorithm& method, std::string_view input,
                  std::string_view signature) {
  const auto context = owned(EVP_MD_CTX_new(), EVP_MD_CTX_free);
  EVP_PKEY_CTX* options = nullptr;
  if (EVP_DigestVerifyInit_ex(context.get(), &options, method.digest, nullptr, nullptr, key,
                              nullptr) != 1)
    return false;
  // The salt may have any length, because some signers for Go take the longest one.
  if (method.name.starts_with("PS") &&
      EVP_PKEY_CTX_set_rsa_padding(options, RSA_PKCS1_PSS_PADDING) <= 0)
    return false;
  return EVP_DigestVerify(context.get(), octets(signature), signature.size(), octets(input),
                          input.size()) == 1;
}

}  // namespace

const algorithm* find_algorithm(std::string_view name) {
  const auto* const found = std::ranges::find(algorithms, name, &algorithm::name);
  return found == algorithms.end() ? nullptr : found;
}

std::optional<bytes> from_base64url(std::string_view text) {
  if (text.empty() || text.find_first_of("+/") != std::string_view::npos) return std::nullopt;
  return decode_unpadded_base64(text);
}

std::optional<std::string> text_at(const boost::json::object& object, std::string_view name) {
  const auto* const found = object.if_contains(name);
  if (found == nullptr || found->is_null()) return std::nullopt;
  return found->is_string() ? std::string(found->get_string()) : std::string();
}

verifying_key verifying_key::of_secret(const std::string& secret) {
  verifying_key verifier;
  const openssl_error_scope errors;
  for (const algorithm& method : algorithms) {
    if (method.key == key_kind::secret)
      verifier.secrets_.try_emplace(&method, secret, method.digest);
  }
  return verifier;
}

std::optional<verifying_key> verifying_key::adopt(EVP_PKEY* key) {
  verifying_key verifier;
  verifier.key_.reset(key, EVP_PKEY_free);
  const auto kind = key == nullptr ? std::nullopt : kind_of(key);
  if (!kind) return std::nullopt;
  verifier.kind_ = *kind;
  return verifier;
}

std::optional<verifying_key> verifying_key::of_jwk(const boost::json::object& jwk) {
  const openssl_error_scope errors;
  if (text_at(jwk, "use").value_or("sig") != "sig") return std::nullopt;
  // Some issuers publish the operations of the private key.
  const auto is_for_signatures = [](const boost::json::value& operation) {
    return operation == "verify" || operation == "sign";
  };
  const auto* const operations = jwk.contains("key_ops") ? jwk.at("key_ops").if_array() : nullptr;
  if (operations != nullptr && !operations->empty() &&
      std::ranges::none_of(*operations, is_for_signatures))
    return std::nullopt;
  auto verifier = adopt(key_of(jwk));
  if (!verifier) return std::nullopt;
  if (auto id = text_at(jwk, "kid"); id != "") verifier->id_ = std::move(id);
  const auto name = text_at(jwk, "alg");
  if (!name) return verifier;
  verifier->sole_algorithm_ = find_algorithm(*name);
  return verifier->sole_algorithm_ != nullptr && verifier->allows(*verifier->sole_algorithm_)
             ? verifier
             : std::nullopt;
}

std::vector<verifying_key> verifying_key::of_pem(std::string_view text) {
  const openssl_error_scope errors;
  std::vector<verifying_key> verifiers;
  auto last = owned(static_cast<X509*>(nullptr), X509_free);
  for (const auto& [label, der] : blocks_of(text)) {
    const unsigned char* cursor = octets(der);
    const auto size = static_cast<long>(der.size());
    std::optional<verifying_key> verifier;
    if (label == "PUBLIC KEY") verifier = adopt(d2i_PUBKEY(nullptr, &cursor, size));
    if (label == "RSA PUBLIC KEY")
      verifier = adopt(d2i_PublicKey(EVP_PKEY_RSA, nullptr, &cursor, size));
    if (label == "CERTIFICATE") {
      auto next = owned(d2i_X509(nullptr, &cursor, size), X509_free);
      verifier = adopt(X509_get_pubkey(next.get()));
      const bool is_authority =
          verifier && last != nullptr && X509_verify(last.get(), verifier->key_.get()) == 1;
      if (is_authority) verifier.reset();
      last = std::move(next);
    }
    if (verifier) verifiers.push_back(std::move(*verifier));
  }
  return verifiers;
}

// RFC 9864 gives EdDSA a name for each curve, and both names mean the same for a key.
bool verifying_key::allows(const algorithm& method) const {
  if (kind_ == key_kind::ed25519 || kind_ == key_kind::ed448)
    return method.key == kind_ || method.key == key_kind::edwards;
  return method.key == kind_ && (sole_algorithm_ == nullptr || sole_algorithm_ == &method);
}

bool verifying_key::verifies(const algorithm& method, std::string_view input,
                             std::string_view signature) const {
  GOSSAMER_CHECK(allows(method));
  const openssl_error_scope errors;
  if (!is_public()) {
    const std::string mac = secrets_.at(&method).sign(input);
    return !mac.empty() && signature.size() == mac.size() &&
           CRYPTO_memcmp(mac.data(), signature.data(), mac.size()) == 0;
  }
  const auto* const key_curve = std::ranges::find(curves, kind_, &curve::kind);
  if (key_curve == curves.end()) {
    return std::cmp_equal(signature.size(), EVP_PKEY_get_size(key_.get())) &&
           is_signature(key_.get(), method, input, signature);
  }
  return signature.size() == 2 * key_curve->number_bytes &&
         is_signature(key_.get(), method, input, as_der(signature));
}

bool is_public_key_text(std::string_view text) {
  const auto contains = [text](std::string_view part) { return text.contains(part); };
  if (contains(" PUBLIC KEY-----") || contains(" CERTIFICATE-----")) return true;
  if (contains(R"("kty")") && (contains(R"("n")") || contains(R"("x")")) && !contains(R"("d")"))
    return true;
  if ((contains("ssh-") || contains("ecdsa-sha2-")) && contains(" AAAA")) return true;

  std::string digits(text);
  std::erase_if(digits, [](unsigned char c) { return c <= ' ' || c == '='; });
  const auto der = decode_unpadded_base64(digits);
  if (!der) return false;
  const openssl_error_scope errors;
  std::array<const unsigned char*, 3> cursors{};
  cursors.fill(octets(der->view()));
  const auto size = static_cast<long>(der->size());
  return owned(d2i_PUBKEY(nullptr, &cursors.at(0), size), EVP_PKEY_free) ||
         owned(d2i_PublicKey(EVP_PKEY_RSA, nullptr, &cursors.at(1), size), EVP_PKEY_free) ||
         owned(d2i_X509(nullptr, &cursors.at(2), size), X509_free);
}

}  // namespace gossamer::tokens
