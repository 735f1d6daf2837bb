// Adds the operators' routes `/healthz`, `/readyz` and `/metrics` to an HTTP router.
#pragma once

#include "gateway/ops/metrics.hpp"
#include "gossamer/http/router.hpp"

#include <memory>
#include <string>

namespace gossamer::ops {

/// Adds `/healthz` and `/readyz` for a public port. Their bodies name no handlers and no nodes.
void add_public_probes(http::router& router, const std::shared_ptr<const metrics>& server_metrics);
/// Adds GET (and HEAD) of `<prefix>/healthz`, `<prefix>/readyz` and `<prefix>/metrics`.
void add_routes(http::router& router, const std::string& prefix,
                const std::shared_ptr<const metrics>& server_metrics);

}  // namespace gossamer::ops
