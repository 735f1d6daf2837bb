// Records which machines have which keys, and checks each change; see affinity_scenario.hpp.
#pragma once

#include "runtime/affinity/key_messages.hpp"
#include "tests/simulation/world.hpp"

#include <functional>
#include <map>
#include <set>
#include <string>

namespace gossamer::simulation {

struct affinity_totals {
  std::size_t voted_keys = 0;  // Only the keys that were taken in a whole cluster count.
  std::size_t handovers = 0;
  std::size_t conflicts = 0;
  std::size_t regained_keys = 0;  // The keys that have served again after a lapse.
  std::size_t returned_keys = 0;  // The keys that applications have given to new children.
  std::size_t comparisons = 0;
};

class affinity_ledger {
 public:
  /// In a whole cluster, all nodes learn of a change within this time.
  static constexpr seconds news_time{3};

  struct key_history {
    std::map<std::size_t, affinity::tenure> holders;  // The index is the machine.
    std::set<std::size_t> lapsed;                     // These holders do not serve the key.
    time_point changed_at{};
    /// The time of the last vote, if some nodes may have missed it because of a split.
    time_point partial_vote_at = time_point::max();
    time_point ended_at{};  // When an application has last released the key, or has ended with it.
  };

  affinity_ledger(world& machines, std::function<void(const std::string&)> on_violation)
      : world_(machines), on_violation_(std::move(on_violation)) {}

  /// Notes that a table has won a vote.
  void take(std::size_t machine, const std::string& key, const affinity::tenure& terms);
  /// Notes that a table has got a used, restored or returned key from its application.
  void hold(std::size_t machine, const std::string& key, const affinity::tenure& terms);
  void lapse(std::size_t machine, const std::string& key) {
    change(machine, key, "suspends").lapsed.insert(machine);
  }
  /// Notes that a machine has given a key up because another machine has it.
  void yield(std::size_t machine, const std::string& key);
  /// Notes that a key has ended, at its application's wish or with its process.
  void end(std::size_t machine, const std::string& key);
  /// Notes that an application has made a change which its table has yet to get.
  void touch(const std::string& key) { keys_[key].changed_at = world_.now(); }
  void fail(std::size_t machine, const std::string& message) const;

  [[nodiscard]] const std::map<std::string, key_history>& keys() const { return keys_; }
  /// Sets whether the cluster is free of partitions and long pauses.
  void set_whole(bool is_whole);
  [[nodiscard]] bool is_whole_since(time_point start) const {
    return split_at_ < start && is_whole_;
  }
  [[nodiscard]] time_point whole_at() const { return whole_at_; }
  [[nodiscard]] bool is_whole() const { return is_whole_; }

  /// The machines that must know by now that they reach fewer than `members_min` members.
  std::set<std::size_t> minority;
  affinity_totals totals;
  /// Says why a machine may not take a key that a second machine has, or returns nothing.
  std::function<std::string(std::size_t taker, std::size_t holder, const std::string& key)>
      objection;

 private:
  key_history& change(std::size_t machine, const std::string& key, std::string_view verb);

  world& world_;
  const std::function<void(const std::string&)> on_violation_;
  std::map<std::string, key_history> keys_;
  bool is_whole_ = false;
  time_point whole_at_ = world_.now();  // These are the last times at which the cluster was so.
  time_point split_at_{};
};

}  // namespace gossamer::simulation
