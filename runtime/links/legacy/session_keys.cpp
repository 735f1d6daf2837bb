#include "runtime/links/legacy/session_keys.hpp"

#include "runtime/links/crypto/hkdf.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::links {

using membership::aead_key;

session_keys derive(const link_key& key, const exchanged_keys& exchanged, link_end own) {
  const auto derived = hkdf<4 * sizeof(aead_key)>(
      std::string(key.key.begin(), key.key.end()).append(exchanged.common_secret),
      std::string(exchanged.dialler_part).append(exchanged.acceptor_part), "gossamer link session");
  const auto part = [&](std::size_t index) {
    aead_key out;
    std::copy_n(derived.begin() + index * out.size(), out.size(), out.begin());
    return out;
  };
  // In the order of the bytes: from the dialler, from the acceptor.
  session_keys out{{part(0), part(1)}, {part(2), part(3)}};
  if (own == link_end::acceptor) {
    std::swap(out.handshake.send, out.handshake.receive);
    std::swap(out.messages.send, out.messages.receive);
  }
  return out;
}

}  // namespace gossamer::links
