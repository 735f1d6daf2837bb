#include "runtime/links/crypto/hkdf.hpp"

#include "runtime/base/check.hpp"

#include <openssl/core_names.h>
#include <openssl/kdf.h>
#include <openssl/params.h>

namespace gossamer::links {

// The strings are passed by value, because OpenSSL's parameters need mutable pointers.
void hkdf(std::string key, std::string salt, std::string info, std::span<std::uint8_t> output) {
  EVP_KDF* method = EVP_KDF_fetch(nullptr, "HKDF", nullptr);
  EVP_KDF_CTX* context = EVP_KDF_CTX_new(method);
  EVP_KDF_free(method);
  GOSSAMER_CHECK(context != nullptr);
  char digest[] = "SHA256";
  const OSSL_PARAM parameters[] = {
      OSSL_PARAM_construct_utf8_string(OSSL_KDF_PARAM_DIGEST, digest, 0),
      OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_KEY, key.data(), key.size()),
      OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_SALT, salt.data(), salt.size()),
      OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_INFO, info.data(), info.size()),
      OSSL_PARAM_construct_end()};
  GOSSAMER_CHECK(EVP_KDF_derive(context, output.data(), output.size(), parameters) == 1);
  EVP_KDF_CTX_free(context);
}

}  // namespace gossamer::links
