#include "actors/entities/entity_table.hpp"
#include "actors/handlers/user_call.hpp"
#include "actors/table/callback_scope.hpp"
#include "gossamer/actors.hpp"
#include "runtime/handover/fields.hpp"
#include "runtime/lanes/actors_caf.hpp"
#include "runtime/lanes/log_brake.hpp"

#include <array>
#include <unordered_map>
#include <utility>

namespace gossamer {
namespace detail {
namespace {

using handover::call_status;
using handover::call_ticket;
using handover::shard_index;

constexpr duration default_idle_time = std::chrono::minutes(2);
constexpr duration save_retry_pause = milliseconds(200);
constexpr std::size_t part_bytes_wanted = std::size_t{128} << 10U;

/// An entity between two nodes, and until its first call on the second one.
struct moved_entity {
  std::string key;
  std::uint64_t fence = 0;
  bool is_unsaved = false;
  std::string json;
  std::vector<bytes> attachments;
};

template <class Io>
void fields(Io& io, moved_entity& m) {
  io(m.key, m.fence, m.is_unsaved, m.json, m.attachments);
}

class lane_table;

class entity_actor final : public lean_actor, public entity, private timer {
 public:
  entity_actor(caf::actor_config& config, lane_table* table,
               std::shared_ptr<entity_table::owner> type, shard_index shard, std::string key)
      : lean_actor(config),
        entity(std::move(key)),
        table_(*table),
        type_(std::move(type)),
        shard_(shard) {}

  [[nodiscard]] const char* name() const override { return "entity"; }
  void call(const call_ticket& ticket, handover::entity_call what);
  /// Unless this entity has a later state.
  void adopt(moved_entity moved);
  /// Empty if it has no state. Only while it is not busy.
  [[nodiscard]] std::optional<moved_entity> leave();
  void stop_when_idle();
  /// May destroy this.
  void end();
  [[nodiscard]] bool has_state() const { return state_ != nullptr || moved_ != nullptr; }

 private:
  struct waiting_call {
    call_ticket ticket;
    handover::entity_call what;
  };
  struct held_answer {
    call_ticket ticket;
    call_status status;
    bytes answer;
  };
  enum class save_result : std::uint8_t { saved, refused, threw };

  [[nodiscard]] const entity_definition& type() const { return type_->definition(); }
  void proceed();
  [[nodiscard]] bool make_state();
  [[nodiscard]] bool read_moved();
  void load(std::uint64_t fence);
  [[nodiscard]] held_answer run(const waiting_call& one);
  void save();
  void saved(save_result how, const std::string& error);
  template <class Work>
  [[nodiscard]] bool in_pool(Work work);
  void set_busy(bool is_busy);
  void answer_held(std::optional<call_status> instead = std::nullopt);
  void refuse_waiting();
  void warn(std::string_view what, std::string_view why) const;

  void on_timer(time_point now) override;
  void on_message(caf::mailbox_element& message) override { drop_unknown(message); }
  void on_exit_message(caf::error reason) override;

  lane_table& table_;
  std::shared_ptr<entity_table::owner> type_;  // owns the table; null after the end
  const shard_index shard_;
  std::shared_ptr<void> state_;
  std::unique_ptr<moved_entity> moved_;
  std::uint64_t fence_ = 0;  // without a state: the one that has failed
  bool is_unsaved_ = false;
  bool is_busy_ = false;  // a hook runs, or waits for a thread
  std::vector<waiting_call> waiting_;
  std::vector<held_answer> held_;  // until the state is saved
};

class lane_table final : public entity_table {
 public:
  lane_table(std::weak_ptr<owner> of, std::shared_ptr<lane> home)
      : owner_(std::move(of)), home_(std::move(home)) {}

