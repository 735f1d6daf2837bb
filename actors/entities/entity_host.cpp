#include "actors/entities/entity_host.hpp"

#include "actors/socketio/image.hpp"
#include "actors/table/callback_scope.hpp"
#include "gossamer/waiting.hpp"
#include "runtime/base/field_codec.hpp"

#include <mutex>
#include <stdexcept>
#include <utility>

namespace gossamer::detail {

using handover::call_status;
using handover::shard_index;

namespace {

constexpr std::size_t name_bytes_max = 256;
constexpr std::size_t post_cost = 128;

struct encoded_request {
  std::string event;
  bytes json;
  std::vector<bytes> attachments;
};

template <class Io>
void fields(Io& io, encoded_request& m) {
  io(m.event, m.json, m.attachments);
}

entity_definition checked_type(entity_definition type) {
  const auto& limits = type.limits;
  const char* wrong = nullptr;
  if (type.name.empty() || type.name.size() > name_bytes_max) {
    wrong = "the name must have 1 to 256 bytes";
  } else if (!type.load != !type.save) {
    wrong = "give both load and save, or neither";
  } else if (limits.timeout.count() <= 0 || limits.timeout > std::chrono::hours(24)) {
    wrong = "timeout must be from 1 ms to 24 hours";
  } else if (const auto idle = limits.idle_after.value_or(milliseconds(0));
             idle.count() < 0 || idle > std::chrono::hours(24 * 365)) {
    wrong = "idle_after must be from 0 to a year";
  } else if (limits.calls_max == 0 || limits.call_bytes_max == 0 || limits.entities_max == 0) {
    wrong = "calls_max, call_bytes_max and entities_max must not be 0";
  } else if (limits.call_bytes_max > cluster::service_bytes_max / 2) {
    wrong = "call_bytes_max must be at most 128 MiB";
  }
  if (wrong == nullptr) return type;
  throw std::invalid_argument("gossamer: entities '" + type.name + "': " + wrong);
}

errc error_of(call_status status) {
  switch (status) {
    case call_status::unavailable: return errc::entity_unavailable;
    case call_status::overloaded: return errc::lane_full;
    case call_status::no_handler: return errc::not_supported;
    case call_status::bad_arguments: return errc::bad_arguments;
    case call_status::done:
    case call_status::failed: return errc::request_failed;
    default: return errc::outcome_unknown;
  }
}

}  // namespace

bytes write_request(std::string_view event, const args& values) {
  const auto all = values.attachments();
  return wire::write_fields(encoded_request{std::string(event),
                                            bytes("[" + std::string(values.items()) + "]"),
                                            {all.begin(), all.end()}});
}

std::optional<entity_request> read_request(const bytes& request) {
  auto read = wire::read_fields<encoded_request>(request.view());
  if (!read) return std::nullopt;
  return entity_request{std::move(read->event), socketio::args_in(read->json, read->attachments)};
}

// -- the public side ------------------------------------------------------------------------------

void add_handler(entity_host& to, std::string_view event, entity_handler handler) {
  to.add_handler(event, std::move(handler));
}

// NOLINTBEGIN(performance-unnecessary-value-param): a coroutine keeps its arguments
task<result<args>> call_entity(std::shared_ptr<entity_host> in, std::string key, std::string event,
                               args values) {
  co_return co_await completion<result<args>>(
      [&](auto done) { in->call(std::move(key), write_request(event, values), done); });
}
// NOLINTEND(performance-unnecessary-value-param)

std::size_t entity_count(const entity_host& of) {
  return of.entities;
}

// -- life -----------------------------------------------------------------------------------------

entity_host::entity_host(entity_definition type, lane_group& lanes,
                         std::shared_ptr<cluster::service_channel> nodes,
                         blocking_runner run_blocking)
    : type_(checked_type(std::move(type))),
      service_name_("entities " + type_.name),
      service_(lanes.service().shared_from_this()),
      run_blocking_(std::move(run_blocking)),
      nodes_(std::move(nodes)),
      core_(*this, {type_.limits.calls_max, type_.limits.call_bytes_max, type_.limits.timeout}) {
  for (std::size_t i = 0; i < lanes.size(); ++i) lanes_.push_back(lanes.at(i).shared_from_this());
}

template <class Step>
void entity_host::on_service(Step step) {
  (void)service_->post([self = shared_from_this(), step = std::move(step)]() mutable {
    step(self->service_->now());
    self->finish_turn();
  });
}

template <class Step>
void entity_host::on_table(shard_index shard, std::size_t cost_bytes, Step step) {
  const std::size_t index = shard % lanes_.size();
  (void)lanes_[index]->post([self = shared_from_this(), index,
                             step = std::move(step)]() mutable { step(*self->tables_[index]); },
                            post_cost + cost_bytes);
}

void entity_host::start() {
  for (const auto& home : lanes_) tables_.push_back(make_entity_table(shared_from_this(), home));
  if (nodes_ != nullptr) return nodes_->serve(service_name_, shared_from_this());
  on_service([this](time_point now) { core_.set_roster({{0, 1}, true}, now); });
}

void entity_host::leave() {
  on_service([this](time_point now) {
    if (nodes_ != nullptr) nodes_->set_leaving(service_name_);
    core_.leave(now);
  });
}

void entity_host::when_left(std::function<void()> done) {
  on_service([this, done = std::move(done)](time_point) mutable { when_left_ = std::move(done); });
}

// By way of the service lane, so that the tables have all calls that it has accepted. They begin to
// save at once. Entities that are still on their way are saved when they arrive.
void entity_host::close(std::function<void()> done) {
  is_closed_ = true;
  on_service([this, done = std::move(done)](time_point now) {
    core_.close(now);
    close_tables([] {});
    when_settled_ = [this, done] { close_tables(done); };
  });
}

void entity_host::close_tables(std::function<void()> done) {
  const auto left = std::make_shared<std::atomic<std::size_t>>(lanes_.size());
  const auto table_done = [this, left, done = std::move(done)] {
    if (left->fetch_sub(1) == 1) on_service([done](time_point) { done(); });
  };
  for (std::size_t i = 0; i < lanes_.size(); ++i) {
    on_table(static_cast<shard_index>(i), 0,
             [table_done](entity_table& table) { table.close(table_done); });
  }
}

void entity_host::clear() {
  is_cleared_ = true;
  for (std::size_t i = 0; i < lanes_.size(); ++i) {
    on_table(static_cast<shard_index>(i), 0, [](entity_table& table) { table.clear(); });
  }
  on_service([this](time_point) {
    nodes_.reset();
    when_left_ = when_settled_ = nullptr;
  });
  decltype(handlers_) ended;  // after the lock
  const std::lock_guard lock(mutex_);
  ended.swap(handlers_);
}

// -- calls ----------------------------------------------------------------------------------------

void entity_host::add_handler(std::string_view event, entity_handler handler) {
  auto added = std::make_shared<const entity_handler>(std::move(handler));
  const std::lock_guard lock(mutex_);
  if (!is_cleared_) handlers_[std::string(event)].swap(added);
}

std::shared_ptr<const entity_handler> entity_host::handler(std::string_view event) const {
  const std::shared_lock lock(mutex_);
  const auto found = handlers_.find(event);
  return found == handlers_.end() ? nullptr : found->second;
}

void entity_host::call(std::string key, bytes request, const answer_handler& done) {
  if (is_closed_) return done(errc::server_stopped);
  lane* const own = acting_lane();
  const std::size_t cost = post_cost + key.size() + request.size();
  const auto posted = service_->post(
      [self = shared_from_this(), key = std::move(key), request = std::move(request),
       from = caller{own == nullptr ? lanes_.front() : own->shared_from_this(), done}]() mutable {
        self->callers_.emplace(++self->last_call_, std::move(from));
        self->core_.call(self->last_call_, std::move(key), std::move(request),
                         self->service_->now());
        self->finish_turn();
      },
      cost, post_kind::data);
  if (posted == post_result::accepted) return;
  done(posted == post_result::full ? errc::lane_full : errc::server_stopped);
}

void entity_host::finished(std::uint64_t number, call_status status, bytes values) {
  answer(std::move(callers_.extract(number).mapped()), status, std::move(values));
}

void entity_host::answer(caller to, call_status status, bytes values) {
  const std::size_t cost = post_cost + values.size();
  (void)to.home->post(
      [done = std::move(to.done), status, values = std::move(values)](lane& here) {
        const callback_scope scope(here);
        const auto read = status == call_status::done ? read_request(values) : std::nullopt;
        read ? done(read->values) : done(error_of(status));
      },
      cost);
}

// -- the service lane -----------------------------------------------------------------------------

void entity_host::finish_turn() {
  if (when_left_ && core_.owners().has_left()) is_closed_ = true;
  if (when_left_ && core_.has_left()) std::exchange(when_left_, nullptr)();
  if (when_settled_ && !core_.owners().is_moving()) std::exchange(when_settled_, nullptr)();
  const auto due = is_cleared_ ? time_point::max() : core_.wake();
  if (due == time_point::max()) return cancel();
  service_->arm(*this, due);
}

void entity_host::on_timer(time_point now) {
  core_.tick(now);
  finish_turn();
}

void entity_host::on_roster(const cluster::roster& now) {
  core_.set_roster(now, service_->now());
  finish_turn();
}

void entity_host::on_message(const node_id& from, bytes message) {
  auto read = handover::decode_entity_message(message.view());
  if (read) core_.receive(from, std::move(*read), service_->now());
  finish_turn();
}

void entity_host::on_lost(const node_id& who) {
  core_.lost(who, service_->now());
  finish_turn();
}

void entity_host::send(const node_id& to, const handover::entity_message& message) {
  if (nodes_ == nullptr) return;
  nodes_->send(service_name_, to, encode(message));
}

std::uint64_t entity_host::wall_microseconds() {
  return gossamer::wall_microseconds();
}

void entity_host::execute(const handover::call_ticket& ticket, shard_index shard,
                          handover::entity_call call) {
  on_table(shard, ticket.size_bytes,
           [ticket, shard, call = std::move(call)](entity_table& table) mutable {
             table.execute(ticket, shard, std::move(call));
           });
}

void entity_host::stop_shard(shard_index shard) {
  on_table(shard, 0, [shard](entity_table& table) { table.stop_shard(shard); });
}

void entity_host::import(shard_index shard, bytes moved) {
  const std::size_t cost = moved.size();
  on_table(shard, cost,
           [shard, moved = std::move(moved)](entity_table& table) { table.import(shard, moved); });
}

void entity_host::reload(shard_index shard) {
  if (type_.load) on_table(shard, 0, [shard](entity_table& table) { table.reload(shard); });
}

// -- for the tables -------------------------------------------------------------------------------

error_code entity_host::run_blocking(std::function<void()> what) {
  return run_blocking_(std::move(what));
}

void entity_host::executed(const handover::call_ticket& ticket, call_status status, bytes values) {
  on_service([this, ticket, status, values = std::move(values)](time_point now) mutable {
    core_.executed(ticket, status, std::move(values), now);
  });
}

void entity_host::stopped(shard_index shard, std::vector<bytes> parts) {
  on_service([this, shard, parts = std::move(parts)](time_point now) {
    core_.stopped(shard, parts, now);
  });
}

void entity_host::renew(shard_index shard, std::uint64_t term) {
  on_service([this, shard, term](time_point now) { core_.renew(shard, term, now); });
}

}  // namespace gossamer::detail
