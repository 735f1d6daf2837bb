#include "gateway/server/state_registry.hpp"

#include "actors/entities/entity_driver.hpp"
#include "actors/presence/presence_driver.hpp"
#include "actors/recovery/recovery.hpp"
#include "actors/revocation/clock_service.hpp"
#include "actors/revocation/revocation_file.hpp"
#include "gateway/ops/history_metrics.hpp"
#include "runtime/base/timeouts.hpp"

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

/// Calls `begin(done)`. The result is ready when `done` has been called or destroyed.
template <class Begin>
std::future<void> started(const Begin& begin) {
  const auto done = std::make_shared<std::promise<void>>();
  auto ended = done->get_future();
  begin([done] { done->set_value(); });
  return ended;
}

}  // namespace

std::shared_ptr<entity_driver> state_registry::add_entities(entity_definition type) {
  const std::lock_guard lock(mutex_);
  if (ready_.is_draining()) throw std::logic_error("gossamer: server::entities: the server stops");
  const auto has_name = [&](const auto& one) { return one->definition().name == type.name; };
  if (std::ranges::any_of(entities_, has_name)) {
    throw std::invalid_argument("gossamer: entities '" + type.name + "': the name is taken");
  }
  if (entities_.size() >= entity_types_max) {
    throw std::invalid_argument("gossamer: a server has at most 1024 types of entities");
  }
  auto made = std::make_shared<entity_driver>(
      std::move(type), table_.lanes(), cluster_.services(),
      [this](std::function<void()> what) { return blocking_.run(std::move(what)); });
  made->start();
  return entities_.emplace_back(std::move(made));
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
  } else if (std::ranges::any_of(presences_, [&](auto& one) { return one->name() == name; })) {
    wrong = "the name is taken";
  } else if (presences_.size() >= presences_max) {
    wrong = "a server has at most 1024 of them";
  }
  if (wrong != nullptr) throw std::invalid_argument("gossamer: presence '" + name + "': " + wrong);
  auto made =
      std::make_shared<presence_driver>(std::move(name), how.linger, how.snapshot_users_max,
                                        how.sends_updates, table_.lanes(), cluster_.services());
  made->start();
  return presences_.emplace_back(std::move(made));
}

void state_registry::watch_clocks() {
  clocks_ = std::make_shared<clock_service>(table_.lanes(), cluster_.services(), cluster_.adapter(),
                                            log_);
  if (cluster_.services() != nullptr) clocks_->start();
}

duration state_registry::clock_skew() const {
  return clocks_->read().skew;
}

std::shared_ptr<revocation_driver> state_registry::add_revocations(
    const revocation::list_kind& kind, std::size_t users_max, cluster_handle members,
    const std::string& state_dir) {
  const std::lock_guard lock(mutex_);
  if (ready_.is_draining()) throw std::logic_error("gossamer: revocations: the server stops");
  if (std::ranges::any_of(revocations_,
                          [&kind](const auto& one) { return &one.first->kind == &kind; }))
    throw std::logic_error("gossamer: revocations: a server has only one list");
  if (users_max == 0 || users_max > 1'000'000)
    throw std::invalid_argument("gossamer: revocations: users_max must be 1 to 1000000");
  revocation_driver::member_source source{[members] { return members.status().lacks_members; },
                                          std::bind_front(missing_names, std::move(members))};
  auto made = std::make_shared<revocation_driver>(kind, users_max, table_.lanes(),
                                                  cluster_.services(), std::move(source), clocks_);
  revocations_.emplace_back(
      made, state_dir.empty() ? nullptr : std::make_shared<revocation_file>(state_dir, made, log_));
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
  auto made = std::make_shared<history_driver>(std::move(how), table_.lanes(), cluster_.services());
  made->start();
  in.core->observer = made.get();
  histories_.emplace_back(in, made);
  if (histories_.size() > 1) return made;
  lock.unlock();
  shown_in.add(history_metrics([this] {
    const std::lock_guard reading(mutex_);
    std::vector<history_status> all;
    all.reserve(histories_.size());
    for (const auto& [nsp, one] : histories_) all.push_back(one->status());
    return all;
  }));
  return made;
}

