// Formats the results of load tests for people: as text for the terminal, or as an HTML page with
// plots that needs no other file.
//
// Pure.
#pragma once

#include "gateway/program/bench/capacity.hpp"

#include <string>
#include <vector>

namespace gossamer::bench {

/// Formats a number with about three digits, but keeps all digits before the point: `0.123`,
/// `12.3`, `12,345`.
[[nodiscard]] std::string number_text(double value);
/// Formats a size in powers of 1,000, as `12.3 MB`.
[[nodiscard]] std::string bytes_text(double bytes);

using text_rows = std::vector<std::vector<std::string>>;
[[nodiscard]] std::string title_of(const outcome& results);
[[nodiscard]] std::string verdict_of(const outcome& results);
/// Returns a table of the results, in which each row has a name and a value.
[[nodiscard]] text_rows figures_of(const outcome& results);
/// Returns a row of headings, and then one row for each step of the capacity search.
[[nodiscard]] text_rows steps_of(const capacity_outcome& capacity);
[[nodiscard]] std::string verdict_of(const capacity_outcome& capacity);

[[nodiscard]] std::string progress_line(const sample& latest);
[[nodiscard]] std::string text_report(const outcome& results);
[[nodiscard]] std::string text_report(const capacity_outcome& capacity);
[[nodiscard]] std::string html_report(const outcome& results);
[[nodiscard]] std::string html_report(const capacity_outcome& capacity);

}  // namespace gossamer::bench
