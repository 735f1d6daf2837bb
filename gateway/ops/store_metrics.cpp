#include "gateway/ops/store_metrics.hpp"

#include <prometheus/collectable.h>
#include <prometheus/metric_family.h>

namespace gossamer::detail {
namespace {

class store_collector final : public prometheus::Collectable {
 public:
  explicit store_collector(std::shared_ptr<const store_service> store) : store_(std::move(store)) {}

  std::vector<prometheus::MetricFamily> Collect() const override {
    using prometheus::MetricType;
    const auto sample = [](std::uint64_t value) {
      prometheus::ClientMetric metric;
      metric.counter.value = metric.gauge.value = static_cast<double>(value);
      return std::vector{metric};
    };
    const store_status status = store_->sessions.status();
    return {{"gossamer_store_up", "1 while this node reaches its store.", MetricType::Gauge,
             sample(status.is_up ? 1 : 0)},
            {"gossamer_store_queries_total", "Requests to the store.", MetricType::Counter,
             sample(status.queries)},
            {"gossamer_store_errors_total", "Requests and connections to the store that failed.",
             MetricType::Counter, sample(status.errors)}};
  }

 private:
  const std::shared_ptr<const store_service> store_;
};

}  // namespace

std::shared_ptr<prometheus::Collectable> store_metrics(std::shared_ptr<const store_service> store) {
  return std::make_shared<store_collector>(std::move(store));
}

}  // namespace gossamer::detail
