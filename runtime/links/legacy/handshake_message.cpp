#include "runtime/links/legacy/handshake_message.hpp"

#include "runtime/base/wire.hpp"

#include <algorithm>

namespace gossamer::links {

using wire::put_fixed;
using wire::put_u8;
using wire::reader;

namespace {

constexpr std::string_view magic = "glnk";

void put(std::string& out, const greeting& g) {
  put_u8(out, g.format);
  put_fixed(out, g.label_hash, 8);
  out += g.key_part;
  put_u8(out, static_cast<std::uint8_t>(g.key_ids.size()));
  for (const link_key_id id : g.key_ids) put_fixed(out, static_cast<std::uint32_t>(id), 4);
}

greeting take_greeting(reader& in) {
  greeting g;
  g.format = in.u8();
  g.label_hash = in.fixed(8);
  g.key_part = in.take(key_share::public_bytes);
  const std::size_t count = in.u8();
  if (g.format == 0 || count == 0 || count > greeting::keys_max) in.fail();
  for (std::size_t i = 0; i < count && !in.failed(); ++i) {
    g.key_ids.push_back(link_key_id{static_cast<std::uint32_t>(in.fixed(4))});
  }
  return g;
}

}  // namespace

std::string encode(const handshake_head& head) {
  std::string out(magic);
  put_u8(out, static_cast<std::uint8_t>(head.type));
  put_fixed(out, head.body_bytes, 2);
  return out;
}

bool is_handshake(std::string_view begin) {
  begin = begin.substr(0, magic.size());
  return magic.substr(0, begin.size()) == begin;
}

handshake_head decode_head(std::string_view bytes) {
  reader in(bytes.substr(magic.size()));
  const std::uint8_t type = in.u8();
  return {handshake_type{type}, in.fixed(2)};
}

std::string encode(const greeting& g) {
  std::string out;
  put(out, g);
  return out;
}

result<greeting> decode_greeting(std::string_view body) {
  reader in(body);
  greeting g = take_greeting(in);
  if (in.failed()) return errc::malformed;
  return g;
}

std::string encode(const greeting_answer& a) {
  std::string out;
  put_u8(out, a.key ? 1 : 0);
  put_fixed(out, static_cast<std::uint32_t>(a.key.value_or(no_secret)), 4);
  put(out, a.own);
  return out;
}

result<greeting_answer> decode_answer(std::string_view body) {
  reader in(body);
  greeting_answer a;
  const std::uint8_t has_key = in.u8();
  const link_key_id key{static_cast<std::uint32_t>(in.fixed(4))};
  if (has_key != 0) a.key = key;
  a.own = take_greeting(in);
  if (in.failed()) return errc::malformed;
  return a;
}

}  // namespace gossamer::links