  void execute(const call_ticket& ticket, shard_index shard, handover::entity_call call) override {
    const auto type = owner_.lock();
    if (type == nullptr) return;
    const bool is_full = type->entities >= type->definition().limits.entities_max &&
                         !shards_[shard].entities.contains(call.key);
    if (is_closing_ || is_full) {
      return type->executed(ticket, is_full ? call_status::overloaded : call_status::unavailable,
                            {});
    }
    entity_of(shard, call.key).call(ticket, std::move(call));
  }

  void stop_shard(shard_index shard) override {
    shards_[shard].is_stopping = true;
    settle(shard);
  }

  void import(shard_index shard, const bytes& entities) override {
    auto all = handover::read_fields<std::vector<moved_entity>>(entities.view());
    if (!all || is_closing_) return;
    for (moved_entity& moved : *all) {
      entity_actor& one = entity_of(shard, moved.key);
      if (one.has_state() && brake.lets("twice", home_->now())) {
        home_->log().warn("entity {} ran on two nodes, and the later one stays: key={}",
                          owner_.lock()->definition().name, moved.key);
      }
      one.adopt(std::move(moved));
    }
  }

  void close(std::function<void()> done) override {
    is_closing_ = true;
    each([](entity_actor& one) { one.stop_when_idle(); });
    when_empty_ = std::move(done);
    report_if_empty();
  }

  void clear() override {
    when_empty_ = nullptr;
    each([](entity_actor& one) { one.end(); });
  }

  // For the entities.
  void count_busy(shard_index shard, bool is_busy) {
    is_busy ? ++shards_[shard].busy : --shards_[shard].busy;
  }
  /// Hands the shard over if it waits only for that.
  void settle(shard_index shard);
  void remove(shard_index shard, std::string_view key) {
    shards_[shard].entities.erase(key);
    --count_;
    report_if_empty();
  }
  [[nodiscard]] bool is_closing() const { return is_closing_; }
  log_brake brake;

 private:
  struct shard_entities {
    std::unordered_map<std::string_view, entity_actor*> entities;  // by their own keys
    std::size_t busy = 0;
    bool is_stopping = false;
  };

  [[nodiscard]] entity_actor& entity_of(shard_index shard, const std::string& key) {
    auto& all = shards_[shard].entities;
    if (const auto found = all.find(key); found != all.end()) return *found->second;
    const auto type = owner_.lock();
    const auto handle = spawn_on<entity_actor>(*home_, this, type, shard, key);
    auto& made = *static_cast<entity_actor*>(caf::actor_cast<caf::abstract_actor*>(handle));
    all.emplace(made.key(), &made);
    ++count_;
    ++type->entities;
    return made;
  }
  /// `visit` may end its entity.
  template <class Visit>
  void each_in(shard_entities& shard, const Visit& visit) {
    std::vector<entity_actor*> all;
    for (const auto& [key, one] : shard.entities) all.push_back(one);
    for (entity_actor* const one : all) visit(*one);
  }
  template <class Visit>
  void each(const Visit& visit) {
    for (shard_entities& shard : shards_) {
      shard.is_stopping = false;
      each_in(shard, visit);
    }
  }
  void report_if_empty() {
    if (count_ == 0 && when_empty_) std::exchange(when_empty_, nullptr)();
  }

