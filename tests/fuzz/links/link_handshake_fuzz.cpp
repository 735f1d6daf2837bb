// Fuzzes both ends of a link's handshake, with bytes from strangers and with sealed messages from a
// peer that knows the secret. No bytes may fail a check, and without the secret no link opens.
//
// The first byte of the input selects the end (bit 0), who speaks (bit 1) and what the acceptor
// decides (bit 2). A stranger says the rest as it is. A peer with the secret says it as the bodies
// of its sealed messages; before each one is its size, one byte.
#include "runtime/base/check.hpp"
#include "runtime/links/legacy/link_handshake.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

using namespace gossamer;
using namespace gossamer::links;

namespace {

peer_info card_of(std::uint64_t id) {
  peer_info card;
  card.id = {id, id};
  card.name = "fuzzed";
  card.endpoint = membership::address::v4(0x0a000001, 7946);
  return card;
}

/// Made once, because deriving keys costs more than all else here.
const link_keys& keys() {
  static const link_keys made("label", membership::encryption::required,
                              membership::key_ring({1, 2, 3}));
  return made;
}

std::string message(handshake_type type, std::string_view body) {
  return encode(handshake_head{type, body.size()}).append(body);
}

std::string_view first_body(std::string_view said) {
  return said.substr(handshake_head_bytes, decode_head(said).body_bytes);
}

class driver {
 public:
  explicit driver(link_end end) : end_(end), tested_(end, card_of(1), keys(), random_) {
    log_ = tested_.take_output();
  }

  void stranger(std::string_view bytes) {
    say(bytes);
    GOSSAMER_CHECK(!tested_.peer());
  }

  void peer(std::string_view bodies, bool accepts) {
    seeded_random random(2);
    const key_share share(random);
    const std::string part = share.public_part();
    const greeting own{1, keys().label_hash(), part, keys().ids()};
    const link_key& key = keys().keys()[0];
    if (end_ == link_end::acceptor) {
      say(message(handshake_type::greeting, encode(own)));
      const auto answer = decode_answer(first_body(std::string_view(log_).substr(own_bytes_)));
      const std::string& theirs = answer.value().acceptor_greeting.key_part;
      const exchanged_keys exchanged{part, theirs, share.common_secret(theirs).value()};
      sealer_.emplace(derive(key, exchanged, link_end::dialler).handshake.send);
    } else {
      const auto theirs = decode_greeting(first_body(log_));
      say(message(handshake_type::answer, encode(greeting_answer{key.id, own})));
      const std::string& dialler = theirs.value().key_part;
      const exchanged_keys exchanged{dialler, part, share.common_secret(dialler).value()};
      sealer_.emplace(derive(key, exchanged, link_end::acceptor).handshake.send);
    }
    say_sealed(handshake_type::info, next(bodies));
    if (tested_.phase() == handshake_phase::deciding) {
      if (accepts) return tested_.accept();
      return tested_.refuse(link_refusal::other, bodies);
    }
    if (end_ == link_end::dialler) say_sealed(handshake_type::verdict, next(bodies));
  }

  void check() {
    const auto& card = tested_.peer();
    if (card) GOSSAMER_CHECK(decode_peer_info(encode(*card)).value() == *card);
    GOSSAMER_CHECK(tested_.wanted() <= handshake_message_max);
    const bool over = tested_.phase() == handshake_phase::failed;
    GOSSAMER_CHECK(tested_.failure_text().empty() != over);
  }

 private:
  static std::string_view next(std::string_view& bodies) {
    const std::size_t size = bodies.empty() ? 0 : static_cast<std::uint8_t>(bodies[0]);
    const std::string_view body = bodies.substr(bodies.empty() ? 0 : 1, size);
    bodies.remove_prefix(std::min(bodies.size(), 1 + size));
    return body;
  }
  void say(std::string_view bytes) {
    log_ += bytes;
    own_bytes_ = log_.size();
    while (tested_.wanted() != 0 && !bytes.empty()) {
      const std::string_view piece = bytes.substr(0, tested_.wanted());
      bytes.remove_prefix(piece.size());
      if (!tested_.receive(piece)) GOSSAMER_CHECK(tested_.wanted() == 0);
    }
    log_ += tested_.take_output();
  }
  void say_sealed(handshake_type type, std::string_view body) {
    const std::string head = encode(handshake_head{type, body.size() + sealed_overhead_bytes});
    std::string sealed;
    sealer_->seal(body, sealed, log_ + head);
    say(head + sealed);
  }

  link_end end_;
  seeded_random random_{1};
  link_handshake tested_;
  std::string log_;            // what both have said
  std::size_t own_bytes_ = 0;  // of it, until the end of what the fuzzer said last
  std::optional<link_sealer> sealer_;
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const std::string_view rest(reinterpret_cast<const char*>(data) + 1, size - 1);
  driver d((data[0] & 1U) != 0 ? link_end::acceptor : link_end::dialler);
  if ((data[0] & 2U) != 0) {
    d.peer(rest, (data[0] & 4U) != 0);
  } else {
    d.stranger(rest);
  }
  d.check();
  return 0;
}
