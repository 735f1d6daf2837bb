// Masking of frame payloads (RFC 6455, 5.3), a word at a time.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <span>

namespace gossamer::websocket {

namespace detail {

inline void mask_word(char* position, std::uint64_t wide_key) {
  std::uint64_t word;
  std::memcpy(&word, position, sizeof(word));
  word ^= wide_key;
  std::memcpy(position, &word, sizeof(word));
}

}  // namespace detail

/// Masks or unmasks `data` in place. `key` is the masking key in wire order. Returns the key for
/// the bytes that follow.
inline std::uint32_t apply_mask(std::span<char> data, std::uint32_t key) {
  const std::uint64_t wide_key = static_cast<std::uint64_t>(key) << 32U | key;
  char* position = data.data();
  std::size_t left_bytes = data.size();
  for (; left_bytes >= 32; left_bytes -= 32, position += 32) {
    detail::mask_word(position, wide_key);
    detail::mask_word(position + 8, wide_key);
    detail::mask_word(position + 16, wide_key);
    detail::mask_word(position + 24, wide_key);
  }
  for (; left_bytes >= 8; left_bytes -= 8, position += 8) detail::mask_word(position, wide_key);
  char key_bytes[sizeof(wide_key)];
  std::memcpy(key_bytes, &wide_key, sizeof(wide_key));
  for (std::size_t i = 0; i < left_bytes; ++i)
    position[i] = static_cast<char>(position[i] ^ key_bytes[i]);

  const int shift_bits = static_cast<int>(8 * (data.size() % sizeof(key)));
  return std::endian::native == std::endian::little ? std::rotr(key, shift_bits)
                                                    : std::rotl(key, shift_bits);
}

}  // namespace gossamer::websocket
