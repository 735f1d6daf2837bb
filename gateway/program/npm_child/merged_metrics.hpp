// Merges the metrics of several workers into one text of Prometheus' format 0.0.4, in which each
// family of metrics may appear only once.
//
// Pure.
#pragma once

#include <map>
#include <string>
#include <string_view>

namespace gossamer::npm_child {

class merged_metrics {
 public:
  /// Adds a worker's metrics, and gives each sample the label `worker`. Each family in `text` must
  /// begin with its HELP or TYPE line.
  void add(unsigned worker, std::string_view text);
  [[nodiscard]] std::string text() const;

 private:
  std::map<std::string, std::string> families_;  // The lines of each family, by its name.
};

}  // namespace gossamer::npm_child
