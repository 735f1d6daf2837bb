// The envelope of a simulated node's datagrams. Most runs leave it out, because sealing is slow.
#pragma once

#include "runtime/membership/envelope.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace gossamer::simulation {

class optional_envelope {
 public:
  optional_envelope(bool seals, std::string_view label, const membership::aead_key& key,
                    membership::aead& cipher, random_source& random) {
    if (seals) envelope_.emplace(label, membership::key_ring(key), cipher, random);
  }

  [[nodiscard]] std::string seal(std::string_view payload) {
    return envelope_ ? envelope_->seal(payload) : std::string(payload);
  }
  [[nodiscard]] result<std::string> open(std::string_view datagram) {
    if (envelope_) return envelope_->open(datagram);
    return std::string(datagram);
  }

 private:
  std::optional<membership::envelope> envelope_;
};

}  // namespace gossamer::simulation
