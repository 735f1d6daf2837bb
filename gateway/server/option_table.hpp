// The table of server options: the value, the allowed values and the help text of each. The
// constructor of `server` checks the options with it. The gossamer program also takes its file
// keys, flags and environment variables from it.
//
// Pure.
#pragma once

#include "gossamer/options.hpp"
#include "runtime/base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace gossamer {

struct part_options;

/// Points to the value of an option.
using option_value =
    std::variant<bool*, int*, std::size_t*, milliseconds*, std::string*, std::vector<std::string>*>;

struct allowed_values {
  std::int64_t min = 0;  // range of a number; for a list, `min` is the least number of texts
  std::int64_t max = 0;
  std::string_view words{};  // completes "must be ...": the unit of a number, or the whole phrase
  bool (*accepts)(std::string_view text) = nullptr;  // checks a text, or each one of a list
  bool is_secret = false;                            // never print the value
  bool keeps_blanks = false;                         // see `texts_in`
  /// A list that may be given as one text, and is shown so. Commas do not separate its items.
  bool is_text_or_list = false;
};

struct option {
  std::string name;  // path of the member: `path`, `connection_state_recovery.bytes_max`
  option_value value;
  allowed_values allowed;
  std::string_view help;
  std::string_view at_least{};  // name of an option; this number must not be smaller
};

/// The table for these options. Groups that are off, such as a `cookie` without a value, have no
/// rows.
[[nodiscard]] std::vector<option> all_options(options& settings);

/// Sets the value from texts: one, or any number for a list. False if they are not allowed; the
/// value is then unspecified.
[[nodiscard]] bool set_value(const option& entry, const std::vector<std::string>& texts);
/// True for a duration or a size, whose text may have a unit: `20s`, `64MiB`.
[[nodiscard]] bool takes_unit(const option& entry);
/// The texts in an environment variable, without white space around them unless the option
/// `keeps_blanks`. Commas separate the items of a list; empty items are left out, so an empty text
/// is an empty list. With `is_text_or_list`, line breaks separate them.
[[nodiscard]] std::vector<std::string> texts_in(std::string_view variable, const option& entry);
/// The value is not allowed: `ping_interval = 'x': must be ...`, for an option that is called
/// `name` there. Secrets are not repeated.
[[nodiscard]] std::string wrong_value(std::string_view name, const option& entry,
                                      const std::vector<std::string>& texts);
/// `GOSSAMER_COOKIE_NAME` for `cookie.name` and `cookie_name`.
[[nodiscard]] std::string variable_of(std::string_view name);

/// The number, in milliseconds if it is a time. Empty if the value is not a number.
[[nodiscard]] std::optional<std::int64_t> number_in(const option_value& value);
/// Completes "must be ...": `1 to 64`, `true or false`.
[[nodiscard]] std::string allowed_text(const option& entry);
[[nodiscard]] bool is_allowed(const option& entry);
/// Describes the first value that is not allowed: `lanes: must be 0 to 64`. Empty if all are
/// allowed.
[[nodiscard]] std::optional<std::string> error_in(std::span<const option> entries);
/// Describes values that are allowed one by one, but not together. Without the group `cluster`.
[[nodiscard]] std::optional<std::string> contradiction_in(const options& settings);

/// Copies each option to the parts of a server that have an option of the same name.
void copy_shared_options(const options& settings, part_options& output);

}  // namespace gossamer
