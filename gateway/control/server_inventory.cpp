#include "gateway/control/server_inventory.hpp"

#include "actors/socketio/image.hpp"

namespace gossamer::control {
namespace {

// It runs on a lane, because a broadcast may call the application's parser and handlers.
void emit_and_count(const detail::server_core& of, const emit_request& what,
                    const std::function<void(outcome<std::size_t>)>& done) {
  const detail::nsp_ref nsp = of.find_ref(what.nsp.starts_with('/') ? what.nsp : '/' + what.nsp);
  if (nsp.core == nullptr) return done(failure{"not_found", "the node has no such namespace"});
  const args values = socketio::args_in(bytes(what.values), {});
  if (values.empty() && what.values != "[]")
    return done(failure{"bad_arguments", "the values must be a JSON array"});
  detail::recipients to;
  to.sockets.rooms = what.to;
  to.sockets.except = what.except;
  if (const error_code failed = detail::broadcast(nsp, to, what.event, values))
    return done(failure(failed));
  detail::count_sockets(nsp, to, [done](const auto& found) { done(found.sockets); });
}

}  // namespace

inventory inventory_of(const detail::server_core& of, std::size_t lanes) {
  const auto namespaces = [&of] {
    std::vector<nsp_entry> all;
    of.each_namespace([&](const detail::nsp_core& one) {
      const auto here = one.socket_count();
      const auto everywhere = one.cluster_socket_count();
      all.push_back({one.name(), here, everywhere - here, one.rooms().populated()});
    });
    return all;
  };
  const auto rooms = [&of, lanes] {
    std::vector<room_entry> all;
    of.each_namespace([&](const detail::nsp_core& one) {
      for (const auto& room : one.rooms().all()) {
        room_entry found{one.name(), std::string(room->name()), room->member_count(), {}};
        for (std::size_t i = 0; i < lanes; ++i) {
          if (!room->idle_on(lane_index(i))) found.lanes.push_back(i);
        }
        if (!found.lanes.empty()) all.push_back(std::move(found));
      }
    });
    return all;
  };
  const auto emit = [&of](const emit_request& what, const auto& done) {
    (void)of.lanes().at(std::size_t{0}).post([&of, what, done](lane& here) {
      const detail::callback_scope scope(here);
      emit_and_count(of, what, done);
    });
  };
  return {.namespaces = namespaces, .rooms = rooms, .emit = emit};
}

}  // namespace gossamer::control
