// Results for people: text for the terminal, and a page with plots that needs no other file.
//
// Pure.
#pragma once

#include "gateway/program/bench/capacity.hpp"

#include <string>
#include <vector>

namespace gossamer::bench {

/// Three significant digits, and all of a whole number: `0.0123`, `12,345`.
[[nodiscard]] std::string number_text(double value);
/// `12.3 MB`, in powers of 1,000.
[[nodiscard]] std::string bytes_text(double bytes);

using text_rows = std::vector<std::vector<std::string>>;
[[nodiscard]] std::string title_of(const outcome& results);
[[nodiscard]] std::string verdict_of(const outcome& results);
/// Each a name and a value.
[[nodiscard]] text_rows figures_of(const outcome& results);
/// The first row has the headings.
[[nodiscard]] text_rows steps_of(const capacity_outcome& capacity);
[[nodiscard]] std::string verdict_of(const capacity_outcome& capacity);

[[nodiscard]] std::string progress_line(const sample& latest);
[[nodiscard]] std::string text_report(const outcome& results);
[[nodiscard]] std::string text_report(const capacity_outcome& capacity);
[[nodiscard]] std::string html_report(const outcome& results);
[[nodiscard]] std::string html_report(const capacity_outcome& capacity);

}  // namespace gossamer::bench
