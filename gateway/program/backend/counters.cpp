#include "gateway/program/backend/counters.hpp"

namespace gossamer::backend {
namespace {

prometheus::Family<prometheus::Counter>& family(prometheus::Registry& registry, const char* name,
                                                const char* help) {
  return prometheus::BuildCounter().Name(name).Help(help).Register(registry);
}

prometheus::MetricFamily gauge_of(const char* name, const char* help, std::size_t value) {
  prometheus::ClientMetric size;
  size.gauge.value = static_cast<double>(value);
  return {name, help, prometheus::MetricType::Gauge, {size}};
}

class list_sizes final : public prometheus::Collectable {
 public:
  list_sizes(revocations users, room_revocations rooms)
      : users_(std::move(users)), rooms_(std::move(rooms)) {}

  std::vector<prometheus::MetricFamily> Collect() const override {
    return {gauge_of("gossamer_revoked_users", "Users whose tokens are revoked.", users_.size()),
            gauge_of("gossamer_revoked_rooms",
                     "Pairs of a user and a room that earlier tokens do not give.", rooms_.size())};
  }

 private:
  const revocations users_;
  const room_revocations rooms_;
};

}  // namespace

std::shared_ptr<prometheus::Collectable> revocation_gauges(revocations users,
                                                           room_revocations rooms) {
  return std::make_shared<list_sizes>(std::move(users), std::move(rooms));
}

counters::counters()
    : api_(family(*registry_, "gossamer_api_requests_total", "Requests to the HTTP API.")),
      refused_events_(family(*registry_, "gossamer_client_events_refused_total",
                             "Events of clients that were refused on arrival.")),
      refusals_(family(*registry_, "gossamer_access_refused_total",
                       "Connects, refreshes and joins that were refused.")) {
  auto& hook_family =
      family(*registry_, "gossamer_hook_requests_total", "Hook requests, with retries.");
  for (std::size_t type = 0; type < hooks_.size(); ++type) {
    for (std::size_t result = 0; result < hooks_[type].size(); ++result) {
      hooks_[type][result] =
          &hook_family.Add({{"type", std::string(text(static_cast<hook_type>(type)))},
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

void counters::count_refusal(const std::string& action, const std::string& reason) const {
  refusals_.Add({{"action", action}, {"reason", reason}}).Increment();
}

}  // namespace gossamer::backend
