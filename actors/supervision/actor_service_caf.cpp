// Carries out the orders of the election on the service lane. The lock is never held during a call
// to an actor, because that may run the program's code. A turn visits only the handles and watchers
// of the names that have changed, unless the election or the members have changed.
#include "actors/remote/actor_names.hpp"
#include "actors/remote/remote_proxy_caf.hpp"
#include "actors/supervision/actor_service.hpp"
#include "actors/supervision/stable_handle_caf.hpp"
#include "actors/supervision/supervisor_caf.hpp"
#include "runtime/lanes/scheduler_caf.hpp"
#include "runtime/shards/singleton_election.hpp"

#include <caf/send.hpp>

#include <algorithm>
#include <atomic>
#include <map>
#include <mutex>
#include <set>
#include <stdexcept>
#include <tuple>
#include <utility>

namespace gossamer::detail {
namespace {

using shards::node_stage;
using shards::singleton_election;

/// After this many restarts in a row, a singleton tries another node.
constexpr std::size_t singleton_restarts_max = 10;

void check_actor_name(const std::string& name) {
  if (name.empty() || name.size() > actor_names::name_bytes_max)
    throw std::invalid_argument("gossamer: an actor's name has 1 to 256 bytes");
}

remote_proxy* proxy_in(const caf::actor& actor) {
  return dynamic_cast<remote_proxy*>(caf::actor_cast<caf::abstract_actor*>(actor));
}

class actor_service_driver final : public actor_service {
 public:
  actor_service_driver(caf::actor_system& system, lane_group& lanes,
                       std::shared_ptr<cluster::service_channel> nodes,
                       std::shared_ptr<remote_actors> names, caller call, duration end_time)
      : actor_service("actors", lanes, std::move(nodes)),
        system_(system),
        names_(std::move(names)),
        call_(std::move(call)),
        // A test server's time stands still while it stops.
        answer_time_(lanes.options().drive == lane_drive::stepped ? duration() : end_time / 2),
        election_(end_time) {}

  void offer(const std::string& name, factory make_instance, signature_source signatures) override;
  void add_name(const std::string& name, const caf::actor& actor) override;
  void remove_name(const std::string& name) override;
  [[nodiscard]] caf::actor handle_of(const std::string& name, bool is_singleton,
                                     signature_source wanted) override;
  void watch(const std::string& name, change_handler on_change, signature_source wanted) override;
  void update(const node::cluster_view& view) override;
  [[nodiscard]] std::vector<actor_figures> figures() const override;
  [[nodiscard]] bool is_used() const override {
    const std::lock_guard lock(mutex_);
    return follows_names_ || election_.has_callers();
  }
  void close() override;

 private:
  struct offered_singleton {
    std::shared_ptr<const factory> make_instance;
    std::set<std::string> signatures;
  };
  using handle_key = std::tuple<std::string, bool, signature_source>;
  using handle_map = std::map<handle_key, caf::strong_actor_ptr>;
  struct watcher {
    std::shared_ptr<const change_handler> on_change;
    signature_source wanted;
    std::optional<std::pair<std::vector<caf::actor>, std::uint64_t>>
        last{};  // The actors and their fence.
  };

  /// The names whose handles and watchers a turn must visit.
  struct changed_names {
    bool has_all = false;
    std::set<std::string> names;  // It has at most `handles_max` names.

    /// An empty name stands for all names.
    void add(const std::string& name) {
      has_all = has_all || name.empty() || names.size() >= handles_max;
      if (!has_all) names.insert(name);
    }
  };

  /// Changes the election under the lock, and requests a call of `turn`.
  template <class Change>
  void elect(Change change) {
    {
      const std::lock_guard lock(mutex_);
      change(election_);
      changed_.has_all = true;
    }
    request_turn();
  }
  [[nodiscard]] std::weak_ptr<actor_service_driver> weak() {
    return std::static_pointer_cast<actor_service_driver>(shared_from_this());
  }
  [[nodiscard]] std::function<void()> turn_requester() {
    return [service = weak()] {
      if (const auto self = service.lock()) self->request_turn();
    };
  }
  void revisit(const std::string& name) {
    {
      const std::lock_guard lock(mutex_);
      changed_.add(name);
    }
    request_turn();
  }
  [[nodiscard]] std::set<std::string> signatures_of(signature_source source) const {
    return source == nullptr ? std::set<std::string>() : source(system_);
  }
  [[nodiscard]] actor_census& census() const { return lane_scheduler::of(system_)->census(); }
  void follow_names();
  void refuse_singleton_name(const std::string& name) const;
  /// Notes this node's actor with the name, which may be empty, after `names_` has it.
  void on_named(const std::string& name, const caf::actor& actor);
  /// The caller holds the lock.
  void copy_handles(const std::string& name, handle_map& output) const;
  void invalidate_handles(const std::string& name);

