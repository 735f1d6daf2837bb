#include "runtime/links/crypto/link_keys.hpp"

#include "runtime/links/crypto/hkdf.hpp"

#include <algorithm>
#include <array>
#include <fmt/format.h>

namespace gossamer::links {

using membership::aead_key;
using membership::encryption;

namespace {

template <class Number>
Number number_of(const std::uint8_t* bytes) {
  Number out = 0;
  for (std::size_t i = 0; i < sizeof(Number); ++i) out = (out << 8U) | bytes[i];
  return out;
}

std::string text_of(const aead_key& key) {
  return {key.begin(), key.end()};
}

link_key derive_link_key(const aead_key& of_cluster, std::string_view label) {
  const auto derived = hkdf<36>(text_of(of_cluster), std::string(label), "gossamer link key");
  link_key made;
  std::copy_n(derived.begin(), made.key.size(), made.key.begin());
  made.id = link_key_id{number_of<std::uint32_t>(derived.data() + made.key.size())};
  // 0 means that there is no secret.
  if (made.id == no_secret) made.id = link_key_id{1};
  return made;
}

}  // namespace

aead_key cluster_key(std::string_view secret) {
  return hkdf<sizeof(aead_key)>(std::string(secret), "", "gossamer cluster key");
}

directory::key_secret room_secret(std::string_view label) {
  return hkdf<sizeof(directory::key_secret)>(text_of(aead_key{}), std::string(label),
                                             "gossamer room keys");
}

aead_key ticket_secret(const aead_key& of_cluster, std::string_view label) {
  return hkdf<sizeof(aead_key)>(text_of(of_cluster), std::string(label), "gossamer tls tickets");
}

std::string text_of(std::span<const link_key_id> ids) {
  std::string out;
  for (const link_key_id id : ids) {
    if (!out.empty()) out += ' ';
    out += id == no_secret ? "none" : fmt::format("{:08x}", static_cast<std::uint32_t>(id));
  }
  return out;
}

link_keys::link_keys(std::string_view label, encryption mode, const membership::key_ring& ring) {
  // The envelope of datagrams cuts long labels in the same way.
  label = label.substr(0, membership::envelope::label_bytes_max);
  label_hash_ = number_of<std::uint64_t>(
      hkdf<8>(text_of(aead_key{}), std::string(label), "gossamer link label").data());
  if (mode != encryption::off) {
    for (const aead_key& key : ring.keys()) keys_.push_back(derive_link_key(key, label));
  }
  if (mode == encryption::required && !keys_.empty()) return;
  link_key open = derive_link_key(aead_key{}, label);
  open.id = no_secret;
  // The first key is the one that this node prefers.
  keys_.insert(mode == encryption::seal_open_both ? keys_.end() : keys_.begin(), open);
}

std::vector<link_key_id> link_keys::ids() const {
  std::vector<link_key_id> out;
  for (const link_key& key : keys_) out.push_back(key.id);
  return out;
}

const link_key* link_keys::find(link_key_id id) const {
  const auto found =
      std::find_if(keys_.begin(), keys_.end(), [&](const link_key& key) { return key.id == id; });
  return found == keys_.end() ? nullptr : &*found;
}

const link_key* link_keys::common(std::span<const link_key_id> theirs) const {
  if (theirs.empty()) return nullptr;
  if (const link_key* preferred = find(theirs.front())) return preferred;
  // From here on the order is this node's, so its primary key comes first.
  for (const link_key& key : keys_) {
    if (std::find(theirs.begin(), theirs.end(), key.id) != theirs.end()) return &key;
  }
  return nullptr;
}

}  // namespace gossamer::links
