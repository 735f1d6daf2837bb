// Draws the SVG line plots of a load test's HTML report.
#include "gateway/program/bench/plot.hpp"

#include "gossamer/http/error.hpp"

#include <algorithm>
#include <cmath>
#include <fmt/format.h>

namespace gossamer::bench {
namespace {

constexpr double left_edge = 56;
constexpr double right_edge = 464;
constexpr double top_edge = 44;
constexpr double bottom_edge = 224;
constexpr std::size_t dots_max = 60;

/// An axis whose ticks are round numbers that cover the values.
class plot_axis {
 public:
  plot_axis(double minimum, double maximum, bool is_logarithmic) : is_logarithmic_(is_logarithmic) {
    if (is_logarithmic) {
      const auto first = static_cast<int>(std::floor(std::log10(std::max(minimum, 1e-3))));
      for (int i = first; ticks_.size() < 2 || ticks_.back() < maximum; ++i) {
        ticks_.push_back(std::pow(10, i));
      }
      return;
    }
    const double rough = maximum > 1e-6 ? maximum / 5 : 0.2;
    const double power = std::pow(10, std::floor(std::log10(rough)));
    const double step = power * (rough > 5 * power   ? 10
                                 : rough > 2 * power ? 5
                                 : rough > power     ? 2
                                                     : 1);
    for (int i = 0; i < 2 || ticks_.back() < maximum; ++i) ticks_.push_back(i * step);
  }

  [[nodiscard]] const std::vector<double>& ticks() const { return ticks_; }
  /// Returns the pixel position of a value, on an axis that is drawn between `from` and `to`.
  [[nodiscard]] double place(double value, double from, double to) const {
    const double bounded = std::max(value, ticks_.front());
    const double share = is_logarithmic_ ? std::log(bounded / ticks_.front()) /
                                               std::log(ticks_.back() / ticks_.front())
                                         : bounded / ticks_.back();
    return from + share * (to - from);
  }

 private:
  bool is_logarithmic_;
  std::vector<double> ticks_;
};

std::string tick_text(double value) {
  if (value >= 1e6) return fmt::format("{:g}M", value / 1e6);
  return value >= 1e4 ? fmt::format("{:g}k", value / 1e3) : fmt::format("{:g}", value);
}

std::string label(double x, double y, std::string_view kind, std::string_view text) {
  return fmt::format(R"(<text x="{:.1f}" y="{:.1f}" class="{}">{}</text>)", x, y, kind,
                     http::html_escaped(text));
}

std::string frame_of(const plot& chart, const plot_axis& x_axis, const plot_axis& y_axis) {
  std::string svg = label(8, 18, "title", chart.title) +
                    label((left_edge + right_edge) / 2, 260, "middle", chart.x_title);
  for (const double tick : y_axis.ticks()) {
    const double y = y_axis.place(tick, bottom_edge, top_edge);
    svg += fmt::format(R"(<path class="grid" d="M{} {:.1f}H{}"/>)", left_edge, y, right_edge);
    svg += label(left_edge - 6, y + 4, "end", tick_text(tick));
  }
  for (const double tick : x_axis.ticks()) {
    svg += label(x_axis.place(tick, left_edge, right_edge), bottom_edge + 17, "middle",
                 tick_text(tick));
  }
  if (!chart.mark) return svg;
  const double x = x_axis.place(chart.mark->first, left_edge, right_edge);
  return svg + fmt::format(R"(<path class="mark" d="M{:.1f} {}V{}"/>)", x, top_edge, bottom_edge) +
         label(std::min(x, right_edge - 20), top_edge - 5, "middle", chart.mark->second);
}

}  // namespace

std::string svg_of(const plot& chart) {
  double x_max = 0;
  double y_max = 0;
  double y_min = HUGE_VAL;
  for (const auto& line : chart.lines) {
    for (const auto& [x, y] : line.points) {
      x_max = std::max(x_max, x);
      y_max = std::max(y_max, y);
      y_min = std::min(y_min, y);
    }
  }
  if (y_min > y_max) return {};
  const plot_axis x_axis(0, x_max, /*is_logarithmic=*/false);
  const plot_axis y_axis(y_min, y_max, chart.is_logarithmic);
  std::string svg = fmt::format(R"(<svg viewBox="0 0 480 270" role="img"><title>{}</title>{})",
                                http::html_escaped(chart.title), frame_of(chart, x_axis, y_axis));
  std::string legend;
  for (std::size_t i = 0; i < chart.lines.size(); ++i) {
    const auto& line = chart.lines[i];
    std::string points;
    svg += fmt::format(R"(<g class="line{}">)", i);
    for (const auto& [x, y] : line.points) {
      const double pixel_x = x_axis.place(x, left_edge, right_edge);
      const double pixel_y = y_axis.place(y, bottom_edge, top_edge);
      points += fmt::format("{:.1f},{:.1f} ", pixel_x, pixel_y);
      if (line.points.size() > dots_max) continue;
      svg += fmt::format(
          R"(<circle cx="{:.1f}" cy="{:.1f}" r="3"><title>{:g}: {:.4g}</title></circle>)", pixel_x,
          pixel_y, x, y);
    }
    svg += fmt::format(R"(<polyline points="{}"/></g>)", points);
    if (line.points.empty() || chart.lines.size() == 1) continue;
    legend += fmt::format(R"(<tspan dx="10" class="line{}">&#9679; {}</tspan>)", i,
                          http::html_escaped(line.name));
  }
  return svg +
         fmt::format(R"(<text x="{}" y="18" class="end">{}</text></svg>)", right_edge, legend);
}

std::string_view plot_style() {
  return R"(svg text { font-size: 12px; fill: currentColor; }
svg .title { font-size: 14px; font-weight: 600; }
svg .middle { text-anchor: middle; }
svg .end { text-anchor: end; }
svg .grid { stroke: #8884; }
svg .mark { stroke: #888; stroke-dasharray: 4 3; }
svg polyline { fill: none; stroke-width: 2; }
svg tspan { stroke-width: 0; }
svg .line0 { fill: #2a7de1; stroke: #2a7de1; }
svg .line1 { fill: #d9730d; stroke: #d9730d; }
svg .line2 { fill: #1a9a6c; stroke: #1a9a6c; }
)";
}

}  // namespace gossamer::bench
