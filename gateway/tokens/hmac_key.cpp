#include "gateway/tokens/hmac_key.hpp"

#include <array>
#include <openssl/core_names.h>
#include <openssl/evp.h>

namespace gossamer::tokens {

hmac_key::hmac_key(std::string_view secret, const char* digest) {
  EVP_MAC* const kind = EVP_MAC_fetch(nullptr, "HMAC", nullptr);
  if (kind == nullptr) return;
  std::shared_ptr<EVP_MAC_CTX> context(EVP_MAC_CTX_new(kind), EVP_MAC_CTX_free);
  EVP_MAC_free(kind);
  std::string name(digest);
  const std::array settings{OSSL_PARAM_construct_utf8_string(OSSL_MAC_PARAM_DIGEST, name.data(), 0),
                            OSSL_PARAM_construct_end()};
  const auto* const key = reinterpret_cast<const unsigned char*>(secret.data());
  if (context != nullptr && EVP_MAC_init(context.get(), key, secret.size(), settings.data()) == 1)
    keyed_ = std::move(context);
}

std::string hmac_key::sign(std::string_view text) const {
  const std::unique_ptr<EVP_MAC_CTX, void (*)(EVP_MAC_CTX*)> context(
      keyed_ == nullptr ? nullptr : EVP_MAC_CTX_dup(keyed_.get()), EVP_MAC_CTX_free);
  const auto* const input = reinterpret_cast<const unsigned char*>(text.data());
  std::array<unsigned char, EVP_MAX_MD_SIZE> code{};
  std::size_t size = 0;
  if (context == nullptr || EVP_MAC_update(context.get(), input, text.size()) != 1 ||
      EVP_MAC_final(context.get(), code.data(), &size, code.size()) != 1)
    return {};
  return {code.data(), code.data() + size};
}

}  // namespace gossamer::tokens
