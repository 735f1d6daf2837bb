// Creates, connects and stops the parts of a server's Socket.IO side, in the order that they need.
#include "actors/socketio_server.hpp"

#include "actors/handlers/user_call.hpp"
#include "actors/recovery/recovery.hpp"
#include "actors/sending/room_actors.hpp"

#include <utility>

namespace gossamer::detail {

socketio_server::socketio_server(lane_group& lanes, socketio_options options, logger log)
    : lanes_(lanes), table_(lanes, std::move(options), std::move(log)), acceptor_(table_) {
  const auto& recovery_options = table_.options().connection_state_recovery;
  if (recovery_options)
    recovery_ = std::make_unique<recovery>(table_, *recovery_options, lanes.size());
  table_.recovering = recovery_.get();
}

socketio_server::~socketio_server() {
  close();
}

void socketio_server::on_new_namespace(server_core::nsp_handler handler) {
  table_.on_new_namespace([call = std::move(handler)](nsp_core& nsp) {
    call_user(nsp, "new_namespace", [&] { call(nsp); });
  });
}

void socketio_server::enter_cluster(std::shared_ptr<cluster::adapter> adapter,
                                    std::shared_ptr<cluster::service_channel> services) {
  table_.nodes = adapter;
  table_.services = std::move(services);
  from_nodes_ = std::make_unique<node_messages>(table_, std::move(adapter));
  if (recovery_ != nullptr) recovery_->enter_cluster();
}

void socketio_server::started() {
  table_.actors = make_room_actors(table_);
  table_.started();
}

void socketio_server::stopped() {
  if (from_nodes_ != nullptr) from_nodes_->close();
  if (recovery_ != nullptr) recovery_->leave_cluster();
  if (table_.actors == nullptr) return;
  close_room_actors(*table_.actors);
  // An actor whose join was posted earlier is in the room's list by the time the room is dismissed.
  dismiss_actors(lanes_, table_.rooms());
}

void socketio_server::clear_lane(const lane& current_lane) {
  if (recovery_ != nullptr && !current_lane.is_service())
    recovery_->clear_lane(current_lane.index());
}

void socketio_server::close() {
  table_.retire_all();
  if (recovery_ == nullptr) return;
  recovery_->leave_cluster();
  recovery_->close();
}

}  // namespace gossamer::detail
