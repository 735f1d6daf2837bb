#include "runtime/links/crypto/link_keys.hpp"

#include "runtime/base/check.hpp"

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <openssl/core_names.h>
#include <openssl/kdf.h>
#include <openssl/params.h>

namespace gossamer::links {

using membership::aead_key;
using membership::encryption;

namespace {

template <std::size_t Size>
std::array<std::uint8_t, Size> hkdf(std::string key, std::string salt, std::string info) {
  EVP_KDF* method = EVP_KDF_fetch(nullptr, "HKDF", nullptr);
  EVP_KDF_CTX* context = EVP_KDF_CTX_new(method);
  EVP_KDF_free(method);
  GOSSAMER_CHECK(context != nullptr);
  char digest[] = "SHA256";
  const OSSL_PARAM parameters[] = {
      OSSL_PARAM_construct_utf8_string(OSSL_KDF_PARAM_DIGEST, digest, 0),
      OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_KEY, key.data(), key.size()),
      OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_SALT, salt.data(), salt.size()),
      OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_INFO, info.data(), info.size()),
      OSSL_PARAM_construct_end()};
  std::array<std::uint8_t, Size> out{};
  GOSSAMER_CHECK(EVP_KDF_derive(context, out.data(), out.size(), parameters) == 1);
  EVP_KDF_CTX_free(context);
  return out;
}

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

session_keys derive(const link_key& key, const exchanged_keys& exchanged, link_end own) {
  const auto derived = hkdf<4 * sizeof(aead_key)>(
      text_of(key.key).append(exchanged.common_secret),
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
