// Builds the server's configuration from its TOML file, its environment and its flags, in that
// order. The relocatable archive is the release that runs from any folder without an installation.
#include "gateway/program/cli/command_line.hpp"

#include "gateway/program/cli/arguments.hpp"
#include "gateway/program/cli/help.hpp"
#include "gateway/program/config/option_topics.hpp"
#include "gateway/server/environment.hpp"
#include "runtime/base/plain_text.hpp"
#include "runtime/base/small_file.hpp"
#include "runtime/sync/line_output.hpp"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fmt/format.h>
#include <unistd.h>
#include <utility>

namespace gossamer::cli {
namespace {

// Returns the arguments in reverse order, as CLI11 wants them. CLI11 would take the argument after
// `--name=` as the value, so an empty value becomes an argument of its own.
std::vector<std::string> arguments_of(std::span<const std::string> input) {
  std::vector<std::string> arguments;
  for (std::size_t i = 0; i < input.size(); ++i) {
    std::string argument = input[i];
    // `--cookie` is a flag, but the cookie's name may follow it.
    if (argument == "--cookie" && i + 1 < input.size() && !input[i + 1].starts_with('-'))
      argument.append("=").append(input[++i]);
    if (argument == "--cookie=") argument += "false";
    const bool is_empty = argument.starts_with("--") && argument.find('=') == argument.size() - 1;
    if (is_empty) argument.pop_back();
    arguments.push_back(std::move(argument));
    if (is_empty) arguments.emplace_back();
  }
  std::reverse(arguments.begin(), arguments.end());
  return arguments;
}

std::string flags_of(std::string_view name) {
  const auto alias = config::alias_of(name);
  return config::flag_of(name) + (alias.empty() ? "" : "," + config::flag_of(alias));
}

CLI::Option* add_table_flag(CLI::App& app, const option& entry) {
  const auto names = flags_of(entry.name);
  const auto help = fmt::format("{} ({}; default: {})", entry.help, allowed_text(entry),
                                config::toml_text(entry.value));
  if (std::holds_alternative<bool*>(entry.value)) return app.add_flag(names, help);
  auto* const flag = app.add_option(names, [](const auto&) { return true; }, help);
  flag->type_name(takes_unit(entry) ? "NUMBER[UNIT]" : number_in(entry.value) ? "NUMBER" : "TEXT");
  if (std::holds_alternative<std::vector<std::string>*>(entry.value)) {
    flag->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
    if (!entry.allowed.is_text_or_list) flag->delimiter(',');
  }
  return flag;
}

// CLI11 lists groups and flags in the order in which they were added. `--help` and flags that are
// added later join the first topic.
void add_table_flags(CLI::App& app) {
  const auto topics = config::options_by_topic();
  const std::string common(topics.front().title);
  app.get_help_ptr()->group(common);
  app.option_defaults()->group(common);
  for (const auto& topic : topics) {
    for (const auto* const entry : topic.options) {
      add_table_flag(app, *entry)->group(std::string(topic.title));
    }
  }
  // All removed options were switches. An empty group hides a flag from --help.
  for (const auto name : config::removed_options) app.add_flag(flags_of(name))->group("");
}

std::vector<config::given_value> values_of(const CLI::App& app) {
  std::vector<config::given_value> values;
  for (const auto& option : config::known_options()) {
    const auto* const flag = app.get_option(config::flag_of(option.name));
    if (flag->count() == 0) continue;
    auto texts = flag->results();
    // As in the environment, an empty text is an empty list.
    if (std::holds_alternative<std::vector<std::string>*>(option.value)) std::erase(texts, "");
    values.push_back({option.name, std::move(texts), config::flag_of(option.name)});
  }
  for (const auto name : config::removed_options) {
    const auto flag = config::flag_of(name);
    if (app.count(flag) != 0) values.push_back({std::string(name), {}, flag});
  }
  return values;
}

// Returns "Did you mean ...?" for the first unknown argument that resembles a known one, or an
// empty text.
std::string hint_for(const std::vector<std::string>& arguments) {
  if (!arguments.empty() && !arguments.front().starts_with('-'))
    return command_hint(arguments.front());
  for (const auto& argument : arguments) {
    if (!argument.starts_with("--")) continue;
    std::string name = argument.substr(2, argument.find('=') - 2);
    std::replace(name.begin(), name.end(), '-', '_');
    const auto suggestions = config::near_options(name);
    if (!suggestions.empty())
      return fmt::format("Did you mean {}?\n", config::flag_of(suggestions.front()));
  }
  return {};
}

std::vector<std::string> variables() {
  std::vector<std::string> names;
  for (char** variable = environ; variable != nullptr && *variable != nullptr; ++variable) {
    const std::string_view text(*variable);
    const auto name = text.substr(0, text.find('='));
    const auto value = text.substr(std::min(name.size() + 1, text.size()));
    if (!detail::is_service_variable(name, value)) names.emplace_back(name);
  }
  return names;
}

// A near miss of a known variable is an error; an unrelated GOSSAMER_ variable gets a warning.
std::optional<config::problem> check_variables() {
  const auto unknown_names = config::check_unknown_variables(variables());
  if (const auto* problem = std::get_if<config::problem>(&unknown_names)) return *problem;
  for (const auto& name : *std::get_if<std::vector<std::string>>(&unknown_names)) {
    line_output::standard_error().try_write(
        fmt::format("gossamer: {} is no option of this program; ignored\n", name));
  }
  return std::nullopt;
}

config::checked<std::vector<config::given_value>> load(const std::string& file) {
  const auto text = read_whole_file(file);
  if (text) return config::read_file(*text, file);
  const bool is_folder = text.error() == boost::system::errc::is_a_directory;
  return config::problem{fmt::format("{}: cannot be read: {}", file,
                                     is_folder ? "it is a folder" : text.error().message())};
}

// Returns the relocatable archive's own web folders as values for the options that nobody has set.
// Only the archive has the file `relocatable`, so an installed program serves no files unless it is
// told to.
std::vector<config::given_value> archive_defaults(const config::effective_settings& config) {
  std::error_code error;
  const auto program = std::filesystem::read_symlink("/proc/self/exe", error);
  const auto files = program.parent_path().parent_path() / "share/gossamer";
  if (error || !std::filesystem::exists(files / "relocatable", error)) return {};
  std::vector<config::given_value> values;
  const auto offer = [&](const char* name, const char* folder) {
    if (!config.is_given(name) && std::filesystem::is_directory(files / folder, error))
      values.push_back({name, {(files / folder).string()}, "the archive"});
  };
  offer("client_dir", "client");
  if (config.values().app == "chat") offer("web_dir", "web");
  return values;
}

std::optional<config::problem> collect(config::effective_settings& config, const std::string& file,
                                       const CLI::App& flags, bool for_nodes) {
  if (!file.empty()) {
    const auto loaded = load(file);
    if (const auto* problem = std::get_if<config::problem>(&loaded)) return *problem;
    if (auto problem = config.apply(*std::get_if<std::vector<config::given_value>>(&loaded)))
      return problem;
  }
  if (auto problem = for_nodes ? std::nullopt : check_variables()) return problem;
  if (auto problem = config.apply(config::read_environment(detail::environment_value)))
    return problem;
  if (auto problem = config.apply(values_of(flags))) return problem;
  if (for_nodes) return std::nullopt;
  if (auto problem = config.apply(archive_defaults(config))) return problem;
  return config.check();
}

}  // namespace

command_line read_command_line(std::span<const std::string> arguments, bool for_nodes) {
  command_line line;
  CLI::App app(help_introduction(), "gossamer");
  add_table_flags(app);
  line.file = stripped(detail::environment_value("GOSSAMER_CONFIG").value_or(""));
  app.add_option("--config", line.file, std::string(config_flag_help));
  app.add_flag("--print-config", line.print_config, std::string(print_config_flag_help));
  bool print_man_page = false;
  app.add_flag("--print-man-page", print_man_page, std::string(print_man_page_flag_help));
  app.set_version_flag("--version", "gossamer " GOSSAMER_VERSION, std::string(version_flag_help));
  try {
    app.parse(arguments_of(arguments));
  } catch (const CLI::Success& help_or_version) {
    line.exit_code = refuse(app, help_or_version);
    return line;
  } catch (const CLI::ParseError& error) {
    fmt::print(stderr, "gossamer: {}\n{}See gossamer --help for the options.\n",
               text_of(app, error), hint_for(app.remaining()));
    line.exit_code = 2;
    return line;
  }
  // The build prints the man page, so that must not depend on the environment or on a file.
  if (print_man_page) {
    fmt::print("{}", man_page(GOSSAMER_VERSION));
    line.exit_code = std::fflush(stdout) == 0 ? 0 : 1;
    return line;
  }
  if (const auto problem = collect(line.config, line.file, app, for_nodes)) {
    fmt::print(stderr, "gossamer: {}\n", problem->text);
    line.exit_code = 2;
  }
  return line;
}

}  // namespace gossamer::cli
