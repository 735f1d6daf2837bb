// Wraps OpenSSL for the digests of API keys and the signatures of webhooks and tokens.
#include "gateway/program/backend/crypto.hpp"

#include "runtime/base/base64.hpp"
#include "runtime/base/check.hpp"

#include <fmt/format.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>

namespace gossamer::backend {
namespace {

std::string signature_of(const tokens::hmac_key& key, std::string_view content) {
  std::string code = key.sign(content);
  GOSSAMER_CHECK(!code.empty());
  return code;
}

}  // namespace

digest sha256(std::string_view data) {
  digest hash{};
  // The algorithm is fetched once here, whereas SHA256() would fetch it in each call.
  static EVP_MD* const kind = EVP_MD_fetch(nullptr, "SHA256", nullptr);
  GOSSAMER_CHECK(EVP_Digest(data.data(), data.size(), hash.data(), nullptr, kind, nullptr) == 1);
  return hash;
}

bool is_among(const digest& candidate, std::span<const digest> digests) {
  bool is_found = false;
  for (const auto& other : digests)
    is_found |= CRYPTO_memcmp(candidate.data(), other.data(), candidate.size()) == 0;
  return is_found;
}

std::optional<std::string> from_base64(std::string_view text) {
  constexpr std::size_t text_bytes_max = 4096;
  const auto digits = text.substr(0, text.find_last_not_of('=') + 1);
  if (digits.size() > text_bytes_max || !has_only_standard_base64(digits)) return std::nullopt;
  const auto decoded = decode_unpadded_base64(digits);
  if (!decoded) return std::nullopt;
  return std::string(decoded->view());
}

webhook_signer::webhook_signer(std::span<const std::string> keys) {
  for (const auto& key : keys) keys_.emplace_back(key, "SHA256");
}

std::string webhook_signer::signature(std::string_view id, std::string_view timestamp,
                                      std::string_view body) const {
  const std::string content = fmt::format("{}.{}.{}", id, timestamp, body);
  std::string header;
  for (const auto& key : keys_) {
    header += header.empty() ? "v1," : " v1,";
    append_base64(header, signature_of(key, content));
  }
  return header;
}

std::string signed_token(std::string_view key, std::string_view claims) {
  const auto part = [](std::string_view raw) {
    std::string text;
    append_base64(text, raw, base64_alphabet::url);
    return text.substr(0, text.find('='));
  };
  const std::string content = part(R"({"alg":"HS256","typ":"JWT"})") + '.' + part(claims);
  return content + '.' + part(signature_of({key, "SHA256"}, content));
}

}  // namespace gossamer::backend
