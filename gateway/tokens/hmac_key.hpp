// An HMAC with one key and one digest, by OpenSSL. Setting the key costs more than signing a short
// text, so that happens once.
//
// Runs on: any thread. Copies share the key.
#pragma once

#include <memory>
#include <string>
#include <string_view>

struct evp_mac_ctx_st;

namespace gossamer::tokens {

class hmac_key {
 public:
  /// `digest` is OpenSSL's name, such as `SHA256`.
  hmac_key(std::string_view secret, const char* digest);

  /// Returns the raw bytes of the HMAC, or an empty text if OpenSSL refuses the key or the digest.
  [[nodiscard]] std::string sign(std::string_view text) const;

 private:
  std::shared_ptr<const evp_mac_ctx_st> keyed_;
};

}  // namespace gossamer::tokens
