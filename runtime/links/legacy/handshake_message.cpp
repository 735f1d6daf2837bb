// The bytes of the handshake with nodes of older releases, which have no TLS. A *greeting* offers a
// public key and the ids of the sender's cluster keys, and the answer chooses one of those keys.
#include "runtime/links/legacy/handshake_message.hpp"

#include "runtime/base/wire.hpp"

#include <algorithm>

namespace gossamer::links {

using wire::put_fixed;
using wire::put_u8;
using wire::reader;

namespace {

constexpr std::string_view magic = "glnk";

void put(std::string& output, const greeting& message) {
  put_u8(output, message.format);
  put_fixed(output, message.label_hash, 8);
  output += message.key_part;
  put_u8(output, static_cast<std::uint8_t>(message.key_ids.size()));
  for (const link_key_id id : message.key_ids) put_fixed(output, static_cast<std::uint32_t>(id), 4);
}

greeting take_greeting(reader& input) {
  greeting message;
  message.format = input.u8();
  message.label_hash = input.fixed(8);
  message.key_part = input.take(key_share::public_bytes);
  const std::size_t count = input.u8();
  if (message.format == 0 || count == 0 || count > greeting::keys_max) input.fail();
  for (std::size_t i = 0; i < count && !input.failed(); ++i) {
    message.key_ids.push_back(link_key_id{static_cast<std::uint32_t>(input.fixed(4))});
  }
  return message;
}

}  // namespace

std::string encode(const handshake_head& head) {
  std::string output(magic);
  put_u8(output, static_cast<std::uint8_t>(head.type));
  put_fixed(output, head.body_bytes, 2);
  return output;
}

bool is_handshake(std::string_view begin) {
  begin = begin.substr(0, magic.size());
  return magic.substr(0, begin.size()) == begin;
}

handshake_head decode_head(std::string_view bytes) {
  reader input(bytes.substr(magic.size()));
  const std::uint8_t type = input.u8();
  return {handshake_type{type}, input.fixed(2)};
}

std::string encode(const greeting& message) {
  std::string output;
  put(output, message);
  return output;
}

result<greeting> decode_greeting(std::string_view body) {
  reader input(body);
  greeting message = take_greeting(input);
  if (input.failed()) return errc::malformed;
  return message;
}

std::string encode(const greeting_answer& answer) {
  std::string output;
  put_u8(output, answer.key ? 1 : 0);
  put_fixed(output, static_cast<std::uint32_t>(answer.key.value_or(no_secret)), 4);
  put(output, answer.acceptor_greeting);
  return output;
}

result<greeting_answer> decode_answer(std::string_view body) {
  reader input(body);
  greeting_answer answer;
  const std::uint8_t has_key = input.u8();
  const link_key_id key{static_cast<std::uint32_t>(input.fixed(4))};
  if (has_key != 0) answer.key = key;
  answer.acceptor_greeting = take_greeting(input);
  if (input.failed()) return errc::malformed;
  return answer;
}

}  // namespace gossamer::links
