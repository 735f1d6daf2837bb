// Keeps a node's recent events and disconnects, with secrets hidden, until a report takes them to
// the Admin UI.
//
// Runs on: any thread.
// Limits: `events_max` events and `disconnects_max` disconnects in a second, with space for two
// seconds. An entry that exceeds its rate is dropped without taking the lock.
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

  /// `rules` must outlive the log.
  trace_log(const redaction& rules, std::size_t events_max)
      : rules_(rules),
        events_{rate_limit(events_max)},
        recent_(2 * (events_max + disconnects_max)) {}

  /// Adds the traces whose numbers exceed `last_number` to the report, and sets its `last_trace`.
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
