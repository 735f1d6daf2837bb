// Each input is an API body, a hook reply, claims, a key set, a token and a whisper.
#include "gateway/program/backend/api_commands.hpp"
#include "gateway/program/backend/hook_messages.hpp"
#include "gateway/program/backend/json_fields.hpp"
#include "gateway/program/backend/whisper.hpp"
#include "gateway/tokens/claims.hpp"
#include "gateway/tokens/key_set.hpp"
#include "runtime/base/check.hpp"
#include "runtime/base/log_field.hpp"
#include "runtime/base/units.hpp"

#include <algorithm>

namespace gossamer::backend {
namespace {

bool is_json_object(std::string_view text) {
  return object_text(text) == text;
}

void check_grant(const grant& read) {
  GOSSAMER_CHECK(std::ranges::none_of(read.rooms, is_user_room));
  GOSSAMER_CHECK(is_json_object(socket_json("id", profile_of(read), read.rooms)));
  for (const auto& room : read.join) {
    GOSSAMER_CHECK(!is_user_room(room) || rule_for(room, read, {}) == join_rule::forbidden);
  }
}

void as_reply(hook_type type, std::string_view input) {
  const hook_reply reply = read_reply(type, 200, input);
  if (reply.result != hook_result::ok) {
    GOSSAMER_CHECK(is_json_object(reply.as_denial().json));
    return;
  }
  GOSSAMER_CHECK(is_json_object(event_body("{}", "e", reply.ack, true)));
  grant replaced;
  apply_reply(reply, replaced);
  check_grant(replaced);
}

void as_api_body(route of, std::string_view input) {
  const auto read = read_commands(of, input);
  if (!read) return;
  for (const auto& one : *read) {
    GOSSAMER_CHECK(!one.all || one.to.empty());
    GOSSAMER_CHECK(is_json(array_of(one.arguments)));
  }
}

void as_whisper(std::string_view input) {
  args sent;
  json_reader in(input);
  if (!is_json(input) || !read_arguments(in, sent)) return;
  const auto read = read_whisper(sent, "ada", {.whisper_rooms = {"*"}});
  if (!read) return;
  json_reader delivered(read->delivered.items());
  GOSSAMER_CHECK(delivered.each_member(
      [&](std::string_view name) { return delivered.take() == R"("ada")" || name != "user"; }));
}

void fuzz(std::string_view input) {
  for (const auto type : {hook_type::connect, hook_type::event}) as_reply(type, input);
  for (const route_row& row : route_table) as_api_body(row.op, input);
  (void)tokens::read_claims(input, {.issuer = "i", .audience = {"a"}}, 1);
  if (const auto claims = tokens::read_claims(input, {}, 1)) {
    if (const auto granted = grant_of(*claims)) check_grant(*granted);
  }
  as_whisper(input);
  if (const auto json = object_text(input)) {
    (void)read_starts(*json);
    if (const auto range = read_range(*json, false))
      GOSSAMER_CHECK(range->count() <= history_range::count_max);
  }
  (void)is_static_header(input);
  if (const auto rule = read_history_rule(input)) GOSSAMER_CHECK(!rule->rooms.empty());
  GOSSAMER_CHECK(read_byte_count(input).value_or(0) >= 0 &&
                 read_milliseconds(input).value_or(0) >= 0);
  GOSSAMER_CHECK(tokens::unchecked_user(input, "sub").size() <= tokens::user_bytes_max);
  GOSSAMER_CHECK(log_field(input).find_first_of("\r\n\x1b") == std::string::npos);
  static const tokens::key_set secrets(std::vector{std::string(32, 's'), std::string(32, 't')});
  GOSSAMER_CHECK(secrets.verify(input).verdict != tokens::verification::status::good);
  (void)secrets.with_public_keys(input);
  (void)hook_key_of(input);
}

}  // namespace
}  // namespace gossamer::backend

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer chooses the name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  gossamer::backend::fuzz({reinterpret_cast<const char*>(data), size});
  return 0;
}
