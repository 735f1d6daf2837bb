#include "tests/simulation/handover_node.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::simulation {

handover_node::handover_node(environment& env, const boot_info& boot,
                             const handover_options& options, time_point now,
                             session_ledger& clients, entity_ledger& calls, listener heard)
    : service_node(env, boot, options.wired, now),
      heard_(std::move(heard)),
      sessions_(std::make_shared<session_load>(*this, hub(), clients)),
      entities_(
          std::make_shared<entity_load>(*this, env, hub(), calls, options.calls, options.store)) {
  entities_->before_serving = [this] { heard_.serves(*this); };
}

void handover_node::start(time_point now) {
  hub().add(session_load::name, sessions_);
  hub().add(entity_load::name, entities_);
  wired_node::start(now);
}

void handover_node::act(time_point now, const std::function<void(handover_node&)>& what) {
  begin_turn(now);
  what(*this);
  settle();
}

void handover_node::settle() {
  do {
    wired_node::settle();
    sessions_->keep_up();
    entities_->keep_up();
    go_on_leaving();
    hub().settle(now());
  } while (exchange().wake() <= now());
}

time_point handover_node::load_wake() const {
  const bool is_leaving = stage_until_ != time_point::max();
  return std::min({sessions_->wake(), entities_->wake(),
                   is_leaving ? now() + milliseconds(10) : time_point::max()});
}

// -- leaving --------------------------------------------------------------------------------------

void handover_node::leave(time_point now) {
  if (stage_ != stage::serving) return;
  begin_turn(now);
  stage_ = stage::handing_over;
  stage_until_ = now + leave_time_max;
  heard_.leaves();
  own_core().drain(now);
  entities_->leave();
  sessions_->leave();
  settle();
}

void handover_node::go_on_leaving() {
  const bool is_late = now() >= stage_until_;
  if (stage_ == stage::handing_over) {
    if (!is_late && !(sessions_->has_left() && entities_->has_left())) return;
    sessions_->close();
    entities_->close();
    stage_ = stage::flushing;
    stage_until_ = now() + leave_time_max;
  } else if (stage_ == stage::flushing) {
    if (!is_late && !own_core().has_flushed()) return;
    stage_ = stage::gone;
    stage_until_ = time_point::max();
    own_core().leave(now());
  }
}

// -- what the core says ---------------------------------------------------------------------------

void handover_node::on_member(const membership::notice& n) {
  heard_.member(*this, n);
}

void handover_node::on_link(const cluster::link_notice& n) {
  heard_.link(*this, n);
  if (n.kind == cluster::link_event::gap && n.affects_clients) {
    sessions_->missed(n.cause == gap_cause::unreachable && lives(n.peer) && was_late_for(n.peer));
  }
}

void handover_node::on_message(cluster::exchange_effects::delivery d) {
  sessions_->heard(d.from, d.content);
  exchange().consumed(d.from, d.place, now());
}

void handover_node::on_unreadable(error_code why) {
  heard_.wrong(*this, "cannot read a batch: " + why.message());
}

}  // namespace gossamer::simulation
