// The configuration of the gossamer program: its options, their sources, and the values in effect.
//
// A flag wins over the environment, the environment over the file, and the file over the default.
//
//     gossamer.toml        environment               flag
//     ping_interval = 1    GOSSAMER_PING_INTERVAL=1  --ping-interval 1
//
// Pure: the program passes in what it has read from argv, the environment and the file.
// Errors: a sentence for the operator, with the place, the key and the allowed values.
#pragma once

#include "gateway/program/backend/settings.hpp"
#include "gateway/server/listen_address.hpp"
#include "gateway/server/option_table.hpp"
#include "gossamer/admin_ui.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace gossamer::config {

/// All settings of the program.
struct settings {
  /// Options of the server. Groups such as `cookie` have values here even if they are off.
  options server{.connection_state_recovery = connection_state_recovery_options{},
                 .per_message_deflate = websocket::deflate_options{},
                 .http_compression = http::compression_options{},
                 .cookie = http::cookie_options{}};
  bool connection_state_recovery = false;
  bool per_message_deflate = false;
  bool http_compression = true;
  bool cookie = false;
  std::string parser = "default";
  std::vector<std::string> cors_origins;
  bool cors_credentials = false;

  std::string host = "::";
  int port = 3000;
  std::vector<std::string> listen;
  std::string unix_mode;  // octal digits
  std::string tls_cert;
  std::string tls_key;
  std::string web_dir;
  std::string ops_listen = "127.0.0.1:9464";
  std::string log_level = "info";
  std::string log_format = "text";

  admin_ui_options admin_ui;
  std::string admin_ui_password_file;
  std::string admin_ui_listen;

  std::string app = "chat";
  backend::settings backend;

  std::string store;
  std::string store_file;
  [[nodiscard]] bool has_store() const { return !store.empty() || !store_file.empty(); }
};

/// The table of all options, sorted by name, for these settings. An option of a group, such as
/// `cookie.name` in the server's table, is called `cookie_name` here.
[[nodiscard]] std::vector<option> all_options(settings& config);
/// The part of it that only the application `backend` has.
[[nodiscard]] std::vector<option> backend_options(backend::settings& config);
/// The whole table with the defaults.
[[nodiscard]] std::span<const option> known_options();
/// The name that an option had in an earlier release, which still works; or empty.
[[nodiscard]] std::string_view alias_of(std::string_view name);
/// `--ping-interval` for `ping_interval`.
[[nodiscard]] std::string flag_of(std::string_view name);
/// The value as TOML.
[[nodiscard]] std::string toml_text(const option_value& value);

/// A value from the file, the environment or a flag.
struct given_value {
  std::string key;
  std::vector<std::string> values;
  std::string place;  // `gossamer.toml:7`, `GOSSAMER_PORT` or `--port`
};

/// An error, as a sentence for the operator.
struct problem {
  std::string text;
  friend bool operator==(const problem&, const problem&) = default;
};
template <class T>
using checked = std::variant<T, problem>;

/// The values of a TOML file in UTF-8 or UTF-16. Errors: it is not TOML, a key is unknown, a value
/// has the wrong type.
[[nodiscard]] checked<std::vector<given_value>> read_file(std::string_view text,
                                                          std::string_view file_name);
/// The values of an environment. Commas separate the items of a list.
using lookup = std::optional<std::string> (*)(const std::string& variable);
[[nodiscard]] std::vector<given_value> read_environment(lookup find);
/// Checks the variables that start with GOSSAMER_ and belong to no option. A near miss of an option
/// is an error that suggests the option. The others, which may belong to other programs, are
/// returned.
[[nodiscard]] checked<std::vector<std::string>> check_unknown_variables(
    std::span<const std::string> variables);
/// The options whose names differ from `name` in few letters, nearest first.
[[nodiscard]] std::vector<std::string_view> near_options(std::string_view name);

using detail::address;
using detail::read_address;
/// The addresses in `listen`, or else `host` and `port`.
[[nodiscard]] std::vector<address> addresses(const settings& config);

/// The values in effect, and the source of each.
class effective_settings {
 public:
  /// Takes over the values of one source, or none of them if one is wrong. Call it for the weakest
  /// source first.
  [[nodiscard]] std::optional<problem> apply(const std::vector<given_value>& values);
  /// Checks the rules that concern several values. Call it last.
  [[nodiscard]] std::optional<problem> check() const;

  [[nodiscard]] const settings& values() const { return values_; }
  /// False if the option has its default.
  [[nodiscard]] bool is_given(std::string_view name) const { return places_.contains(name); }
  /// Where its value is from, as in `given`; empty for the default.
  [[nodiscard]] std::string_view place_of(std::string_view name) const;
  /// A TOML file with all options, and the source of each value in a comment.
  [[nodiscard]] std::string print() const;

 private:
  [[nodiscard]] std::optional<problem> check_app() const;

  settings values_;
  std::map<std::string, std::string, std::less<>> places_;  // name -> place
};

}  // namespace gossamer::config
