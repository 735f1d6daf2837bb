// Creates and finds the entities of one lane. A shard *stops* before it moves to another node: its
// entities finish their work, and are then encoded.
#include "actors/entities/entity_actor_caf.hpp"
#include "actors/entities/entity_table.hpp"
#include "runtime/base/check.hpp"

#include <array>
#include <deque>
#include <map>
#include <unordered_map>
#include <utility>

namespace gossamer::detail {
namespace {

using entities::call_status;
using entities::call_ticket;
using shards::shard_index;

constexpr std::size_t part_bytes_wanted = std::size_t{128} << 10U;

class lane_table final : public entity_table, public entity_home {
 public:
  lane_table(std::weak_ptr<owner> type, std::shared_ptr<lane> home)
      : owner_(std::move(type)), home_(std::move(home)) {}

  void execute(const call_ticket& ticket, shard_index shard, entities::entity_call call) override {
    const auto type = owner_.lock();
    if (type == nullptr) return;
    const shard_entities& state = shards_[shard];
    if (call.request.empty() && !call.callers.empty()) {
      entity_actor* const actor = find(shard, call.key);
      if (actor == nullptr) return type->on_executed(ticket, call_status::done, {});
      return actor->probe(ticket, std::move(call.callers));
    }
    // A late call comes from an entity's handler after the shard has begun to stop. The shard takes
    // it only while its own coroutines, which may be waiting for that call, delay the stop.
    if (ticket.is_late && (!state.is_stopping || state.coroutine_count == 0))
      return type->on_executed(ticket, call_status::wrong_term, {});
    const bool is_full = type->entities >= type->definition().limits.entities_max &&
                         !shards_[shard].entities.contains(call.key);
    if (is_full) return type->on_executed(ticket, call_status::overloaded, {});
    if (is_closing_) return type->on_executed(ticket, call_status::unavailable, {});
    if (state.is_blocked) return type->on_executed(ticket, call_status::owner_absent, {});
    entity_actor& actor = entity_of(shard, call.key);
    actor.call(ticket, std::move(call));
  }

  [[nodiscard]] std::optional<bool> has(shard_index shard, const std::string& key) const override {
    return shards_[shard].term == 0 ? std::nullopt : std::optional(find(shard, key) != nullptr);
  }

  void on_served(shard_index shard, std::uint64_t term) override {
    shard_entities& state = shards_[shard];
    const bool was_active = state.term != 0 && !state.is_reassigned;
    state.term = term;
    state.is_reassigned = false;
    if (!was_active) for_each_in(state, [](entity_actor& actor) { actor.proceed(); });
  }

  void on_reassigned(shard_index shard) override { shards_[shard].is_reassigned = true; }

  void restore(shard_index shard, std::vector<entities::record_value> records) override {
    if (is_closing_ || is_cleared_) return;
    for (auto& value : records) {
      entity_actor* const actor =
          value.content.empty() ? find(shard, value.key) : &entity_of(shard, value.key);
      if (actor != nullptr) actor->restore(std::move(value));
    }
    if (!records.empty()) home_->end_slice();
    if (!std::exchange(shards_[shard].is_restored, true))
      for_each_in(shards_[shard], [](entity_actor& actor) { actor.proceed(); });
  }

  void suspend(shard_index shard, bool is_blocked) override {
    shard_entities& state = shards_[shard];
    state.is_restored = false;
    // A stopping shard is never suspended, so `block` cannot cause a handover during this loop.
    if (!std::exchange(state.is_blocked, is_blocked) && is_blocked)
      for_each_in(state, [](entity_actor& actor) { actor.block(); });
  }

  void on_copied(shard_index shard, entities::write_result result) override {
    if (entity_actor* const actor = find(shard, result.current.key))
      actor->on_copied(std::move(result));
  }

  void copy_deferred(shard_index shard) override {
    for_each_in(shards_[shard], [](entity_actor& actor) { actor.copy_deferred(); });
    if (!shards_[shard].entities.empty()) home_->end_slice();
  }

  void wake(shard_index shard, std::vector<std::string> keys) override {
    due_[shard] = std::move(keys);
    wake_some();
  }

  void stop_shard(shard_index shard) override {
    shard_entities& state = shards_[shard];
    state.is_stopping = state.is_reassigned = true;
    state.ending_since = std::min(state.ending_since, home_->now());
    for_each_in(state, [](entity_actor& actor) { actor.proceed(); });
    settle(shard);
  }

  void import(shard_index shard, const bytes& entities) override {
    auto arrivals = entities::read_entities(entities.view());
    if (!arrivals || is_cleared_) return;
    for (moved_entity& moved : *arrivals) {
      entity_actor& actor = entity_of(shard, moved.key);
      actor.adopt(std::move(moved));
    }
  }

  void reload(shard_index shard) override {
    for_each_in(shards_[shard], [](entity_actor& actor) { actor.reload(); });
  }

  void close(std::function<void()> done) override {
    is_closing_ = true;
    for (shard_entities& state : shards_)
      state.ending_since = std::min(state.ending_since, home_->now());
    for_each_entity([](entity_actor& actor) { actor.stop_when_idle(); });
    when_empty_ = std::move(done);
    report_if_empty();
  }

  void clear() override {
    is_cleared_ = true;
    when_empty_ = nullptr;
    for (shard_entities& shard : shards_) shard.is_stopping = false;
    for_each_entity([](entity_actor& actor) { actor.end(); });
    GOSSAMER_CHECK(count_ == 0);
  }

