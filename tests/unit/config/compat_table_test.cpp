// The tables of `gossamer compat-check` say the same as the manual.
#include "gateway/program/cli/compat_table.hpp"

#include <gtest/gtest.h>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <fstream>
#include <sstream>
#include <string>

namespace gossamer::cli {
namespace {

std::vector<std::string> split_at(const std::string& text, char separator) {
  std::vector<std::string> parts;
  std::istringstream in(text);
  for (std::string part; std::getline(in, part, separator);) {
    part.erase(part.find_last_not_of(' ') + 1);
    parts.push_back(part.erase(0, part.find_first_not_of(' ')));
  }
  return parts;
}

/// One line for each row of the first table after `start` that names something in backticks.
std::string rows_of_page(const std::string& page, std::string_view start, std::size_t state_column,
                         const std::vector<std::size_t>& here_columns) {
  std::ifstream in(GOSSAMER_SOURCE_DIR "/docs/" + page);
  std::string line;
  while (std::getline(in, line) && !line.starts_with(start)) continue;
  while (std::getline(in, line) && !line.starts_with('|')) continue;
  std::string rows;
  while (std::getline(in, line) && line.starts_with('|')) {
    const auto cells = split_at(line.substr(1), '|');
    const auto pieces = split_at(cells.at(0), '`');
    std::vector<std::string> names;
    for (std::size_t i = 1; i < pieces.size(); i += 2) names.push_back(pieces[i]);
    if (names.empty()) continue;
    std::vector<std::string> here;
    for (const auto column : here_columns) {
      if (!cells.at(column).empty() && cells[column] != "-") here.push_back(cells[column]);
    }
    // A project does not need an option that the manual calls `out`, so it is not missing.
    const std::string state = cells.at(state_column) == "out" ? "differs" : cells[state_column];
    rows += fmt::format("{} | {} | {}\n", fmt::join(names, " "), state, fmt::join(here, ": "));
  }
  return rows;
}

std::string rows_of_table(std::span<const compat_row> table) {
  std::string rows;
  for (const auto& row : table) {
    rows += fmt::format("{} | {} | {}\n", fmt::join(row.names, " "), row.state, row.explanation);
  }
  return rows;
}

TEST(CompatTable, HasThePackagesOfTheMigrationGuide) {
  EXPECT_EQ(rows_of_table(package_rows()),
            rows_of_page("migrating-from-node.md", "| Package |", 1, {2}));
}

TEST(CompatTable, HasTheOptionsOfTheParityPage) {
  EXPECT_EQ(rows_of_table(option_rows()),
            rows_of_page("reference/parity.md", "## Options", 2, {1, 3}));
}

TEST(CompatTable, EnforcesTheReleasesThatItsNotesName) {
  for (const auto& row : package_rows()) {
    const auto at = row.explanation.find("release ");
    const int named =
        at == std::string_view::npos ? 0 : std::stoi(std::string(row.explanation.substr(at + 8)));
    EXPECT_EQ(row.major_version_min, named) << row.explanation;
  }
}

}  // namespace
}  // namespace gossamer::cli
