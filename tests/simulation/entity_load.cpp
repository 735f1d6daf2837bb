#include "tests/simulation/entity_load.hpp"

#include "runtime/base/check.hpp"
#include "runtime/base/field_codec.hpp"
#include "runtime/entities/moved_entities.hpp"
#include "tests/simulation/service_node.hpp"

#include <algorithm>
#include <vector>

namespace gossamer::simulation {

using entities::call_status;
using shards::shard_index;
using fate = entity_ledger::fate;

namespace {

/// Differs between the parts of a message, so that their order matters.
std::string padding_of(const std::string& key) {
  if (key != entity_load::large_key) return {};
  constexpr std::size_t part = gossamer::node::service_hub::part_bytes_max;
  return std::string(part, 'a') + std::string(part, 'b') + "c";
}

}  // namespace

entity_load::entity_load(wired_node& owner, environment& env, gossamer::node::service_hub& hub,
                         entity_ledger& calls, const entities::call_limits& limits,
                         entity_store* store)
    : node_(owner),
      env_(env),
      hub_(hub),
      calls_(calls),
      store_(store),
      machine_(owner.boot().machine),
      core_(*this, limits, /*is_durable=*/store != nullptr) {}

entity_load::~entity_load() {
  if (!is_closed_) end_service();
}

void entity_load::end_service() {
  is_closed_ = true;
  for (const auto& [shard, entities] : std::exchange(shards_, {})) {
    for (const auto& [key, one] : entities) calls_.place(one.unsaved(), fate::ended_with_node);
  }
  for (std::size_t i = 0; i < terms_.size(); ++i) {
    calls_.serves(static_cast<shard_index>(i), machine_, 0);
  }
}

void entity_load::call(const std::string& key) {
  const std::uint64_t number = calls_.called(node_.boot().boot, key, node_.random().below(3) == 0);
  ++open_count_;
  core_.call(number, key, wire::write_fields(number), node_.now());
}

void entity_load::leave() {
  hub_.set_leaving(name);
  core_.leave(node_.now());
  report_terms();
}

void entity_load::close() {
  core_.close(node_.now());
  hub_.remove(name);
  if (!shards_.empty() || !lanes_.is_idle()) calls_.lose_state("a node leaves with entities");
  if (store_ != nullptr) {
    for (const auto& [shard, entities] : shards_) unload(shard);
  }
  end_service();
}

bool entity_load::has_shards() const {
  return !shards_.empty() || std::ranges::any_of(terms_, [](auto term) { return term != 0; });
}

std::map<std::string, entity_load::entity> entity_load::served() const {
  std::map<std::string, entity> all;
  for (const auto& [shard, entities] : shards_) {
    if (terms_[shard] == 0) continue;
    for (const auto& [key, one] : entities) {
      if (one.has_state) all.emplace(key, one);
    }
  }
  return all;
}

// -- turns ----------------------------------------------------------------------------------------

void entity_load::add_task(shard_index shard, std::function<void()> what) {
  lanes_.post(shard % model_lanes::count, std::move(what));
}

void entity_load::keep_up() {
  if (is_closed_) return;
  for (std::size_t i = 0; i < model_lanes::count; ++i) lanes_.run_due(i);
  if (core_.wake() > node_.now()) return;
  core_.tick(node_.now());
  report_terms();
}

time_point entity_load::wake() const {
  if (is_closed_) return time_point::max();
  return std::min(core_.wake(), lanes_.wake());
}

void entity_load::report_terms() {
  bool has_told = false;
  for (std::size_t i = 0; i < terms_.size(); ++i) {
    const auto shard = static_cast<shard_index>(i);
    const std::uint64_t term = core_.owners().term_of(shard);
    if (std::exchange(terms_[i], term) == term) continue;
    if (term != 0 && !std::exchange(has_told, true)) before_serving();
    calls_.serves(shard, machine_, term);
  }
}

// -- the service ----------------------------------------------------------------------------------

void entity_load::on_roster(const cluster::roster& now) {
  roster_ = now;
  env_.trace(roster_text(now));
  core_.set_roster(now, node_.now());
  report_terms();
}

void entity_load::on_message(const node_id& from, bytes message) {
  auto read = entities::decode_entity_message(message.view());
  GOSSAMER_CHECK(read.has_value());
  const bool changes_no_term = std::holds_alternative<entities::entity_call>(*read) ||
                               std::holds_alternative<entities::entity_reply>(*read) ||
                               std::holds_alternative<entities::shards_served>(*read);
  core_.receive(from, std::move(*read), node_.now());
  if (!changes_no_term) report_terms();
}

void entity_load::on_lost(const node_id& who) {
  core_.lost(who, node_.now());
  report_terms();
}

// -- entities -------------------------------------------------------------------------------------

call_status entity_load::run(shard_index shard, const entities::entity_call& call) {
  const auto number = wire::read_fields<std::uint64_t>(call.request.view()).value();
  entity& one = shards_[shard][call.key];
  if (!one.has_state) {
    if (call.term <= one.copy.fence) return call_status::unavailable;
    one = {{}, {call.term, call.term}, true};
    if (store_ != nullptr) one.calls = store_->load(call.key, call.term, node_.self());
  }
  if (!calls_.only_reads(number)) {
    one.calls.push_back(number);
    ++one.copy.unsaved_calls;
    if (store_ != nullptr && store_->saves_before_answer && !save(shard, call.key, one))
      return call_status::unavailable;
  }
  // After a pause, a former owner may run an old call on a newer state, which it can never save.
  const bool is_fenced_out = store_ != nullptr && one.copy.fence < store_->rows.at(call.key).fence;
  calls_.applied(number, is_fenced_out ? entity_ledger::state{} : one.calls);
  const bool falls_idle = store_ != nullptr && node_.random().below(16) == 0;
  if (falls_idle && save(shard, call.key, one)) one = {};
  return call_status::done;
}

bool entity_load::save(shard_index shard, const std::string& key, entity& one) {
  if (one.copy.unsaved_calls == 0 || store_->save(key, one.calls, one.copy.fence)) {
    one.copy.unsaved_calls = 0;
    return true;
  }
  calls_.place(one.unsaved(), fate::given_way);
  one = {{}, {one.copy.fence}, false};
  core_.renew(shard, one.copy.fence, node_.now());
  report_terms();
  return false;
}

void entity_load::unload(shard_index shard) {
  const auto found = shards_.find(shard);
  if (found == shards_.end()) return;
  for (auto& [key, one] : found->second) {
    if (one.has_state && save(shard, key, one)) one = {};
  }
}

void entity_load::merge(entity& present, entity arrived) {
  calls_.place(arrived.unsaved(), fate::on_a_node);
  if (!present.has_state || replaces(arrived.copy, present.copy, store_ != nullptr))
    std::swap(present, arrived);
  const entity& dropped = arrived;
  if (!dropped.has_state) return;
  present.copy.fence = std::max(present.copy.fence, dropped.copy.fence);
  calls_.place(dropped.unsaved(), fate::given_way);
  if (store_ == nullptr) calls_.merged(present.calls, dropped.calls);
}

// -- the host -------------------------------------------------------------------------------------

void entity_load::send(const node_id& to, const entities::entity_message& message) {
  hub_.send(name, to, encode(message));
}

void entity_load::execute(const entities::call_ticket& ticket, shard_index shard,
                          entities::entity_call call) {
  add_task(shard, [this, ticket, shard, call = std::move(call)] {
    core_.on_executed(ticket, run(shard, call), call.request, node_.now());
  });
}

void entity_load::stop_shard(shard_index shard) {
  add_task(shard, [this, shard] {
    std::vector<bytes> parts;
    for (const auto& [key, one] : shards_[shard]) {
      if (!one.has_state) continue;
      calls_.place(one.unsaved(), fate::moving);
      parts.push_back(entities::write_entities(
          {{key, one.copy, padding_of(key), {wire::write_fields(one.calls)}}}));
    }
    shards_.erase(shard);
    core_.on_stopped(shard, parts, node_.now());
    report_terms();
  });
}

void entity_load::import(shard_index shard, bytes entities) {
  add_task(shard, [this, shard, entities = std::move(entities)] {
    const auto read = entities::read_entities(entities.view()).value().at(0);
    GOSSAMER_CHECK(read.json == padding_of(read.key));
    ++calls_.counted.moved;
    calls_.counted.large += read.json.empty() ? 0 : 1;
    auto calls = wire::read_fields<entity_ledger::state>(read.attachments.at(0).view());
    merge(shards_[shard][read.key], {std::move(calls.value()), read.copy, true});
  });
}

void entity_load::reload(shard_index shard) {
  if (store_ != nullptr) add_task(shard, [this, shard] { unload(shard); });
}

void entity_load::on_finished(std::uint64_t number, entities::call_status status, bytes answer) {
  --open_count_;
  GOSSAMER_CHECK(status != entities::call_status::done || answer == wire::write_fields(number));
  calls_.finished(number, status);
}

}  // namespace gossamer::simulation
