// What the commands of `gossamer` answer to wrong arguments.
#pragma once

#include <CLI/CLI.hpp>
#include <string>

namespace gossamer::cli {

/// What is wrong, in a few words. CLI11 itself names unknown arguments in the reverse order.
[[nodiscard]] std::string text_of(const CLI::App& command, const CLI::ParseError& error);

/// Prints the help if `error` asks for it, or else what is wrong. Returns the exit code, 0 or 2.
[[nodiscard]] int refuse(const CLI::App& command, const CLI::ParseError& error);

/// Prepares a number for CLI11, which reads one with a leading zero as octal.
[[nodiscard]] std::string without_leading_zeros(std::string text);
/// Does that for all integer options that a command and its subcommands have so far.
void ignore_leading_zeros(CLI::App& command);

/// Turns a duration with a unit into its milliseconds.
[[nodiscard]] CLI::Validator in_milliseconds(bool needs_unit = false);

}  // namespace gossamer::cli
