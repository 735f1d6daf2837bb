#include "tests/simulation/copies_node.hpp"

#include <fmt/format.h>

namespace gossamer::simulation {

using entities::call_status;

struct copies_node::owner_service final : cluster::service {
  explicit owner_service(copies_node& its_node) : of(its_node) {}
  void on_roster(const cluster::roster& now) override {
    of.machine_.trace(roster_text(now));
    if (!of.has_lease()) on_pause();
    of.owners_.set_roster(now, of.now());
  }
  void on_message(const node_id& from, bytes message) override {
    of.owners_.receive(from, entities::decode_entity_message(message.view()).value(), of.now());
    of.owners_.owners().audit();
  }
  void on_lost(const node_id& who) override { of.owners_.lost(who, of.now()); }
  void on_pause() override { of.timers_held_until_ = of.now() + seconds(1); }
  [[nodiscard]] bool is_relayed() const override { return true; }
  [[nodiscard]] bool follows_votes() const override { return true; }
  [[nodiscard]] bool is_listed() const override { return of.is_host(); }

  copies_node& of;
};

struct copies_node::record_service final : cluster::service {
  explicit record_service(copies_node& its_node) : of(its_node) {}
  void on_roster(const cluster::roster& now) override { of.use_records().set_roster(now); }
  void on_message(const node_id& from, bytes message) override {
    of.use_records().receive(from, message.view());
  }
  void on_lost(const node_id& who) override { of.use_records().lost(who); }
  void on_pause() override { of.use_records().on_pause(); }
  [[nodiscard]] bool is_relayed() const override { return true; }
  [[nodiscard]] bool follows_votes() const override { return true; }

  copies_node& of;
};

struct copies_node::entity final : entities::entity_state::driver {
  using call_list = std::vector<std::pair<entities::call_ticket, std::string>>;

  entity(copies_node& its_node, std::string its_key) : of(its_node), name(std::move(its_key)) {}

  [[nodiscard]] const std::string& key() const override { return name; }
  [[nodiscard]] bool has_value() const override { return value.has_value(); }
  void write_value(entities::moved_entity& into) const override { into.json = *value; }
  void drop_value() override { value.reset(); }
  void count_lost(std::uint64_t) override { of.how_.wrong(name + " counts lost calls"); }

  void answer(call_list& calls, call_status status) {
    for (auto& one : std::exchange(calls, {})) {
      of.from_lanes_.post(0, [&at = of, one, status] {
        at.owners_.on_executed(one.first, status, bytes(one.second), at.now());
      });
    }
  }

  void run(const std::string& request, std::uint64_t term, bool is_call) {
    if (state.unread() != nullptr) value = state.unread()->json;
    state.set_read();
    if (!value) {
      value = "-";
      state.create(term);
    }
    if (request == "read") return;
    *value += mark_of(request);
    const std::string timer = request.substr(request.find(' ') + 1);
    if (request.starts_with("set"))
      (void)state.timers.set({timer, of.wall_microseconds() + of.random().below(20'000'000)});
    if (request.starts_with("cancel") && state.timers.cancel(timer))
      *value += mark_of("cancelled " + timer);
    state.note_change(is_call);
  }

  void end_copy(call_status status) {
    is_copying = false;
    answer(held, status);
    state.merge_arrived();
  }

  void proceed(const shard_entities& in) {
    if (in.is_blocked || in.is_stopping)
      answer(waiting, in.is_stopping ? call_status::wrong_term : call_status::unavailable);
    if (is_copying && (in.is_blocked || (in.is_stopping && of.now() > copy_until))) {
      state.end_write(false);
      end_copy(call_status::unknown);
    }
    if (is_copying) return;
    state.take_restored();
    if (in.term == 0 || !in.is_restored || in.is_stopping) return;
    for (const auto& [ticket, request] : std::exchange(waiting, {})) {
      run(request, in.term, true);
      held.emplace_back(ticket, *value);
    }
    const std::uint64_t wall = of.wall_microseconds();
    while (!state.timers.empty() && state.timers.next().due <= wall &&
           of.now() >= of.timers_held_until_ && of.has_lease()) {
      const std::string timer = state.timers.next().name;
      state.timers.fire(wall);
      of.how_.fired(timer);
      run("fired " + timer, in.term, false);
    }
    if (!state.is_unsaved()) return answer(held, call_status::done);
    is_copying = true;
    copy_until = of.now() + entities::call_limits().timeout;
    of.from_lanes_.post(0, [&at = of, made = state.begin_copy(of.random().next(), wall).value()] {
      at.use_records().write(shards::shard_of(made.value.key), made);
    });
  }

