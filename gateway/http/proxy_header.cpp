// Parses the PROXY header, in which a load balancer names the real client of a connection. An empty
// `proxy_header{}` means that the header is invalid.
#include "gateway/http/proxy_header.hpp"

#include "gateway/http/trusted_proxies.hpp"
#include "runtime/base/wire.hpp"

#include <algorithm>
#include <array>
#include <fmt/format.h>

namespace gossamer::http {
namespace {

using namespace std::string_view_literals;

constexpr auto text_signature = "PROXY "sv;
constexpr auto binary_signature = "\r\n\r\n\0\r\nQUIT\n"sv;
constexpr proxy_header incomplete_header{proxy_header::state::incomplete};

/// Parses a header of version 1: `PROXY TCP4 SOURCE DESTINATION SOURCE-PORT DESTINATION-PORT`.
proxy_header read_text_header(std::string_view bytes) {
  constexpr std::size_t size_max = 107;
  const auto end = bytes.substr(0, size_max).find("\r\n");
  if (end == std::string_view::npos) {
    return bytes.size() < size_max ? incomplete_header : proxy_header{};
  }
  auto line = bytes.substr(text_signature.size(), end - text_signature.size());
  std::array<std::string_view, 5> words;
  for (auto& word : words) {
    word = &word == &words.back() ? line : line.substr(0, line.find(' '));
    line.remove_prefix(std::min(word.size() + 1, line.size()));
  }
  proxy_header header{proxy_header::state::complete, end + 2};
  if (words[0] == "UNKNOWN") return header;
  if (words[0] != "TCP4" && words[0] != "TCP6") return {};
  const auto read_address = [&](std::string_view address, std::string_view port) {
    const bool is_v6 = address.contains(':');
    return is_v6 == (words[0] == "TCP6") ? read_peer(fmt::format("[{}]:{}", address, port))
                                         : std::nullopt;
  };
  header.client = read_address(words[1], words[3]);
  return header.client && read_address(words[2], words[4]) ? header : proxy_header{};
}

/// Reads the type-length-value extensions of version 2, to learn whether the client uses TLS.
/// Returns false if an extension is cut off.
bool read_extensions(wire::reader& reader, proxy_header& header) {
  constexpr std::uint64_t type_ssl = 0x20;
  while (reader.left() != 0) {
    if (reader.left() < 3) return false;
    const auto type = reader.fixed(1);
    const auto size = reader.fixed(2);
    if (size > reader.left()) return false;
    const auto value = reader.take(size);
    if (type == type_ssl && !value.empty()) header.secure = (value[0] & 1) != 0;
  }
  return true;
}

proxy_header read_binary_header(std::string_view bytes) {
  constexpr std::size_t head_size = 16;
  constexpr std::uint64_t local_command = 0x20;  // The upper four bits are the version.
  constexpr std::uint64_t proxy_command = 0x21;
  if (bytes.size() < head_size) return incomplete_header;
  wire::reader head(bytes.substr(binary_signature.size()));
  const auto command = head.fixed(1);
  const auto transport = head.fixed(1);
  const std::size_t size = head_size + head.fixed(2);
  if ((command != local_command && command != proxy_command) || size > proxy_header_bytes_max)
    return {};
  if (bytes.size() < size) return incomplete_header;
  proxy_header header{proxy_header::state::complete, size};
  // The upper four bits are the family: unspecified (0), IPv4, IPv6 or Unix (3). The lower four are
  // the type: unspecified (0), stream or datagram (2).
  const auto family = transport >> 4U;
  if (command == local_command) return header;
  if (family > 3 || (transport & 0xfU) > 2) return {};
  if (family == 0 || family == 3) return header;
  const std::size_t address_size = family == 1 ? 4 : 16;
  wire::reader reader(bytes.substr(head_size, size - head_size));
  if (reader.left() < 2 * address_size + 4) return {};
  const auto source = reader.take(2 * address_size);
  const auto port = static_cast<std::uint16_t>(reader.fixed(4) >> 16U);
  header.client = peer_address::from(
      {reinterpret_cast<const std::uint8_t*>(source.data()), address_size}, port);
  return read_extensions(reader, header) ? header : proxy_header{};
}

}  // namespace

proxy_header read_proxy_header(std::string_view bytes) {
  if (bytes.starts_with(text_signature)) return read_text_header(bytes);
  if (bytes.starts_with(binary_signature)) return read_binary_header(bytes);
  const bool may_begin = text_signature.starts_with(bytes) || binary_signature.starts_with(bytes);
  return may_begin ? incomplete_header : proxy_header{};
}

}  // namespace gossamer::http
