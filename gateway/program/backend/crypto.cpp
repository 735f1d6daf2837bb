#include "gateway/program/backend/crypto.hpp"

#include "runtime/base/base64.hpp"
#include "runtime/base/check.hpp"

#include <fmt/format.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>

namespace gossamer::backend {
namespace {

const unsigned char* octets(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

std::string hmac_sha256(std::string_view key, std::string_view content) {
  digest mac{};
  GOSSAMER_CHECK(HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), octets(content),
                      content.size(), mac.data(), nullptr) != nullptr);
  return {mac.begin(), mac.end()};
}

}  // namespace

digest sha256(std::string_view data) {
  digest made{};
  GOSSAMER_CHECK(SHA256(octets(data), data.size(), made.data()) != nullptr);
  return made;
}

bool is_among(const digest& one, std::span<const digest> all) {
  bool found = false;
  for (const auto& other : all) found |= CRYPTO_memcmp(one.data(), other.data(), one.size()) == 0;
  return found;
}

std::optional<std::string> from_base64(std::string_view text) {
  constexpr std::size_t text_bytes_max = 4096;
  const auto digits = text.substr(0, text.find_last_not_of('=') + 1);
  if (digits.size() > text_bytes_max || !has_only_standard_base64(digits)) return std::nullopt;
  const auto decoded = decode_unpadded_base64(digits);
  if (!decoded) return std::nullopt;
  return std::string(decoded->view());
}

std::string webhook_signature(std::span<const std::string> keys, std::string_view id,
                              std::string_view timestamp, std::string_view body) {
  const std::string content = fmt::format("{}.{}.{}", id, timestamp, body);
  std::string header;
  for (const auto& key : keys) {
    header += header.empty() ? "v1," : " v1,";
    append_base64(header, hmac_sha256(key, content));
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
  return content + '.' + part(hmac_sha256(key, content));
}

}  // namespace gossamer::backend
