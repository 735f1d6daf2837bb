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

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace gossamer::config {

inline constexpr const char* all_addresses = "::";

/// The options that earlier releases had. A file, a variable or a flag may name them, without any
/// effect.
inline constexpr auto removed_options = std::to_array<std::string_view>(
    {"cluster_legacy_links", "connection_state_recovery_revoke_when_away",
     "connection_state_recovery_skip_middlewares"});

/// All settings of the program. The defaults here are those of the chat.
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

  std::string host = "127.0.0.1";  // The chat has no login.
  int port = 3000;
  std::vector<std::string> listen;
  std::string unix_mode;  // The permissions of Unix sockets, in octal digits.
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

/// Returns the table of all options, sorted by name. Its rows point into `config`. An option of a
/// group, such as `cookie.name` in the server's table, is called `cookie_name` here.
[[nodiscard]] std::vector<option> all_options(settings& config);
/// Returns the options that only `--app backend` has.
[[nodiscard]] std::vector<option> backend_options(backend::settings& config);
/// Returns the table of all options, with their default values.
[[nodiscard]] std::span<const option> known_options();
/// Returns the name that an option had in an earlier release and that still works, or an empty
/// text.
[[nodiscard]] std::string_view alias_of(std::string_view name);
/// Returns an option's flag, such as `--ping-interval` for `ping_interval`.
[[nodiscard]] std::string flag_of(std::string_view name);
[[nodiscard]] std::string toml_text(const option_value& value);

/// A value from the file, the environment or a flag.
struct given_value {
  std::string key;
  std::vector<std::string> values;
  std::string place;  // The value's source, such as `gossamer.toml:7`, `GOSSAMER_PORT` or `--port`.
};

/// An error, as a sentence for the operator.
struct problem {
  std::string text;
  friend bool operator==(const problem&, const problem&) = default;
};
template <class T>
using checked = std::variant<T, problem>;

/// Reads the values of a TOML file.
/// Errors: the text is not TOML in UTF-8, a key is unknown, or a value has the wrong type.
[[nodiscard]] checked<std::vector<given_value>> read_file(std::string_view text,
                                                          std::string_view file_name);
/// Returns the value of an environment variable, or nothing if the variable is not set.
using lookup = std::optional<std::string> (*)(const std::string& variable);
/// Reads the values of all options from an environment. Commas separate the items of a list.
[[nodiscard]] std::vector<given_value> read_environment(lookup find);
/// Checks the variables that start with GOSSAMER_ and belong to no option. A near miss of an option
/// is an error that suggests the option. Returns the other unknown variables, which may belong to
/// other programs.
[[nodiscard]] checked<std::vector<std::string>> check_unknown_variables(
    std::span<const std::string> variables);
/// Returns those of `known_names` that differ from `name` in few letters, nearest first.
[[nodiscard]] std::vector<std::string_view> near_names(
    std::string_view name, std::span<const std::string_view> known_names);
/// Returns the options whose names differ from `name` in few letters, nearest first.
[[nodiscard]] std::vector<std::string_view> near_options(std::string_view name);

using detail::address;
using detail::read_address;
/// Returns where the server listens: the addresses in `listen`, or else `host` and `port`.
[[nodiscard]] std::vector<address> addresses(const settings& config);

/// The values in effect, and the source of each.
class effective_settings {
 public:
  /// Takes over all values of one source, or no value if any is wrong. Apply the weakest source
  /// first.
  [[nodiscard]] std::optional<problem> apply(const std::vector<given_value>& values);
  /// Checks the rules that concern several values. Call it after the last `apply`.
  [[nodiscard]] std::optional<problem> check() const;

  [[nodiscard]] const settings& values() const { return values_; }
  /// Returns true if a source has set the option, and false if the option has its default.
  [[nodiscard]] bool is_given(std::string_view name) const { return places_.contains(name); }
  /// Returns the source of an option's value, as in `given_value::place`. It is empty for a
  /// default.
  [[nodiscard]] std::string_view place_of(std::string_view name) const;
  /// Returns a sentence that lists the `removed_options` that the sources name, or an empty text.
  [[nodiscard]] std::string removal_notice() const;
  /// Returns a TOML file with all options, and the source of each value in a comment. Secrets are
  /// replaced by a placeholder, which `apply` refuses.
  [[nodiscard]] std::string print() const;

 private:
  [[nodiscard]] std::optional<problem> check_app() const;
  void set_defaults_of_app();

  settings values_;
  /// Maps an option's name to the source of its value.
  std::map<std::string, std::string, std::less<>> places_;
  std::vector<std::string> removed_names_;  // Each has its place in parentheses.
};

}  // namespace gossamer::config
