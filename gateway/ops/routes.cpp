#include "gateway/ops/routes.hpp"

#include "gateway/ops/health.hpp"

namespace gossamer::ops {

void add_routes(http::router& router, const std::string& prefix,
                const std::shared_ptr<const metrics>& server_metrics) {
  router.get(prefix + "/healthz", [server_metrics](const auto&, auto& response) {
    const auto state = check_health(server_metrics->inputs());
    response.status(state.http_status()).header("Cache-Control", "no-store").json(state.json());
  });
  router.get(prefix + "/readyz", [server_metrics](const auto&, auto& response) {
    const auto state = check_readiness(server_metrics->inputs());
    response.status(state.http_status()).header("Cache-Control", "no-store").json(state.json());
  });
  router.get(prefix + "/metrics", [server_metrics](const auto&, auto& response) {
    response.type(metrics_content_type).send(server_metrics->text());
  });
}

void add_public_probes(http::router& router, const std::shared_ptr<const metrics>& server_metrics) {
  const auto answer = [](http::responder& response, unsigned status) {
    response.status(status)
        .header("Cache-Control", "no-store")
        .json(status == 200 ? R"({"status":"ok"})" : R"({"status":"unavailable"})");
  };
  router.get("/healthz", [=](const auto&, auto& response) {
    answer(response, check_health(server_metrics->inputs()).http_status());
  });
  router.get("/readyz", [=](const auto&, auto& response) {
    answer(response, check_readiness(server_metrics->inputs()).http_status());
  });
}

}  // namespace gossamer::ops
