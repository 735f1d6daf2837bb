#include "gateway/program/cli/arguments.hpp"

#include "runtime/base/units.hpp"

#include <cstdio>
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace gossamer::cli {

std::string text_of(const CLI::App& command, const CLI::ParseError& wrong) {
  if (dynamic_cast<const CLI::ExtrasError*>(&wrong) == nullptr) return wrong.what();
  return fmt::format("unknown: {}", fmt::join(command.remaining(true), " "));
}

int refuse(const CLI::App& command, const CLI::ParseError& wrong) {
  if (wrong.get_exit_code() == 0) return command.exit(wrong);
  // The footer says, for example, that a program comes after `--`.
  const auto footer = command.get_footer();
  fmt::print(stderr, "gossamer: {}\nSee {} --help.\n{}{}", text_of(command, wrong),
             command.get_name(), footer, footer.empty() ? "" : "\n");
  return 2;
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