  copies_node& of;
  const std::string name;
  std::optional<std::string> value;
  entities::entity_state state{*this, {.has_copies = true}};
  call_list waiting;
  call_list held;
  bool is_copying = false;
  time_point copy_until;
};

copies_node::copies_node(environment& env, const boot_info& boot, const wired_options& options,
                         time_point now, const settings& how)
    : service_node(env, boot, options, now),
      machine_(env),
      how_(how),
      records_(*this, how.copies, env.random().next(), how.needs_quorum),
      timers_at_(now) {}

copies_node::~copies_node() = default;

void copies_node::start(time_point now) {
  if (is_host()) hub().add("copies", std::make_shared<record_service>(*this));
  hub().add("entities", std::make_shared<owner_service>(*this));
  wired_node::start(now);
}

void copies_node::call(time_point now, const std::string& key, const std::string& request,
                       reply_handler done) {
  begin_turn(now);
  own_core().notice_pause(now);
  callers_[++last_call_] = std::move(done);
  owners_.call(last_call_, key, bytes(request), now);
  settle();
}

void copies_node::on_finished(std::uint64_t number, call_status status, bytes answer) {
  callers_.extract(number).mapped()(status, answer.view());
}

void copies_node::send(const node_id& to, const entities::entity_message& message) {
  if (!is_flushing_) hub().send("entities", to, encode(message));
}

void copies_node::send(const node_id& to, bytes encoded) {
  if (!is_flushing_) hub().send("copies", to, encoded);
}

// -- the tables -----------------------------------------------------------------------------------

void copies_node::on_table(shard_index shard, std::function<void(shard_entities&)> step) {
  to_lanes_.post(shard % model_lanes::count, [this, shard, step = std::move(step)] {
    step(shards_[shard]);
    proceed(shard);
  });
}

copies_node::entity& copies_node::entity_of(const std::string& key) {
  auto& found = shards_[shards::shard_of(key)].all[key];
  if (found == nullptr) found = std::make_shared<entity>(*this, key);
  return *found;
}

void copies_node::proceed(shard_index shard) {
  shard_entities& in = shards_[shard];
  for (const auto& [key, one] : in.all) one->proceed(in);
  if (!in.is_stopping ||
      std::ranges::any_of(in.all, [](const auto& one) { return one.second->is_copying; }))
    return;
  std::vector<entities::moved_entity> moved;
  for (const auto& [key, one] : in.all) {
    if (auto made = one->state.for_next_owner()) moved.push_back(std::move(*made));
  }
  in = {};
  std::vector<bytes> parts;
  if (!moved.empty()) parts.push_back(write_entities(moved));
  from_lanes_.post(0, [this, shard, parts] { owners_.on_stopped(shard, parts, now()); });
}

void copies_node::execute(const entities::call_ticket& ticket, shard_index shard,
                          entities::entity_call call) {
  on_table(shard, [this, ticket, call](auto&) {
    entity_of(call.key).waiting.emplace_back(ticket, call.request.view());
  });
}

void copies_node::on_served(shard_index shard, std::uint64_t term) {
  use_records().set_watched(shard, true);
  on_table(shard, [term](shard_entities& in) { in.term = term; });
}

void copies_node::stop_shard(shard_index shard) {
  use_records().set_watched(shard, false);
  on_table(shard, [](shard_entities& in) { in.is_stopping = true; });
}

void copies_node::import(shard_index shard, bytes moved) {
  use_records().doubt(shard);
  on_table(shard, [this, all = entities::read_entities(moved.view()).value()](auto&) {
    for (const auto& one : all) entity_of(one.key).state.merge(one, entity_of(one.key).is_copying);
  });
}

void copies_node::on_written(shard_index shard, entities::write_result result) {
  on_table(shard, [this, result](auto&) {
    entity& one = entity_of(result.current.key);
    if (!one.is_copying || !one.state.is_result_of_copy(result)) return;
    if (!one.state.take_result(result))
      return one.end_copy(result.status == entities::write_status::refused
                              ? call_status::unavailable
                              : call_status::unknown);
    one.state.end_write(true);
    one.end_copy(call_status::done);
  });
}

void copies_node::restore(shard_index shard, std::vector<entities::record_value> all) {
  on_table(shard, [this, all = std::move(all)](shard_entities& in) {
    for (const auto& value : all) entity_of(value.key).state.restore(value);
    in.is_restored = true;
  });
}

void copies_node::suspend(shard_index shard, bool is_blocked) {
  on_table(shard, [is_blocked](shard_entities& in) {
    in.is_restored = false;
    in.is_blocked = is_blocked;
  });
}

// -- turns ----------------------------------------------------------------------------------------

entities::record_node& copies_node::use_records() {
  tick_at_ = std::min(tick_at_, now());
  return records_;
}

void copies_node::settle() {
  wired_node::settle();
  if (now() >= timers_at_) {
    timers_at_ = now() + milliseconds(200);
    for (std::size_t i = 0; i < shards_.size(); ++i) proceed(static_cast<shard_index>(i));
  }
  for (std::size_t i = 0; i < model_lanes::count; ++i) to_lanes_.run_due(i);
  from_lanes_.run_due(0);
  if (now() >= owners_.wake()) owners_.tick(now());
  if (now() >= tick_at_) {
    tick_at_ = std::max(records_.tick(now()), now() + std::chrono::microseconds(20));
    copies().audit();
  }
  go_on_leaving();
  hub().settle(now());
}

time_point copies_node::load_wake() const {
  return std::min({tick_at_, timers_at_, owners_.wake(), to_lanes_.wake(), from_lanes_.wake()});
}

void copies_node::leave(time_point now) {
  if (is_leaving()) return;
  begin_turn(now);
  leaves_until_ = now + seconds(20);
  own_core().drain(now);
  hub().set_leaving("copies");
  hub().set_leaving("entities");
  if (is_host()) use_records().leave();
  owners_.leave(now);
  settle();
}

void copies_node::go_on_leaving() {
  if (!is_leaving() || is_gone_) return;
  is_flushing_ = is_flushing_ || (owners_.has_left() && (!is_host() || copies().has_left()));
  const bool is_late = now() >= leaves_until_;
  if (is_late && !is_flushing_)
    how_.wrong(fmt::format("n{} cannot hand its entities over", boot().machine));
  is_gone_ = is_late || (is_flushing_ && own_core().has_flushed());
  if (is_gone_) own_core().leave(now());
}

}  // namespace gossamer::simulation
