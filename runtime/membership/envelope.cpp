// Adds a header to each gossip datagram, and encrypts (seals) it, so that datagrams of
// other clusters and of strangers are refused.
#include "runtime/membership/envelope.hpp"

#include "runtime/base/wire.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::membership {

namespace {

constexpr std::size_t header_bytes = 6;
constexpr char magic = 'g';
constexpr std::uint8_t format_sealed = 0x11;

/// Returns the 32-bit FNV-1a hash.
std::uint32_t hash_of(std::string_view text) {
  std::uint32_t hash = 2166136261U;
  for (const char c : text) hash = (hash ^ static_cast<std::uint8_t>(c)) * 16777619U;
  return hash;
}

}  // namespace

envelope::envelope(std::string_view label, key_ring keys, aead& cipher, random_source& random)
    : label_(label.substr(0, label_bytes_max)),
      label_hash_(hash_of(label_)),
      keys_(std::move(keys)),
      cipher_(cipher),
      random_(random) {}

std::string envelope::seal(std::string_view payload) {
  aead_nonce nonce{};
  for (std::size_t i = 0; i < nonce.size(); i += 8) {
    const std::uint64_t bits = random_.next();
    for (unsigned b = 0; b < 8; ++b) nonce[i + b] = static_cast<std::uint8_t>(bits >> (8U * b));
  }
  std::string output(1, magic);
  wire::put_u8(output, format_sealed);
  wire::put_fixed(output, label_hash_, 4);
  // The label is authenticated but not part of the datagram.
  const std::string sealed = cipher_.seal(keys_.primary(), nonce, output + label_, payload);
  output.append(reinterpret_cast<const char*>(nonce.data()), nonce.size());
  return output.append(sealed);
}

result<std::string> envelope::open(std::string_view datagram) {
  if (datagram.size() > datagram_bytes_max) return errc::too_large;
  if (datagram.size() < overhead_bytes || datagram[0] != magic) return errc::not_an_envelope;
  wire::reader reader(datagram.substr(1));
  if (reader.u8() != format_sealed) return errc::not_an_envelope;
  if (reader.fixed(4) != label_hash_) return errc::other_cluster;
  aead_nonce nonce{};
  const std::string_view nonce_bytes = datagram.substr(header_bytes, nonce.size());
  std::copy(nonce_bytes.begin(), nonce_bytes.end(), nonce.begin());
  const std::string associated = std::string(datagram.substr(0, header_bytes)) + label_;
  const std::string_view sealed = datagram.substr(header_bytes + nonce.size());
  for (const aead_key& key : keys_.keys()) {
    if (auto plain = cipher_.open(key, nonce, associated, sealed)) return std::move(*plain);
  }
  return errc::not_authentic;
}

}  // namespace gossamer::membership
