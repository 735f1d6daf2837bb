// The two random generators: the kernel's getrandom(2) with a buffer, and the repeatable
// xoshiro256** for tests, whose state splitmix64 derives from the seed.
#include "runtime/base/random.hpp"

#include "runtime/base/check.hpp"

#include <cerrno>
#include <span>
#include <sys/random.h>

namespace gossamer {

std::uint64_t random_source::below(std::uint64_t bound) {
  GOSSAMER_CHECK(bound != 0);
  // Draws below the threshold are rejected, because they would favour small results.
  const std::uint64_t threshold = (0 - bound) % bound;
  for (;;) {
    const std::uint64_t drawn = next();
    if (drawn >= threshold) return drawn % bound;
  }
}

std::uint64_t kernel_random::next() {
  if (left_ == 0) {
    std::span<std::byte> unfilled = std::as_writable_bytes(std::span(buffer_));
    while (!unfilled.empty()) {
      const ssize_t read_size = ::getrandom(unfilled.data(), unfilled.size(), 0);
      GOSSAMER_CHECK(read_size >= 0 || errno == EINTR);
      if (read_size > 0) unfilled = unfilled.subspan(static_cast<std::size_t>(read_size));
    }
    left_ = std::size(buffer_);
  }
  return buffer_[--left_];
}

namespace {

std::uint64_t rotate_left(std::uint64_t word, int bits) {
  return (word << bits) | (word >> (64 - bits));
}

}  // namespace

seeded_random::seeded_random(std::uint64_t seed) {
  for (auto& word : state_) {
    seed += 0x9e3779b97f4a7c15U;
    std::uint64_t mixed = seed;
    mixed = (mixed ^ (mixed >> 30)) * 0xbf58476d1ce4e5b9U;
    mixed = (mixed ^ (mixed >> 27)) * 0x94d049bb133111ebU;
    word = mixed ^ (mixed >> 31);
  }
}

std::uint64_t seeded_random::next() {
  const std::uint64_t drawn = rotate_left(state_[1] * 5, 7) * 9;
  const std::uint64_t shifted = state_[1] << 17;
  state_[2] ^= state_[0];
  state_[3] ^= state_[1];
  state_[1] ^= state_[2];
  state_[0] ^= state_[3];
  state_[2] ^= shifted;
  state_[3] = rotate_left(state_[3], 45);
  return drawn;
}

}  // namespace gossamer