  // The functions below run on the service lane.
  void on_roster(const cluster::roster& members) override {
    is_cut_off_ = !members.has_quorum || !members.votes.may_keep();
    elect([&](auto& election) { election.set_roster(members); });
    // The other side will start successors, so the wait for promised answers ends. A fence is
    // final, so its singleton must end even if the lease returns before the election's next tick.
    for (const auto& [name, supervisor] : running_) {
      if (!members.votes.may_keep()) queue_of(supervisor.handle)->fence();
      if (!members.votes.may_keep() || (is_cut_off_ && is_leaving_))
        caf::anon_send_exit(supervisor.control, caf::exit_reason::user_shutdown);
    }
  }
  void on_message(const node_id& sender, bytes message) override {
    if (const auto status = wire::read_fields<shards::singleton_status>(message.view()))
      elect([&](auto& election) { election.receive(sender, *status); });
  }
  void on_lost(const node_id& peer_id) override {
    elect([&](auto& election) { election.lost(peer_id); });
  }
  [[nodiscard]] bool follows_votes() const override { return true; }
  [[nodiscard]] bool needs_votes() const override { return has_offers_; }
  void on_begin_leave() override {
    is_leaving_ = true;
    elect(
        [this](auto& election) { election.set_stage(node_stage::leaving, service_lane().now()); });
  }
  void on_leave() override {
    is_leaving_ = is_closing_ = true;
    answers_until_ = service_lane().now() + answer_time_;
    elect(
        [this](auto& election) { election.set_stage(node_stage::closing, service_lane().now()); });
  }
  [[nodiscard]] bool has_left() const override;
  [[nodiscard]] std::optional<node::leftover> left_over() const override {
    if (has_left() && !has_cut_singleton_) return std::nullopt;
    const std::lock_guard lock(mutex_);
    return node::leftover{"unfinished messages of singletons and named actors",
                          /*is_lost=*/election_.has_callers()};
  }
  [[nodiscard]] time_point turn(time_point now) override;

  void start_singleton(const std::string& name, std::uint64_t fence);
  [[nodiscard]] std::vector<std::string> vacant_names();
  void on_singleton_ended(const std::string& name, caf::actor_id handle);
  void point_handles(const changed_names& changed, time_point now);
  /// Returns those of `actors` that should get messages now, or nothing if no node offers the name.
  [[nodiscard]] std::optional<std::vector<caf::actor>> choose(const std::string& name,
                                                              bool is_singleton,
                                                              std::vector<caf::actor> actors) const;
  void notify_watchers(const changed_names& changed);
  void notify_watcher(const std::string& name, watcher& entry);
  /// The caller holds the lock.
  [[nodiscard]] node_id home_of(const caf::actor& actor) const {
    const remote_proxy* const proxy = proxy_in(actor);
    return proxy == nullptr ? election_.self() : proxy->home();
  }

  caf::actor_system& system_;  // It may be used only until `close`.
  const std::shared_ptr<remote_actors> names_;
  const caller call_;
  const duration answer_time_;  // A stop waits this long for promised answers.
  std::atomic<bool> has_offers_{false};
  std::atomic<bool> has_held_queue_{false};

  mutable std::mutex mutex_;  // It guards the next eight members.
  singleton_election election_;
  std::map<std::string, offered_singleton> offers_;
  handle_map handles_;
  std::map<std::string, caf::actor_addr> supervisors_;  // The named ones of this node.
  std::multimap<std::string, watcher> new_watchers_;
  changed_names changed_;
  bool follows_names_ = false;
  bool is_closed_ = false;

