// Knows which actors are alive, what the program calls them, and how its supervisors fare. CAF
// counts its actors but cannot name them, so actors that run on lanes are noted here when they
// start. Lean actors are known to their lanes, and no lane sees detached and blocking actors.
//
// Runs on: any thread.
// Limits: `tallies_max` names have tallies of their own. All later names share one.
#pragma once

#include <caf/abstract_actor.hpp>
#include <caf/actor_addr.hpp>
#include <caf/actor_control_block.hpp>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

namespace gossamer {

/// The sums of all supervisors of one kind and name. They outlive the supervisors, so that the
/// count of restarts never falls.
struct supervisor_tally {
  std::atomic<std::size_t> running{0};
  std::atomic<std::size_t> backlog{0};
  std::atomic<std::uint64_t> restarts{0};
};

class actor_census {
 public:
  static constexpr std::size_t tallies_max = 1024;
  /// The tallies by their kinds and names.
  using tally_map =
      std::map<std::pair<std::string, std::string>, std::shared_ptr<supervisor_tally>>;

  void started(caf::abstract_actor& actor);
  /// The living actors, with handles that keep them alive.
  [[nodiscard]] std::vector<caf::strong_actor_ptr> alive() const;

  /// Sets the name by which the log calls an actor. Returns false if it has been given one before.
  bool give_name(caf::actor_id actor, const std::string& name, bool is_supervised);
  void forget_name(caf::actor_id actor);
  [[nodiscard]] std::string name_of(caf::actor_id actor, const std::string& own_name) const;
  [[nodiscard]] bool is_supervised(caf::actor_id actor) const;

  std::shared_ptr<supervisor_tally> tally_of(const std::string& kind, const std::string& name);
  [[nodiscard]] tally_map tallies() const;

  std::atomic<std::size_t> lean_alive{0};

 private:
  struct given_name {
    std::string text;
    bool is_supervised;
  };

  void forget_ended();

  mutable std::mutex mutex_;  // It guards the next two members.
  std::vector<caf::actor_addr> actors_;
  std::size_t sweep_at_size_ = 64;  // At this size of `actors_`, ended actors are removed.
  // An actor may end while `mutex_` is held, and its end forgets its name.
  mutable std::mutex names_mutex_;
  std::map<caf::actor_id, given_name> names_;
  tally_map tallies_;
};

}  // namespace gossamer
