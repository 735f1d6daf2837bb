// Builds XAES-256-GCM for gossip datagrams from OpenSSL's AES. Its nonces are long enough to be
// random, so the nodes that share a key need no common counter.
#include "runtime/links/crypto/aead_openssl.hpp"

#include "runtime/base/check.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <openssl/crypto.h>
#include <openssl/evp.h>

namespace gossamer::links {

using membership::aead_key;
using membership::aead_nonce;
using membership::aead_tag_bytes;

namespace {

constexpr std::size_t block_bytes = 16;
/// The first bytes of a nonce go into the derived key. The remaining bytes are GCM's nonce.
constexpr std::size_t prefix_bytes = 12;
using block = std::array<std::uint8_t, block_bytes>;

const unsigned char* octets_of(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

unsigned char* octets_of(std::string& text) {
  return reinterpret_cast<unsigned char*>(text.data());
}

/// Returns the subkey K1 of CMAC (NIST SP 800-38B, 6.1), given the encrypted zero block.
block doubled(const block& input) {
  block output{};
  std::uint8_t carry = 0;
  for (std::size_t i = block_bytes; i-- > 0;) {
    output[i] = static_cast<std::uint8_t>((input[i] << 1U) | carry);
    carry = input[i] >> 7U;
  }
  if (carry != 0) output.back() ^= 0x87U;
  return output;
}

}  // namespace

struct aead_openssl::contexts {
  EVP_CIPHER* ecb = EVP_CIPHER_fetch(nullptr, "AES-256-ECB", nullptr);
  EVP_CIPHER* gcm = EVP_CIPHER_fetch(nullptr, "AES-256-GCM", nullptr);
  EVP_CIPHER_CTX* derive = EVP_CIPHER_CTX_new();
  EVP_CIPHER_CTX* crypt = EVP_CIPHER_CTX_new();

  contexts() = default;
  contexts(const contexts&) = delete;
  contexts& operator=(const contexts&) = delete;
  ~contexts() {
    EVP_CIPHER_CTX_free(derive);
    EVP_CIPHER_CTX_free(crypt);
    EVP_CIPHER_free(ecb);
    EVP_CIPHER_free(gcm);
  }
};

aead_openssl::aead_openssl() : contexts_(std::make_unique<contexts>()) {
  GOSSAMER_CHECK(contexts_->ecb != nullptr && contexts_->gcm != nullptr);
  GOSSAMER_CHECK(contexts_->derive != nullptr && contexts_->crypt != nullptr);
}

aead_openssl::~aead_openssl() = default;

/// Derives the key of one datagram from the first half of its nonce, as XAES-256-GCM specifies.
aead_key aead_openssl::derive(const aead_key& key, const aead_nonce& nonce) {
  EVP_CIPHER_CTX* context = contexts_->derive;
  GOSSAMER_CHECK(EVP_EncryptInit_ex2(context, contexts_->ecb, key.data(), nullptr, nullptr) == 1);
  EVP_CIPHER_CTX_set_padding(context, 0);
  const auto encrypt = [&](const block& input, std::uint8_t* output) {
    int written = 0;
    GOSSAMER_CHECK(EVP_EncryptUpdate(context, output, &written, input.data(), block_bytes) == 1);
    GOSSAMER_CHECK(written == static_cast<int>(block_bytes));
  };
  block zero{};
  encrypt(block{}, zero.data());
  const block subkey = doubled(zero);
  aead_key derived{};
  for (std::uint8_t half = 0; half < 2; ++half) {
    block input{0, static_cast<std::uint8_t>(half + 1), 'X', 0};
    std::copy_n(nonce.begin(), prefix_bytes, input.begin() + 4);
    for (std::size_t i = 0; i < block_bytes; ++i) input[i] ^= subkey[i];
    encrypt(input, derived.data() + half * block_bytes);
  }
  return derived;
}

std::string aead_openssl::seal(const aead_key& key, const aead_nonce& nonce,
                               std::string_view associated, std::string_view plain) {
  EVP_CIPHER_CTX* context = contexts_->crypt;
  aead_key derived = derive(key, nonce);
  std::string output(plain.size() + aead_tag_bytes, '\0');
  int written = 0;
  GOSSAMER_CHECK(EVP_EncryptInit_ex2(context, contexts_->gcm, derived.data(),
                                     nonce.data() + prefix_bytes, nullptr) == 1);
  GOSSAMER_CHECK(EVP_EncryptUpdate(context, nullptr, &written, octets_of(associated),
                                   static_cast<int>(associated.size())) == 1);
  GOSSAMER_CHECK(EVP_EncryptUpdate(context, octets_of(output), &written, octets_of(plain),
                                   static_cast<int>(plain.size())) == 1);
  GOSSAMER_CHECK(EVP_EncryptFinal_ex(context, octets_of(output) + written, &written) == 1);
  GOSSAMER_CHECK(EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_GET_TAG, aead_tag_bytes,
                                     octets_of(output) + plain.size()) == 1);
  OPENSSL_cleanse(derived.data(), derived.size());
  return output;
}

std::optional<std::string> aead_openssl::open(const aead_key& key, const aead_nonce& nonce,
                                              std::string_view associated,
                                              std::string_view sealed) {
  if (sealed.size() < aead_tag_bytes) return std::nullopt;
  EVP_CIPHER_CTX* context = contexts_->crypt;
  aead_key derived = derive(key, nonce);
  const std::string_view body = sealed.substr(0, sealed.size() - aead_tag_bytes);
  std::string tag(sealed.substr(body.size()));
  std::string output(body.size(), '\0');
  int written = 0;
  GOSSAMER_CHECK(EVP_DecryptInit_ex2(context, contexts_->gcm, derived.data(),
                                     nonce.data() + prefix_bytes, nullptr) == 1);
  OPENSSL_cleanse(derived.data(), derived.size());
  GOSSAMER_CHECK(EVP_DecryptUpdate(context, nullptr, &written, octets_of(associated),
                                   static_cast<int>(associated.size())) == 1);
  GOSSAMER_CHECK(EVP_DecryptUpdate(context, octets_of(output), &written, octets_of(body),
                                   static_cast<int>(body.size())) == 1);
  GOSSAMER_CHECK(
      EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_AEAD_SET_TAG, aead_tag_bytes, octets_of(tag)) == 1);
  // This checks the tag.
  if (EVP_DecryptFinal_ex(context, octets_of(output) + written, &written) != 1) return std::nullopt;
  return output;
}

}  // namespace gossamer::links
