#include "gateway/admin_ui/trace_log.hpp"

#include "actors/socketio/read_back.hpp"
#include "actors/table/nsp_core.hpp"

namespace gossamer::admin_ui {

bool trace_log::budget::spend(time_point now) {
  time_point seen = state;
  while (rate.is_on() && rate.allows_at(seen) <= now) {
    if (state.compare_exchange_weak(seen, rate.spend(seen, now))) return true;
  }
  return false;
}

void trace_log::add(const detail::socket_core& socket, trace_kind kind, std::string text) {
  if (socket.nsp.name().size() > name_bytes_max) return;
  trace made{
      0, kind, wall_microseconds() / 1000, socket.nsp.name(), id_of(socket.ref()), std::move(text)};
  const std::lock_guard lock(mutex_);
  made.number = ++last_;
  recent_.push_back(std::move(made));
}

void trace_log::on_received(const detail::socket_core& socket, const socketio::packet& event) {
  if (events_.spend(socket.home().now()))
    add(socket, trace_kind::received, to_json(rules_.of_event(event.name(), event.args.items())));
}

bool trace_log::on_sent(const detail::socket_core& socket, const socketio::frame_set& event) {
  if (!events_.spend(socket.home().now())) return false;
  const auto read = socketio::read_back(event, socket.nsp.address().parser);
  if (!read || read->type != socketio::packet_type::event) return false;
  add(socket, trace_kind::sent, to_json(rules_.of_event(read->name(), read->args.items())));
  // A large event is not decoded again for each receiver.
  return read->args.items().size() <= redaction::parsed_bytes_max;
}

void trace_log::on_disconnect(const detail::socket_core& socket, disconnect_reason reason) {
  if (disconnects_.spend(socket.home().now()))
    add(socket, trace_kind::disconnect, std::string(text(reason)));
}

void trace_log::add_to(node_report& report, std::uint64_t after) const {
  const std::lock_guard lock(mutex_);
  report.last_trace = last_;
  for (const trace& one : recent_) {
    if (one.number > after) report.traces.push_back(one);
  }
}

}  // namespace gossamer::admin_ui