  const std::weak_ptr<owner> owner_;
  const std::shared_ptr<lane> home_;
  std::array<shard_entities, handover::shard_count> shards_;
  std::size_t count_ = 0;
  bool is_closing_ = false;
  std::function<void()> when_empty_;
};

void lane_table::settle(shard_index shard) {
  shard_entities& of = shards_[shard];
  if (!of.is_stopping || of.busy != 0) return;
  of.is_stopping = false;
  const auto type = owner_.lock();
  std::vector<bytes> parts;
  std::vector<moved_entity> part;
  std::size_t part_bytes = 0;
  const auto end_part = [&] {
    if (!part.empty()) parts.push_back(handover::write_fields(std::exchange(part, {})));
    part_bytes = 0;
  };
  each_in(of, [&](entity_actor& one) {
    auto moved = one.leave();
    if (!moved) return;
    std::size_t size = moved->key.size() + moved->json.size();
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
  type->stopped(shard, std::move(parts));
}

// -- an entity ------------------------------------------------------------------------------------

void entity_actor::call(const call_ticket& ticket, handover::entity_call what) {
  wants_stop_ = false;
  waiting_.push_back({ticket, std::move(what)});
  proceed();
}

void entity_actor::stop_when_idle() {
  wants_stop_ = true;
  proceed();
}

void entity_actor::on_exit_message(caf::error) {
  if (type_ != nullptr) stop_when_idle();
}

void entity_actor::on_timer(time_point) {
  if (!is_busy_) return stop_when_idle();
  save();  // no thread was free
}

// May destroy this.
void entity_actor::proceed() {
  if (is_busy_) return;
  if (!waiting_.empty() && make_state()) {
    for (const waiting_call& one : std::exchange(waiting_, {})) held_.push_back(run(one));
    wants_stop_ = wants_stop_ || table_.is_closing();
  }
  if (is_busy_) return;
  const bool must_save = is_unsaved_ && type().save;
  const bool waits_for_save = must_save && type().limits.saves_before_answer;
  if (!waits_for_save) answer_held();
  if (must_save && (waits_for_save || wants_stop_) && read_moved()) return save();
  if (wants_stop_) return end();
  // Without a state it only remembers the fence that has failed.
  const duration usual = type().save ? default_idle_time : duration::zero();
  const auto chosen = type().limits.idle_after;
  const duration idle = !has_state() ? type().limits.timeout : chosen ? *chosen : usual;
  if (idle == duration::zero()) return cancel();
  home().arm(*this, idle);
}

// False if the calls cannot run now.
bool entity_actor::make_state() {
  if (!read_moved()) {
    if (!type().load || is_unsaved_) return refuse_waiting(), false;
    moved_.reset();
    fence_ = 0;
  }
  if (state_ != nullptr) return true;
  const std::uint64_t term = waiting_.back().what.term;
  if (type().load) return load(term), false;
  state_ = type().make();
  fence_ = term;
  return true;
}

// A state that this program cannot read stays as it is, and moves on to one that can.
bool entity_actor::read_moved() {
  if (moved_ == nullptr) return true;
  auto read = type().read(moved_->json, moved_->attachments);
  if (!read) {
    warn("cannot read the state of another node; new members must be std::optional",
         read.error().message());
    return false;
  }
  state_ = std::move(*read);
  moved_.reset();
  return true;
}

entity_actor::held_answer entity_actor::run(const waiting_call& one) {
  const auto request = read_request(one.what.request);
  if (!request) return {one.ticket, call_status::bad_arguments, {}};
  const auto handler = type_->handler(request->event);
  if (handler == nullptr) return {one.ticket, call_status::no_handler, {}};
  const callback_scope scope(home());
  const handler_scope named(home(), request->event);
  try {
    const auto answer = handler->run(state_.get(), *this, request->values);
    if (!answer) return {one.ticket, call_status::bad_arguments, {}};
    is_unsaved_ = is_unsaved_ || handler->changes_state;
    return {one.ticket, call_status::done, write_request({}, *answer)};
  } catch (...) {
    warn("has a handler that threw", request->event + ": " + text_of(std::current_exception()));
    is_unsaved_ = is_unsaved_ || handler->changes_state;
    return {one.ticket, call_status::failed, {}};
  }
}

// `work` runs on a thread of the pool, and returns what the lane must do then.
template <class Work>
bool entity_actor::in_pool(Work work) {
  const auto refused = type_->run_blocking([this, work, lane = home().shared_from_this(),
                                            self = caf::strong_actor_ptr(ctrl())]() mutable {
    (void)lane->post([this, then = work(), self = std::move(self)] {
      if (type_ == nullptr) return;
      const auto keeps_table = type_;
      set_busy(false);
      then();
      proceed();
      table_.settle(shard_);
    });
  });
  return !refused;
}

void entity_actor::load(std::uint64_t fence) {
  if (fence <= fence_) return refuse_waiting();  // a write with the old one may still arrive
  const auto work = [this, type = type_, fence]() -> std::function<void()> {
    try {
      return [this, fence, loaded = type->definition().load(key_, fence)] {
        state_ = loaded;
        fence_ = fence;
      };
    } catch (...) {
      return [this, error = text_of(std::current_exception())] {
        warn("was not loaded", error);
        refuse_waiting();
      };
    }
  };
  if (!in_pool(work)) return refuse_waiting();
  cancel();
  set_busy(true);
}

void entity_actor::save() {
  const auto work = [this, type = type_, state = state_,
                     fence = fence_]() -> std::function<void()> {
    try {
      const bool is_saved = type->definition().save(key_, state.get(), fence);
      return [this, is_saved] {
        saved(is_saved ? save_result::saved : save_result::refused, "the store has a higher fence");
      };
    } catch (...) {
      return
          [this, error = text_of(std::current_exception())] { saved(save_result::threw, error); };
    }
  };
  set_busy(true);
  cancel();
  if (!in_pool(work)) home().arm(*this, save_retry_pause);
}

void entity_actor::saved(save_result how, const std::string& error) {
  if (how == save_result::saved) {
    is_unsaved_ = false;
    return answer_held();
  }
  warn("was not saved", error);
  // Its calls are answered, so it keeps the state and tries again when it is idle.
  if (how == save_result::threw && !type().limits.saves_before_answer && !table_.is_closing()) {
    wants_stop_ = false;
    return;
  }
  state_.reset();
  is_unsaved_ = false;
  type_->renew(shard_, fence_);
  answer_held(how == save_result::refused ? call_status::unavailable : call_status::unknown);
}

void entity_actor::set_busy(bool is_busy) {
  if (std::exchange(is_busy_, is_busy) != is_busy) table_.count_busy(shard_, is_busy);
}

void entity_actor::answer_held(std::optional<call_status> instead) {
  for (held_answer& one : std::exchange(held_, {})) {
    type_->executed(one.ticket, instead.value_or(one.status),
                    instead ? bytes() : std::move(one.answer));
  }
}

void entity_actor::refuse_waiting() {
  for (const waiting_call& one : std::exchange(waiting_, {})) {
    type_->executed(one.ticket, call_status::unavailable, {});
  }
}

void entity_actor::warn(std::string_view what, std::string_view why) const {
  if (!table_.brake.lets(what, home().now())) return;
  home().log().warn("entity {} {}: key={} reason={}", type().name, what, key_, why);
}

void entity_actor::adopt(moved_entity moved) {
  if (is_busy_ || (has_state() && fence_ >= moved.fence)) return;
  state_.reset();
  fence_ = moved.fence;
  is_unsaved_ = moved.is_unsaved;
  moved_ = std::make_unique<moved_entity>(std::move(moved));
  proceed();
}

std::optional<moved_entity> entity_actor::leave() {
  std::optional<moved_entity> made;
  if (moved_ != nullptr) made = std::move(*moved_);
  if (state_ != nullptr) {
    made = moved_entity{key_, fence_, is_unsaved_, {}, {}};
    made->json = type().write(state_.get(), made->attachments);
  }
  end();
  return made;
}

void entity_actor::end() {
  const auto type = std::move(type_);
  cancel();
  set_busy(false);
  state_.reset();
  moved_.reset();
  --type->entities;
  table_.remove(shard_, key_);
  terminate(caf::exit_reason::normal);
}

}  // namespace

std::unique_ptr<entity_table> make_entity_table(std::weak_ptr<entity_table::owner> of,
                                                std::shared_ptr<lane> home) {
  return std::make_unique<lane_table>(std::move(of), std::move(home));
}

}  // namespace detail

caf::actor actor_of(entity& self) {
  return caf::actor_cast<caf::actor>(static_cast<detail::entity_actor*>(&self));
}

}  // namespace gossamer
