#include "gateway/server/state_registry.hpp"

#include "actors/entities/entity_driver.hpp"
#include "actors/history/copied_history.hpp"
#include "actors/history/stored_history.hpp"
#include "actors/presence/presence_driver.hpp"
#include "actors/recovery/recovery.hpp"
#include "actors/revocation/clock_service.hpp"
#include "actors/revocation/revocation_file.hpp"
#include "actors/store/entity_hooks.hpp"
#include "gateway/ops/history_metrics.hpp"
#include "gateway/ops/store_metrics.hpp"

#include <algorithm>
#include <future>
#include <stdexcept>
#include <utility>

namespace gossamer::detail {
namespace {

constexpr std::size_t entity_types_max = 1024;

// Members that are down, but may return, are not in the roster.
std::vector<std::string> missing_names(const cluster_handle& members,
                                       const std::vector<node_id>& missing) {
  std::vector<std::string> names = members.status().missing;
  const auto all = missing.empty() ? std::vector<member>() : members.members();
  for (const node_id& id : missing) {
    const auto found = std::ranges::find(all, id.text(), &member::id);
    if (found == all.end()) {
      names.push_back(id.text());
    } else if (found->state != member_state::left && std::ranges::count(names, found->name) == 0) {
      names.push_back(found->name);
    }
  }
  return names;
}

}  // namespace

template <class Driver>
std::vector<std::shared_ptr<Driver>> state_registry::all_of_kind() const {
  std::vector<std::shared_ptr<Driver>> found;
  for (const auto& one : services_) {
    if (auto typed = std::dynamic_pointer_cast<Driver>(one)) found.push_back(std::move(typed));
  }
  return found;
}

std::shared_ptr<entity_driver> state_registry::add_entities(entity_definition type) {
  const std::lock_guard lock(mutex_);
  if (ready_.is_draining()) throw std::logic_error("gossamer: server::entities: the server stops");
  const auto has_name = [&](const auto& one) { return one->definition().name == type.name; };
  if (std::ranges::any_of(all_of_kind<entity_driver>(), has_name)) {
    throw std::invalid_argument("gossamer: entities '" + type.name + "': the name is taken");
  }
  if (all_of_kind<entity_driver>().size() >= entity_types_max) {
    throw std::invalid_argument("gossamer: a server has at most 1024 types of entities");
  }
  if (type.limits.uses_store) add_store_hooks(type, store_);
  blocking_pool& pool = type.limits.uses_store ? store_->entity_pool : blocking_;
  auto made = std::make_shared<entity_driver>(
      std::move(type), table_.lanes(), cluster_.services(),
      [&pool](std::function<void()> what) { return pool.run(std::move(what)); });
  made->start();
  services_.push_back(made);
  return made;
}

std::shared_ptr<presence_driver> state_registry::add_presence(std::string name,
                                                              const presence_options& how) {
  constexpr std::size_t name_bytes_max = 256;
  constexpr std::size_t presences_max = 1024;
  const std::lock_guard lock(mutex_);
  if (ready_.is_draining()) throw std::logic_error("gossamer: presence: the server stops");
  const char* wrong = nullptr;
  if (name.empty() || name.size() > name_bytes_max) {
    wrong = "the name must have 1 to 256 bytes";
  } else if (how.linger.count() < 0 || how.linger > std::chrono::hours(24)) {
    wrong = "linger must be from 0 to 24 hours";
  } else if (std::ranges::any_of(all_of_kind<presence_driver>(),
                                 [&](auto& one) { return one->name() == name; })) {
    wrong = "the name is taken";
  } else if (all_of_kind<presence_driver>().size() >= presences_max) {
    wrong = "a server has at most 1024 of them";
  }
  if (wrong != nullptr) throw std::invalid_argument("gossamer: presence '" + name + "': " + wrong);
  auto made =
      std::make_shared<presence_driver>(std::move(name), how.linger, how.snapshot_users_max,
                                        how.sends_updates, table_.lanes(), cluster_.services());
  made->start();
  services_.push_back(made);
  return made;
}

void state_registry::watch_clocks() {
  clocks_ = std::make_shared<clock_service>(table_.lanes(), cluster_.services(), cluster_.adapter(),
                                            log_);
  if (cluster_.services() == nullptr) return;
  clocks_->start();
  services_.push_back(clocks_);
}

void state_registry::open_store(const options& settings, ops::metrics& shown_in,
                                std::function<void()> stop_server) {
  store_ = std::make_shared<store_service>(settings.store, table_.lanes(), cluster_.services(),
                                           settings.blocking_threads, log_, std::move(stop_server));
  store_->start();
  services_.push_back(store_);
  shown_in.add(store_metrics(store_));
}

const char* state_registry::store_obstacle() const {
  return store_ == nullptr ? nullptr : store_->obstacle();
}

duration state_registry::clock_skew() const {
  return clocks_->read().skew;
}

std::shared_ptr<revocation_driver> state_registry::add_revocations(
    const revocation::list_kind& kind, std::size_t users_max, cluster_handle members,
    const std::string& state_dir) {
  const std::lock_guard lock(mutex_);
  if (ready_.is_draining()) throw std::logic_error("gossamer: revocations: the server stops");
  if (std::ranges::any_of(all_of_kind<revocation_driver>(),
                          [&kind](const auto& one) { return &one->kind == &kind; }))
    throw std::logic_error("gossamer: revocations: a server has only one list");
  if (users_max == 0 || users_max > 1'000'000)
    throw std::invalid_argument("gossamer: revocations: users_max must be 1 to 1000000");
  revocation_driver::member_source source{[members] { return members.status().lacks_members; },
                                          std::bind_front(missing_names, std::move(members))};
  auto made = std::make_shared<revocation_driver>(kind, users_max, table_.lanes(),
                                                  cluster_.services(), std::move(source), clocks_);
  if (store_ != nullptr) made->set_store(store_, users_max);
  if (!state_dir.empty()) {
    files_.push_back(std::make_shared<revocation_file>(state_dir, made, log_));
    made->set_saved();
  }
  services_.push_back(made);
  made->start();
  return made;
}

std::shared_ptr<history_driver> state_registry::add_history(const nsp_ref& in, history_options how,
                                                            ops::metrics& shown_in) {
  const nsp_use use(in);
  std::unique_lock lock(mutex_);
  if (ready_.is_draining() || !use) throw std::logic_error("gossamer: history: the server stops");
  if (in.core->observer != nullptr)
    throw std::logic_error("gossamer: history: a namespace has only one");
  how.nsp = in.core->name();
  std::shared_ptr<history_driver> made;
  if (store_ != nullptr) {
    made = std::make_shared<stored_history>(std::move(how), store_, table_.lanes(),
                                            cluster_.services());
  } else {
    made = std::make_shared<copied_history>(std::move(how), table_.lanes(), cluster_.services());
  }
  made->start();
  in.core->observer = made.get();
  services_.push_back(made);
  observed_.push_back(in);
  if (observed_.size() > 1) return made;
  lock.unlock();
  shown_in.add(history_metrics([this] {
    const std::lock_guard reading(mutex_);
    std::vector<history_status> all;
    all.reserve(observed_.size());
    for (const auto& one : all_of_kind<history_driver>()) all.push_back(one->status());
    return all;
  }));
  return made;
}

std::vector<std::shared_ptr<entity_driver>> state_registry::entity_types() const {
  const std::lock_guard lock(mutex_);
  return all_of_kind<entity_driver>();
}

service_list state_registry::services() const {
  const std::lock_guard lock(mutex_);
  return services_;
}

std::size_t state_registry::awaited_count() const {
  std::size_t sum = 0;
  for (const auto& one : services()) sum += one->awaited_count();
  return sum;
}

// Entities move while the clients drain. Sessions move when their clients come back, and the rest
// at the end.
void state_registry::begin_handover() {
  if (table_.recovering != nullptr && table_.recovering->service() != nullptr)
    table_.recovering->service()->begin_leave();
  for (const auto& one : services()) one->begin_leave();
}

// The hooks of entities and key owners may still use the other services, so those leave last. The
// node closes the services of sessions and keys.
state_registry::handover_report state_registry::finish_handover(milliseconds at_most) {
  service_list all = services();
  const auto others = std::stable_partition(all.begin(), all.end(), [](const auto& one) {
    return dynamic_cast<entity_driver*>(one.get()) != nullptr;
  });
  const service_list last(others, all.end());
  service_list first(all.begin(), others);
  if (table_.recovering != nullptr && table_.recovering->service() != nullptr)
    first.push_back(all.emplace_back(table_.recovering->service()));
  if (cluster_.services() != nullptr && cluster_.owners().is_watched()) {
    cluster_.drain();
    first.push_back(cluster_.owners().shared_from_this());
  }

  handover_wait wait(table_.lanes(), all, handover_time_, log_);
  wait.leave(first);
  auto unsaved = save_entities(std::max(wait.deadline(), clock::now() + at_most));
  wait.leave(last);
  // Nothing is added any more, so this needs no lock.
  for (const nsp_ref& nsp : observed_) {
    if (const nsp_use use(nsp); use) nsp.core->observer = nullptr;
  }
  for (const auto& one : last) one->close();
  files_.clear();  // The end of a file saves the last changes.
  return {std::move(unsaved), wait.lost()};
}

std::vector<std::string> state_registry::save_entities(time_point until) {
  const auto types = entity_types();
  std::vector<std::future<void>> saved;
  for (const auto& one : types) {
    const auto done = std::make_shared<std::promise<void>>();
    saved.push_back(done->get_future());
    one->save_all([done] { done->set_value(); });
  }
  std::vector<std::string> unsaved_types;
  for (std::size_t i = 0; i < types.size(); ++i) {
    const std::string& name = types[i]->definition().name;
    const bool has_closed = table_.lanes().await(saved[i], until);
    if (!has_closed) {
      log_.error(
          "{} entities of {} are not saved, nor any that are still moving: the stop's time is over",
          types[i]->entities.load(), name);
    }
    const std::size_t failed = types[i]->unsaved;
    if (failed != 0) log_.error("{} entities of {} could not be saved", failed, name);
    if (!has_closed || failed != 0) unsaved_types.push_back("entities " + name);
    types[i]->close();
  }
  return unsaved_types;
}

}  // namespace gossamer::detail
