// Records a rate-limited sample of events and disconnects for the Admin UI, with secrets hidden.
#include "gateway/admin_ui/trace_log.hpp"

#include "actors/socketio/read_back.hpp"
#include "actors/table/nsp_core.hpp"

namespace gossamer::admin_ui {

bool trace_log::budget::spend(time_point now) {
  time_point old_state = state;
  while (rate.is_on() && rate.allows_at(old_state) <= now) {
    if (state.compare_exchange_weak(old_state, rate.spend(old_state, now))) return true;
  }
  return false;
}

void trace_log::add(const detail::socket_core& socket, trace_kind kind, std::string text) {
  if (socket.nsp.name().size() > name_bytes_max) return;
  trace entry{
      0, kind, wall_microseconds() / 1000, socket.nsp.name(), id_of(socket.ref()), std::move(text)};
  const std::lock_guard lock(mutex_);
  entry.number = ++last_number_;
  recent_.push_back(std::move(entry));
}

void trace_log::on_received(const detail::socket_core& socket, const socketio::packet& event) {
  if (events_.spend(socket.home().now()))
    add(socket, trace_kind::received, to_json(rules_.of_event(event.name(), event.args.items())));
}

bool trace_log::on_sent(const detail::socket_core& socket, const socketio::frame_set& event) {
  if (!events_.spend(socket.home().now())) return false;
  const auto packet = socketio::read_back(event, socket.nsp.address().parser);
  if (!packet || packet->type != socketio::packet_type::event) return false;
  add(socket, trace_kind::sent, to_json(rules_.of_event(packet->name(), packet->args.items())));
  // Returning false skips the further receivers, so a large event is not decoded for each of them.
  return packet->args.items().size() <= redaction::parsed_bytes_max;
}

void trace_log::on_disconnect(const detail::socket_core& socket, disconnect_reason reason) {
  if (disconnects_.spend(socket.home().now()))
    add(socket, trace_kind::disconnect, std::string(text(reason)));
}

void trace_log::add_to(node_report& report, std::uint64_t last_number) const {
  const std::lock_guard lock(mutex_);
  report.last_trace = last_number_;
  for (const trace& entry : recent_) {
    if (entry.number > last_number) report.traces.push_back(entry);
  }
}

}  // namespace gossamer::admin_ui
