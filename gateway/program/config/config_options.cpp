// The table of the program's options, which adds the program's own options to the server's.
#include "gateway/program/config/config.hpp"
#include "gateway/program/config/program_log.hpp"
#include "gateway/store/postgresql_url.hpp"

#include <algorithm>

namespace gossamer::config {
namespace {

constexpr allowed_values yes_or_no{};
constexpr allowed_values folder{.words = "a folder"};
constexpr allowed_values pem_file{.words = "a PEM file"};
bool is_host(std::string_view text) {
  // One colon would begin a port. An IPv6 address has more.
  const auto colon = text.find(':');
  const bool has_port = colon != std::string_view::npos && colon == text.rfind(':');
  return !text.empty() && text[0] != '-' && (!has_port || text.starts_with("unix:"));
}

/// Accepts `*`, or an origin as browsers write it in `Origin`: without a path or a default port.
bool is_origin(std::string_view text) {
  const auto scheme = text.find("://");
  if (scheme == std::string_view::npos) return text == "*";
  const std::string_view host = text.substr(scheme + 3);
  const bool usual_port = (text.starts_with("https:") && host.ends_with(":443")) ||
                          (text.starts_with("http:") && host.ends_with(":80"));
  return !host.empty() && !usual_port && host.find_first_of("/*?#") == std::string_view::npos;
}

constexpr allowed_values host{.words = "an address or a name, without a port, or unix:/path",
                              .accepts = is_host};
constexpr allowed_values addresses_to_listen_on{
    .words = "addresses as 127.0.0.1:3000, [::1]:3000, localhost:3000 or unix:/path",
    .accepts = [](std::string_view text) { return read_address(text).has_value(); }};
constexpr allowed_values address_or_none{
    .words = "an address as 127.0.0.1:9464 or unix:/path, or empty",
    .accepts = [](std::string_view text) { return text.empty() || read_address(text); }};
constexpr allowed_values mode{
    .words = "up to four octal digits, as 660", .accepts = [](std::string_view text) {
      return text.size() <= 4 && text.find_first_not_of("01234567") == std::string_view::npos;
    }};
constexpr allowed_values origins{
    .words = "origins as https://example.org, without a path and the usual port, or *",
    .accepts = is_origin};
constexpr allowed_values levels{.words = "debug, info, warn, error or off", .names = level_names};
constexpr allowed_values formats{.words = "text or json", .names = {"text", "json"}};
constexpr allowed_values parsers{.words = "default or msgpack", .names = {"default", "msgpack"}};
bool is_store_url(std::string_view text) {
  return text.starts_with("sqlite:") || storage::is_postgresql_url(text);
}
constexpr allowed_values store_url{
    .words = "sqlite:PATH, a postgresql:// URL, or empty",
    .accepts = [](std::string_view text) { return text.empty() || is_store_url(text); },
    .is_secret = true};
constexpr allowed_values applications{.words = "chat or backend", .names = {"chat", "backend"}};

std::vector<option> program_options(settings& config) {
  return {
      {"app", &config.app, applications,
       "the demo chat, or tokens, hooks and an API for your backend"},
      {"store", &config.store, store_url, "a database for history and revocations; empty: none"},
      {"store_file", &config.store_file, {.words = "a file"}, "a file with the URL of the store"},
      {"host", &config.host, host, "where to listen; in backend mode the default is ::"},
      {"port", &config.port, {0, 65535}, "where to listen; 0: any free port"},
      {"listen", &config.listen, addresses_to_listen_on,
       "where to listen, instead of host and port"},
      {"unix_mode", &config.unix_mode, mode,
       "permissions of Unix sockets; empty: what the umask leaves"},
      {"tls_cert", &config.tls_cert, pem_file, "certificate chain; makes it https"},
      {"tls_key", &config.tls_key, pem_file, "the certificate's key"},
      {"web_dir", &config.web_dir, folder, "files to serve at /"},
      {"ops_listen", &config.ops_listen, address_or_none,
       "where /healthz and /metrics are; empty: nowhere"},
      {"log_level", &config.log_level, levels, "what is logged"},
      {"log_format", &config.log_format, formats, "how it is logged"},
      {"cors_origins", &config.cors_origins, origins,
       "pages of other origins that may connect; none: no CORS, and the chat refuses them"},
      {"cors_credentials", &config.cors_credentials, yes_or_no,
       "let pages of other origins send cookies"},
      {"parser", &config.parser, parsers, "how packets travel; clients need the same one"},
      {"connection_state_recovery", &config.connection_state_recovery, yes_or_no,
       "clients that come back soon go on where they were"},
      {"per_message_deflate", &config.per_message_deflate, yes_or_no,
       "deflate WebSocket messages for clients that offer it"},
      {"http_compression", &config.http_compression, yes_or_no,
       "gzip or deflate answers to polls, as clients accept it"},
      {"cookie", &config.cookie, yes_or_no, "set a cookie with the session id"},
  };
}

std::vector<option> admin_options(settings& config) {
  constexpr allowed_values password{
      .words = "at least 8 bytes, or empty",
      .accepts = [](std::string_view text) { return text.empty() || text.size() >= 8; },
      .is_secret = true};
  return {
      {"admin_ui_password", &config.admin_ui.password, password,
       "turns the Admin UI on, for the user admin"},
      {"admin_ui_password_file",
       &config.admin_ui_password_file,
       {.words = "a file"},
       "the same from a file"},
      {"admin_ui_write", &config.admin_ui.write, yes_or_no,
       "let admins join, leave and disconnect"},
      {"admin_ui_listen", &config.admin_ui_listen, address_or_none,
       "its own address; empty: ops_listen"},
      {"admin_ui_dir", &config.admin_ui.dir, folder, "its page; empty: .admin-ui in client_dir"},
      {"admin_ui_sockets_max",
       &config.admin_ui.sockets_max,
       {0, 10'000},
       "sockets of the cluster that it lists"},
      {"admin_ui_events_max",
       &config.admin_ui.events_max,
       {0, 1'000},
       "events that a node traces in a second; 0: none"},
      {"admin_ui_shown_fields",
       &config.admin_ui.shown_fields,
       {.words = "names of header fields, parameters, members or events"},
       "more fields whose texts it shows"},
  };
}

}  // namespace

std::vector<option> all_options(settings& config) {
  auto options = program_options(config);
  for (auto& entry : admin_options(config)) options.push_back(std::move(entry));
  for (auto& entry : backend_options(config.backend)) options.push_back(std::move(entry));
  for (auto& entry : gossamer::all_options(config.server)) {
    std::replace(entry.name.begin(), entry.name.end(), '.', '_');
    options.push_back(std::move(entry));
  }
  std::sort(options.begin(), options.end(),
            [](const auto& a, const auto& b) { return a.name < b.name; });
  return options;
}

std::span<const option> known_options() {
  static settings defaults;
  static const auto options = all_options(defaults);
  return options;
}

std::string_view alias_of(std::string_view name) {
  return name.starts_with("connection_state_recovery_") ? name.substr(name.find("recovery_")) : "";
}

}  // namespace gossamer::config
