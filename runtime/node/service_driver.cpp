// Schedules the work of a *service*, a protocol between nodes such as presence, on the service
// lane, and takes it through the steps of a stop.
#include "runtime/node/service_driver.hpp"

#include <utility>

namespace gossamer::node {

service_driver::service_driver(std::string name, lane_group& lanes,
                               std::shared_ptr<cluster::service_channel> nodes)
    : name_(std::move(name)), lane_(lanes.service().shared_from_this()) {
  set_channel(std::move(nodes));
}

void service_driver::set_channel(std::shared_ptr<cluster::service_channel> nodes) {
  nodes_ = std::move(nodes);
  if (nodes_ != nullptr) pause_deadline_ = nodes_->pause_deadline();
}

void service_driver::start() {
  if (nodes_ != nullptr) return nodes_->serve(name_, shared_from_this());
  (void)lane_->post([self = shared_from_this()] { self->on_roster({{}, /*has_joined=*/true}); });
}

void service_driver::request_turn() {
  if (is_turn_requested_.exchange(true)) return lane_->wake_after_turn();
  (void)lane_->post_after_turn([self = shared_from_this()] {
    self->is_turn_requested_ = false;
    self->run_turn();
  });
}

void service_driver::run_turn() {
  if (has_ended_) return;
  notice_pause();
  const time_point next = turn(lane_->now());
  if (next == time_point::max()) {
    cancel();
  } else {
    lane_->arm(*this, next);
  }
  if (!when_left_ || !has_left()) return;
  // A silent member may still return and take the last copies.
  if (auto rest = left_over(); !rest || !rest->is_lost)
    std::exchange(when_left_, nullptr)(std::move(rest));
}

bool service_driver::is_loss(std::string_view items, const cluster::roster& members) const {
  if (members.others_stay()) return true;
  if (members.has_held)
    lane_->log().warn(
        "this node stops as the last one with {}, because the others seem to have crashed", items);
  return false;
}

void service_driver::follow(const shards::shard_replication& copies) {
  if (std::exchange(copy_progress_, copies.progress_count()) != copies.progress_count())
    ++progress_count_;
  shares_copies_ = copies.roster().others_stay();
  if (awaited_count_ == 0) return;
  const shards::start_wait& wait = copies.start();
  awaited_count_ = wait.is_over() ? 0 : wait.missing_count();
  if (wait.is_over() && wait.missing_count() != 0)
    lane_->log().warn(
        "{}: this node starts although {} shards lack copies, because these do not arrive", name_,
        wait.missing_count());
}

void service_driver::notice_pause() const {
  if (nodes_ != nullptr) nodes_->notice_pause();
}

time_point service_driver::local_time(const node_id& peer_id, time_point remote) const {
  return nodes_ == nullptr ? time_point() : nodes_->to_local(peer_id, remote);
}

std::vector<node_id> service_driver::nodes_with_room(std::string_view nsp,
                                                     std::string_view room) const {
  return nodes_ == nullptr ? std::vector<node_id>() : nodes_->nodes_with(nsp, room);
}

void service_driver::begin_leave() {
  (void)lane_->post([self = shared_from_this()] {
    self->on_begin_leave();
    self->request_turn();
  });
}

void service_driver::leave(leave_handler done) {
  (void)lane_->post([self = shared_from_this(), done = std::move(done)]() mutable {
    self->when_left_ = std::move(done);
    self->on_leave();
    self->request_turn();
  });
}

void service_driver::give_up() {
  (void)lane_->post([self = shared_from_this()] {
    if (self->when_left_) std::exchange(self->when_left_, nullptr)(self->left_over());
  });
}

void service_driver::send(const node_id& target, bytes message) const {
  if (nodes_ != nullptr) nodes_->send(name_, target, std::move(message));
}

void service_driver::set_leaving() const {
  if (nodes_ != nullptr) nodes_->set_leaving(name_);
}

void service_driver::end_turns() {
  (void)lane_->post([self = shared_from_this()] {
    self->has_ended_ = true;
    self->when_left_ = nullptr;
    self->cancel();
    self->nodes_.reset();
  });
}

}  // namespace gossamer::node
