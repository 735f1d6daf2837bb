// The calls to entities in a run, and who serves each shard, as only the simulator can know it.
//
// Calls have numbers from 1 for the whole run. The state of an entity is the list of the calls that
// have changed it.
#pragma once

#include "runtime/entities/entity_codec.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace gossamer::simulation {

/// True for the statuses that promise that a call was not applied.
[[nodiscard]] inline bool is_refusal(entities::call_status status) {
  using enum entities::call_status;
  return status == unavailable || status == overloaded || status == no_majority ||
         status == owner_absent;
}

class entity_ledger {
 public:
  using state = std::vector<std::uint64_t>;
  struct totals {
    std::uint64_t done = 0;   // calls
    std::uint64_t kept = 0;   // calls that had to be in the final state
    std::uint64_t moved = 0;  // entities
    std::uint64_t large = 0;  // moved entities above one part of a service's message
  };
  enum class fate : std::uint8_t { on_a_node, moving, ended_with_node, given_way };
  using report = std::function<void(const std::string&)>;

  explicit entity_ledger(report wrong) : wrong_(std::move(wrong)) {}

  /// From now on each call must succeed, and no state may be lost.
  void expect_no_loss() { may_lose_ = may_fail_ = false; }
  void allow_loss() { may_lose_ = may_fail_ = true; }
  /// From now on each call must succeed.
  void expect_done() { may_fail_ = false; }
  /// Clocks differ, so a term that no living node has heard of may be used again.
  void distrust_clocks() { has_true_clocks_ = false; }
  /// Entities that are on their way between two nodes may never arrive.
  void lose_state(const std::string& why);
  /// A shard never has two servers, whatever `split` says.
  void expect_votes() { has_votes_ = true; }
  /// The calls that begin while this is true must succeed.
  void set_service_due(bool is_due) { is_service_due_ = is_due; }
  /// Nodes work without knowing of each other, so a shard may have two states from now on.
  void split(const std::string& why);

  [[nodiscard]] std::uint64_t called(std::uint64_t boot, const std::string& key, bool only_reads);
  [[nodiscard]] bool only_reads(std::uint64_t number) const { return calls_.at(number).only_reads; }
  /// `before` is the state of the entity that applies it.
  void applied(std::uint64_t number, const state& before);
  void finished(std::uint64_t number, entities::call_status status);
  /// The node serves the shard in this term from now on; with 0 no longer.
  void serves(shards::shard_index shard, std::size_t machine, std::uint64_t term);

  /// Notes what has become of calls that are in no store.
  void place(std::span<const std::uint64_t> unsaved, fate now);
  /// Of two copies without a store, `dropped` gives way.
  void merged(const state& kept, const state& dropped);

  /// `kept` has the calls in the final states of all entities.
  void audit_calm(const std::multiset<std::uint64_t>& kept);

  totals counted;

 private:
  struct call {
    std::uint64_t boot = 0;
    std::string key;
    bool only_reads = false;
    bool is_due = false;
    bool is_applied = false;
    bool precedes_split = false;
    fate is = fate::on_a_node;
    std::optional<entities::call_status> status{};
  };
  void check_refusal(std::uint64_t number) const;

  report wrong_;
  bool may_lose_ = true;
  bool may_fail_ = true;
  bool has_true_clocks_ = true;
  bool is_split_ = false;
  bool has_votes_ = false;
  bool is_service_due_ = false;
  std::vector<call> calls_{1};
  std::size_t kept_from_ = 1;
  std::map<std::pair<std::uint64_t, std::string>, std::uint64_t> last_applied_;
  std::array<std::set<std::size_t>, shards::shard_count> servers_;
  std::array<std::uint64_t, shards::shard_count> terms_{};
};

}  // namespace gossamer::simulation
