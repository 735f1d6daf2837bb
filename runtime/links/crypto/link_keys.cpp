// Derives separate keys for links, room hashes and TLS tickets, so that no key serves two purposes.
// The cluster's label is the salt.
#include "runtime/links/crypto/link_keys.hpp"

#include "runtime/base/check.hpp"
#include "runtime/links/crypto/hkdf.hpp"

#include <algorithm>
#include <array>
#include <fmt/format.h>

namespace gossamer::links {

using membership::aead_key;

namespace {

template <class Number>
Number number_of(const std::uint8_t* bytes) {
  Number number = 0;
  for (std::size_t i = 0; i < sizeof(Number); ++i) number = (number << 8U) | bytes[i];
  return number;
}

std::string text_of(const aead_key& key) {
  return {key.begin(), key.end()};
}

link_key derive_link_key(const aead_key& root_key, std::string_view label) {
  const auto derived = hkdf<36>(text_of(root_key), std::string(label), "gossamer link key");
  link_key new_key;
  std::copy_n(derived.begin(), new_key.key.size(), new_key.key.begin());
  new_key.id = link_key_id{number_of<std::uint32_t>(derived.data() + new_key.key.size())};
  if (new_key.id == no_secret) new_key.id = link_key_id{1};
  return new_key;
}

}  // namespace

aead_key cluster_key(std::string_view secret) {
  return hkdf<sizeof(aead_key)>(std::string(secret), "", "gossamer cluster key");
}

directory::key_secret room_secret(std::string_view label) {
  return hkdf<sizeof(directory::key_secret)>(text_of(aead_key{}), std::string(label),
                                             "gossamer room keys");
}

aead_key ticket_secret(const aead_key& root_key, std::string_view label) {
  return hkdf<sizeof(aead_key)>(text_of(root_key), std::string(label), "gossamer tls tickets");
}

std::string text_of(std::span<const link_key_id> ids) {
  std::string text;
  for (const link_key_id id : ids) {
    if (!text.empty()) text += ' ';
    text += id == no_secret ? "none" : fmt::format("{:08x}", static_cast<std::uint32_t>(id));
  }
  return text;
}

link_keys::link_keys(std::string_view label, const membership::key_ring& ring) {
  GOSSAMER_CHECK(!ring.empty());
  // The envelope of datagrams cuts long labels in the same way.
  label = label.substr(0, membership::envelope::label_bytes_max);
  label_hash_ = number_of<std::uint64_t>(
      hkdf<8>(text_of(aead_key{}), std::string(label), "gossamer link label").data());
  for (const aead_key& key : ring.keys()) keys_.push_back(derive_link_key(key, label));
}

std::vector<link_key_id> link_keys::ids() const {
  std::vector<link_key_id> key_ids;
  key_ids.reserve(keys_.size());
  for (const link_key& key : keys_) key_ids.push_back(key.id);
  return key_ids;
}

const link_key* link_keys::find(link_key_id id) const {
  const auto found =
      std::find_if(keys_.begin(), keys_.end(), [&](const link_key& key) { return key.id == id; });
  return found == keys_.end() ? nullptr : &*found;
}

}  // namespace gossamer::links
