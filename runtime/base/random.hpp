// Sources of random numbers: the kernel's for ids and keys, a seeded one for simulation and tests.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

namespace gossamer {

/// A source of random bits. One thread at a time may use an object.
class random_source {
 public:
  virtual ~random_source() = default;

  /// Returns 64 uniform random bits.
  virtual std::uint64_t next() = 0;

  /// Returns a uniform number in [0, bound). `bound` must not be 0.
  std::uint64_t below(std::uint64_t bound);
};

/// The kernel's generator, with a buffer. It is unpredictable, so it suits ids, keys and nonces.
class kernel_random final : public random_source {
 public:
  std::uint64_t next() override;

 private:
  std::uint64_t buffer_[32] = {};
  std::size_t left_ = 0;
};

/// xoshiro256** seeded by splitmix64: the same seed gives the same numbers on every machine.
/// It is predictable, so never use it for the ids or keys of a running node.
class seeded_random final : public random_source {
 public:
  explicit seeded_random(std::uint64_t seed);
  std::uint64_t next() override;

 private:
  std::uint64_t state_[4];
};

}  // namespace gossamer
