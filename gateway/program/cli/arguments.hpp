// Lets all commands of `gossamer` read numbers and report wrong arguments in the same way, on top
// of the library CLI11.
#pragma once

#include <CLI/CLI.hpp>
#include <string>

namespace gossamer::cli {

/// Returns the error in a few words. CLI11's own text names unknown arguments in reverse order.
[[nodiscard]] std::string text_of(const CLI::App& command, const CLI::ParseError& error);

/// Prints the help if `error` asks for it, or else the error. Returns the exit code, 0 or 2.
[[nodiscard]] int refuse(CLI::App& command, const CLI::ParseError& error);

/// Removes the leading zeros of a number, which CLI11 would otherwise read as octal.
[[nodiscard]] std::string without_leading_zeros(std::string text);
/// Applies `without_leading_zeros` to all integer options that a command and its subcommands have
/// so far.
void ignore_leading_zeros(CLI::App& command);

/// Returns a transform that turns a duration with a unit, such as `30s`, into milliseconds.
[[nodiscard]] CLI::Validator in_milliseconds(bool needs_unit = false);

}  // namespace gossamer::cli
