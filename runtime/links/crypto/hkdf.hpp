// Derives independent keys from one secret, with OpenSSL's HKDF-SHA256 (RFC 5869).
//
// Errors: a failure of OpenSSL itself fails a check.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <utility>

namespace gossamer::links {

void hkdf(std::string key, std::string salt, std::string info, std::span<std::uint8_t> output);

template <std::size_t Size>
[[nodiscard]] std::array<std::uint8_t, Size> hkdf(std::string key, std::string salt,
                                                  std::string info) {
  std::array<std::uint8_t, Size> output{};
  hkdf(std::move(key), std::move(salt), std::move(info), output);
  return output;
}

}  // namespace gossamer::links
