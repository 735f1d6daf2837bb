#include "gateway/program/backend/counters.hpp"

namespace gossamer::backend {
namespace {

prometheus::Family<prometheus::Counter>& family(prometheus::Registry& in, const char* name,
                                                const char* help) {
  return prometheus::BuildCounter().Name(name).Help(help).Register(in);
}

class revoked_users final : public prometheus::Collectable {
 public:
  explicit revoked_users(revocations list) : list_(std::move(list)) {}
  std::vector<prometheus::MetricFamily> Collect() const override {
    prometheus::ClientMetric size;
    size.gauge.value = static_cast<double>(list_.size());
    return {{"gossamer_revoked_users",
             "Users whose tokens are revoked.",
             prometheus::MetricType::Gauge,
             {size}}};
  }

 private:
  const revocations list_;
};

}  // namespace

std::shared_ptr<prometheus::Collectable> revocation_gauge(revocations list) {
  return std::make_shared<revoked_users>(std::move(list));
}

counters::counters()
    : api_(family(*registry_, "gossamer_api_requests_total", "Requests to the HTTP API.")),
      refused_events_(family(*registry_, "gossamer_client_events_refused_total",
                             "Events of clients that were refused on arrival.")) {
  auto& all = family(*registry_, "gossamer_hook_requests_total", "Hook requests, with retries.");
  for (std::size_t type = 0; type < hooks_.size(); ++type) {
    for (std::size_t result = 0; result < hooks_[type].size(); ++result) {
      hooks_[type][result] =
          &all.Add({{"type", std::string(text(static_cast<hook_type>(type)))},
                    {"result", std::string(text(static_cast<hook_result>(result)))}});
    }
  }
}

void counters::count_hook(hook_type type, hook_result result) const {
  hooks_.at(static_cast<std::size_t>(type)).at(static_cast<std::size_t>(result))->Increment();
}

void counters::count_api(std::string_view route, unsigned status) const {
  api_.Add({{"route", std::string(route)}, {"status", std::to_string(status)}}).Increment();
}

void counters::count_refused_event(const std::string& code) const {
  refused_events_.Add({{"code", code}}).Increment();
}

}  // namespace gossamer::backend
