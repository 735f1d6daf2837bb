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
  /// Gives each sample the label `worker`. Each family of `text` must begin with its comments.
  void add(unsigned worker, std::string_view text);
  [[nodiscard]] std::string text() const;

 private:
  std::map<std::string, std::string> families_;  // the lines, by the name of their family
};

}  // namespace gossamer::npm_child
