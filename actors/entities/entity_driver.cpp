// Validates an entity type, and carries its calls between callers, other nodes and the *tables*,
// which hold the entities of each lane.
#include "actors/entities/entity_driver.hpp"

#include "actors/entities/entity_run.hpp"
#include "actors/handlers/user_call.hpp"
#include "actors/socketio/image.hpp"
#include "actors/table/callback_scope.hpp"
#include "runtime/base/field_codec.hpp"
#include "runtime/lanes/wake_batch.hpp"

#include <fmt/format.h>
#include <future>
#include <mutex>
#include <stdexcept>
#include <utility>

namespace gossamer::detail {

using entities::call_status;
using shards::shard_index;

namespace {

constexpr std::size_t name_bytes_max = 256;
constexpr milliseconds due_keys_interval{2'000};
/// Timers wait this long after the process was suspended. The node needs that time to rejoin, and
/// to read what other nodes have changed.
constexpr seconds hold_after_pause{6};

struct encoded_request {
  std::string event;
  bytes json;
  std::vector<bytes> attachments;
};

template <class Io>
void fields(Io& io, encoded_request& request) {
  io(request.event, request.json, request.attachments);
}

entity_definition checked_type(entity_definition type) {
  const auto& limits = type.limits;
  const char* problem = nullptr;
  if (type.name.empty() || type.name.size() > name_bytes_max) {
    problem = "the name must have 1 to 256 bytes";
  } else if (type.mixes_hooks) {
    problem = "give load_with_timers and save_with_timers instead of load and save";
  } else if (!type.load != !type.save) {
    problem = "give both load and save, or neither";
  } else if (limits.due_keys && !type.stores_timers) {
    problem = "due_keys needs load_with_timers and save_with_timers";
  } else if (limits.erase && !type.save) {
    problem = "erase needs load and save";
  } else if (limits.copies < 1 || limits.copies > 3) {
    problem = "copies must be 1 to 3";
  } else if (limits.needs_quorum && (limits.copies < 2 || type.has_store())) {
    problem = "needs_quorum needs 2 or 3 copies, and no store";
  } else if (limits.move_timeout.count() <= 0 || limits.move_timeout > std::chrono::hours(24)) {
    problem = "move_timeout must be from 1 ms to 24 hours";
  } else if (limits.timeout.count() <= 0 || limits.timeout > std::chrono::hours(24)) {
    problem = "timeout must be from 1 ms to 24 hours";
  } else if (const auto idle = limits.idle_after.value_or(milliseconds(0));
             idle.count() < 0 || idle > std::chrono::hours(24 * 365)) {
    problem = "idle_after must be from 0 to a year";
  } else if (limits.calls_max == 0 || limits.call_bytes_max == 0 || limits.entities_max == 0) {
    problem = "calls_max, call_bytes_max and entities_max must not be 0";
  } else if (limits.call_bytes_max > cluster::service_bytes_max / 2) {
    problem = "call_bytes_max must be at most 128 MiB";
  }
  if (problem == nullptr) return type;
  throw std::invalid_argument("gossamer: entities '" + type.name + "': " + problem);
}

// Serves a request with the application's own functions.
void call_hook(const entity_definition& type, entity_access& request) try {
  if (request.kind == entity_access::purpose::load) {
    const socketio::lossless_scope lossless;  // `to_json` in `save` has written NaN as null.
    request.state = type.load(request.key, request.fence, request.timers.text);
  } else if (request.kind == entity_access::purpose::erase && type.limits.erase) {
    request.is_refused = !type.limits.erase(request.key, request.fence);
  } else {
    request.is_refused =
        !type.save(request.key, request.state.get(), request.fence, request.timers);
  }
} catch (...) {
  request.error = text_of(std::current_exception());
}

}  // namespace

bytes write_request(std::string_view event, const args& arguments) {
  const auto attachments = arguments.attachments();
  return wire::write_fields(encoded_request{std::string(event),
                                            bytes("[" + std::string(arguments.items()) + "]"),
                                            {attachments.begin(), attachments.end()}});
}

std::optional<entity_request> read_request(const bytes& request) {
  auto decoded = wire::read_fields<encoded_request>(request.view());
  if (!decoded) return std::nullopt;
  return entity_request{std::move(decoded->event),
                        socketio::args_in(decoded->json, decoded->attachments)};
}

// -- the public side ------------------------------------------------------------------------------

void add_handler(entity_driver& type, std::string_view event, entity_handler handler) {
  type.add_handler(event, std::move(handler));
}

task<result<args>> call_entity(std::shared_ptr<entity_driver> type, std::string key,
                               std::string event, args arguments) {
  return await_entity(std::move(type), std::move(key), std::move(event), std::move(arguments));
}

std::size_t entity_count(const entity_driver& type) {
  return type.entities;
}

// -- life -----------------------------------------------------------------------------------------

entity_driver::entity_driver(entity_definition type, lane_group& lanes,
                             const std::shared_ptr<cluster::service_channel>& nodes,
                             blocking_runner run_blocking)
    : service_driver("entities " + type.name, lanes, nodes),
      type_(checked_type(std::move(type))),
      run_blocking_(std::move(run_blocking)),
      is_stepped_(lanes.options().drive == lane_drive::stepped),
      core_(*this, {type_.limits.calls_max, type_.limits.call_bytes_max, type_.limits.timeout},
            /*is_durable=*/type_.has_store() || type_.limits.copies > 1),
      is_host_(nodes == nullptr) {
  for (std::size_t i = 0; i < lanes.size(); ++i) lanes_.push_back(lanes.at(i).shared_from_this());
  if (nodes != nullptr && type_.limits.copies > 1 && !type_.has_store())
    copies_ = std::make_shared<entity_copies>(*this, lanes, nodes);
  if (is_host_ && type_.limits.due_keys) find_due_at_ = lanes.now() + due_keys_interval;
  set_handler(entity_erase_event, {/*changes_state=*/true, [](void*, entity& self, const args&) {
                                     self.erase();
                                     return args();
                                   }});
}

template <class Step>
post_result entity_driver::post_to_service(Step step, std::size_t cost_bytes, post_kind kind) {
  ++queued_step_count_;
  const post_result posted = service_lane().post(
      [this, self = shared_from_this(), step = std::move(step)]() mutable {
        notice_pause();
        const std::lock_guard lock(core_mutex_);
        --queued_step_count_;
        step(service_lane().now());
        request_turn();
      },
      cost_bytes, kind);
  if (posted != post_result::accepted) --queued_step_count_;
  return posted;
}

// A lane never sleeps for the lock. Whatever needs the node, such as a stop or the end of a pause,
// goes through the service lane.
template <class Test, class Step>
bool entity_driver::takes_shortcut(const Test& stays_here, const Step& step) {
  constexpr int attempts_max = 1000;
  if (lane::current_group() == nullptr) return false;
  const wake_batch after_unlock(*lane::current_group());
  const time_point now = service_lane().read_clock();
  std::unique_lock lock(core_mutex_, std::defer_lock);
  for (int attempt = 0; queued_step_count_ != 0 || !lock.try_lock(); ++attempt) {
    if (queued_step_count_ != 0 || attempt == attempts_max) return false;
  }
  if (is_leaving_ || is_closed_ || is_cleared_ || may_have_paused(now) || !stays_here())
    return false;
  step(now);
  if (core_.wake() < turn_at_) {
    turn_at_ = core_.wake();
    request_turn();
  }
  return true;
}

void entity_driver::start() {
  const auto self = std::static_pointer_cast<entity_driver>(shared_from_this());
  for (const auto& home : lanes_) tables_.push_back(make_entity_table(self, home));
  service_driver::start();
}

void entity_driver::host() {
  if (is_host_ || is_leaving_ || is_cleared_) return;
  is_host_ = true;
  if (type_.limits.due_keys) find_due_at_ = service_lane().now() + due_keys_interval;
  if (has_copies()) copies_->start();
  service_driver::start();
}

void entity_driver::on_begin_leave() {
  is_leaving_ = true;
  if (keeps_copies()) copies_->on_begin_leave();
  set_leaving();
  const std::lock_guard lock(core_mutex_);
  core_.leave(service_lane().now());
}

bool entity_driver::has_left() const {
  const std::lock_guard lock(core_mutex_);
  return (core_.has_left() || (is_time_frozen && has_coroutines)) &&
         (!keeps_copies() || copies_->has_left());
}

// Describes what a stopping node has not handed over yet, and whether stopping now would lose it.
std::optional<node::leftover> entity_driver::left_over() const {
  const std::string description = "entities of " + type_.name;
  // Peers that keep no copies still take the entities, which are then not lost.
  const bool has_given_all =
      entities == 0 && has_left() && core_.owners().roster().any(cluster::service_state::present);
  if (!type_.has_store() && !has_given_all) {
    const std::size_t count = has_copies() ? copies_->last_item_count() : entities.load();
    const bool has_records = has_copies() && !copies_->has_given_records();
    const std::size_t sent_count = has_records ? 0 : core_.owners().in_transit_count();
    const std::string items = count != 0 ? fmt::format("{} {}", count, description)
                                         : fmt::format("{} shards of {}", sent_count, description);
    if (count + sent_count != 0 && is_loss(items, core_.owners().roster()))
      return node::leftover{items, /*is_lost=*/true};
  }
  if (has_left()) return std::nullopt;
  return node::leftover{description};
}

// The request goes through the service lane, so that the tables first get all calls that this lane
// has accepted. The tables begin to save at once. Entities that are still on their way are saved
// when they arrive.
void entity_driver::save_all(std::function<void()> done) {
  is_closed_ = true;
  post_to_service([this, done = std::move(done)](time_point now) {
    core_.close(now);
    close_tables([] {});
    when_settled_ = [this, done] { close_tables(done); };
  });
}

void entity_driver::close_tables(std::function<void()> done) {
  const auto open_count = std::make_shared<std::atomic<std::size_t>>(lanes_.size());
  const auto table_done = [this, open_count, done = std::move(done)] {
    if (open_count->fetch_sub(1) == 1) post_to_service([done](time_point) { done(); });
  };
  for (std::size_t i = 0; i < lanes_.size(); ++i) {
    post_to_table(static_cast<shard_index>(i), 0,
                  [table_done](entity_table& table) { table.close(table_done); });
  }
}

void entity_driver::close() {
  is_cleared_ = true;
  for (std::size_t i = 0; i < lanes_.size(); ++i) {
    post_to_table(static_cast<shard_index>(i), 0, [this](entity_table& table) {
      table.clear();
      if (type_.store) type_.store->clear();
    });
  }
  post_to_service([this](time_point) {
    if (has_copies()) copies_->close();
    when_settled_ = nullptr;
  });
  end_turns();
  decltype(handlers_) old_handlers;  // The handlers are destroyed after the lock's release.
  const std::lock_guard lock(mutex_);
  old_handlers.swap(handlers_);
}

// -- calls ----------------------------------------------------------------------------------------

void entity_driver::add_handler(std::string_view event, entity_handler handler) {
  set_handler(event, std::move(handler));
  if (has_handlers_.exchange(true)) return;
  if (has_copies()) set_awaited_count(shards::shard_count);
  post_to_service([this](time_point) { host(); });
}

void entity_driver::set_handler(std::string_view event, entity_handler handler) {
  if (handler.start) has_coroutines = true;
  if (event == entity_start_event) has_start_hook = true;
  auto new_handler = std::make_shared<const entity_handler>(std::move(handler));
  const std::lock_guard lock(mutex_);
  if (!is_cleared_) handlers_[std::string(event)].swap(new_handler);
}

std::shared_ptr<const entity_handler> entity_driver::handler(std::string_view event) const {
  const std::shared_lock lock(mutex_);
  const auto entry = handlers_.find(event);
  return entry == handlers_.end() ? nullptr : entry->second;
}

error_code entity_driver::call(entities::entity_call outgoing, reply_handler done) {
  // A call from an entity's handler is accepted until `close`, because a type that is still leaving
  // may call a type that has left.
  if (outgoing.callers.empty() ? is_closed_ : is_cleared_) return errc::server_stopped;
  lane* const calling_lane = acting_lane();
  caller origin{calling_lane == nullptr ? lanes_.front() : calling_lane->shared_from_this(),
                std::move(done)};
  const std::size_t cost = post_cost + outgoing.key.size() + outgoing.request.size();
  if (takes_shortcut(
          [&] { return core_.stays_here(outgoing); },
          [&](time_point now) { begin_call(std::move(outgoing), std::move(origin), now); }))
    return {};
  const post_result posted = post_to_service(
      [this, outgoing = std::move(outgoing), origin = std::move(origin)](time_point now) mutable {
        begin_call(std::move(outgoing), std::move(origin), now);
      },
      cost, post_kind::data);
  if (posted == post_result::accepted) return {};
  return posted == post_result::full ? errc::lane_full : errc::server_stopped;
}

void entity_driver::begin_call(entities::entity_call outgoing, caller origin, time_point now) {
  const cluster::roster& members = core_.owners().roster();
  if (type_.limits.needs_quorum && members.has_joined && !members.has_quorum)
    return answer(std::move(origin), call_status::unavailable, {});
  callers_.emplace(++last_call_, std::move(origin));
  core_.call(last_call_, std::move(outgoing.key), std::move(outgoing.request), now,
             std::move(outgoing.callers));
}

void entity_driver::on_finished(std::uint64_t number, call_status status, bytes values) {
  answer(std::move(callers_.extract(number).mapped()), status, std::move(values));
}

void entity_driver::answer(caller origin, call_status status, bytes values) {
  const std::size_t cost = post_cost + values.size();
  (void)origin.home->post(
      [done = std::move(origin.done), status, values = std::move(values)](lane& current_lane) {
        const callback_scope scope(current_lane);
        done(status, values);
      },
      cost);
}

// -- the service lane -----------------------------------------------------------------------------

time_point entity_driver::turn(time_point now) {
  const std::lock_guard lock(core_mutex_);
  if (now >= core_.wake()) core_.tick(now);
  if (now >= find_due_at_) find_due_keys();
  answer_leave_notices();
  if (closes_when_left_ && core_.owners().has_left()) is_closed_ = true;
  if (when_settled_ && !core_.owners().is_moving()) std::exchange(when_settled_, nullptr)();
  // The turn for a call that has ended stays, so that the next shortcuts need not ask for one.
  turn_at_ = std::min({turn_at_ > now ? turn_at_ : time_point::max(), core_.wake(), find_due_at_});
  return turn_at_;
}

void entity_driver::on_pause() {
  if (has_peers_) timers_held_until_ = service_lane().now() + hold_after_pause;
}

bool entity_driver::may_fire_timers(time_point now) const {
  return !may_have_paused(now) && has_lease_ && now >= timers_held_until_.load() &&
         !(is_leaving_ && type_.stores_timers);
}

// Asks the store for the entities whose timers are due, and wakes them. The query looks ahead, so
// that the entities have loaded in time.
void entity_driver::find_due_keys() {
  find_due_at_ = time_point::max();
  if (is_closed_) return;
  const auto until_ms = static_cast<std::int64_t>(service_lane().read_wall_clock() / 1000) +
                        2 * due_keys_interval.count();
  const error_code error = run_blocking([this, self = shared_from_this(), until_ms] {
    std::map<shard_index, std::vector<std::string>> due;
    try {
      for (const std::string& key : type_.limits.due_keys(until_ms))
        due[shards::shard_of(key)].push_back(key);
    } catch (...) {
      service_lane().log().warn("entities {}: due_keys threw: {}", type_.name,
                                text_of(std::current_exception()));
    }
    for (auto& shard_keys : due) {
      post_to_table(shard_keys.first, 0,
                    [shard = shard_keys.first, keys = std::move(shard_keys.second)](
                        entity_table& table) { table.wake(shard, keys); });
    }
    post_to_service([this](time_point now) { find_due_at_ = now + due_keys_interval; });
  });
  if (error) find_due_at_ = service_lane().now() + due_keys_interval;
}

cluster::roster entity_driver::adapted(cluster::roster members) const {
  if (!type_.limits.serves_in_tie) return members;
  if (members.votes.side == quorum::standing::tied) members.votes = {};
  members.votes.may_return = false;
  return members;
}

void entity_driver::on_roster(const cluster::roster& members) {
  const std::lock_guard lock(core_mutex_);
  // The entities of a node that has had no lease may have gone on elsewhere, as after a pause.
  if (!has_lease_ && entities != 0) on_pause();
  has_lease_ = members.votes.may_keep();
  has_peers_ = !members.peers.empty();
  is_time_frozen = is_stepped_ && !has_peers_;
  core_.set_roster(adapted(members), service_lane().now());
  request_turn();
}

void entity_driver::on_message(const node_id& sender, bytes message) {
  auto decoded = entities::decode_entity_message(message.view());
  const std::lock_guard lock(core_mutex_);
  if (decoded) core_.receive(sender, std::move(*decoded), service_lane().now());
  request_turn();
}

void entity_driver::on_lost(const node_id& peer_id) {
  const std::lock_guard lock(core_mutex_);
  core_.lost(peer_id, service_lane().now());
  request_turn();
}

void entity_driver::send(const node_id& target, const entities::entity_message& message) {
  service_lane().check();  // No shortcut may reach another node.
  const auto* const notice = std::get_if<entities::leave_notice>(&message);
  if (notice != nullptr && notice->is_answer && has_copies()) {
    leaving_peers_.insert(target);
    return answer_leave_notices();
  }
  service_driver::send(target, encode(message));
  const auto* const part = std::get_if<entities::shard_part>(&message);
  if (part != nullptr && has_copies()) copies_->on_given(target, *part);
}

// A leaving peer ends when it has this answer. The answer waits until the entities from nodes
// without copies have theirs, so that a crash right after a roll loses none of them.
void entity_driver::answer_leave_notices() {
  if (leaving_peers_.empty() || import_count_ != 0 || copies_->has_transfers()) return;
  for (const node_id& peer_id : std::exchange(leaving_peers_, {}))
    service_driver::send(peer_id, entities::encode(entities::leave_notice{/*is_answer=*/true}));
}

std::uint64_t entity_driver::wall_microseconds() {
  return gossamer::wall_microseconds();
}

void entity_driver::execute(const entities::call_ticket& ticket, shard_index shard,
                            entities::entity_call call) {
  ++open_calls;
  post_to_table(shard, ticket.size_bytes,
                [ticket, shard, call = std::move(call)](entity_table& table) mutable {
                  table.execute(ticket, shard, std::move(call));
                });
}

void entity_driver::on_served(shard_index shard, std::uint64_t term) {
  if (has_copies()) copies_->core().set_watched(shard, true);
  post_to_table(shard, 0, [shard, term](entity_table& table) { table.on_served(shard, term); });
}

void entity_driver::on_reassigned(shard_index shard) {
  if (has_coroutines)
    post_to_table(shard, 0, [shard](entity_table& table) { table.on_reassigned(shard); });
}

void entity_driver::stop_shard(shard_index shard) {
  if (has_copies()) copies_->core().set_watched(shard, false);
  post_to_table(shard, 0, [shard](entity_table& table) { table.stop_shard(shard); });
}

void entity_driver::import(shard_index shard, bytes moved) {
  if (has_copies()) copies_->core().doubt(shard);
  const std::size_t cost = moved.size();
  ++import_count_;
  post_to_table(shard, cost, [this, shard, moved = std::move(moved)](entity_table& table) {
    table.import(shard, moved);
    post_to_service([this](time_point) { --import_count_; });
  });
}

void entity_driver::reload(shard_index shard) {
  if (type_.has_store())
    post_to_table(shard, 0, [shard](entity_table& table) { table.reload(shard); });
}

// -- for the tables -------------------------------------------------------------------------------

error_code entity_driver::run_blocking(std::function<void()> work) {
  if (!is_stepped_) return run_blocking_(std::move(work));
  // A test's virtual time must not pass while its store works. The wait is bounded, because a test
  // may block its store on purpose.
  const auto packaged_work = std::make_shared<std::packaged_task<void()>>(std::move(work));
  const auto completion = packaged_work->get_future();
  const error_code error = run_blocking_([packaged_work] { (*packaged_work)(); });
  if (!error) (void)completion.wait_for(seconds(2));
  return error;
}

error_code entity_driver::use_store(entity_access request) {
  if (type_.store) {
    type_.store->add(std::move(request), std::bind_front(&entity_driver::run_blocking, this));
    return {};
  }
  return run_blocking([this, self = shared_from_this(), request = std::move(request)]() mutable {
    call_hook(type_, request);
    std::move(request).finish();
  });
}

void entity_driver::on_executed(const entities::call_ticket& ticket, call_status status,
                                bytes values) {
  --open_calls;
  if (takes_shortcut(
          [&] { return core_.stays_here(ticket, status); },
          [&](time_point now) { core_.on_executed(ticket, status, std::move(values), now); }))
    return;
  post_to_service([this, ticket, status, values = std::move(values)](time_point now) mutable {
    // A table does not know why its shard is blocked.
    if (status == call_status::owner_absent) {
      const quorum::verdict& votes = core_.owners().roster().votes;
      const bool is_by_votes = !votes.may_take() || votes.may_return;
      status = is_by_votes ? entities::refusal_by(votes) : call_status::unavailable;
    }
    core_.on_executed(ticket, status, std::move(values), now);
  });
}

void entity_driver::on_stopped(shard_index shard, std::vector<bytes> parts) {
  post_to_service([this, shard, parts = std::move(parts)](time_point now) {
    on_progress();
    core_.on_stopped(shard, parts, now);
  });
}

void entity_driver::copy(shard_index shard, entities::record_write write) {
  (void)service_lane().post([copies = copies_, shard, write = std::move(write)]() mutable {
    copies->write(shard, std::move(write));
  });
}

void entity_driver::renew(shard_index shard, std::uint64_t term) {
  post_to_service([this, shard, term](time_point now) { core_.renew(shard, term, now); });
}

}  // namespace gossamer::detail
