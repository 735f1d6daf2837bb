// Turns names, such as those of namespaces, into label values for metrics. It repairs their UTF-8,
// and limits their number, because each value makes a new time series.
//
// Runs on: any thread.
// Limits: the first `count_max` names keep their own values. Every later name always becomes
// `(other)`, so that no counter ever decreases.
#pragma once

#include <cstddef>
#include <mutex>
#include <set>
#include <string>
#include <string_view>

namespace gossamer::ops {

inline constexpr std::string_view other_names = "(other)";

class bounded_names {
 public:
  explicit bounded_names(std::size_t count_max) : count_max_(count_max) {}
  /// Returns the label value for `name`.
  [[nodiscard]] std::string admit(std::string_view name);

 private:
  const std::size_t count_max_;
  std::mutex mutex_;
  std::set<std::string, std::less<>> labels_;
};

}  // namespace gossamer::ops
