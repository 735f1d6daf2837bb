// The options of `--app backend`, in which gossamer serves the clients of the operator's own HTTP
// backend.
#include "gateway/outbound/url.hpp"
#include "gateway/program/backend/grant.hpp"
#include "gateway/program/config/config.hpp"
#include "runtime/base/room_pattern.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <limits>

namespace gossamer::config {
namespace {

constexpr allowed_values token_secret{.words = "at least 32 bytes, or empty",
                                      .accepts =
                                          [](std::string_view text) {
                                            return text.empty() ||
                                                   text.size() >= backend::secret_bytes_min;
                                          },
                                      .is_secret = true,
                                      .keeps_blanks = true};
constexpr allowed_values webhook_secret{
    .words = "whsec_ and the base64 of 24 to 64 bytes, or empty",
    .accepts = [](std::string_view text) { return text.empty() || backend::hook_key_of(text); },
    .is_secret = true};
constexpr allowed_values bearer_key{
    .words = "at least 32 printable ASCII characters, or empty",
    .accepts = [](std::string_view text) { return text.empty() || backend::is_api_key(text); },
    .is_secret = true};
constexpr allowed_values secrets_file{.words = "a file with one on each line"};
// An error names a file that cannot be read, so a mistyped URL must not pass as a file.
constexpr allowed_values key_source{.words = "a JWKS or PEM file, or the https URL of a JWKS",
                                    .accepts = [](std::string_view text) {
                                      return outbound::is_url(text) || !text.contains("://");
                                    }};
constexpr allowed_values any_text{.words = "a text"};
constexpr allowed_values room_patterns{.words = "names of 1 to 255 bytes, or prefixes as team:*",
                                       .accepts = [](std::string_view text) {
                                         return backend::is_room_name(text) &&
                                                is_room_pattern(text);
                                       }};
constexpr allowed_values retention_rules{
    .words = "a pattern with a size, an age or both, as chat:* size=500 age=30d",
    .accepts = [](std::string_view text) { return backend::read_history_rule(text).has_value(); }};
constexpr allowed_values hook_types{.words = "of connect, join, event and disconnect",
                                    .names = {"connect", "join", "event", "disconnect"}};
constexpr allowed_values header_names{
    .words = "names of header fields, as cookie", .accepts = [](std::string_view text) {
      return !text.empty() && std::ranges::all_of(text, [](char character) {
        return character > ' ' && character < 0x7f && character != ':' && character != ',';
      });
    }};
constexpr allowed_values header_lines{.words = "Name: value, of fields that gossamer does not set",
                                      .accepts = backend::is_static_header,
                                      .is_secret = true};
constexpr allowed_values limit_or_none{0, 100'000'000};

/// Returns the name of an option that asks for more history than nodes may keep in memory, or null.
const char* needs_store(const history_options& options) {
  const auto is_size = [](std::size_t size) { return size != 0 && size <= 10'000; };
  const auto is_age = [](milliseconds age) {
    return age.count() != 0 && age <= std::chrono::days(366);
  };
  if (!is_size(options.size)) return "history_size";
  if (!is_age(options.age)) return "history_age";
  const auto fits = [&](const history_rule& rule) {
    return is_size(rule.size.value_or(options.size)) && is_age(rule.age.value_or(options.age));
  };
  return std::ranges::all_of(options.rules, fits) ? nullptr : "history_rules";
}

std::vector<option> options_of_access(backend::settings& config) {
  return {
      {"auth_secret", &config.auth_secret, token_secret,
       "the key of HS256, HS384 and HS512 tokens"},
      {"auth_secret_file", &config.auth_secret_file, secrets_file, "keys of such tokens"},
      {"auth_jwks", &config.auth_jwks, key_source, "the public keys of tokens"},
      {"auth_issuer", &config.auth_issuer, any_text, "the iss that tokens must have"},
      {"auth_audience",
       &config.auth_audience,
       {.words = "a text, or several: repeat the flag", .is_text_or_list = true},
       "tokens must have one of these in aud, or without that in client_id or azp; if it is "
       "empty, they must have no aud"},
      {"auth_user_claim", &config.auth_user_claim, any_text, "the claim that names the user"},
      {"auth_anonymous", &config.auth_anonymous, {}, "admit clients without a user"},
      {"join_rooms", &config.join_rooms, room_patterns, "rooms that every client may join"},
      {"whisper_rooms", &config.whisper_rooms, room_patterns,
       "rooms whose members may send to each other"},
      {"whisper_bytes_max",
       &config.whisper_bytes_max,
       {1, 1'000'000, "bytes"},
       "size of a whisper"},
      {"presence_rooms", &config.presence_rooms, room_patterns, "rooms with a list of their users"},
      {"presence_linger",
       &config.presence_linger,
       {0, 86'400'000, "milliseconds"},
       "how long a user without a socket stays listed"},
      {"history_rooms", &config.history.rooms, room_patterns,
       "rooms that keep what is published to them"},
      {"history_size",
       &config.history.size,
       {0, 1'000'000'000'000},
       "entries that such a room keeps; over 10000, or 0 for all, needs a store"},
      {"history_age",
       &config.history.age,
       {0, 3'162'240'000'000, "milliseconds"},
       "how long a room keeps an entry; over a year, or 0 for ever, needs a store"},
      {"history_rules", &config.history_rules, retention_rules,
       "more rooms with history, with their own size and age"},
      {"history_entry_bytes_max",
       &config.history.entry_bytes_max,
       {1, 1 << 20, "bytes"},
       "size of an entry"},
      {"history_bytes_max",
       &config.history.bytes_max,
       {1, std::int64_t{1} << 40, "bytes"},
       "memory of a node's histories; the largest rooms lose entries first",
       "history_entry_bytes_max"},
      {"history_copies", &config.history.copies, {1, 5}, "nodes that hold each room's history"},
  };
}

}  // namespace

std::vector<option> backend_options(backend::settings& config) {
  std::vector<option> options{
      {"hooks", &config.hooks, hook_types, "what the backend is asked or told"},
      {"hook_url", &config.hook_url, {.words = "an http or https URL"}, "where hooks are posted"},
      {"hook_secret", &config.hook_secret, webhook_secret, "signs hooks"},
      {"hook_secret_file", &config.hook_secret_file, secrets_file, "secrets that sign hooks"},
      {"hook_headers", &config.hook_headers, header_names,
       "fields of the handshake that the hook connect gets"},
      {"hook_static_headers", &config.hook_static_headers, header_lines,
       "header fields of each hook"},
      {"hook_static_headers_file", &config.hook_static_headers_file, secrets_file,
       "more such fields, which may have commas"},
      {"hook_timeout",
       &config.hook_timeout,
       {1, std::numeric_limits<std::int32_t>::max(), "milliseconds"},
       "how long a hook may take; below connect_timeout"},
      {"hook_requests_max",
       &config.hook_requests_max,
       {1, 10'000},
       "hooks that a node sends at once"},
      {"hook_queue_bytes_max",
       &config.hook_queue_bytes_max,
       {1, std::int64_t{1} << 40, "bytes"},
       "bound of the events and hooks that wait"},
      {"api_key", &config.api_key, bearer_key, "turns the HTTP API on"},
      {"api_key_file", &config.api_key_file, secrets_file, "keys of the HTTP API"},
      {"socket_rooms_max",
       &config.socket_rooms_max,
       {0, 65'000},
       "rooms that a grant has or a client joins"},
      {"user_sockets_max", &config.user_sockets_max, limit_or_none,
       "sockets of a user in the cluster; 0: no limit"},
      {"user_events_max", &config.user_events_max, limit_or_none,
       "events of a user in a second on a node; 0: no limit"},
      {"user_joins_max", &config.user_joins_max, limit_or_none,
       "joins and leaves of a user in a second; 0: 500, or what user_events_max allows if that is "
       "more"},
      {"user_whispers_max", &config.user_whispers_max, limit_or_none,
       "whispers of a user in a second on a node; 0: no limit"},
      {"user_history_reads_max", &config.user_history_reads_max, limit_or_none,
       "reads of history by a user in a second, and 4 MiB of replays for each; 0: no limit"},
      {"revocations_max",
       &config.revocations_max,
       {1, 1'000'000},
       "users that are revoked at a time"},
      {"room_revocations_max",
       &config.room_revocations_max,
       {1, 1'000'000},
       "pairs of a user and a room that leave bars at a time"},
  };
  const auto access_options = options_of_access(config);
  options.insert(options.begin(), access_options.begin(), access_options.end());
  return options;
}

std::optional<problem> effective_settings::check_app() const {
  if (values_.app == "backend") {
    if (const char* const name = needs_store(values_.backend.full_history());
        name != nullptr && !values_.has_store())
      return problem{fmt::format(
          "{} ({}): without a store, a size must be 1 to 10000, and an age from 1 ms to a year",
          name, place_of(name))};
    auto error = backend::contradiction_in(values_.backend, values_.server.connect_timeout);
    return error ? std::optional(problem{std::move(*error)}) : std::nullopt;
  }
  // The chat refuses the backend's options. It would otherwise be open to everybody, while its
  // operator believes that clients need a token.
  backend::settings actual_config = values_.backend;
  backend::settings default_config;
  const auto options = backend_options(actual_config);
  const auto defaults = backend_options(default_config);
  for (std::size_t i = 0; i < options.size(); ++i) {
    if (toml_text(options[i].value) == toml_text(defaults[i].value)) continue;
    return problem{fmt::format("{} ({}): the chat does not use it; give --app backend",
                               options[i].name, place_of(options[i].name))};
  }
  return std::nullopt;
}

}  // namespace gossamer::config
