// The options of backend mode. docs/reference/backends.md describes them.
#pragma once

#include "gateway/tokens/option_rules.hpp"
#include "gossamer/history_options.hpp"
#include "gossamer/log.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::backend {

using tokens::secret_bytes_min;

enum class hook_type : std::uint8_t { connect, join, event, disconnect };
[[nodiscard]] std::string_view text(hook_type type);

struct settings {
  std::string auth_secret{};
  std::string auth_secret_file{};
  std::string auth_jwks{};
  std::string auth_issuer{};
  std::vector<std::string> auth_audience{};
  std::string auth_user_claim = "sub";
  bool auth_anonymous = false;
  std::vector<std::string> join_rooms{};
  std::vector<std::string> whisper_rooms{};
  std::size_t whisper_bytes_max = 4096;
  std::vector<std::string> presence_rooms{};
  std::chrono::milliseconds presence_linger{5'000};
  history_options history{};
  std::vector<std::string> history_rules{};
  std::vector<std::string> hooks{};
  std::string hook_url{};
  std::string hook_secret{};
  std::string hook_secret_file{};
  std::vector<std::string> hook_headers{};
  std::vector<std::string> hook_static_headers{};
  std::string hook_static_headers_file{};
  std::chrono::milliseconds hook_timeout{5'000};
  std::size_t hook_requests_max = 32;
  std::size_t hook_queue_bytes_max = std::size_t{64} << 20U;
  std::string api_key{};
  std::string api_key_file{};
  std::size_t socket_rooms_max = 128;
  std::size_t user_sockets_max = 0;
  std::size_t user_events_max = 100;
  std::size_t user_joins_max = 0;
  std::size_t user_whispers_max = 100;
  std::size_t user_history_reads_max = 10;
  std::size_t revocations_max = 100'000;
  std::size_t room_revocations_max = 100'000;

  [[nodiscard]] bool has_keys() const {
    return !auth_secret.empty() || !auth_secret_file.empty() || !auth_jwks.empty();
  }
  [[nodiscard]] bool has_hook(hook_type type) const;
  /// Returns `user_joins_max`, or its default if that is 0. A result of 0 means no limit.
  [[nodiscard]] std::size_t joins_per_second() const;
  /// Returns `history`, with `history_rules` and a rate of replays from `user_history_reads_max`.
  [[nodiscard]] history_options full_history() const;
  [[nodiscard]] token_options token_rules(std::vector<std::string> token_secrets, logger log) const;
};

/// What backend mode must know of the server's options and its cluster.
struct server_facts {
  std::size_t body_bytes_max = 0;  // The limit for API requests and hook replies.
  logger log{};
  std::string state_folder{};  // Where revocations are saved, if the server has no `state_dir`.
  bool allows_eio3 = false;
  bool has_recovery = false;
  bool has_default_parser = true;
  bool has_store = false;
  /// Returns true while this node is cut off from most hosts, so that it must have no clients.
  std::function<bool()> is_fenced = [] { return false; };
  /// Calls its argument with the absent nodes that may still serve clients, on any thread.
  std::function<void(std::function<void(std::vector<std::string>)>)> find_unfenced =
      [](const auto& done) { done({}); };
};

/// Reads `PATTERN size=COUNT age=DURATION`. One of `size` and `age` may be missing.
[[nodiscard]] std::optional<history_rule> read_history_rule(std::string_view text);
/// True for `Name: value`, unless gossamer or HTTP itself sets that field.
[[nodiscard]] bool is_static_header(std::string_view line);
/// Decodes the key in a secret `whsec_BASE64`. Returns nothing unless the key has 24 to 64 bytes.
[[nodiscard]] std::optional<std::string> hook_key_of(std::string_view secret);
/// True if the text can be an `api_key`: long enough, and fit for a header.
[[nodiscard]] bool is_api_key(std::string_view text);

/// Returns an error message if options are allowed one by one, but not together. The message
/// repeats no value, because values may be secret.
[[nodiscard]] std::optional<std::string> contradiction_in(
    const settings& config, std::chrono::milliseconds connect_timeout);

/// The secrets from the options and from their files. Each one in a list is in use, so that they
/// can be rotated.
struct secrets {
  std::vector<std::string> tokens;
  std::vector<std::string> hooks;  // The keys that sign hooks, decoded from base64.
  std::vector<std::string> api_keys;
  std::vector<std::string> hook_headers;
};
/// Errors: throws std::invalid_argument, which names the option, the file and the line.
[[nodiscard]] secrets load_secrets(const settings& config);

}  // namespace gossamer::backend
