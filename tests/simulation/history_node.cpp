#include "tests/simulation/history_node.hpp"

#include <algorithm>
#include <bitset>
#include <fmt/format.h>
#include <utility>

namespace gossamer::simulation {
namespace {

using room_history::reader_table;

constexpr const char* history_service = "history";

}  // namespace

struct history_node::service final : cluster::service {
  explicit service(history_node& its_node) : of(its_node) {}
  void on_roster(const cluster::roster& now) override {
    of.machine_.trace(fmt::format("has {} peers, {} absent{}", now.peers.size(), now.absent.size(),
                                  now.has_joined ? "" : ", and has not joined"));
    of.use_logs().set_roster(now);
  }
  void on_message(const node_id& from, bytes message) override {
    if (!room_history::decode(message.view())) of.seen_.wrong("a message cannot be read");
    of.use_logs().receive(from, message.view());
  }
  void on_lost(const node_id& who) override { of.use_logs().lost(who); }
  void on_pause() override { of.use_logs().on_pause(); }
  [[nodiscard]] bool is_relayed() const override { return true; }

  history_node& of;
};

struct history_node::lane final : reader_table::driver {
  using reader = reader_table::reader;

  lane(history_node& its_node, std::uint8_t its_index)
      : of(its_node), index(its_index), table(*this, of.seen_.promised().limits) {}

  // Several steps may come before the table runs.
  void request_run() {
    if (std::exchange(is_run_requested, true)) return;
    run_at = time_point::max();
    of.to_lanes_.post(index, [this] {
      is_run_requested = false;
      run_at = std::max(table.run(of.now(), of.machine_.wall_microseconds()),
                        of.now() + std::chrono::microseconds(100));
    });
  }
  void post(std::function<void()> step) {
    of.to_lanes_.post(index, [this, step = std::move(step)] {
      step();
      request_run();
    });
  }
  void interrupt(room_history::shard_index shard) {
    if (watched[shard]) post([this, shard] { table.on_interrupted(shard); });
    watched.reset(shard);
  }

  void fetch(room_history::request what) override {
    what.lane = index;
    const auto done = [this, room = what.room](const room_history::reply& answer) {
      of.seen_.saw(room, answer.slice, answer.last);
      watched.set(answer.shard);
      post([this, room, answer] {
        table.on_fetched(room, answer, of.now(), of.machine_.wall_microseconds());
      });
    };
    of.from_lanes_.post(index, [this, what, done] { of.use_logs().call(what, done); });
  }
  void unwatch(const std::string& room) override {
    of.from_lanes_.post(index, [this, room] { of.use_logs().end_watch({room, index}); });
  }
  void send(const std::string&, reader_table::cached_entry& what,
            std::span<reader* const> to) override {
    for (reader* const one : to) {
      auto& who = static_cast<history_reader&>(*one);
      of.seen_.delivered(who, what);
      who.state.cursor = what.place;
      if (who.number % 4 == 0 && of.random().below(8) == 0)
        who.slow_until = std::max(who.slow_until, of.now() + milliseconds(10));
    }
  }
  bool is_writable(const reader& who) override {
    return static_cast<const history_reader&>(who).slow_until <= of.now();
  }
  void on_reset(const std::string&, reader& who, room_history::reply_status why) override {
    of.seen_.reset(static_cast<history_reader&>(who), why);
  }
  void on_settled(const std::string&, reader& who, room_history::reply_status how) override {
    of.seen_.settled(static_cast<history_reader&>(who), how);
  }

