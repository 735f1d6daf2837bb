// Checks a client's WebSocket upgrade request, and makes the 101 answer (RFC 6455, 4.2).
#include "gateway/websocket/handshake.hpp"

#include "gossamer/ascii.hpp"
#include "runtime/base/base64.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <openssl/sha.h>
#include <vector>

namespace gossamer::websocket {
namespace {

/// True if `token` is one of the comma-separated elements of `list`.
bool lists(std::string_view list, std::string_view token) {
  while (true) {
    const auto comma = list.find(',');
    if (equal_ignoring_case(trimmed(list.substr(0, comma)), token)) return true;
    if (comma == std::string_view::npos) return false;
    list.remove_prefix(comma + 1);
  }
}

/// True for the base64 of 16 bytes: 22 characters and two of padding. Like other servers, this
/// ignores the spare bits of the last character.
bool is_key(std::string_view key) {
  if (key.size() != 24 || !key.ends_with("==")) return false;
  return has_only_standard_base64(key.substr(0, 22));
}

}  // namespace

bool wants_websocket(std::string_view upgrade) {
  return lists(upgrade, "websocket");
}

result<void> check_upgrade(const upgrade_request& request) {
  if (request.method != "GET") return errc::bad_method;
  if (!wants_websocket(request.upgrade)) return errc::no_upgrade;
  if (!lists(request.connection, "upgrade")) return errc::no_upgrade;
  if (trimmed(request.version) != "13") return errc::bad_version;
  if (!is_key(trimmed(request.key))) return errc::bad_key;
  return {};
}

result<std::string_view> first_protocol(std::string_view offers) {
  std::vector<std::string_view> protocols;
  for (std::size_t comma = 0; comma != std::string_view::npos;) {
    comma = offers.find(',');
    protocols.push_back(trimmed(offers.substr(0, comma)));
    if (protocols.back().empty() || !std::ranges::all_of(protocols.back(), is_token_char)) {
      return errc::bad_protocols;
    }
    if (comma != std::string_view::npos) offers.remove_prefix(comma + 1);
  }
  const std::string_view first = protocols.front();
  std::ranges::sort(protocols);
  if (std::ranges::adjacent_find(protocols) != protocols.end()) return errc::bad_protocols;
  return first;
}

std::string accept_key(std::string_view key) {
  std::string text(trimmed(key));
  text += "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
  std::array<unsigned char, SHA_DIGEST_LENGTH> digest{};
  // This uses the low-level functions, because SHA1() looks up a provider for each call, and its
  // first call loads 2 MB of OpenSSL.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
  SHA_CTX state;
  SHA1_Init(&state);
  SHA1_Update(&state, text.data(), text.size());
  SHA1_Final(digest.data(), &state);
#pragma GCC diagnostic pop
  std::string encoded_digest;
  append_base64(encoded_digest, {reinterpret_cast<const char*>(digest.data()), digest.size()});
  return encoded_digest;
}

shared_frame accept_response(std::string_view key, std::string_view more_fields) {
  constexpr std::string_view head =
      "HTTP/1.1 101 Switching Protocols\r\n"
      "Upgrade: websocket\r\n"
      "Connection: Upgrade\r\n"
      "Sec-WebSocket-Accept: ";
  return shared_frame::make(frame_kind::raw, {head, accept_key(key), "\r\n", more_fields, "\r\n"});
}

}  // namespace gossamer::websocket
