// Writes the page of `gossamer bench --report`: a verdict, a table and plots, in one HTML file.
#include "gateway/program/bench/plot.hpp"
#include "gateway/program/bench/report.hpp"
#include "gossamer/http/error.hpp"

#include <algorithm>
#include <fmt/format.h>

namespace gossamer::bench {
namespace {

constexpr std::string_view page_style = R"(:root { color-scheme: light dark; }
body { font: 15px/1.5 system-ui, sans-serif; max-width: 1000px; margin: 2em auto; padding: 0 1em; }
h1 { font-size: 1.4em; overflow-wrap: anywhere; }
.verdict { font-weight: 600; padding: .5em 1em; border-left: 4px solid #1a9a6c; background: #8881; }
.failed { border-color: #d33; }
.table { overflow-x: auto; }
table { border-collapse: collapse; width: 100%; font-variant-numeric: tabular-nums; }
td, th { text-align: left; padding: .25em .75em .25em 0; border-bottom: 1px solid #8883; white-space: pre-wrap; }
.plots { display: grid; grid-template-columns: repeat(auto-fill, minmax(min(400px, 100%), 1fr)); gap: 1.5em; margin-top: 2em; }
)";

struct page {
  std::string title;
  std::string verdict;
  bool has_failed = false;
  std::vector<std::string> notes;
  text_rows rows;
  bool has_headings = false;
  std::vector<plot> plots;
};

std::string html_of(const page& content) {
  auto html = fmt::format(
      "<!doctype html>\n<html lang=\"en\">\n<meta charset=\"utf-8\">\n"
      "<meta name=\"viewport\" content=\"width=device-width\">\n<title>{0}</title>\n"
      "<style>\n{1}{2}</style>\n<h1>{0}</h1>\n<p class=\"verdict{3}\">{4}</p>\n",
      http::html_escaped(content.title), page_style, plot_style(),
      content.has_failed ? " failed" : "", http::html_escaped(content.verdict));
  for (const auto& note : content.notes)
    html += fmt::format("<p>Note: {}.</p>\n", http::html_escaped(note));
  html += "<div class=\"table\"><table>\n";
  for (const auto& row : content.rows) {
    html += "<tr>";
    for (const auto& cell : row) {
      const bool is_heading =
          content.has_headings ? &row == content.rows.data() : &cell == row.data();
      html += fmt::format("<{0}>{1}</{0}>", is_heading ? "th" : "td", http::html_escaped(cell));
    }
    html += "</tr>\n";
  }
  html += "</table></div>\n<div class=\"plots\">\n";
  for (const plot& chart : content.plots) html += svg_of(chart) + "\n";
  return html + "</div>\n</html>\n";
}

/// Returns one plot for each quantity. The x of a point is its `at_seconds`, which holds the load
/// in a capacity report. `layout` gives the title of the x axis, and the mark.
std::vector<plot> plots_of(const std::vector<sample>& points, const std::string& unit,
                           const plot& layout) {
  const auto line = [&points](std::string name, auto value, double scale = 1) {
    plot::line series{std::move(name), {}};
    for (const sample& point : points) {
      const std::optional<double> y = std::invoke(value, point);
      if (y) series.points.emplace_back(point.at_seconds, std::max(0.0, *y * scale));
    }
    return series;
  };
  const auto latency = [](double sample::* field) {
    return [field](const sample& point) {
      return point.*field > 0 ? std::optional(point.*field) : std::nullopt;
    };
  };
  std::vector<plot> plots;
  const auto add = [&plots, &layout](std::string title, std::vector<plot::line> lines) {
    plots.push_back(
        {std::move(title), layout.x_title, std::move(lines), plots.empty(), layout.mark});
  };
  add("Latency, ms",
      {line("p50", latency(&sample::p50_ms)), line("p99", latency(&sample::p99_ms))});
  add(fmt::format("Rate per second ({})", unit), {line("", &sample::per_second)});
  add("CPU, cores", {line("server", &sample::server_cores),
                     line("busiest generator thread", &sample::generator_busy)});
  add("Network, MB/s", {line("from the server", &sample::bytes_in_per_second, 1e-6),
                        line("to it", &sample::bytes_out_per_second, 1e-6)});
  add("Server memory, MB", {line("", &sample::server_resident_bytes, 1e-6)});
  if (layout.x_title == "seconds") {
    add("Clients",
        {line("", [](const sample& point) { return static_cast<double>(point.clients); })});
  }
  return plots;
}

}  // namespace

std::string html_report(const outcome& results) {
  plot layout;
  layout.x_title = "seconds";
  const auto first = std::ranges::find(results.samples, "measuring", &sample::phase);
  if (first != results.samples.end() && first != results.samples.begin()) {
    layout.mark.emplace(std::prev(first)->at_seconds, "measured from here");
  }
  return html_of({title_of(results), verdict_of(results), !results.failures.empty(), results.notes,
                  figures_of(results), /*has_headings=*/false,
                  plots_of(results.samples, results.unit, layout)});
}

std::string html_report(const capacity_outcome& capacity) {
  std::vector<sample> points;
  for (const outcome& step : capacity.steps) {
    sample& point = points.emplace_back();
    point.at_seconds = capacity.load_of(step);
    point.per_second = step.per_second;
    point.p50_ms = step.latency.p50_ms;
    point.p99_ms = step.latency.p99_ms;
    point.bytes_in_per_second = step.bytes_in_per_second;
    point.bytes_out_per_second = step.bytes_out_per_second;
    point.generator_busy = step.generator.busy;
    if (!step.server) continue;
    point.server_cores = step.server->cores;
    point.server_resident_bytes = step.server->resident_bytes;
  }
  plot layout;
  layout.x_title = capacity.raised == "rate" ? "sent a second" : "clients";
  if (capacity.ceiling != 0) layout.mark.emplace(capacity.ceiling, "ceiling");
  const bool is_empty = capacity.steps.empty();
  std::vector<std::string> notes;
  if (!is_empty) notes.push_back("each step has " + capacity.steps[0].setup);
  return html_of({is_empty ? "capacity" : "capacity for " + title_of(capacity.steps[0]),
                  fmt::format("{}; limited by {}", verdict_of(capacity), capacity.limited_by),
                  capacity.ceiling == 0, notes, steps_of(capacity), /*has_headings=*/true,
                  plots_of(points, is_empty ? "" : capacity.steps[0].unit, layout)});
}

}  // namespace gossamer::bench
