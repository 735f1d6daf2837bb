// The texts that describe the program: the start of `gossamer --help`, and the man page.
//
// Pure.
#pragma once

#include <string>
#include <string_view>

namespace gossamer::cli {

/// The descriptions of the flags that are not in the option table.
inline constexpr std::string_view config_flag_help = "a TOML file with options";
inline constexpr std::string_view print_config_flag_help =
    "print the values in effect and their sources, then exit";
inline constexpr std::string_view print_man_page_flag_help =
    "print the man page as roff, then exit";
inline constexpr std::string_view version_flag_help = "print the version, then exit";

/// Returns what `gossamer --help` prints above the options: how to give them, and the commands.
[[nodiscard]] std::string help_introduction();

/// Returns a line that suggests a command for an unknown first argument, or an empty text.
[[nodiscard]] std::string command_hint(std::string_view argument);

/// Returns the roff source of gossamer(1). It has no date and nothing of this machine, so that
/// builds are reproducible.
[[nodiscard]] std::string man_page(std::string_view version);

/// Makes roff print `text` literally, also at the start of a line or inside a quoted argument.
[[nodiscard]] std::string roff_escaped(std::string_view text);

}  // namespace gossamer::cli
