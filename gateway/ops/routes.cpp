#include "gateway/ops/routes.hpp"

#include "gateway/ops/health.hpp"

namespace gossamer::ops {

void add_routes(http::router& to, const std::string& prefix,
                const std::shared_ptr<const metrics>& what) {
  to.get(prefix + "/healthz", [what](const auto&, auto& response) {
    const auto now = check_health(what->from());
    response.status(now.http_status()).header("Cache-Control", "no-store").json(now.json());
  });
  to.get(prefix + "/readyz", [what](const auto&, auto& response) {
    const auto now = check_readiness(what->from());
    response.status(now.http_status()).header("Cache-Control", "no-store").json(now.json());
  });
  to.get(prefix + "/metrics", [what](const auto&, auto& response) {
    response.type(metrics_content_type).send(what->text());
  });
}

void add_public_probes(http::router& to, const std::shared_ptr<const metrics>& what) {
  const auto answer = [](http::responder& response, unsigned status) {
    response.status(status)
        .header("Cache-Control", "no-store")
        .json(status == 200 ? R"({"status":"ok"})" : R"({"status":"unavailable"})");
  };
  to.get("/healthz", [=](const auto&, auto& response) {
    answer(response, check_health(what->from()).http_status());
  });
  to.get("/readyz", [=](const auto&, auto& response) {
    answer(response, check_readiness(what->from()).http_status());
  });
}

}  // namespace gossamer::ops
