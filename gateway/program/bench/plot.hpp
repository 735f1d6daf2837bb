// Draws a line plot as SVG, for the HTML report of a load test. The page needs the CSS of
// `plot_style`.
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
    /// The points in ascending order of x. No coordinate is negative.
    std::vector<std::pair<double, double>> points;
  };
  std::string title;  // The title includes the unit of the y axis.
  std::string x_title;
  std::vector<line> lines;  // The style has colours for three lines.
  bool is_logarithmic = false;
  /// The x and the label of a vertical line.
  std::optional<std::pair<double, std::string>> mark;
};

/// Returns the `svg` element, or an empty text if the plot has no points.
[[nodiscard]] std::string svg_of(const plot& chart);
[[nodiscard]] std::string_view plot_style();

}  // namespace gossamer::bench
