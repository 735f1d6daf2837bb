#include "runtime/node/service_driver.hpp"

#include <utility>

namespace gossamer::node {

service_driver::service_driver(std::string name, lane_group& lanes,
                               std::shared_ptr<cluster::service_channel> nodes)
    : name_(std::move(name)), lane_(lanes.service().shared_from_this()), nodes_(std::move(nodes)) {}

void service_driver::start() {
  if (nodes_ != nullptr) return nodes_->serve(name_, shared_from_this());
  (void)lane_->post([self = shared_from_this()] { self->on_roster({{}, true}); });
}

void service_driver::request_turn() {
  if (is_turn_requested_.exchange(true)) return;
  (void)lane_->post([self = shared_from_this()] {
    self->is_turn_requested_ = false;
    self->run_turn();
  });
}

void service_driver::run_turn() {
  if (has_ended_) return;
  const time_point next = turn(lane_->now());
  next == time_point::max() ? cancel() : lane_->arm(*this, next);
}

void service_driver::send(const node_id& to, bytes message) const {
  if (nodes_ != nullptr) nodes_->send(name_, to, std::move(message));
}

void service_driver::set_leaving() const {
  if (nodes_ != nullptr) nodes_->set_leaving(name_);
}

void service_driver::end_turns() {
  (void)lane_->post([self = shared_from_this()] {
    self->has_ended_ = true;
    self->cancel();
    self->nodes_.reset();
  });
}

}  // namespace gossamer::node
