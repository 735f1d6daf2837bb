// Two ends of a link's handshake in memory, and the bytes between them.
#pragma once

#include "runtime/links/tls_handshake.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <initializer_list>
#include <limits>
#include <optional>
#include <string>
#include <string_view>

namespace gossamer::links {

using membership::aead_key;

inline aead_key key_of(std::uint8_t fill) {
  aead_key key;
  key.fill(fill);
  return key;
}

/// The first key is the primary one.
inline link_keys keys_of(std::initializer_list<std::uint8_t> fills,
                         std::string_view label = "prod") {
  membership::key_ring ring;
  for (const std::uint8_t fill : fills) EXPECT_TRUE(ring.add(key_of(fill)).has_value());
  return {label, ring};
}

inline peer_info card_of(std::uint32_t n) {
  peer_info c;
  c.id = {n, n};
  c.epoch = 1'700'000'000'000'000 + n;
  c.name = "node" + std::to_string(n);
  c.endpoint = membership::address::v4(0x0a000000U + n, 7946);
  c.versions = {1, 2};
  c.window_bytes = 8U << 20U;
  c.clock = 1'700'000'000'000'000;
  c.transport = "transport " + std::to_string(n);
  return c;
}

/// What one end has said, and how much of it the other one has read.
struct stream {
  std::string bytes;
  std::size_t read = 0;
  std::size_t cut = std::numeric_limits<std::size_t>::max();  // later bytes never arrive
  /// Changes the byte at this place on its way.
  std::size_t damaged = std::numeric_limits<std::size_t>::max();
  char damage = 0;

  void add(std::string_view said) {
    const std::size_t begin = bytes.size();
    bytes += said;
    if (damaged >= begin && damaged < bytes.size()) {
      bytes[damaged] = static_cast<char>(bytes[damaged] ^ damage);
    }
  }
  [[nodiscard]] std::string_view unread() const {
    return std::string_view(bytes).substr(0, cut).substr(std::min({read, cut, bytes.size()}));
  }
};

class conversation {
 public:
  conversation(const link_keys& dialler_keys, const link_keys& acceptor_keys,
               const peer_info& dialler_card = card_of(1),
               const peer_info& acceptor_card = card_of(2), std::size_t key_index = 0)
      : dialler(link_end::dialler, dialler_card, dialler_keys, key_index),
        acceptor(link_end::acceptor, acceptor_card, acceptor_keys) {}

  /// Carries bytes until both ends are silent.
  void run() {
    for (bool moved = true; moved;) {
      moved = carry(dialler, from_dialler, acceptor);
      if (acceptor.phase() == handshake_phase::deciding) decide();
      moved = carry(acceptor, from_acceptor, dialler) || moved;
    }
  }

  [[nodiscard]] bool is_open() const {
    return dialler.phase() == handshake_phase::open && acceptor.phase() == handshake_phase::open;
  }

  tls_handshake dialler;
  tls_handshake acceptor;
  stream from_dialler;
  stream from_acceptor;
  std::size_t piece = 4096;  // the largest number of bytes that arrive at once
  std::optional<link_refusal> refusal;
  std::string next_layer;  // what the acceptor's next layer says at once
  error_code dialler_error;
  error_code acceptor_error;

 private:
  void decide() {
    if (refusal) return acceptor.refuse(*refusal, "details");
    acceptor.accept();
    from_acceptor.add(acceptor.take_output() + next_layer);
  }
  /// True if a byte arrived.
  bool carry(tls_handshake& from, stream& way, tls_handshake& to) {
    way.add(from.take_output());
    bool moved = false;
    while (to.wanted() != 0 && !way.unread().empty()) {
      const std::string_view next = way.unread().substr(0, std::min(piece, to.wanted()));
      way.read += next.size();
      const auto received = to.receive(next);
      if (!received) (&to == &dialler ? dialler_error : acceptor_error) = received.error();
      moved = true;
    }
    return moved;
  }
};

}  // namespace gossamer::links
