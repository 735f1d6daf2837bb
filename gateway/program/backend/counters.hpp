// The metrics of backend mode. Any thread.
#pragma once

#include "gateway/program/backend/hook_messages.hpp"
#include "gossamer/revocations.hpp"

#include <array>
#include <memory>
#include <prometheus/counter.h>
#include <prometheus/registry.h>
#include <string>
#include <string_view>

namespace gossamer::backend {

/// Shows the sizes of the lists.
[[nodiscard]] std::shared_ptr<prometheus::Collectable> revocation_gauges(revocations users,
                                                                         room_revocations rooms);

class counters {
 public:
  counters();

  void count_hook(hook_type type, hook_result result) const;
  /// `route` is from a fixed list.
  void count_api(std::string_view route, unsigned status) const;
  /// An event that no hook has seen. `code` is from a fixed list.
  void count_refused_event(const std::string& code) const;
  /// Both are from fixed lists.
  void count_refusal(const std::string& action, const std::string& reason) const;
  [[nodiscard]] const std::shared_ptr<prometheus::Registry>& registry() const { return registry_; }

 private:
  const std::shared_ptr<prometheus::Registry> registry_ = std::make_shared<prometheus::Registry>();
  prometheus::Family<prometheus::Counter>& api_;
  prometheus::Family<prometheus::Counter>& refused_events_;
  prometheus::Family<prometheus::Counter>& refusals_;
  std::array<std::array<prometheus::Counter*, 5>, 4> hooks_{};  // by type and result
};

}  // namespace gossamer::backend
