// `gossamer compat-check` looks up a Node project's packages and Socket.IO options in the tables of
// compat_table.cpp, and prints what gossamer supports.
#include "gateway/program/cli/compat_check.hpp"

#include "gateway/program/cli/arguments.hpp"
#include "gateway/program/cli/compat_node.hpp"
#include "gateway/program/cli/compat_table.hpp"
#include "gateway/server/environment.hpp"
#include "gossamer/ascii.hpp"
#include "runtime/base/plain_text.hpp"
#include "runtime/base/small_file.hpp"

#include <boost/json/parse.hpp>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <fmt/format.h>
#include <stdexcept>

namespace gossamer::cli {
namespace {

const compat_row* row_of(std::span<const compat_row> rows, std::string_view name) {
  const auto found = std::ranges::find_if(
      rows, [name](const compat_row& row) { return std::ranges::contains(row.names, name); });
  return found == rows.end() ? nullptr : &*found;
}

comparison as_compared(std::string_view name, const compat_row& row) {
  return {std::string(name), std::string(row.state), std::string(row.explanation)};
}

/// True if the version in package.json, such as `^5.4.0`, is older than the row allows.
bool is_too_old(const boost::json::value& version, const compat_row& row) {
  if (row.major_version_min == 0 || !version.is_string()) return false;
  const std::string_view range = version.get_string();
  const auto digits = range.find_first_of("0123456789");
  if (digits == std::string_view::npos) return false;
  int major_version = 0;
  const auto parsed = std::from_chars(range.begin() + digits, range.end(), major_version);
  return parsed.ec == std::errc() && major_version < row.major_version_min;
}

boost::json::object read_object(const std::string& path) {
  const auto text = read_whole_file(path);
  if (!text) throw std::invalid_argument(path + ": cannot be read");
  const auto plain = plain_text(*text, path);
  if (!plain) throw std::invalid_argument(path + ": " + plain.error());
  boost::system::error_code error;
  boost::json::parse_options as_in_javascript;
  as_in_javascript.allow_comments = as_in_javascript.allow_trailing_commas = true;
  const auto document = boost::json::parse(*plain, error, {}, as_in_javascript);
  if (error || !document.is_object()) throw std::invalid_argument(path + ": is no JSON object");
  return document.get_object();
}

/// The advice goes to the standard error, because scripts read the table from the standard output.
void print_advice(const node_project& project) {
  const auto advice = advise_on_node_package(project);
  if (advice.empty()) return;
  fmt::print(stderr,
             "{}\nThe table and the exit code apply only if you replace the Node.js server:\n",
             advice);
}

/// Returns the exit code.
int print_only_advice(const node_project& project) {
  const auto advice = advise_on_node_package(project);
  fmt::print("{}", advice.empty() ? "no Socket.IO server was found\n" : advice);
  return needs_change_for_node_package(project) ? 1 : 0;
}

}  // namespace

std::vector<comparison> compare_packages(const boost::json::object& package) {
  std::vector<comparison> comparisons;
  for (const auto* const group : {"dependencies", "devDependencies"}) {
    const auto* const packages = package.if_contains(group);
    if (packages == nullptr || !packages->is_object()) continue;
    for (const auto& [name, version] : packages->get_object()) {
      if (const auto* const row = row_of(package_rows(), name)) {
        comparisons.push_back(as_compared(name, *row));
        if (is_too_old(version, *row)) comparisons.back().state = "missing";
      } else if (std::string_view(name).contains("socket.io")) {
        comparisons.push_back({std::string(name), "unknown", "this page does not know it"});
      }
    }
  }
  return comparisons;
}

std::vector<comparison> compare_options(const boost::json::object& options) {
  std::vector<comparison> comparisons;
  const auto compare = [&](std::string_view name) {
    const auto* const row = row_of(option_rows(), name);
    comparisons.push_back(row != nullptr ? as_compared(name, *row)
                                         : comparison{std::string(name), "unknown",
                                                      "Socket.IO 4.8 has no such option"});
  };
  for (const auto& [name, value] : options) {
    compare(name);
    if (name != "connectionStateRecovery" || !value.is_object()) continue;
    for (const auto& inner : value.get_object()) compare(inner.key());
  }
  return comparisons;
}

std::optional<comparison> compare_redis_parser(const boost::json::object& options,
                                               std::string_view redis_parser) {
  const auto* const adapter = options.if_contains("adapter");
  if (adapter == nullptr || !adapter->is_object()) return std::nullopt;
  const auto* const parser = adapter->get_object().if_contains("parser");
  const auto name = parser == nullptr     ? "msgpack"
                    : parser->is_string() ? lower_case(parser->get_string())
                                          : "";
  // The names msgpack and notepack.io mean the same format.
  const bool is_msgpack = name.contains("pack");
  if (!is_msgpack && name != "json") {
    return comparison{"adapter.parser", "unknown",
                      "gossamer reads and writes only msgpack and JSON"};
  }
  const auto* const needed = is_msgpack ? "msgpack" : "json";
  if (redis_parser == needed)
    return comparison{"adapter.parser", "same", fmt::format("`redis_parser` is {}", needed)};
  return comparison{
      "adapter.parser", "mismatch",
      fmt::format(
          "set `redis_parser` to {}, or gossamer's first broadcast crashes the Node.js servers",
          needed)};
}

std::optional<int> run_compat_check(int argc, char** argv) {
  if (argc < 2 || std::string_view(argv[1]) != "compat-check") return std::nullopt;
  CLI::App app(
      "Says whether a Node.js project runs unchanged, and what differs or is missing here.",
      "gossamer compat-check");
  std::vector<std::string> files;
  app.add_option("files", files, "package.json, and the options of `new Server(...)` as JSON")
      ->required()
      ->expected(1, 2);
  std::string parser(
      lower_case(stripped(detail::environment_value("GOSSAMER_REDIS_PARSER").value_or("msgpack"))));
  app.add_option("--redis-parser", parser,
                 "of your gossamer servers, to compare with `adapter.parser` in the options")
      ->transform(CLI::IsMember({"msgpack", "json"}, CLI::ignore_case));
  try {
    app.parse(argc - 1, argv + 1);
  } catch (const CLI::ParseError& error) {
    return refuse(app, error);
  }
  std::vector<comparison> comparisons;
  node_project project;
  for (const auto& file : files) {
    const auto content = read_object(file);
    const bool is_package = content.contains("dependencies") ||
                            content.contains("devDependencies") || content.contains("version");
    for (auto& entry : is_package ? compare_packages(content) : compare_options(content)) {
      comparisons.push_back(std::move(entry));
    }
    if (auto entry = compare_redis_parser(content, parser))
      comparisons.push_back(std::move(*entry));
    if (is_package) {
      project.package = content;
      project.folder = std::filesystem::absolute(file).parent_path();
    } else {
      project.options = content;
    }
  }
  if (uses_node_package(project)) return print_only_advice(project);
  print_advice(project);
  std::size_t widest = 0;
  for (const auto& entry : comparisons) widest = std::max(widest, entry.name.size());
  bool is_complete = true;
  for (const auto& entry : comparisons) {
    is_complete = is_complete && entry.state != "missing" && entry.state != "unknown" &&
                  entry.state != "mismatch";
    fmt::print("{:8} {:{}} {}\n", entry.state, entry.name, widest, entry.explanation);
  }
  if (comparisons.empty()) fmt::print("nothing of Socket.IO was found\n");
  return is_complete ? 0 : 1;
}

}  // namespace gossamer::cli
