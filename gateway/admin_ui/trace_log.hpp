// The recent events and disconnects of a node, already redacted.
//
// Runs on: any thread.
// Limits: `events_max` events and `disconnects_max` disconnects in a second, for two seconds. What
// exceeds the rate takes no lock.
#pragma once

#include "actors/table/socket_tracer.hpp"
#include "gateway/admin_ui/messages.hpp"
#include "gateway/admin_ui/redaction.hpp"
#include "runtime/base/rate_limit.hpp"

#include <boost/circular_buffer.hpp>

#include <atomic>
#include <mutex>

namespace gossamer::admin_ui {

class trace_log final : public detail::event_tracer {
 public:
  static constexpr std::size_t disconnects_max = 200;

  /// `rules` must outlive this.
  trace_log(const redaction& rules, std::size_t events_max)
      : rules_(rules),
        events_{rate_limit(events_max)},
        recent_(2 * (events_max + disconnects_max)) {}

  /// Adds the traces after that number.
  void add_to(node_report& report, std::uint64_t last_number) const;

  void on_received(const detail::socket_core& socket, const socketio::packet& event) override;
  bool on_sent(const detail::socket_core& socket, const socketio::frame_set& event) override;
  void on_disconnect(const detail::socket_core& socket, disconnect_reason reason) override;

 private:
  struct budget {
    rate_limit rate;
    std::atomic<time_point> state{};
    [[nodiscard]] bool spend(time_point now);
  };
  void add(const detail::socket_core& socket, trace_kind kind, std::string text);

  const redaction& rules_;
  budget events_;
  budget disconnects_{rate_limit(disconnects_max)};
  mutable std::mutex mutex_;
  boost::circular_buffer<trace> recent_;
  std::uint64_t last_number_ = 0;
};

}  // namespace gossamer::admin_ui
