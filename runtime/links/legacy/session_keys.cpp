#include "runtime/links/legacy/session_keys.hpp"

#include "runtime/links/crypto/hkdf.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::links {

using membership::aead_key;

session_keys derive(const link_key& key, const exchanged_keys& exchanged, link_end own_end) {
  const auto derived = hkdf<4 * sizeof(aead_key)>(
      std::string(key.key.begin(), key.key.end()).append(exchanged.common_secret),
      std::string(exchanged.dialler_part).append(exchanged.acceptor_part), "gossamer link session");
  const auto part = [&](std::size_t index) {
    aead_key part_key;
    std::copy_n(derived.begin() + index * part_key.size(), part_key.size(), part_key.begin());
    return part_key;
  };
  // In each pair of derived keys, the dialler sends with the first and the acceptor with the
  // second.
  session_keys keys{{part(0), part(1)}, {part(2), part(3)}};
  if (own_end == link_end::acceptor) {
    std::swap(keys.handshake.send, keys.handshake.receive);
    std::swap(keys.messages.send, keys.messages.receive);
  }
  return keys;
}

}  // namespace gossamer::links
