// The metric families of one scrape.
//
// Only the files `*_prometheus*` use prometheus-cpp.
#pragma once

#include "gateway/ops/bounded_names.hpp"
#include "gateway/ops/sources.hpp"
#include "runtime/base/time.hpp"

#include <cstdint>
#include <deque>
#include <initializer_list>
#include <prometheus/metric_family.h>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace gossamer::ops {

[[nodiscard]] inline double in_seconds(duration time) {
  return std::chrono::duration<double>(time).count();
}
[[nodiscard]] inline double number(std::uint64_t count) {
  return static_cast<double>(count);
}
[[nodiscard]] std::string with_underscores(std::string_view words);

/// A metric family, to which values are added.
class family {
 public:
  family(prometheus::MetricType type, std::string_view name, std::string_view help) {
    content.name = name;
    content.help = help;
    content.type = type;
  }
  family& add(double value, std::initializer_list<prometheus::ClientMetric::Label> labels = {}) {
    auto& sample = content.metric.emplace_back();
    sample.label = labels;
    if (content.type == prometheus::MetricType::Counter) {
      sample.counter.value = value;
    } else {
      sample.gauge.value = value;
    }
    return *this;
  }
  prometheus::MetricFamily content;
};

/// The families of one scrape.
class scrape {
 public:
  family& counter(std::string_view name, std::string_view help) {
    return families_.emplace_back(prometheus::MetricType::Counter, name, help);
  }
  family& gauge(std::string_view name, std::string_view help) {
    return families_.emplace_back(prometheus::MetricType::Gauge, name, help);
  }
  void counter(std::string_view name, std::string_view help, double value) {
    counter(name, help).add(value);
  }
  void gauge(std::string_view name, std::string_view help, double value) {
    gauge(name, help).add(value);
  }
  prometheus::MetricFamily& histogram(std::string_view name, std::string_view help) {
    return families_.emplace_back(prometheus::MetricType::Histogram, name, help).content;
  }
  [[nodiscard]] std::vector<prometheus::MetricFamily> take() {
    std::vector<prometheus::MetricFamily> families;
    families.reserve(families_.size());
    for (auto& each_family : families_) families.push_back(std::move(each_family.content));
    return families;
  }

 private:
  std::deque<family> families_;  // a deque, so that references to its elements stay valid
};

/// Nothing without the option `redis`.
void collect_redis(scrape& output, const sources& inputs);
/// Socket.IO: events, acks, sockets, recovery, namespaces. `names` limits the values of the label.
void collect_sockets(scrape& output, const sources& inputs, bounded_names& names);
/// Nothing without a cluster.
void collect_cluster(scrape& output, const sources& inputs);

}  // namespace gossamer::ops
