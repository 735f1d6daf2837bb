// A line plot as SVG, for a page that has `plot_style`.
//
// Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace gossamer::bench {

struct plot {
  struct line {
    std::string name;
    std::vector<std::pair<double, double>> points;  // by ascending x; none is negative
  };
  std::string title;  // with the unit
  std::string x_title;
  std::vector<line> lines;  // up to three
  bool is_logarithmic = false;
  /// A vertical line, and its name.
  std::optional<std::pair<double, std::string>> mark;
};

/// Empty if it has no points.
[[nodiscard]] std::string svg_of(const plot& chart);
[[nodiscard]] std::string_view plot_style();

}  // namespace gossamer::bench