  history_node& of;
  const std::uint8_t index;
  reader_table table;
  std::bitset<room_history::shard_count> watched;
  time_point run_at = time_point::max();
  bool is_run_requested = false;
};

history_node::history_node(environment& env, const boot_info& boot, const wired_options& options,
                           time_point now, history_ledger& seen, std::function<void()> on_end)
    : service_node(env, boot, options, now),
      machine_(env),
      seen_(seen),
      on_end_(std::move(on_end)),
      logs_(*this, seen.promised().limits, env.random().next()) {
  for (std::size_t i = 0; i < lanes_.size(); ++i)
    lanes_[i] = std::make_unique<lane>(*this, static_cast<std::uint8_t>(i));
}

history_node::~history_node() {
  on_end_();
}

void history_node::start(time_point now) {
  hub().add(history_service, std::make_shared<service>(*this));
  wired_node::start(now);
}

// -- clients --------------------------------------------------------------------------------------

void history_node::call(time_point now, room_history::request what,
                        room_history::reply_handler done) {
  begin_turn(now);
  auto note = [this, room = what.room, done = std::move(done)](room_history::reply answer) {
    seen_.saw(room, answer.slice, answer.last);
    done(std::move(answer));
  };
  use_logs().call(std::move(what), std::move(note));
  settle();
}

void history_node::add(time_point now, history_reader& who,
                       const room_history::reader_state& from) {
  begin_turn(now);
  lane& home = *lanes_.at(who.lane);
  home.table.add(who, who.room, machine_.wall_microseconds());
  home.table.restart(who, from);
  home.request_run();
  settle();
}

void history_node::remove(time_point now, history_reader& who) {
  begin_turn(now);
  lanes_.at(who.lane)->table.remove(who);
  lanes_.at(who.lane)->request_run();
  settle();
}

// -- the service lane -----------------------------------------------------------------------------

void history_node::send(const node_id& to, bytes encoded) {
  if (stage_ < stage::flushing) hub().send(history_service, to, encoded);
}

void history_node::deliver(room_history::push news) {
  seen_.saw(news.room, news.slice, news.slice.head.end);
  for (const auto& one : lanes_) {
    if (((news.lanes >> one->index) & 1U) == 0) continue;
    const bool is_full = !seen_.promised().trims && random().below(100) == 0;
    if (is_full) {
      one->interrupt(shards::shard_of(news.room));
    } else {
      one->post([this, &table = one->table, news] { table.on_push(news, now()); });
    }
  }
}

void history_node::on_progress_report(const room_history::progress& what) {
  for (const auto& one : lanes_)
    one->post([&table = one->table, what] { table.on_progress_report(what); });
}

void history_node::on_interrupted(room_history::shard_index shard) {
  for (const auto& one : lanes_) one->interrupt(shard);
}

room_history::history_node& history_node::use_logs() {
  own_core().notice_pause(now());
  tick_at_ = std::min(tick_at_, now() + std::chrono::microseconds(random().below(2) * 200));
  logs_.set_time(now(), machine_.wall_microseconds());
  return logs_;
}

void history_node::settle() {
  wired_node::settle();
  for (const auto& one : lanes_) {
    if (one->run_at <= now()) one->request_run();
    to_lanes_.run_due(one->index);
    from_lanes_.run_due(one->index);
  }
  if (tick_at_ <= now()) {
    tick_at_ = std::max(use_logs().tick(), now() + std::chrono::microseconds(20));
    logs_.audit();
  }
  if (logs_.counts().size_bytes > seen_.promised().limits.bytes_max)
    seen_.wrong("a node exceeds its bound of bytes");
  go_on_leaving();
  hub().settle(now());
}

time_point history_node::load_wake() const {
  time_point first = std::min({tick_at_, to_lanes_.wake(), from_lanes_.wake(), stage_until_});
  for (const auto& one : lanes_) first = std::min(first, one->run_at);
  return first;
}

void history_node::on_message(cluster::exchange_effects::delivery d) {
  exchange().consumed(d.from, d.place, now());
}

// -- leaving --------------------------------------------------------------------------------------

void history_node::leave(time_point now) {
  if (stage_ != stage::serving) return;
  begin_turn(now);
  stage_ = stage::handing_over;
  stage_until_ = now + leave_time_max;
  own_core().drain(now);
  hub().set_leaving(history_service);
  use_logs().leave();
  settle();
}

void history_node::go_on_leaving() {
  const bool is_late = now() >= stage_until_;
  if (stage_ == stage::handing_over && (is_late || logs_.has_left())) {
    if (is_late && seen_.promised().is_lossless) seen_.wrong("a node cannot hand its copies over");
    stage_ = stage::flushing;
    stage_until_ = now() + leave_time_max;
  }
  if (stage_ == stage::flushing && (is_late || own_core().has_flushed())) {
    stage_ = stage::gone;
    stage_until_ = time_point::max();
    own_core().leave(now());
  }
}

}  // namespace gossamer::simulation
