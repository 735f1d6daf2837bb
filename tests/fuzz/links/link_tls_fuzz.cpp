// Fuzzes both ends of the TLS handshake of a link, and the frames after it. No bytes may fail a
// check, and without the secret no link opens.
//
// The first byte of the input selects the end (bit 0) and who speaks (bit 1). A stranger says the
// rest as it is. A peer with the secret says it inside TLS.
#include "runtime/base/check.hpp"
#include "runtime/links/link_frame.hpp"
#include "runtime/links/tls_handshake.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

using namespace gossamer;
using namespace gossamer::links;

namespace {

const link_keys& keys() {
  static const link_keys made("label", membership::key_ring({1, 2, 3}));
  return made;
}

void say(tls_handshake& to, std::string_view bytes) {
  while (to.wanted() != 0 && !bytes.empty()) {
    const std::string_view piece = bytes.substr(0, to.wanted());
    bytes.remove_prefix(piece.size());
    if (!to.receive(piece)) GOSSAMER_CHECK(to.wanted() == 0);
  }
}

void say_inside_tls(tls_handshake& to, link_end own, std::string_view plain) {
  tls_stream peer(own, keys());
  while (!peer.is_secure()) {
    const std::string heard = to.take_output();
    std::string_view input = heard;
    GOSSAMER_CHECK(peer.handshake(input).has_value());
    say(to, peer.take_output());
  }
  std::vector<char> sealed;
  GOSSAMER_CHECK(peer.write(plain, sealed).has_value());
  say(to, {sealed.data(), sealed.size()});
}

}  // namespace

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer chooses the name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size < 2) return 0;
  const std::string_view rest(reinterpret_cast<const char*>(data) + 1, size - 1);
  const bool accepts = (data[0] & 1U) != 0;
  peer_info own;
  own.id = {1, 1};
  own.name = "fuzzed";
  own.endpoint = membership::address::v4(0x0a000001, 7946);
  tls_handshake tested(accepts ? link_end::acceptor : link_end::dialler, own, keys());
  if ((data[0] & 2U) != 0) {
    say_inside_tls(tested, accepts ? link_end::dialler : link_end::acceptor, rest);
  } else {
    say(tested, rest);
    GOSSAMER_CHECK(!tested.peer());
  }
  GOSSAMER_CHECK(tested.failure_text().empty() != (tested.phase() == handshake_phase::failed));
  if (const auto frame = read_frame(rest)) GOSSAMER_CHECK(frame->parts.size() < rest.size());
  return 0;
}
