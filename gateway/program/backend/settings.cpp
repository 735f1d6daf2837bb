// Checks the options of backend mode, and reads the files with their secrets.
#include "gateway/program/backend/settings.hpp"

#include "gateway/outbound/url.hpp"
#include "gateway/program/backend/crypto.hpp"
#include "gossamer/ascii.hpp"
#include "runtime/base/plain_text.hpp"
#include "runtime/base/room_pattern.hpp"
#include "runtime/base/small_file.hpp"
#include "runtime/base/units.hpp"

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <sstream>
#include <stdexcept>

namespace gossamer::backend {
namespace {

constexpr std::array<std::string_view, 4> hook_names{"connect", "join", "event", "disconnect"};
constexpr std::size_t secrets_max = 16;

std::optional<std::string> contradiction_of_hooks(const settings& config,
                                                  std::chrono::milliseconds connect_timeout) {
  const bool has_secret = !config.hook_secret.empty() || !config.hook_secret_file.empty();
  if (config.hooks.empty() != config.hook_url.empty() || config.hooks.empty() == has_secret) {
    return fmt::format(
        "hooks, hook_url and hook_secret (or hook_secret_file): give all three or none; {} is "
        "missing",
        config.hooks.empty() ? "hooks"
        : has_secret         ? "hook_url"
                             : "hook_secret");
  }
  const bool waits = !config.hooks.empty() || !config.auth_jwks.empty();
  if (waits && config.hook_timeout >= connect_timeout)
    return "hook_timeout: must be below connect_timeout";
  return config.hooks.empty() ? std::nullopt
                              : outbound::fault_of_url("hook_url", config.hook_url, false);
}

struct secret_source {
  std::string_view name;
  const std::string& value;
  const std::string& file;
  std::string_view rule;
};

template <class Decode>
std::vector<std::string> load(const secret_source& source, Decode decode) try {
  std::vector<std::string> loaded_secrets;
  if (!source.file.empty()) {
    std::string content = read_text_file(source.file);
    if (!content.contains('\n')) std::ranges::replace(content, '\r', '\n');
    std::istringstream lines(content);
    int number = 1;
    for (std::string line; std::getline(lines, line); ++number) {
      if (stripped(line).empty()) continue;
      // A random secret may begin with `#`, but then it has no space and is alone in its file.
      if (stripped(line).starts_with('#') &&
          stripped(content).find_first_of(" \t\n") != std::string_view::npos)
        throw std::runtime_error(fmt::format(
            "line {} looks like a comment, but each line is a secret; remove it", number));
      auto secret = decode(stripped(line));
      if (!secret) throw std::runtime_error(fmt::format("line {} must be {}", number, source.rule));
      loaded_secrets.push_back(std::move(*secret));
    }
    if (loaded_secrets.empty() || loaded_secrets.size() > secrets_max) {
      throw std::runtime_error(
          fmt::format("must have 1 to {} secrets, one on each line", secrets_max));
    }
  }
  if (auto secret = decode(source.value)) loaded_secrets.push_back(std::move(*secret));
  return loaded_secrets;
} catch (const std::runtime_error& error) {
  throw std::invalid_argument(
      fmt::format("{}_file {}: {}", source.name, source.file, error.what()));
}

bool is_printable(char character) {
  return character >= ' ' && character <= '~';
}

std::optional<std::string> kept_if(bool is_good, std::string_view text) {
  return is_good ? std::optional<std::string>(text) : std::nullopt;
}

}  // namespace

std::string_view text(hook_type type) {
  return hook_names.at(static_cast<std::size_t>(type));
}

bool settings::has_hook(hook_type type) const {
  return std::ranges::find(hooks, text(type)) != hooks.end();
}

history_options settings::full_history() const {
  constexpr std::size_t read_bytes = std::size_t{4} << 20U;
  history_options rules = history;
  for (const std::string& rule_text : history_rules)
    rules.rules.push_back(read_history_rule(rule_text).value());
  rules.replay_bytes_per_second_max = user_history_reads_max * read_bytes;
  return rules;
}

// The default is never below `user_events_max`, so raising that limit also allows more joins.
std::size_t settings::joins_per_second() const {
  constexpr std::size_t default_rate = 500;
  return user_joins_max != 0 || user_events_max == 0 ? user_joins_max
                                                     : std::max(default_rate, user_events_max);
}

token_options settings::token_rules(std::vector<std::string> token_secrets, logger log) const {
  return {.secrets = std::move(token_secrets),
          .jwks = auth_jwks,
          .issuer = auth_issuer,
          .audience = auth_audience,
          .user_claim = auth_user_claim,
          .needs_user = !has_hook(hook_type::connect),
          .timeout = hook_timeout,
          .log = std::move(log)};
}

// A room's name may have blanks, so the rule is read from its end.
std::optional<history_rule> read_history_rule(std::string_view text) {
  history_rule rule;
  for (text = stripped(text); text.contains(' ');
       text = stripped(text.substr(0, text.rfind(' ')))) {
    const std::string_view word = text.substr(text.rfind(' ') + 1);
    if (!word.contains('=')) break;
    const std::string_view value =
        lower_case(word).ends_with("=unlimited") ? "0" : word.substr(word.find('=') + 1);
    if (const auto size = read_plain_count(value);
        size && word.starts_with("size=") && !rule.size) {
      rule.size = *size;
    } else if (const auto age = read_milliseconds(value);
               age && word.starts_with("age=") && !rule.age) {
      rule.age.emplace(*age);
    } else {
      return std::nullopt;
    }
  }
  rule.rooms = text;
  const bool lacks_pattern = text.starts_with("size=") || text.starts_with("age=");
  return (rule.size || rule.age) && is_room_pattern(text) && !lacks_pattern ? std::optional(rule)
                                                                            : std::nullopt;
}

bool is_static_header(std::string_view line) {
  constexpr std::array<std::string_view, 10> reserved{
      "accept",           "connection", "content-length",
      "content-type",     "expect",     "transfer-encoding",
      "upgrade",          "webhook-id", "webhook-signature",
      "webhook-timestamp"};
  const std::size_t colon = line.find(':');
  if (colon == 0 || colon == std::string_view::npos) return false;
  const std::string name = lower_case(line.substr(0, colon));
  return name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_.") == std::string::npos &&
         !std::ranges::contains(reserved, name) && !stripped(line.substr(colon + 1)).empty() &&
         std::ranges::all_of(line, is_printable);
}

std::optional<std::string> hook_key_of(std::string_view secret) {
  constexpr std::string_view prefix = "whsec_";
  if (!secret.starts_with(prefix)) return std::nullopt;
  auto key = from_base64(secret.substr(prefix.size()));
  return key && key->size() >= 24 && key->size() <= 64 ? key : std::nullopt;
}

bool is_api_key(std::string_view text) {
  return text.size() >= secret_bytes_min && stripped(text) == text &&
         std::ranges::all_of(text, is_printable);
}

std::optional<std::string> contradiction_in(const settings& config,
                                            std::chrono::milliseconds connect_timeout) {
  if (auto problem = contradiction_of_hooks(config, connect_timeout)) return problem;
  if (!config.has_keys() && !config.has_hook(hook_type::connect) && !config.auth_anonymous) {
    return "app backend would admit nobody: give auth_secret, auth_jwks, the hook connect or "
           "auth_anonymous";
  }
  std::vector<std::string> token_secrets;
  if (!config.auth_secret.empty()) token_secrets.push_back(config.auth_secret);
  return tokens::fault_in(config.token_rules(std::move(token_secrets), {}), "auth_");
}

secrets load_secrets(const settings& config) {
  auto headers = load({"hook_static_headers",
                       {},
                       config.hook_static_headers_file,
                       "Name: value, of a field that gossamer does not set"},
                      [](std::string_view text) { return kept_if(is_static_header(text), text); });
  headers.insert(headers.end(), config.hook_static_headers.begin(),
                 config.hook_static_headers.end());
  return {
      load({"auth_secret", config.auth_secret, config.auth_secret_file, "at least 32 bytes"},
           [](std::string_view text) { return kept_if(text.size() >= secret_bytes_min, text); }),
      load({"hook_secret", config.hook_secret, config.hook_secret_file,
            "whsec_ and the base64 of 24 to 64 bytes"},
           hook_key_of),
      load({"api_key", config.api_key, config.api_key_file,
            "at least 32 printable ASCII characters"},
           [](std::string_view text) { return kept_if(is_api_key(text), text); }),
      std::move(headers)};
}

}  // namespace gossamer::backend
