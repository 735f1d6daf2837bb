// Aligns rows of texts in columns, for the output of commands on a terminal. Pure.
#pragma once

#include <string>
#include <vector>

namespace gossamer::control {

/// Returns one line for each row, with two blanks between the columns. All rows must have as many
/// texts as the first row.
[[nodiscard]] std::vector<std::string> lines_of(const std::vector<std::vector<std::string>>& rows);
/// Returns the lines of `lines_of` as one text.
[[nodiscard]] std::string table_of(const std::vector<std::vector<std::string>>& rows);

}  // namespace gossamer::control
