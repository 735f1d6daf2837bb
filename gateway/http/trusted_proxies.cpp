#include "gateway/http/trusted_proxies.hpp"

#include <algorithm>
#include <arpa/inet.h>
#include <charconv>

namespace gossamer::http {
namespace {

template <class Number>
bool read_decimal(std::string_view text, Number& to) {
  const auto* const end = text.data() + text.size();
  const auto [stopped, failed] = std::from_chars(text.data(), end, to);
  return failed == std::errc() && stopped == end;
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

std::vector<std::string_view> list_items(const request& of, std::string_view name) {
  std::vector<std::string_view> all;
  of.headers.each([&](std::string_view field, std::string_view value) {
    if (equal_ignoring_case(field, name))
      each_list_item(value, [&](auto one) { all.push_back(one); });
  });
  return all;
}

}  // namespace

std::optional<peer_address> read_peer(std::string_view text) {
  if (auto plain = read_ip(text, 0)) return plain;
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
  const auto written = text.substr(0, text.find('/'));
  const auto address = read_ip(written, 0);
  if (!address) return std::nullopt;
  range made;
  made.size = address->bytes().size();
  std::copy_n(address->bytes().begin(), made.size, made.address.begin());
  made.bits = 8 * made.size;
  if (written.size() == text.size()) return made;
  // The prefix of ::ffff:10.0.0.0/104 counts the 96 bits before the IPv4 address.
  const bool is_mapped = made.size == 4 && written.find(':') != std::string_view::npos;
  const std::size_t skipped = is_mapped ? 96 : 0;
  std::size_t bits = 0;
  if (!read_decimal(text.substr(written.size() + 1), bits)) return std::nullopt;
  if (bits < skipped || bits - skipped > made.bits) return std::nullopt;
  made.bits = bits - skipped;
  return made;
}

bool trusted_proxies::is_entry(std::string_view text) {
  return read_range(text).has_value();
}

trusted_proxies::trusted_proxies(const std::vector<std::string>& entries) {
  for (const auto& one : entries) {
    if (const auto read = read_range(one)) ranges_.push_back(*read);
  }
}

bool trusted_proxies::has(const peer_address& peer) const {
  const auto bytes = peer.bytes();
  return std::any_of(ranges_.begin(), ranges_.end(), [&](const range& one) {
    if (one.size != bytes.size()) return false;
    const std::size_t whole = one.bits / 8;
    const std::size_t rest = one.bits % 8;
    return std::equal(one.address.begin(), one.address.begin() + whole, bytes.begin()) &&
           (rest == 0 || (one.address.at(whole) ^ bytes[whole]) >> (8 - rest) == 0);
  });
}

void trusted_proxies::identify_client(request& of) const {
  if (!has(of.peer)) return;
  const auto addresses = list_items(of, "X-Forwarded-For");
  std::size_t hops = 0;
  while (hops < addresses.size() && has(of.peer)) {
    const auto next = read_peer(addresses[addresses.size() - 1 - hops]);
    if (!next) break;
    of.peer = *next;
    ++hops;
  }
  // Some proxies append to this list too, and others replace it.
  const auto protocols = list_items(of, "X-Forwarded-Proto");
  if (protocols.empty()) return;
  const auto said =
      protocols[protocols.size() - std::clamp<std::size_t>(hops, 1, protocols.size())];
  of.secure = equal_ignoring_case(said, "https") || equal_ignoring_case(said, "wss");
}

}  // namespace gossamer::http
