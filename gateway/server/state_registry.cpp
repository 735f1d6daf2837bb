// Starts a server's services, which share state with other nodes: entities, presences, histories
// and revocations. A driver is the object that runs one service. At a stop, the clients drain (are
// closed gradually), and the handover moves the state to other nodes.
#include "gateway/server/state_registry.hpp"

#include "actors/entities/entity_driver.hpp"
#include "actors/history/copied_history.hpp"
#include "actors/history/stored_history.hpp"
#include "actors/presence/presence_driver.hpp"
#include "actors/recovery/recovery.hpp"
#include "actors/revocation/clock_service.hpp"
#include "actors/revocation/revocation_driver.hpp"
#include "actors/store/entity_hooks.hpp"
#include "gateway/ops/history_metrics.hpp"
#include "gateway/ops/store_metrics.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <future>
#include <stdexcept>
#include <utility>

namespace gossamer::detail {
namespace {

constexpr std::size_t entity_types_max = 1024;

// Returns the names of the nodes that have not confirmed a revocation. The service knows nothing of
// members that are down but may return, so they are added to `missing` from the cluster's status.
std::vector<std::string> missing_names(const cluster_handle& members,
                                       const std::vector<node_id>& missing) {
  std::vector<std::string> names = members.status().missing;
  const auto known_members = missing.empty() ? std::vector<member>() : members.members();
  for (const node_id& id : missing) {
    const auto peer = std::ranges::find(known_members, id.text(), &member::id);
    if (peer == known_members.end()) {
      names.push_back(id.text());
    } else if (peer->state != member_state::left && !std::ranges::contains(names, peer->name)) {
      names.push_back(peer->name);
    }
  }
  return names;
}

}  // namespace

template <class Driver>
std::vector<std::shared_ptr<Driver>> state_registry::all_of_kind() const {
  std::vector<std::shared_ptr<Driver>> drivers;
  for (const auto& service : services_) {
    if (auto driver = std::dynamic_pointer_cast<Driver>(service))
      drivers.push_back(std::move(driver));
  }
  return drivers;
}

std::shared_ptr<entity_driver> state_registry::add_entities(entity_definition type) {
  const std::lock_guard lock(mutex_);
  if (ready_.is_draining()) throw std::logic_error("gossamer: server::entities: the server stops");
  const auto has_name = [&](const auto& service) {
    return service->definition().name == type.name;
  };
  if (std::ranges::any_of(all_of_kind<entity_driver>(), has_name)) {
    throw std::invalid_argument("gossamer: entities '" + type.name + "': the name is taken");
  }
  if (all_of_kind<entity_driver>().size() >= entity_types_max) {
    throw std::invalid_argument("gossamer: a server has at most 1024 types of entities");
  }
  if (type.limits.uses_store) add_store_hooks(type, store_);
  blocking_pool& pool = type.limits.uses_store ? store_->entity_pool : blocking_;
  auto driver = std::make_shared<entity_driver>(
      std::move(type), table_.lanes(), cluster_.services(),
      [&pool](std::function<void()> work) { return pool.run(std::move(work)); });
  driver->start();
  services_.push_back(driver);
  return driver;
}

std::shared_ptr<presence_driver> state_registry::add_presence(std::string name,
                                                              const presence_options& options) {
  constexpr std::size_t name_bytes_max = 256;
  constexpr std::size_t presences_max = 1024;
  const std::lock_guard lock(mutex_);
  if (ready_.is_draining()) throw std::logic_error("gossamer: presence: the server stops");
  const char* problem = nullptr;
  if (name.empty() || name.size() > name_bytes_max) {
    problem = "the name must have 1 to 256 bytes";
  } else if (options.linger.count() < 0 || options.linger > std::chrono::hours(24)) {
    problem = "linger must be from 0 to 24 hours";
  } else if (std::ranges::any_of(all_of_kind<presence_driver>(),
                                 [&](auto& service) { return service->name() == name; })) {
    problem = "the name is taken";
  } else if (all_of_kind<presence_driver>().size() >= presences_max) {
    problem = "a server has at most 1024 of them";
  }
  if (problem != nullptr)
    throw std::invalid_argument("gossamer: presence '" + name + "': " + problem);
  auto driver =
      std::make_shared<presence_driver>(std::move(name), options.linger, options.snapshot_users_max,
                                        options.sends_updates, table_.lanes(), cluster_.services());
  driver->start();
  services_.push_back(driver);
  return driver;
}

void state_registry::watch_clocks() {
  clocks_ = std::make_shared<clock_service>(table_.lanes(), cluster_.services(), cluster_.adapter(),
                                            log_);
  if (cluster_.services() == nullptr) return;
  clocks_->start();
  services_.push_back(clocks_);
}

void state_registry::open_store(const options& settings, ops::metrics& metrics,
                                std::function<void()> stop_server) {
  store_ = std::make_shared<store_service>(settings.store, table_.lanes(), cluster_.services(),
                                           settings.blocking_threads, log_, std::move(stop_server));
  store_->start();
  services_.push_back(store_);
  metrics.add(store_metrics(store_));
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
                          [&kind](const auto& service) { return &service->kind == &kind; }))
    throw std::logic_error("gossamer: revocations: a server has only one list");
  if (users_max == 0 || users_max > 1'000'000)
    throw std::invalid_argument("gossamer: revocations: users_max must be 1 to 1000000");
  revocation_driver::member_source source{[members] { return members.status().lacks_members; },
                                          std::bind_front(missing_names, std::move(members))};
  auto driver = std::make_shared<revocation_driver>(
      kind, users_max, table_.lanes(), cluster_.services(), std::move(source), clocks_);
  if (store_ != nullptr) driver->set_store(store_, users_max);
  if (!state_dir.empty()) driver->set_folder(state_dir, log_);
  services_.push_back(driver);
  driver->start();
  return driver;
}