std::vector<std::shared_ptr<entity_driver>> state_registry::entity_types() const {
  const std::lock_guard lock(mutex_);
  return entities_;
}

// Entities move while the clients drain. Sessions move when their clients come back, and the rest
// at the end.
void state_registry::begin_handover() {
  if (auto* const sessions = table_.recovering) sessions->stop_taking();
  for (const auto& one : entity_types()) one->leave();
  const std::lock_guard lock(mutex_);
  for (const auto& [list, file] : revocations_) list->leave();
  for (const auto& [nsp, one] : histories_) one->leave();
}

std::vector<std::string> state_registry::finish_handover(milliseconds at_most) {
  auto& lanes = table_.lanes();
  const auto began = clock::now();
  const auto until = handover_ends_at_ = began + handover_time_;
  const auto keys = started([&](auto done) { cluster_.hand_over_keys(lanes, done); });
  auto* const sessions = table_.recovering;
  const auto given = started([&](auto done) { sessions ? sessions->hand_over_all(done) : done(); });
  const auto warn = [&](const std::string& what) {
    log_.warn("not all {} were handed over within cluster_handover_time={}ms", what,
              handover_time_.count());
  };
  const auto types = entity_types();
  for (const auto& one : types) {
    if (lanes.await(started([&](auto done) { one->when_left(done); }), until)) continue;
    warn("entities of " + one->definition().name);
  }
  std::vector<std::future<void>> closed;
  closed.reserve(types.size());
  for (const auto& one : types) closed.push_back(started([&](auto done) { one->close(done); }));
  const auto saved_by = std::max(until, clock::now() + at_most);
  std::vector<std::string> unsaved_types;
  for (std::size_t i = 0; i < types.size(); ++i) {
    const std::string& name = types[i]->definition().name;
    const bool has_closed = lanes.await(closed[i], saved_by);
    if (!has_closed) {
      log_.error(
          "{} entities of {} are not saved, nor any that are still moving: the stop's time is over",
          types[i]->entities.load(), name);
    }
    const std::size_t failed = types[i]->unsaved;
    if (failed != 0) log_.error("{} entities of {} could not be saved", failed, name);
    if (!has_closed || failed != 0) unsaved_types.push_back("entities " + name);
    types[i]->clear();
  }
  if (!lanes.await(given, until)) warn("sessions");
  (void)lanes.await(keys, std::min(until, began + timeouts::owner_handlers()));
  return unsaved_types;
}

// No history is added any more, so this needs no lock.
void state_registry::close_histories(time_point until) {
  for (const auto& [nsp, one] : histories_) {
    while (!one->status().has_left) {
      if (clock::now() >= until) {
        log_.warn(
            "not all copies of the history were handed over within cluster_handover_time={}ms",
            handover_time_.count());
        break;
      }
      table_.lanes().wait_until(clock::now() + milliseconds(5));
    }
    if (const auto last = one->status(); last.shards != 0 && last.stored.rooms != 0)
      log_.info("history: no other node stays to take its {} rooms", last.stored.rooms);
    if (const nsp_use use(nsp); use) nsp.core->observer = nullptr;
    one->close();
  }
}

void state_registry::close_lists() {
  const auto until =
      std::max(handover_ends_at_, clock::now() + std::min(handover_time_, milliseconds(1000)));
  close_histories(until);
  clocks_->close();
  std::unique_lock lock(mutex_);
  for (const auto& one : presences_) one->close();
  const auto lists = std::exchange(revocations_, {});  // The end of a file saves the last changes.
  lock.unlock();
  for (const auto& [revoked, file] : lists) {
    while (!revoked->may_leave() && clock::now() < until)
      table_.lanes().wait_until(clock::now() + milliseconds(5));
    if (file == nullptr && revoked->size() != 0 && !revoked->is_handed_over()) {
      log_.warn("no other node has taken the {} {}; set cluster_state_dir to keep them",
                revoked->size(), revoked->kind.content);
    }
    revoked->close();
  }
}

}  // namespace gossamer::detail
