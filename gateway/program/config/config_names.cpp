// Suggests options for misspelt names.
#include "gateway/program/config/config.hpp"
#include "gossamer/ascii.hpp"
#include "runtime/base/timeouts.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <numeric>
#include <utility>

namespace gossamer::config {
namespace {

constexpr std::string_view prefix = "GOSSAMER_";
constexpr std::size_t name_length_max = 100;  // longer names are not compared with options
constexpr std::size_t near_count_max = 3;

// How many letters to insert, drop, replace or swap with a neighbour, to turn one into the other.
std::size_t distance(std::string_view from, std::string_view to) {
  std::vector<std::size_t> before;
  std::vector<std::size_t> last;
  std::vector<std::size_t> row(to.size() + 1);
  std::iota(row.begin(), row.end(), std::size_t{0});
  for (std::size_t i = 1; i <= from.size(); ++i) {
    before = std::exchange(last, row);
    row[0] = i;
    for (std::size_t j = 1; j <= to.size(); ++j) {
      const bool same = from[i - 1] == to[j - 1];
      row[j] = std::min({last[j] + 1, row[j - 1] + 1, last[j - 1] + (same ? 0 : 1)});
      const bool swapped = i > 1 && j > 1 && from[i - 1] == to[j - 2] && from[i - 2] == to[j - 1];
      if (swapped) row[j] = std::min(row[j], before[j - 2] + 1);
    }
  }
  return row.back();
}

bool is_known(std::string_view variable) {
  const auto all = known_options();
  return variable == "GOSSAMER_CONFIG" || variable == timeouts::factor_variable ||
         std::any_of(all.begin(), all.end(), [&](const option& one) {
           const auto alias = alias_of(one.name);
           return variable_of(one.name) == variable ||
                  (!alias.empty() && variable_of(alias) == variable);
         });
}

}  // namespace

std::vector<std::string_view> near_options(std::string_view name) {
  if (name.size() > name_length_max) return {};
  const std::size_t most = std::clamp<std::size_t>(name.size() / 3, 1, 3);
  std::vector<std::pair<std::size_t, std::string_view>> found;
  for (const auto& one : known_options()) {
    const auto letters = distance(name, one.name);
    if (letters <= most) found.emplace_back(letters, one.name);
  }
  std::stable_sort(found.begin(), found.end(),
                   [](const auto& a, const auto& b) { return a.first < b.first; });
  std::vector<std::string_view> names;
  for (const auto& one : found) {
    if (names.size() < near_count_max) names.push_back(one.second);
  }
  return names;
}

checked<std::vector<std::string>> strangers(std::span<const std::string> variables) {
  std::vector<std::string> others;
  for (const auto& variable : variables) {
    if (!variable.starts_with(prefix) || is_known(variable)) continue;
    std::string meant;
    for (const auto& name : near_options(lower_case(variable.substr(prefix.size())))) {
      meant += fmt::format("{}{}", meant.empty() ? "" : " or ", variable_of(name));
    }
    if (!meant.empty()) {
      return problem{fmt::format("{}: unknown variable; did you mean {}?", variable, meant)};
    }
    others.push_back(variable);
  }
  return others;
}

std::vector<address> addresses(const settings& of) {
  if (of.listen.empty()) return {{of.host, static_cast<std::uint16_t>(of.port)}};
  std::vector<address> all;
  for (const auto& text : of.listen) {
    if (auto one = read_address(text)) all.push_back(std::move(*one));
  }
  return all;
}

}  // namespace gossamer::config