  // Only the service lane uses the members below.
  std::map<std::string, supervisor_handles> running_;
  std::multimap<std::string, watcher> watchers_;
  std::vector<std::string> last_vacant_names_;
  time_point all_due_at_ = time_point::max();  // The election or a waiting message is due then.
  std::set<node_id> silent_members_;           // These members are suspected, or have no link.
  std::set<node_id> leaving_members_;
  std::set<handle_key> waiting_handles_;
  std::size_t unread_bytes_ = 0;
  bool has_cut_singleton_ = false;  // True if a singleton was killed in this stop.
  bool is_leaving_ = false;
  bool is_closing_ = false;
  bool is_cut_off_ = false;  // True if this node reaches too few others to keep its singletons.
  time_point answers_until_{};
};

// -- the program's calls --------------------------------------------------------------------------

void actor_service_driver::follow_names() {
  std::unique_lock lock(mutex_);
  const bool is_first = !std::exchange(follows_names_, true);
  lock.unlock();
  if (is_first) {
    names_->on_names_change([service = weak()](const std::string& name) {
      if (const auto self = service.lock()) self->revisit(name);
    });
    revisit({});
  }
  request_turn();
}

void actor_service_driver::offer(const std::string& name, factory make_instance,
                                 signature_source signatures) {
  check_actor_name(name);
  {
    const std::lock_guard lock(mutex_);
    if (is_closed_) return;
    if (election_.is_offered_here(name))
      throw std::invalid_argument("gossamer: singleton '" + name +
                                  "': this server has a factory for it already");
    if (!election_.offer(name))
      throw std::invalid_argument("gossamer: a server offers at most 1024 singletons");
    offers_[name] = {std::make_shared<const factory>(std::move(make_instance)),
                     signatures_of(signatures)};
    census().tally_of("singleton", name);  // The figures also list a node that only offers it.
    changed_.has_all = true;
  }
  if (!has_offers_.exchange(true)) start();
  invalidate_handles(name);
  follow_names();
}

void actor_service_driver::refuse_singleton_name(const std::string& name) const {
  const std::lock_guard lock(mutex_);
  if (election_.is_offered_here(name))
    throw std::invalid_argument("gossamer: '" + name +
                                "' is the name of a singleton of this server");
}

void actor_service_driver::add_name(const std::string& name, const caf::actor& actor) {
  refuse_singleton_name(name);
  if (stable_handle::in(actor) != nullptr)
    throw std::invalid_argument("gossamer: a handle from any_of or singleton cannot be registered");
  names_->add(name, actor);
  on_named(name, actor);
  lane_scheduler* const scheduler = lane_scheduler::of(actor.home_system());
  if (scheduler != nullptr &&
      scheduler->census().give_name(actor.id(), name, /*is_supervised=*/false))
    actor->attach_functor([scheduler, id = actor.id()] { scheduler->census().forget_name(id); });
}

void actor_service_driver::remove_name(const std::string& name) {
  refuse_singleton_name(name);
  names_->remove(name);
  on_named(name, {});
}

void actor_service_driver::on_named(const std::string& name, const caf::actor& actor) {
  pool_queue* const supervisor = queue_of(actor);
  if (supervisor != nullptr) supervisor->on_vacancy_change(this, turn_requester());
  std::unique_lock lock(mutex_);
  if (is_closed_) return;
  const bool was_supervisor = supervisors_.erase(name) != 0;
  if (supervisor != nullptr) supervisors_[name] = actor.address();
  const bool needs_turn = follows_names_ || was_supervisor || supervisor != nullptr;
  lock.unlock();
  invalidate_handles(name);
  if (needs_turn) request_turn();
}

void actor_service_driver::copy_handles(const std::string& name, handle_map& output) const {
  for (auto entry = handles_.lower_bound({name, false, nullptr});
       entry != handles_.end() && std::get<0>(entry->first) == name; ++entry)
    output.insert(*entry);
}

void actor_service_driver::invalidate_handles(const std::string& name) {
  handle_map handles;
  std::unique_lock lock(mutex_);
  copy_handles(name, handles);
  lock.unlock();
  for (const auto& [key, handle] : handles) stable_handle::of(handle).invalidate();
  if (!handles.empty()) revisit(name);
}

caf::actor actor_service_driver::handle_of(const std::string& name, bool is_singleton,
                                           signature_source wanted) {
  check_actor_name(name);
  const handle_key key(name, is_singleton, wanted);
  std::vector<caf::strong_actor_ptr> released;
  std::unique_lock lock(mutex_);
  if (is_closed_) return {};
  if (const auto entry = handles_.find(key); entry != handles_.end())
    return caf::actor_cast<caf::actor>(entry->second);
  if (handles_.size() >= handles_max) {
    std::erase_if(handles_, [&](const auto& entry) {
      return entry.second->strong_refs == 1 && released.emplace_back(entry.second) != nullptr;
    });
    if (released.empty())
      throw std::invalid_argument("gossamer: a server has handles for at most 4096 names");
  }
  const auto on_waiting = [service = weak(), name] {
    if (const auto self = service.lock()) self->revisit(name);
  };
  const auto handle = handles_[key] = stable_handle::make(
      system_, {.name = name, .signatures = signatures_of(wanted), .on_waiting = on_waiting});
  changed_.add(name);
  election_.set_calling();
  lock.unlock();
  follow_names();
  return caf::actor_cast<caf::actor>(handle);
}

void actor_service_driver::watch(const std::string& name, change_handler on_change,
                                 signature_source wanted) {
  check_actor_name(name);
  {
    const std::lock_guard lock(mutex_);
    if (is_closed_) return;
    new_watchers_.emplace(
        name, watcher{std::make_shared<const change_handler>(std::move(on_change)), wanted});
    changed_.add(name);
  }
  follow_names();
}

std::vector<actor_figures> actor_service_driver::figures() const {
  std::vector<actor_figures> figures;
  const std::lock_guard lock(mutex_);
  if (is_closed_) return figures;
  for (const auto& [key, tally] : census().tallies())
    figures.push_back({key.first, key.second, tally->running, tally->backlog, tally->restarts});
  return figures;
}

void actor_service_driver::close() {
  {
    const std::lock_guard lock(mutex_);
    if (std::exchange(is_closed_, true)) return;
  }
  end_turns();
  (void)service_lane().post([this, self = shared_from_this()] {
    std::unique_lock lock(mutex_);
    const auto handles = std::exchange(handles_, {});
    const auto offers = std::exchange(offers_, {});
    watchers_.merge(new_watchers_);
    lock.unlock();
    watchers_.clear();
    for (const auto& [key, handle] : handles)
      stable_handle::of(handle).close(caf::exit_reason::user_shutdown);
    for (const auto& [name, supervisor] : std::exchange(running_, {}))
      caf::anon_send_exit(supervisor.control, caf::exit_reason::kill);
  });
}

// -- the service lane -----------------------------------------------------------------------------

void actor_service_driver::update(const node::cluster_view& view) {
  std::set<node_id> silent;
  std::set<node_id> leaving;
  for (std::size_t i = 1; i < view.members.size(); ++i) {
    const node::member_view& peer = view.members[i];
    if (peer.state > membership::status::suspect) continue;
    if (peer.state == membership::status::suspect || !peer.linked) silent.insert(peer.record.id);
    if (peer.record.leaving) leaving.insert(peer.record.id);
  }
  if (silent == silent_members_ && leaving == leaving_members_) return;
  silent_members_ = std::move(silent);
  leaving_members_ = std::move(leaving);
  revisit({});
}

std::vector<std::string> actor_service_driver::vacant_names() {
  std::unique_lock lock(mutex_);
  const auto supervisors = supervisors_;
  lock.unlock();
  std::vector<std::string> names;
  for (const auto& [name, address] : supervisors) {
    const auto supervisor = caf::actor_cast<caf::actor>(address);
    if (supervisor && queue_of(supervisor)->is_vacant()) names.push_back(name);
    if (supervisor) continue;
    const std::lock_guard erase_lock(mutex_);
    if (const auto entry = supervisors_.find(name);
        entry != supervisors_.end() && entry->second == address)
      supervisors_.erase(entry);
  }
  return names;
}

time_point actor_service_driver::turn(time_point now) {
  if (has_held_queue_.exchange(false)) {
    for (const auto& [name, supervisor] : running_) queue_of(supervisor.handle)->resume();
  }
  std::vector<std::string> vacant = vacant_names();
  const bool has_new_vacancies = std::exchange(last_vacant_names_, vacant) != vacant;
  std::unique_lock lock(mutex_);
  election_.set_vacant_names(std::move(vacant));
  const auto orders = election_.tick(now, wall_microseconds());
  changed_names changed = std::exchange(changed_, {});
  // A status may promise that no handle sends to a former target.
  changed.has_all |= has_new_vacancies || now >= all_due_at_ || !orders.messages.empty();
  all_due_at_ = std::min(changed.has_all ? time_point::max() : all_due_at_, election_.wake());
  watchers_.merge(new_watchers_);
  lock.unlock();
  for (const std::string& name : orders.overdue) {
    service_lane().log().warn(
        "singleton '{}' has not ended within cluster_handover_time, so the next one may overlap it",
        name);
    names_->remove(name);
    has_cut_singleton_ |= is_leaving_;
    caf::anon_send_exit(running_.extract(name).mapped().control, caf::exit_reason::kill);
  }
  for (const auto& [name, fence] : orders.starts) start_singleton(name, fence);
  point_handles(changed, now);
  // A status must follow the names, and the messages that were sent to former targets.
  if (!orders.messages.empty()) names_->flush_outbox();
  for (const auto& [target, status] : orders.messages) send(target, wire::write_fields(status));
  // A singleton that ends for another reason than a stop may have a successor already.
  for (const std::string& name : orders.stops) {
    drain_supervisor(running_.at(name).control, caf::exit_reason::user_shutdown,
                     is_leaving_ && !is_cut_off_ ? answer_time_ : duration());
  }
  notify_watchers(changed);
  if (const std::size_t unread = is_closing_ ? names_->unread_bytes_for_names() : 0;
      unread < std::exchange(unread_bytes_, unread))
    on_progress();
  // Nothing reports that a mailbox has become empty.
  return is_closing_ && !has_left() ? std::min(all_due_at_, now + milliseconds(10)) : all_due_at_;
}

bool actor_service_driver::has_left() const {
  std::unique_lock lock(mutex_);
  const bool has_callers = election_.has_callers();
  if (!waiting_handles_.empty() || !election_.has_left(service_lane().now())) return false;
  const auto supervisors = supervisors_;
  lock.unlock();
  if (!has_callers) return true;
  if (names_->unread_bytes_for_names() != 0) return false;
  return service_lane().now() >= answers_until_ ||
         std::ranges::none_of(supervisors, [](const auto& entry) {
           const auto supervisor = caf::actor_cast<caf::actor>(entry.second);
           return supervisor && queue_of(supervisor)->has_requests();
         });
}

void actor_service_driver::start_singleton(const std::string& name, std::uint64_t fence) {
  std::unique_lock lock(mutex_);
  const offered_singleton singleton = offers_.at(name);
  lock.unlock();
  auto make_next = [service = weak(), name, make_instance = singleton.make_instance, fence,
                    is_first = true]() mutable {
    if (const auto self = std::exchange(is_first, false) ? nullptr : service.lock())
      self->elect([&](auto& election) { fence = election.renew(name, wall_microseconds()); });
    return (*make_instance)(fence);
  };
  service_lane().log().info("singleton '{}' starts on this node: fence={}", name, fence);
  const caf::actor handle =
      (running_[name] = start_supervisor(system_, std::move(make_next),
                                         {.name = name, .restarts_max = singleton_restarts_max},
                                         singleton.signatures, supervision::singleton))
          .handle;
  // After a pause, only the service lane can tell whether this node still has its lease.
  queue_of(handle)->hold_while([service = weak()] {
    const auto self = service.lock();
    if (self == nullptr || !self->may_have_paused(self->service_lane().read_clock())) return false;
    self->has_held_queue_ = true;
    self->request_turn();
    return true;
  });
  names_->add(name, handle);
  on_named(name, handle);
  handle->attach_functor([service = weak(), name, id = handle.id()] {
    if (const auto self = service.lock())
      (void)self->service_lane().post([self, name, id] { self->on_singleton_ended(name, id); });
  });
}

void actor_service_driver::on_singleton_ended(const std::string& name, caf::actor_id handle) {
  const auto entry = running_.find(name);
  if (entry == running_.end() || entry->second.handle.id() != handle) return;
  running_.erase(entry);
  service_lane().log().info("singleton '{}' has ended on this node", name);
  elect([&](auto& election) { election.on_ended(name); });
}

std::optional<std::vector<caf::actor>> actor_service_driver::choose(
    const std::string& name, bool is_singleton, std::vector<caf::actor> actors) const {
  const std::lock_guard lock(mutex_);
  const auto holder = election_.holder_of(name);
  const auto is_out = [&](const caf::actor& actor) {
    const node_id home = home_of(actor);
    if (is_singleton) return !holder || holder->node != home;
    return home != election_.self() && election_.stage_of(home) >= node_stage::closing;
  };
  const auto is_leaving = [&](const caf::actor& actor) {
    return leaving_members_.contains(home_of(actor)) ||
           election_.stage_of(home_of(actor)) != node_stage::serving;
  };
  std::erase_if(actors, is_out);
  if (actors.empty() && election_.is_informed() && !election_.is_offered(name, node_stage::leaving))
    return std::nullopt;
  std::erase_if(actors, [&](const caf::actor& actor) {
    return silent_members_.contains(home_of(actor)) || election_.is_vacant(home_of(actor), name);
  });
  if (!std::ranges::all_of(actors, is_leaving)) std::erase_if(actors, is_leaving);
  return actors;
}

void actor_service_driver::point_handles(const changed_names& changed, time_point now) {
  std::unique_lock lock(mutex_);
  handle_map handles = changed.has_all ? handles_ : handle_map();
  for (const std::string& name : changed.names) copy_handles(name, handles);
  lock.unlock();
  if (changed.has_all) waiting_handles_.clear();
  for (const auto& [key, pointer] : handles) {
    waiting_handles_.erase(key);
    const auto& [name, is_singleton, wanted] = key;
    stable_handle& handle = stable_handle::of(pointer);
    const std::uint64_t version = handle.version();
    const std::vector<caf::actor> named = names_->find(name, SIZE_MAX, wanted);
    const auto chosen = choose(name, is_singleton, named);
    if (!chosen) {
      handle.refuse_all(is_singleton && !named.empty()
                            ? "no node offers it as a singleton; any_of reaches registered actors"
                            : "no node offers it",
                        version);
      continue;
    }
    std::vector<stable_handle::target> targets;
    for (const caf::actor& actor : *chosen) {
      if (remote_proxy* const proxy = proxy_in(actor)) proxy->mark_as_target();
      targets.push_back({.actor = caf::actor_cast<caf::strong_actor_ptr>(actor),
                         .missing_signatures = names_->missing_signatures(name, actor, wanted)});
    }
    handle.set_targets(std::move(targets), version);
    if (const auto since = handle.refuse_older(now - wait_time_max,
                                               "no node has taken the message for 30 s", version)) {
      waiting_handles_.insert(key);
      all_due_at_ = std::min(all_due_at_, *since + wait_time_max);
    }
  }
}

void actor_service_driver::notify_watchers(const changed_names& changed) {
  if (changed.has_all) {
    for (auto& [name, entry] : watchers_) notify_watcher(name, entry);
    return;
  }
  for (const std::string& name : changed.names) {
    for (auto [entry, end] = watchers_.equal_range(name); entry != end; ++entry)
      notify_watcher(name, entry->second);
  }
}

// A singleton keeps its supervisor's handle when it restarts, so its fence shows that change.
void actor_service_driver::notify_watcher(const std::string& name, watcher& entry) {
  const std::vector<caf::actor> named = names_->find(name, SIZE_MAX, entry.wanted);
  std::pair current(named, std::uint64_t{0});
  if (const std::lock_guard lock(mutex_); election_.is_offered(name, node_stage::closing)) {
    const auto holder = election_.holder_of(name);
    std::erase_if(current.first,
                  [&](const auto& actor) { return !holder || home_of(actor) != holder->node; });
    if (!current.first.empty()) current.second = holder->fence;
  }
  if (std::exchange(entry.last, current) == current) return;
  call_([on_change = entry.on_change, actors = std::move(current.first)] { (*on_change)(actors); });
}

}  // namespace

std::shared_ptr<actor_service> make_actor_service(caf::actor_system& system, lane_group& lanes,
                                                  std::shared_ptr<cluster::service_channel> nodes,
                                                  std::shared_ptr<remote_actors> names,
                                                  actor_service::caller call, duration end_time) {
  return std::make_shared<actor_service_driver>(system, lanes, std::move(nodes), std::move(names),
                                                std::move(call), end_time);
}

}  // namespace gossamer::detail
