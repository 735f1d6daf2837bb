#include "gateway/redis/bridged_adapter.hpp"

#include <algorithm>
#include <future>
#include <iterator>
#include <utility>

namespace gossamer::redis {
namespace {

// Namespaces that clients have made may end.
constexpr duration sweep_interval = seconds(10);
constexpr duration closing_takes = milliseconds(500);

template <class Outcome>
void add(Outcome& to, Outcome&& more) {
  const auto append = [](auto& all, auto& others) {
    std::move(others.begin(), others.end(), std::back_inserter(all));
  };
  to.complete = to.complete && more.complete;
  to.timed_out = to.timed_out || more.timed_out;
  append(to.answers, more.answers);
  append(to.missing, more.missing);
  append(to.gone, more.gone);
  if constexpr (requires { to.left_count; }) {
    to.left_count += more.left_count;
    to.dropped_count += more.dropped_count;
  }
}

}  // namespace

bridged_adapter::bridged_adapter(lane_group& lanes, std::shared_ptr<cluster::adapter> inner,
                                 bridge_settings how)
    : service_(lanes.service().shared_from_this()),
      first_(lanes.at(std::size_t{0}).shared_from_this()),
      lanes_(lanes),
      settings_(std::move(how)),
      inner_(std::move(inner)) {}

// -- life -----------------------------------------------------------------------------------------

void bridged_adapter::make_passive(bridge::receiver translator) {
  settings_.is_passive = true;
  translator_ = std::move(translator);
}

void bridged_adapter::open(const std::function<std::shared_ptr<writer>()>& make_writer) {
  bool is_first = false;
  opened_([&] {
    writer_ = make_writer();
    is_first = true;
  });
  if (!is_first) return;
  is_open_ = true;
  (void)service_->post([self = shared_from_this()] {
    self->bridge_ = std::make_unique<bridge>(
        self->lanes_, self->settings_, self->writer_, self->interest_, self->counters_,
        [adapter = self.get()](const auto& of, auto what) {
          if (adapter->translator_) return adapter->translator_(of, std::move(what));
          adapter->deliver(of, std::move(what));
        },
        [adapter = self.get()](gap_cause why) { adapter->report(why); });
    self->run();
    self->on_timer(self->service_->now());
    self->bridge_->start();
  });
}

void bridged_adapter::close(time_point until) {
  const auto on_service = [&](time_point at_most, auto what) {
    const auto done = std::make_shared<std::promise<void>>();
    const auto posted = service_->post([self = shared_from_this(), what, done] {
      self->run();  // what was said last
      what(*self);
      done->set_value();
    });
    return posted == post_result::accepted && lanes_.await(done->get_future(), at_most);
  };
  if (on_service(until, [](bridged_adapter& self) { self.is_open_ = false; })) {
    while (counters_.unconfirmed != 0 && clock::now() < until) lanes_.wait_a_moment();
  }
  on_service(until + closing_takes, [](bridged_adapter& self) {
    lane::cancel(self);
    self.bridge_.reset();
  });
}

void bridged_adapter::post(command what, std::size_t bytes) {
  const handoff pushed =
      queue_.push(std::move(what), bytes, bytes == 0 ? queue_.unlimited : queue_bytes_max);
  if (pushed == handoff::full) ++counters_.lost;
  if (pushed == handoff::first) (void)service_->post([self = shared_from_this()] { self->run(); });
}

void bridged_adapter::run() {
  if (is_open_ && bridge_ == nullptr) return;  // `open` calls again when it has made the bridge
  std::vector<command> all;
  queue_.take(all);
  if (queue_.runs_again(false)) (void)service_->post([self = shared_from_this()] { self->run(); });
  if (bridge_ == nullptr) return;  // it does not listen yet, or no more
  named more;
  {
    const std::lock_guard lock(mutex_);
    more.swap(new_namespaces_);
  }
  for (auto& [name, used] : more) {
    bridge_->add_namespace(name);
    namespaces_[name] = std::move(used);
  }
  for (const auto& one : all) one(*bridge_);
}

void bridged_adapter::on_timer(time_point now) {
  service_->arm(*this, now + seconds(1));
  if (bridge_ == nullptr) return;
  bridge_->tick();
  if (now < sweep_at_) return;
  sweep_at_ = now + sweep_interval;
  std::erase_if(namespaces_, [&](const auto& one) {
    if (!one.second.expired()) return false;
    bridge_->remove_namespace(one.first);
    return true;
  });
}

// -- interest -------------------------------------------------------------------------------------

void bridged_adapter::socket_changed(std::string_view nsp, bool joined) {
  if (inner_ != nullptr) inner_->socket_changed(nsp, joined);
}

void bridged_adapter::room_changed(std::string_view nsp, std::optional<std::string_view> room,
                                   directory::joiner who, bool joined) {
  if (room && who != directory::joiner::own_id) interest_.change(nsp, *room, joined);
  if (inner_ != nullptr) inner_->room_changed(nsp, room, who, joined);
}

void bridged_adapter::when_published(published_handler done) {
  if (inner_ != nullptr) return inner_->when_published(std::move(done));
  (void)first_->post([done = std::move(done)] { done({}); });
}

/// Each namespace asks for it once, and keeps it.
cluster::adapter::count bridged_adapter::sockets_elsewhere(std::string_view nsp) {
  auto counted = inner_ == nullptr ? std::make_shared<const std::atomic<std::uint64_t>>(0)
                                   : inner_->sockets_elsewhere(nsp);
  const auto holder = std::make_shared<const count>(std::move(counted));
  count tracked(holder, holder->get());
  {
    const std::lock_guard lock(mutex_);
    new_namespaces_.insert_or_assign(std::string(nsp), tracked);
  }
  post([](bridge&) {});
  return tracked;
}

cluster::adapter::count bridged_adapter::watch(std::string_view nsp, std::string_view room) {
  if (inner_ != nullptr) return inner_->watch(nsp, room);
  return std::make_shared<const std::atomic<std::uint64_t>>(0);
}

bool bridged_adapter::is_alone() const noexcept {
  return !publishes() && (inner_ == nullptr || inner_->is_alone());
}

bool bridged_adapter::publishes_alone() noexcept {
  return !publishes() && (inner_ == nullptr || inner_->publishes_alone());
}

// -- to others ------------------------------------------------------------------------------------

error_code bridged_adapter::send(cluster::message what, cluster::priority how) {
  auto text = publishes() ? writer_->text_of(what) : std::nullopt;
  const error_code failed = inner_ == nullptr ? error_code() : inner_->send(std::move(what), how);
  if (text && failed != cluster::errc::link_full) {  // after that error the caller may try again
    const auto size = text->channel.size() + text->payload.size();
    post([text = std::move(*text)](bridge& to) { to.publish(text); }, size);
  }
  return failed;
}

/// Calls `done` when both have answered, with all of it. Both answer on the first lane.
template <class Outcome>
std::function<void(Outcome)> bridged_adapter::shared_by_two(std::function<void(Outcome)> done) {
  struct merged_outcome {
    std::function<void(Outcome)> done;
    Outcome all;
    int left = 2;
  };
  return
      [state = std::make_shared<merged_outcome>(merged_outcome{std::move(done), {}})](Outcome one) {
        add(state->all, std::move(one));
        if (--state->left == 0) state->done(std::move(state->all));
      };
}

error_code bridged_adapter::ask(cluster::message query, duration timeout, outcome_handler done) {
  const bool by_redis = publishes();
  if (inner_ != nullptr && !by_redis)
    return inner_->ask(std::move(query), timeout, std::move(done));
  const auto each = shared_by_two<cluster::request_outcome>(std::move(done));
  if (inner_ == nullptr) {
    (void)first_->post([each] { each({}); });
  } else if (const auto failed = inner_->ask(query, timeout, each)) {
    return failed;
  }
  if (!by_redis) return (void)first_->post([each] { each({}); }), error_code();
  post([first = first_, query = std::move(query), timeout, each](bridge& to) {
    to.ask(query, timeout, [first, each](cluster::request_outcome found) {
      (void)first->post([each, found = std::move(found)]() mutable { each(std::move(found)); });
    });
  });
  return {};
}

error_code bridged_adapter::ask(cluster::broadcast_ack query, acks_handler done) {
  const bool by_redis = publishes();
  if (inner_ != nullptr && !by_redis) return inner_->ask(std::move(query), std::move(done));
  const auto each = shared_by_two<cluster::ack_outcome>(std::move(done));
  if (inner_ == nullptr) {
    (void)first_->post([each] { each({}); });
  } else if (const auto failed = inner_->ask(query, each)) {
    return failed;
  }
  if (!by_redis) return (void)first_->post([each] { each({}); }), error_code();
  post([first = first_, query = std::move(query), each](bridge& to) {
    to.ask(query, [first, each](cluster::ack_outcome found) {
      (void)first->post([each, found = std::move(found)]() mutable { each(std::move(found)); });
    });
  });
  return {};
}

// -- from others ----------------------------------------------------------------------------------

void bridged_adapter::set_receiver(receiver* to) {
  {
    const std::lock_guard lock(receiving_);
    receiver_ = to;
  }
  if (inner_ != nullptr) inner_->set_receiver(to);
  if (to == nullptr) post([](bridge& by) { by.end_requests(); });
}

void bridged_adapter::report(gap_cause why) {
  const std::lock_guard lock(receiving_);
  if (receiver_ != nullptr) receiver_->missed({why, {}});
}

std::string bridged_adapter::name_of(const node_id& who) const {
  return who == bridge::others ? std::string() : inner_->name_of(who);
}

bool bridged_adapter::may_miss_messages() const {
  return is_open_ && counters_.has_tried && !counters_.up;
}

void bridged_adapter::deliver(const cluster::receipt& of, cluster::message what) {
  const std::lock_guard lock(receiving_);
  if (receiver_ != nullptr) return receiver_->receive(of, std::move(what));
  if (bridge_ != nullptr) bridge_->handled(of.place);
}

void bridged_adapter::report_lost_event() {
  post([this](bridge&) { report(gap_cause::refused); });
}

void bridged_adapter::resume(const cluster::receipt& receipt,
                             std::optional<cluster::message> message) {
  post([this, receipt, message = std::move(message)](bridge& source) mutable {
    if (!message) return source.handled(receipt.place);
    deliver(receipt, std::move(*message));
  });
}

void bridged_adapter::send_to(const node_id& to, cluster::message what) {
  if (to != bridge::others) return inner_->send_to(to, std::move(what));
  post([what = std::move(what)](bridge& by) mutable { by.answer(std::move(what)); });
}

cluster::lane_set bridged_adapter::assign(const cluster::receipt& of, cluster::lane_set to,
                                          cluster::priority how) {
  return of.from == bridge::others ? to : inner_->assign(of, to, how);
}

void bridged_adapter::handled(const cluster::receipt& of, cluster::lane_set by) {
  if (of.from != bridge::others) return inner_->handled(of, by);
  if (by != ~cluster::lane_set{0}) return;  // the end of the whole message follows
  post([place = of.place](bridge& to) { to.handled(place); });
}

}  // namespace gossamer::redis
