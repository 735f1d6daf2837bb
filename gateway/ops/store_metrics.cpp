#include "gateway/ops/store_metrics.hpp"

#include <prometheus/collectable.h>
#include <prometheus/metric_family.h>

namespace gossamer::detail {
namespace {

class store_collector final : public prometheus::Collectable {
 public:
  explicit store_collector(std::shared_ptr<const store_service> of) : store_(std::move(of)) {}

  std::vector<prometheus::MetricFamily> Collect() const override {
    using prometheus::MetricType;
    const auto sample = [](std::uint64_t value) {
      prometheus::ClientMetric made;
      made.counter.value = made.gauge.value = static_cast<double>(value);
      return std::vector{made};
    };
    const store_status now = store_->sessions.status();
    return {{"gossamer_store_up", "1 while this node reaches its store.", MetricType::Gauge,
             sample(now.is_up ? 1 : 0)},
            {"gossamer_store_queries_total", "Requests to the store.", MetricType::Counter,
             sample(now.queries)},
            {"gossamer_store_errors_total", "Requests and connections to the store that failed.",
             MetricType::Counter, sample(now.errors)}};
  }

 private:
  const std::shared_ptr<const store_service> store_;
};

}  // namespace

std::shared_ptr<prometheus::Collectable> store_metrics(std::shared_ptr<const store_service> of) {
  return std::make_shared<store_collector>(std::move(of));
}

}  // namespace gossamer::detail
