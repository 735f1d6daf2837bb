#include "tests/simulation/singleton_node.hpp"

#include <fmt/format.h>
#include <variant>

namespace gossamer::simulation {
namespace {

constexpr const char* singleton_name = "actors";
using singleton_message = std::variant<shards::singleton_status, std::uint64_t>;

}  // namespace

struct singleton_node::service final : cluster::service {
  explicit service(singleton_node& node) : owner(node) {}
  void on_roster(const cluster::roster& members) override {
    owner.has_news_ = true;
    owner.machine_.trace(roster_text(members));
    owner.election_.set_roster(members);
  }
  void on_message(const node_id& sender, bytes message) override {
    const auto content = wire::read_message<singleton_message>(message.view()).value();
    if (const auto* const number = std::get_if<std::uint64_t>(&content))
      return owner.callbacks_.arrives(*number, owner.fence_ && owner.ends_at_ == time_point::max());
    owner.has_news_ = true;
    owner.election_.receive(sender, std::get<shards::singleton_status>(content));
  }
  void on_lost(const node_id& peer_id) override {
    owner.has_news_ = true;
    owner.election_.lost(peer_id);
  }
  [[nodiscard]] bool follows_votes() const override { return true; }
  [[nodiscard]] bool needs_votes() const override { return owner.offers_; }
  singleton_node& owner;
};

singleton_node::singleton_node(environment& env, const boot_info& boot,
                               const wired_options& options, time_point now, bool offers,
                               listener callbacks)
    : service_node(env, boot, options, now),
      machine_(env),
      offers_(offers),
      callbacks_(std::move(callbacks)) {}

void singleton_node::start(time_point now) {
  if (offers_) (void)election_.offer(singleton_name);
  election_.set_calling();
  hub().add(singleton_name, std::make_shared<service>(*this));
  wired_node::start(now);
}

void singleton_node::call(time_point now, std::uint64_t number) {
  begin_turn(now);
  waiting_.push_back(number);
  settle();
}

void singleton_node::leave(time_point now) {
  if (is_leaving()) return;
  begin_turn(now);
  stage_ = stage::draining;
  stage_until_ = now + milliseconds(random().below(2) * random().below(300));
  own_core().drain(now);
  election_.set_stage(shards::node_stage::leaving, now);
  settle();
}

void singleton_node::take_turn() {
  if (now() >= ends_at_) {
    machine_.trace("the instance ends");
    ends_at_ = time_point::max();
    fence_.reset();
    election_.on_ended(singleton_name);
  }
  const auto orders = election_.tick(now(), machine_.wall_microseconds());
  if (!orders.overdue.empty()) callbacks_.wrong("an instance is overdue, although it has ended");
  for (const auto& [name, fence] : orders.starts) {
    machine_.trace(fmt::format("an instance starts with the fence {}", fence));
    fence_ = fence;
    callbacks_.starts(*this);
  }
  const auto holder = election_.holder_of(singleton_name);
  for (; holder && !waiting_.empty(); waiting_.pop_front()) {
    if (holder->node == self()) {
      callbacks_.arrives(waiting_.front(), /*is_handled=*/true);
    } else {
      hub().send(singleton_name, holder->node,
                 wire::write_message(singleton_message(waiting_.front())));
    }
  }
  for (const auto& [target, status] : orders.messages)
    hub().send(singleton_name, target, wire::write_message(singleton_message(status)));
  if (!orders.stops.empty()) ends_at_ = now() + milliseconds(1 + random().below(30));
}

void singleton_node::go_on_leaving() {
  const bool is_late = now() >= stage_until_;
  const bool is_over = stage_ == stage::closing    ? election_.has_left(now()) && waiting_.empty()
                       : stage_ == stage::flushing ? own_core().has_flushed()
                                                   : false;
  if (!is_late && !is_over) return;
  has_news_ = true;
  stage_ = static_cast<stage>(static_cast<int>(stage_) + 1);
  stage_until_ = stage_ == stage::gone ? time_point::max() : now() + handover_time;
  if (stage_ == stage::closing) election_.set_stage(shards::node_stage::closing, now());
  if (stage_ == stage::flushing) fence_.reset();
  if (stage_ == stage::gone) own_core().leave(now());
}

void singleton_node::settle() {
  do {
    wired_node::settle();
    has_news_ = false;
    if (stage_ < stage::flushing) take_turn();
    go_on_leaving();
    hub().settle(now());
  } while (has_news_ || exchange().wake() <= now());
}

time_point singleton_node::load_wake() const {
  const time_point poll_at =
      stage_until_ == time_point::max() ? stage_until_ : now() + milliseconds(10);
  return stage_ < stage::flushing ? std::min({election_.wake(), ends_at_, poll_at}) : poll_at;
}

}  // namespace gossamer::simulation
