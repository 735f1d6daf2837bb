// Provides the Prometheus metrics of a server's room histories, summed over its namespaces.
#pragma once

#include "actors/history/history_driver.hpp"

#include <functional>
#include <memory>
#include <prometheus/collectable.h>
#include <vector>

namespace gossamer::detail {

/// `read_statuses` is called for each scrape, on any thread.
[[nodiscard]] std::shared_ptr<prometheus::Collectable> history_metrics(
    std::function<std::vector<history_status>()> read_statuses);

}  // namespace gossamer::detail
