// Adds and removes the handlers of a namespace.
#include "actors/handlers/event_names.hpp"
#include "actors/table/nsp_cell.hpp"
#include "actors/table/nsp_core.hpp"
#include "gossamer/detail/operations.hpp"

namespace gossamer::detail {
namespace {

template <class Edit>
void change(const nsp_ref& nsp, const Edit& edit) {
  // The old handlers are destroyed after `pinned_nsp`, because that runs code of the application.
  std::shared_ptr<const nsp_handlers> old_handlers;
  const nsp_use pinned_nsp(nsp);
  if (pinned_nsp) old_handlers = nsp.core->change(edit);
}

}  // namespace

void nsp_on(const nsp_ref& nsp, std::string event, event_handler handler) {
  refuse_reserved_name(event);
  warn_of_misleading_name(nsp, event);
  change(nsp, [&](nsp_handlers& handlers) { handlers.events[event].push_back(handler); });
}
void nsp_off(const nsp_ref& nsp, std::string_view event) {
  change(nsp, [&](nsp_handlers& handlers) { handlers.events.erase(std::string(event)); });
}
void nsp_on_any(const nsp_ref& nsp, event_handler handler) {
  change(nsp, [&](nsp_handlers& handlers) { handlers.any_incoming.push_back(handler); });
}
void nsp_on_connection(const nsp_ref& nsp, connection_handler handler) {
  change(nsp, [&](nsp_handlers& handlers) { handlers.connection.push_back(handler); });
}
void nsp_on_disconnecting(const nsp_ref& nsp, disconnect_handler handler) {
  change(nsp, [&](nsp_handlers& handlers) { handlers.disconnecting.push_back(handler); });
}
void nsp_on_disconnect(const nsp_ref& nsp, disconnect_handler handler) {
  change(nsp, [&](nsp_handlers& handlers) { handlers.disconnect.push_back(handler); });
}
void nsp_on_room(const nsp_ref& nsp, room_change kind, room_handler handler) {
  change(nsp, [&](nsp_handlers& handlers) { handlers.rooms.emplace_back(kind, handler); });
}
void nsp_on_removal(const nsp_ref& nsp, removal_handler handler) {
  change(nsp, [&](nsp_handlers& handlers) { handlers.removals.push_back(handler); });
}
void nsp_on_server_event(const nsp_ref& nsp, std::string event, server_event_handler handler) {
  change(nsp, [&](nsp_handlers& handlers) { handlers.server_events[event].push_back(handler); });
}
void nsp_use_middleware(const nsp_ref& nsp, admission_handler handler) {
  change(nsp, [&](nsp_handlers& handlers) { handlers.middleware.push_back(handler); });
}
void nsp_map_errors(const nsp_ref& nsp, error_mapper mapper) {
  change(nsp, [&](nsp_handlers& handlers) { handlers.map_errors = mapper; });
}
}  // namespace gossamer::detail
