// Tables for people on a terminal. Pure.
#pragma once

#include <string>
#include <vector>

namespace gossamer::control {

/// One line for each row, with two blanks between the columns. All rows have as many texts as the
/// first.
[[nodiscard]] std::vector<std::string> lines_of(const std::vector<std::vector<std::string>>& rows);
/// The same as one text.
[[nodiscard]] std::string table_of(const std::vector<std::vector<std::string>>& rows);

}  // namespace gossamer::control
