// Provides the Prometheus metrics of a server's store, which is the database of its cluster.
#pragma once

#include "actors/store/store_service.hpp"
#include "gateway/ops/metrics.hpp"

#include <memory>

namespace gossamer::detail {

[[nodiscard]] std::shared_ptr<prometheus::Collectable> store_metrics(
    std::shared_ptr<const store_service> store);

}  // namespace gossamer::detail
