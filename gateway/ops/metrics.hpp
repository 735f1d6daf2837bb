// All metrics of a server in Prometheus' text format 0.0.4.
//
// A scrape reads the lanes' counters without stopping the lanes. So its numbers may be microseconds
// apart.
//
// Runs on: any thread.
// Limits: `namespaces_max` and `handlers_max` values of those labels; the rest is `(other)`. Of the
// members of a cluster, only `members_max` have numbers of their own. All other labels have values
// from fixed lists, or one for each lane.
#pragma once

#include "gateway/ops/sources.hpp"

#include <cstddef>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

namespace prometheus {
class Collectable;
}

namespace gossamer::ops {

inline constexpr std::size_t namespaces_max = 100;
inline constexpr std::size_t handlers_max = 64;
inline constexpr std::size_t members_max = 256;
inline constexpr std::string_view metrics_content_type = "text/plain; version=0.0.4; charset=utf-8";

class metrics {
 public:
  explicit metrics(sources inputs);
  metrics(const metrics&) = delete;
  metrics& operator=(const metrics&) = delete;
  ~metrics();

  /// Adds the metrics of the application.
  void add(std::shared_ptr<prometheus::Collectable> extra_collector);
  [[nodiscard]] std::string text() const;
  [[nodiscard]] const sources& inputs() const;

 private:
  class collector;
  std::unique_ptr<collector> collector_;
  mutable std::mutex mutex_;
  std::vector<std::shared_ptr<prometheus::Collectable>> extra_collectors_;
};

}  // namespace gossamer::ops
