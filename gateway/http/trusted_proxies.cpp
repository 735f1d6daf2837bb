// Matches peers against the address ranges of trusted proxies, and takes the real client from the
// X-Forwarded-* fields of such peers.
#include "gateway/http/trusted_proxies.hpp"

#include <algorithm>
#include <arpa/inet.h>
#include <charconv>

namespace gossamer::http {
namespace {

template <class Number>
bool read_decimal(std::string_view text, Number& number) {
  const auto* const end = text.data() + text.size();
  const auto [parsed_end, error] = std::from_chars(text.data(), end, number);
  return error == std::errc() && parsed_end == end;
}

std::optional<peer_address> read_ip(std::string_view text, std::uint16_t port) {
  if (text.find('\0') != std::string_view::npos) return std::nullopt;
  const bool is_v6 = text.find(':') != std::string_view::npos;
  std::array<std::uint8_t, 16> bytes{};
  if (::inet_pton(is_v6 ? AF_INET6 : AF_INET, std::string(text).c_str(), bytes.data()) != 1) {
    return std::nullopt;
  }
  return peer_address::from(std::span(bytes).first(is_v6 ? 16 : 4), port);
}

std::vector<std::string_view> list_items(const request& incoming, std::string_view name) {
  std::vector<std::string_view> items;
  incoming.headers.each([&](std::string_view field, std::string_view value) {
    if (equal_ignoring_case(field, name))
      each_list_item(value, [&](auto item) { items.push_back(item); });
  });
  return items;
}

}  // namespace

std::optional<peer_address> read_peer(std::string_view text) {
  if (auto bare_address = read_ip(text, 0)) return bare_address;
  std::uint16_t port = 0;
  if (!text.ends_with(']')) {
    const auto colon = text.rfind(':');
    if (colon == std::string_view::npos || !read_decimal(text.substr(colon + 1), port)) return {};
    text = text.substr(0, colon);
  }
  if (text.starts_with('[') && text.ends_with(']')) text = text.substr(1, text.size() - 2);
  return read_ip(text, port);
}

std::optional<trusted_proxies::range> trusted_proxies::read_range(std::string_view text) {
  if (text == "unix") return range{};
  const auto address_text = text.substr(0, text.find('/'));
  const auto address = read_ip(address_text, 0);
  if (!address) return std::nullopt;
  range network;
  network.size = address->bytes().size();
  std::copy_n(address->bytes().begin(), network.size, network.address.begin());
  network.bits = 8 * network.size;
  if (address_text.size() == text.size()) return network;
  // The prefix of ::ffff:10.0.0.0/104 counts the 96 bits before the IPv4 address.
  const bool is_mapped = network.size == 4 && address_text.find(':') != std::string_view::npos;
  const std::size_t skipped_bits = is_mapped ? 96 : 0;
  std::size_t bits = 0;
  if (!read_decimal(text.substr(address_text.size() + 1), bits)) return std::nullopt;
  if (bits < skipped_bits || bits - skipped_bits > network.bits) return std::nullopt;
  network.bits = bits - skipped_bits;
  return network;
}

bool trusted_proxies::is_entry(std::string_view text) {
  return read_range(text).has_value();
}

trusted_proxies::trusted_proxies(const std::vector<std::string>& entries) {
  for (const auto& entry : entries) {
    if (const auto network = read_range(entry)) ranges_.push_back(*network);
  }
}

bool trusted_proxies::has(const peer_address& peer) const {
  const auto bytes = peer.bytes();
  return std::any_of(ranges_.begin(), ranges_.end(), [&](const range& network) {
    if (network.size != bytes.size()) return false;
    const std::size_t whole_bytes = network.bits / 8;
    const std::size_t rest_bits = network.bits % 8;
    return std::equal(network.address.begin(), network.address.begin() + whole_bytes,
                      bytes.begin()) &&
           (rest_bits == 0 ||
            (network.address.at(whole_bytes) ^ bytes[whole_bytes]) >> (8 - rest_bits) == 0);
  });
}

void trusted_proxies::identify_client(request& incoming) const {
  if (!has(incoming.peer)) return;
  const auto addresses = list_items(incoming, "X-Forwarded-For");
  std::size_t hops = 0;
  while (hops < addresses.size() && has(incoming.peer)) {
    const auto next = read_peer(addresses[addresses.size() - 1 - hops]);
    if (!next) break;
    incoming.peer = *next;
    ++hops;
  }
  // Some proxies append to X-Forwarded-Proto and some replace it, so it may have fewer items than
  // there are hops.
  const auto protocols = list_items(incoming, "X-Forwarded-Proto");
  if (protocols.empty()) return;
  const auto scheme =
      protocols[protocols.size() - std::clamp<std::size_t>(hops, 1, protocols.size())];
  incoming.secure = equal_ignoring_case(scheme, "https") || equal_ignoring_case(scheme, "wss");
}

}  // namespace gossamer::http
