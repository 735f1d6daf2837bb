// Adapts the argument parser CLI11, so that all commands read numbers and report errors alike.
#include "gateway/program/cli/arguments.hpp"

#include "runtime/base/units.hpp"

#include <cstdio>
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace gossamer::cli {
namespace {

/// From version 2.5 on, CLI11 reflows the description and the footer, which destroys their tables
/// and examples. This formatter keeps their lines.
class verbatim_formatter final : public CLI::Formatter {
 public:
  std::string make_help(const CLI::App* command, std::string name,
                        CLI::AppFormatMode mode) const override {
    const std::string usage = make_usage(command, name);
    if (usage.contains("Usage:")) return Formatter::make_help(command, std::move(name), mode);
    return fmt::format("{}\nUsage: {}\n{}{}{}{}", command->get_description(),
                       usage.substr(1, usage.find('\n', 1) - 1), make_positionals(command),
                       make_groups(command, mode), make_subcommands(command, mode),
                       make_footer(command));
  }
};

}  // namespace

std::string text_of(const CLI::App& command, const CLI::ParseError& error) {
  if (dynamic_cast<const CLI::ExtrasError*>(&error) == nullptr) return error.what();
  return fmt::format("unknown: {}", fmt::join(command.remaining(/*recurse=*/true), " "));
}

int refuse(CLI::App& command, const CLI::ParseError& error) {
  command.formatter(std::make_shared<verbatim_formatter>());
  for (CLI::App* const subcommand : command.get_subcommands())
    subcommand->formatter(command.get_formatter());
  if (error.get_exit_code() == 0) return command.exit(error);
  // The footer says, for example, that a program comes after `--`.
  const auto footer = command.get_footer();
  fmt::print(stderr, "gossamer: {}\nSee {} --help.\n{}{}", text_of(command, error),
             command.get_name(), footer, footer.empty() ? "" : "\n");
  return 2;
}

std::string without_leading_zeros(std::string text) {
  if (text.empty() || text.find_first_not_of("0123456789") != std::string::npos) return text;
  return text.erase(0, std::min(text.find_first_not_of('0'), text.size() - 1));
}

void ignore_leading_zeros(CLI::App& command) {
  for (CLI::Option* const option : command.get_options()) {
    const std::string type = option->get_type_name();
    if (type.starts_with("INT") || type.starts_with("UINT"))
      option->transform(without_leading_zeros);
  }
  for (CLI::App* const subcommand : command.get_subcommands({})) ignore_leading_zeros(*subcommand);
}

CLI::Validator in_milliseconds(bool needs_unit) {
  return {[needs_unit](std::string& text) {
            if (needs_unit && (read_plain_count(text) || !read_milliseconds(text)))
              return std::string("must have a unit, as 30s, 5min, 1h or 7d");
            if (const auto count = read_milliseconds(text)) text = std::to_string(*count);
            return std::string();
          },
          ""};
}

}  // namespace gossamer::cli