  // The entities call these functions of `entity_home`.
  [[nodiscard]] shard_status& status_of(shard_index shard) override { return shards_[shard]; }
  void settle(shard_index shard) override;
  void remove(shard_index shard, std::string_view key) override {
    const std::size_t erased_count = shards_[shard].entities.erase(key);
    GOSSAMER_CHECK(erased_count == 1 && count_ != 0);
    --count_;
    report_if_empty();
  }
  [[nodiscard]] bool is_closing() const override { return is_closing_; }
  void await_turn(entity_actor& actor) override {
    if (awaiting_turn_.empty()) post_turn();
    awaiting_turn_.emplace_back(actor.ctrl());
  }

 private:
  struct shard_entities : shard_status {
    // Each key is a view of its actor's own string.
    std::unordered_map<std::string_view, entity_actor*> entities;
  };

  [[nodiscard]] entity_actor* find(shard_index shard, const std::string& key) const {
    const auto entry = shards_[shard].entities.find(key);
    return entry == shards_[shard].entities.end() ? nullptr : entry->second;
  }
  [[nodiscard]] entity_actor& entity_of(shard_index shard, const std::string& key) {
    if (entity_actor* const actor = find(shard, key)) return *actor;
    const auto type = owner_.lock();
    const auto handle = spawn_on<entity_actor>(*home_, this, type, shard, key);
    auto& actor = *static_cast<entity_actor*>(caf::actor_cast<caf::abstract_actor*>(handle));
    shards_[shard].entities.emplace(actor.key(), &actor);
    ++count_;
    ++type->entities;
    return actor;
  }
  /// Calls `visit` for each entity of the shard. `visit` may end the entity that it gets.
  template <class Visit>
  void for_each_in(shard_entities& shard, const Visit& visit) {
    std::vector<entity_actor*> actors;
    actors.reserve(shard.entities.size());
    for (const auto& [key, actor] : shard.entities) actors.push_back(actor);
    for (entity_actor* const actor : actors) visit(*actor);
  }
  template <class Visit>
  void for_each_entity(const Visit& visit) {
    for (shard_entities& shard : shards_) for_each_in(shard, visit);
  }
  void wake_some();
  void post_turn();
  void give_turns();
  void report_if_empty() {
    if (count_ == 0 && when_empty_) std::exchange(when_empty_, nullptr)();
  }

  const std::weak_ptr<owner> owner_;
  const std::shared_ptr<lane> home_;
  std::array<shard_entities, shards::shard_count> shards_;
  std::map<shard_index, std::vector<std::string>> due_;
  /// While it is not empty, a call of `give_turns` is posted or running.
  std::deque<caf::strong_actor_ptr> awaiting_turn_;
  std::size_t count_ = 0;
  bool is_closing_ = false;
  bool is_cleared_ = false;
  std::function<void()> when_empty_;
};

// Loads a few of the entities whose stored timers are due. Calls share the store's threads, and
// must not wait behind all timers that have become due during an outage.
void lane_table::wake_some() {
  constexpr std::size_t hooks_max = 16;
  while (!due_.empty() && uncalled_hook_count < hooks_max) {
    auto& [shard, keys] = *due_.begin();
    const auto type = owner_.lock();
    if (keys.empty() || is_closing_ || is_cleared_ || shards_[shard].term == 0 ||
        shards_[shard].is_stopping || type->entities >= type->definition().limits.entities_max) {
      due_.erase(due_.begin());
      continue;
    }
    entity_of(shard, keys.back()).wake();
    keys.pop_back();
  }
}

// The type owns this table.
void lane_table::post_turn() {
  (void)home_->post([this, type = owner_.lock()] { give_turns(); });
}

// The entities that have waited get a budget of their own, so that new calls cannot starve them.
void lane_table::give_turns() {
  home_->renew_entity_time();
  for (; !awaiting_turn_.empty(); awaiting_turn_.pop_front()) {
    if (!home_->has_entity_time()) return post_turn();
    static_cast<entity_actor&>(*awaiting_turn_.front()->get()).take_turn();
  }
}

// Once no entity of a stopping shard is busy, ends them all and encodes them for the next owner.
void lane_table::settle(shard_index shard) {
  wake_some();
  shard_entities& state = shards_[shard];
  if (!state.is_stopping || state.busy_count != 0) return;
  GOSSAMER_CHECK(state.coroutine_count == 0);  // No handler may still run in a shard that moves.
  static_cast<shard_status&>(state) = {};
  const auto type = owner_.lock();
  std::vector<bytes> parts;
  std::vector<moved_entity> part;
  std::size_t part_bytes = 0;
  const auto end_part = [&] {
    if (!part.empty()) parts.push_back(write_entities(std::exchange(part, {})));
    part_bytes = 0;
  };
  for_each_in(state, [&](entity_actor& actor) {
    auto moved = actor.leave();
    if (!moved) return;
    std::size_t size = moved->key.size() + moved->json.size() + moved->timers.size_bytes();
    for (const bytes& attachment : moved->attachments) size += attachment.size();
    if (size + part_bytes_wanted > cluster::service_bytes_max) {
      return home_->log().error("entity {} is lost, because {} bytes cannot move: key={}",
                                type->definition().name, size, moved->key);
    }
    if (part_bytes + size > part_bytes_wanted) end_part();
    part_bytes += size;
    part.push_back(std::move(*moved));
  });
  end_part();
  type->on_stopped(shard, std::move(parts));
}

}  // namespace

std::unique_ptr<entity_table> make_entity_table(std::weak_ptr<entity_table::owner> type,
                                                std::shared_ptr<lane> home) {
  return std::make_unique<lane_table>(std::move(type), std::move(home));
}

}  // namespace gossamer::detail
