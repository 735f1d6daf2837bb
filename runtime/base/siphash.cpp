// SipHash-2-4, a keyed hash: two rounds for each word of 8 bytes, and four rounds at the end. The
// names v0 to v3, k0 and k1 are those of the algorithm's paper.
#include "runtime/base/siphash.hpp"

#include <bit>
#include <cstddef>
#include <cstring>

namespace gossamer {

namespace {

std::uint64_t little_endian(const void* input, std::size_t size) {
  const auto* octets = static_cast<const unsigned char*>(input);
  std::uint64_t value = 0;
  for (std::size_t i = 0; i < size; ++i) value |= static_cast<std::uint64_t>(octets[i]) << (8 * i);
  return value;
}

std::uint64_t word_at(const void* input) {
  if constexpr (std::endian::native != std::endian::little) return little_endian(input, 8);
  std::uint64_t value = 0;
  std::memcpy(&value, input, sizeof value);
  return value;
}

struct sip_state {
  std::uint64_t v0, v1, v2, v3;

  void round() {
    v0 += v1;
    v1 = std::rotl(v1, 13) ^ v0;
    v0 = std::rotl(v0, 32);
    v2 += v3;
    v3 = std::rotl(v3, 16) ^ v2;
    v0 += v3;
    v3 = std::rotl(v3, 21) ^ v0;
    v2 += v1;
    v1 = std::rotl(v1, 17) ^ v2;
    v2 = std::rotl(v2, 32);
  }
  void compress(std::uint64_t word) {
    v3 ^= word;
    round();
    round();
    v0 ^= word;
  }
};

}  // namespace

std::uint64_t siphash(const siphash_key& secret, std::string_view text) {
  const std::uint64_t k0 = word_at(secret.data());
  const std::uint64_t k1 = word_at(secret.data() + 8);
  sip_state state{k0 ^ 0x736f6d6570736575U, k1 ^ 0x646f72616e646f6dU, k0 ^ 0x6c7967656e657261U,
                  k1 ^ 0x7465646279746573U};
  std::size_t offset = 0;
  for (; offset + 8 <= text.size(); offset += 8) state.compress(word_at(text.data() + offset));
  const std::uint64_t size_byte = static_cast<std::uint64_t>(text.size() & 0xffU) << 56U;
  state.compress(size_byte | little_endian(text.data() + offset, text.size() - offset));
  state.v2 ^= 0xff;
  for (int i = 0; i < 4; ++i) state.round();
  return state.v0 ^ state.v1 ^ state.v2 ^ state.v3;
}

}  // namespace gossamer
