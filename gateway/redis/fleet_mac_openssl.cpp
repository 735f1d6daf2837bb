#include "gateway/redis/fleet_mac.hpp"
#include "runtime/base/base64.hpp"

#include <array>
#include <openssl/evp.h>
#include <openssl/hmac.h>

namespace gossamer::redis {

std::string fleet_mac(std::string_view key, std::string_view text) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  ::HMAC(::EVP_sha256(), key.data(), static_cast<int>(key.size()),
         reinterpret_cast<const unsigned char*>(text.data()), text.size(), digest.data(), &size);
  constexpr std::size_t kept_bytes = 12;
  std::string mac;
  append_base64(mac, {reinterpret_cast<const char*>(digest.data()), kept_bytes},
                base64_alphabet::url);
  return mac;
}

}  // namespace gossamer::redis
