// Assigns each option to a heading of `gossamer --help` and the man page, by patterns of names.
#include "gateway/program/config/option_topics.hpp"

#include "gateway/program/config/config.hpp"

#include <algorithm>
#include <iterator>

namespace gossamer::config {
namespace {

struct topic_rule {
  std::string_view title;
  std::vector<std::string_view> patterns;  // Option names, or prefixes that end with `*`.
};

// An option belongs to the first pattern that matches it.
const std::vector<topic_rule> topic_rules{
    {"Common options",
     {"app", "host", "port", "tls_cert", "tls_key", "web_dir", "cors_origins", "log_level",
      "cluster_listen", "cluster_join", "cluster_secret_file"}},
    {"Listeners and proxies",
     {"listen", "unix_mode", "trusted_proxies", "proxy_protocol", "public_url", "assign_path"}},
    {"HTTP",
     {"path", "add_trailing_slash", "serve_client", "client_dir", "cors_*", "cookie*",
      "headers_timeout", "http_request_body_timeout", "keep_alive_timeout"}},
    {"Socket.IO protocol",
     {"transports", "allow_*", "parser", "ping_*", "connect_timeout", "upgrade_timeout",
      "cleanup_empty_child_namespaces"}},
    {"Connection state recovery", {"connection_state_recovery*"}},
    {"Compression", {"per_message_deflate*", "http_compression*"}},
    {"Limits",
     {"max_http_buffer_size", "connections_*", "handshakes_per_second_max", "events_per_second_max",
      "child_namespaces_max", "send_soft_bytes", "send_hard_bytes", "send_cap_bytes",
      "buffer_bytes_max"}},
    {"Backend mode: tokens, rooms and users",
     {"auth_*", "revocations_max", "room_revocations_max", "join_rooms", "whisper_*", "presence_*",
      "history_*", "socket_rooms_max", "user_*"}},
    {"Backend mode: hooks and HTTP API", {"hooks", "hook_url", "hook_*", "api_key*"}},
    {"Cluster", {"cluster_name", "cluster_advertise", "cluster_*"}},
    {"Store", {"store*"}},
    {"Redis", {"redis*"}},
    {"Monitoring and shutdown",
     {"ops_listen", "public_probes", "log_*", "slow_handler", "lane_hangs_after", "drain_*"}},
    {"Admin UI", {"admin_ui_password*", "admin_ui_*"}},
    {"Threads", {"lanes", "pin_cpus", "blocking_threads", "lane_inbox_bytes_max"}},
    {missing_topic_title, {"*"}},
};

bool matches_pattern(std::string_view name, std::string_view pattern) {
  return pattern.ends_with('*') ? name.starts_with(pattern.substr(0, pattern.size() - 1))
                                : name == pattern;
}

}  // namespace

std::vector<option_topic> options_by_topic() {
  std::vector<const option*> rest;
  for (const auto& entry : known_options()) rest.push_back(&entry);
  std::vector<option_topic> topics;
  for (const auto& rule : topic_rules) {
    option_topic topic{rule.title, {}};
    for (const auto pattern : rule.patterns) {
      const auto matches = [pattern](const option* entry) {
        return matches_pattern(entry->name, pattern);
      };
      std::ranges::copy_if(rest, std::back_inserter(topic.options), matches);
      std::erase_if(rest, matches);
    }
    if (!topic.options.empty()) topics.push_back(std::move(topic));
  }
  return topics;
}

}  // namespace gossamer::config
