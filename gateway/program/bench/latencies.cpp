// Keeps a load test's latencies in a logarithmic histogram, so that percentiles need constant
// memory.
#include "gateway/program/bench/latencies.hpp"

#include <boost/histogram/axis/regular.hpp>
#include <boost/histogram/histogram.hpp>

#include <algorithm>
#include <cmath>
#include <tuple>
#include <vector>

namespace gossamer::bench {

struct latencies::bins {
  using axis = boost::histogram::axis::regular<double, boost::histogram::axis::transform::log>;
  static constexpr double least_ms = 1e-3;

  boost::histogram::histogram<std::tuple<axis>, boost::histogram::dense_storage<std::uint64_t>>
      counts{std::tuple(axis(2000, least_ms, 1e6))};
  std::uint64_t total = 0;
  double max_ms = 0;
};

latencies::latencies() = default;
latencies::latencies(latencies&&) noexcept = default;
latencies& latencies::operator=(latencies&&) noexcept = default;
latencies::~latencies() = default;

void latencies::add(duration time) {
  if (!bins_) bins_ = std::make_unique<bins>();
  const double ms = std::chrono::duration<double, std::milli>(time).count();
  bins_->counts(std::max(ms, bins::least_ms));
  bins_->max_ms = std::max(bins_->max_ms, ms);
  ++bins_->total;
}

latencies& latencies::operator+=(const latencies& other) {
  if (!other.bins_) return *this;
  if (!bins_) bins_ = std::make_unique<bins>();
  bins_->counts += other.bins_->counts;
  bins_->max_ms = std::max(bins_->max_ms, other.bins_->max_ms);
  bins_->total += other.bins_->total;
  return *this;
}

double latencies::ms_at(double share) const {
  if (!bins_) return 0;
  const double rank = std::max(1.0, std::ceil(share * static_cast<double>(bins_->total) - 1e-6));
  const auto& axis = bins_->counts.axis();
  std::uint64_t count = 0;
  for (int i = -1; i < axis.size(); ++i) {
    count += bins_->counts.at(i);
    if (static_cast<double>(count) >= rank) return std::min(axis.value(i + 1), bins_->max_ms);
  }
  return bins_->max_ms;
}

percentiles latencies::summary() const {
  if (!bins_) return {};
  return {bins_->total, ms_at(0.5), ms_at(0.9), ms_at(0.99), ms_at(0.999), bins_->max_ms};
}

}  // namespace gossamer::bench
