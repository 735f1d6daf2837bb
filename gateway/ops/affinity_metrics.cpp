#include "gateway/ops/affinity_metrics.hpp"

#include <prometheus/collectable.h>
#include <prometheus/metric_family.h>
#include <utility>

namespace gossamer::ops {
namespace {

class affinity_collector final : public prometheus::Collectable {
 public:
  explicit affinity_collector(std::shared_ptr<const affinity_counts> counts)
      : counts_(std::move(counts)) {}

  std::vector<prometheus::MetricFamily> Collect() const override {
    using prometheus::MetricType;
    return {{"gossamer_affinity_keys",
             "Keys that this worker holds.",
             MetricType::Gauge,
             {sample(counts_->keys)}},
            {"gossamer_affinity_guests",
             "Sockets of this worker whose connections are at other workers.",
             MetricType::Gauge,
             {sample(counts_->guests)}},
            {"gossamer_affinity_moves_total",
             "Sockets that were moved to the holder of a key.",
             MetricType::Counter,
             {sample(counts_->moves)}},
            {"gossamer_affinity_conflicts_total",
             "Keys that two workers have claimed at once.",
             MetricType::Counter,
             {sample(counts_->conflicts)}},
            {"gossamer_affinity_abandoned_keys_total",
             "Keys whose state is lost, because their worker has not returned.",
             MetricType::Counter,
             {sample(counts_->abandoned)}},
            {"gossamer_affinity_handovers_total",
             "Keys that were handed over to another worker.",
             MetricType::Counter,
             {sample(counts_->handovers)}},
            {"gossamer_affinity_refusals_total",
             "Requests, connects and events that affinity has refused.",
             MetricType::Counter,
             {sample(counts_->rule_refusals, "rule"), sample(counts_->limit_refusals, "limit"),
              sample(counts_->unavailable_refusals, "unavailable")}}};
  }

 private:
  static prometheus::ClientMetric sample(std::uint64_t value, const char* reason = nullptr) {
    prometheus::ClientMetric metric;
    metric.counter.value = metric.gauge.value = static_cast<double>(value);
    if (reason != nullptr) metric.label.push_back({"reason", reason});
    return metric;
  }

  const std::shared_ptr<const affinity_counts> counts_;
};

}  // namespace

void add_affinity_metrics(metrics& registry, std::shared_ptr<const affinity_counts> counts) {
  registry.add(std::make_shared<affinity_collector>(std::move(counts)));
}

}  // namespace gossamer::ops