std::shared_ptr<history_driver> state_registry::add_history(const nsp_ref& nsp,
                                                            history_options options,
                                                            ops::metrics& metrics) {
  const nsp_use pinned_nsp(nsp);
  std::unique_lock lock(mutex_);
  if (ready_.is_draining() || !pinned_nsp)
    throw std::logic_error("gossamer: history: the server stops");
  if (nsp.core->observer != nullptr)
    throw std::logic_error("gossamer: history: a namespace has only one");
  options.nsp = nsp.core->name();
  std::shared_ptr<history_driver> driver;
  if (store_ != nullptr) {
    driver = std::make_shared<stored_history>(std::move(options), store_, table_.lanes(),
                                              cluster_.services());
  } else {
    driver =
        std::make_shared<copied_history>(std::move(options), table_.lanes(), cluster_.services());
    driver->is_outnumbered = [weak_side = cluster_.weak_from_this()] {
      const auto side = weak_side.lock();
      const auto view = side == nullptr ? nullptr : side->view();
      return view != nullptr && view->hosts.votes.side == quorum::standing::outnumbered;
    };
  }
  driver->start();
  nsp.core->observer = driver.get();
  services_.push_back(driver);
  observed_.push_back(nsp);
  if (observed_.size() > 1) return driver;
  lock.unlock();
  metrics.add(history_metrics([this] {
    const std::lock_guard metrics_lock(mutex_);
    std::vector<history_status> statuses;
    statuses.reserve(observed_.size());
    for (const auto& service : all_of_kind<history_driver>()) statuses.push_back(service->status());
    return statuses;
  }));
  return driver;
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
  for (const auto& service : services()) sum += service->awaited_count();
  return sum;
}

// Entities move while the clients drain. A session moves when its client reconnects to another
// node, and the remaining sessions move in `finish_handover`.
void state_registry::begin_handover() {
  if (table_.recovering != nullptr && table_.recovering->service() != nullptr)
    table_.recovering->service()->begin_leave();
  if (cluster_.stable_actors().is_used()) cluster_.stable_actors().begin_leave();
  for (const auto& service : services()) service->begin_leave();
}

// Named actors, and then entities, sessions and owned keys leave first, because the application's
// code in them may still use the other services. The services of actors, sessions and keys are
// closed later, by the node.
state_registry::handover_report state_registry::finish_handover(milliseconds timeout) {
  service_list all_services = services();
  const auto entities_end = std::stable_partition(
      all_services.begin(), all_services.end(),
      [](const auto& service) { return dynamic_cast<entity_driver*>(service.get()) != nullptr; });
  const service_list last(entities_end, all_services.end());
  service_list first(all_services.begin(), entities_end);
  if (table_.recovering != nullptr && table_.recovering->service() != nullptr)
    first.push_back(all_services.emplace_back(table_.recovering->service()));
  if (cluster_.services() != nullptr && cluster_.owners().is_watched()) {
    cluster_.drain();
    first.push_back(cluster_.owners().shared_from_this());
  }

  handover_wait wait(table_.lanes(), all_services, handover_time_, log_);
  if (cluster_.stable_actors().is_used()) wait.leave({cluster_.stable_actors().shared_from_this()});
  wait.leave(first);
  handover_report report = save_entities(wait, clock::now() + timeout);
  wait.leave(last);
  report.lost.append_range(wait.lost());
  // No history can be added any more, so `observed_` needs no lock.
  for (const nsp_ref& nsp : observed_) {
    if (const nsp_use pinned_nsp(nsp); pinned_nsp) nsp.core->observer = nullptr;
  }
  for (const auto& service : last) service->close();
  for (const auto& list : all_of_kind<revocation_driver>()) {
    if (list->finish_saving()) continue;
    report.lost.push_back(fmt::format("unsaved changes of the {}", list->kind.content));
    log_.error("this stop loses the {}", report.lost.back());
  }
  return report;
}

// Saves and closes the entities that no other node has taken.
state_registry::handover_report state_registry::save_entities(handover_wait& wait,
                                                              time_point not_before) {
  const auto types = entity_types();
  std::vector<std::future<void>> saved;
  for (const auto& service : types) {
    const auto done = std::make_shared<std::promise<void>>();
    saved.push_back(done->get_future());
    service->save_all([done] { done->set_value(); });
  }
  handover_report report;
  for (std::size_t i = 0; i < types.size(); ++i) {
    const entity_definition& type = types[i]->definition();
    const bool has_closed = wait.await(saved[i], not_before);
    const std::size_t open_count = has_closed ? 0 : types[i]->entities.load();
    const bool answers_first = type.has_store() && !type.limits.saves_before_answer;
    const std::size_t lost_count = types[i]->unsaved + (answers_first ? open_count : 0);
    if (!has_closed) {
      log_.error(
          "{} entities of {} are not saved, nor any that are still moving: the stop's time is over",
          open_count, type.name);
    }
    if (lost_count != 0) {
      report.lost.push_back(fmt::format("{} entities of {}", lost_count, type.name));
      log_.error("this stop loses the last copies of answered changes: {} could not be saved",
                 report.lost.back());
    }
    if (!has_closed || lost_count != 0) report.unsaved.push_back("entities " + type.name);
    types[i]->close();
  }
  return report;
}

}  // namespace gossamer::detail
