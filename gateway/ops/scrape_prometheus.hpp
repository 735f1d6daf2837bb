// Builds the answer to one scrape, which is one request for `/metrics`. A family is a metric's name
// and help text, with one value for each combination of labels.
//
// In this folder, only the files `*_prometheus*` and `*_metrics` use prometheus-cpp.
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
  std::deque<family> families_;  // A deque keeps the returned references valid.
};

/// Adds the metrics of Redis, if the server has the option `redis`.
void collect_redis(scrape& output, const sources& inputs);
/// Adds the metrics of Socket.IO: events, acks, sockets, connection state recovery, entities
/// (actors addressed by key) and namespaces. `names` limits the values of the label `namespace`.
void collect_sockets(scrape& output, const sources& inputs, bounded_names& names);
/// Adds the metrics of members and links, if the server has a cluster. Adds the counts of lost
/// messages (gaps) if it has a cluster or Redis.
void collect_cluster(scrape& output, const sources& inputs);

}  // namespace gossamer::ops
