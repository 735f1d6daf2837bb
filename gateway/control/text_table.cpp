#include "gateway/control/text_table.hpp"

#include <algorithm>
#include <fmt/format.h>

namespace gossamer::control {

std::vector<std::string> lines_of(const std::vector<std::vector<std::string>>& rows) {
  std::vector<std::string> lines;
  if (rows.empty()) return lines;
  std::vector<std::size_t> widths(rows.front().size());
  for (const auto& row : rows) {
    for (std::size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], row[i].size());
  }
  for (const auto& row : rows) {
    std::string line;
    for (std::size_t i = 0; i < row.size(); ++i) line += fmt::format("{:<{}}  ", row[i], widths[i]);
    lines.push_back(line.substr(0, line.find_last_not_of(' ') + 1));
  }
  return lines;
}

std::string table_of(const std::vector<std::vector<std::string>>& rows) {
  std::string text;
  for (const auto& line : lines_of(rows)) text += line + "\n";
  return text;
}

}  // namespace gossamer::control
