// Nodes that hand over sessions and entities, under faults and a load: numbered broadcasts, clients
// that go away and come back to one or two nodes, and calls to entities.
//
// At any time:
// - a session is never on two nodes, and is recovered by at most one claim;
// - a client gets the events of each origin without a gap, a duplicate or a change of order, until
//   the node of its session reports a gap;
// - no call is applied twice, none that was refused is applied, and the calls of one node to one
//   entity are applied in order;
// - no two nodes serve one shard, and its terms rise, except in plans that set clocks;
// - 15 s after one node has failed, the others serve all entities from the store.
// At the end: no fetch, transfer, call or claim is open. Each client has all events since it
// connected of each origin that has not died. Exactly one node serves each shard, and no entity is
// older than its store. A call that is done is in the final state, unless it was in no store and
// its node ended, its move was cut off, or its copy gave way after a split. A copy from before the
// split never gives way, nor does a changed one to one that was only read.
//
// With votes, a *split* needs a partition as long as the hold, or a node that stands still with
// unsaved changes for a whole lease. Without votes, it begins when a running node is taken for dead
// or serves without knowing of another, and a shard may then have two servers.
//
// In a rolling plan none of these exceptions may occur: each client recovers, and each call is
// done. The only allowed gap is that of a join which a stalled link has delayed by about a second.
#pragma once

#include "tests/simulation/handover_node.hpp"
#include "tests/simulation/scenario.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace gossamer::simulation {

/// Of five seeds, two have `draw_roll`, two `draw_churn`, and one `draw_plan`. 0 machines: 3 to 6.
[[nodiscard]] plan draw_handover_plan(std::uint64_t seed, std::size_t machines, double minutes);

/// As `draw_handover_plan`, but in one seed of ten a single node fails for 20 s.
[[nodiscard]] plan draw_entity_plan(std::uint64_t seed, std::size_t machines, double minutes);

class handover_scenario final : public scenario {
 public:
  /// With `has_callers`, the second machine only calls the entities.
  explicit handover_scenario(bool has_callers = false);

  [[nodiscard]] std::unique_ptr<node> make(environment& env, const boot_info& boot) override;
  void begin(world& w, const plan& p) override;
  void introduce(world&) override {}
  void sample(world& w) override;
  [[nodiscard]] duration settle_time() const override { return seconds(is_rolling_ ? 4 : 45); }
  void settled(world& w) override;
  /// The last check avoids the moment when a hold that began with the end of the faults is over.
  [[nodiscard]] duration calm_time() const override {
    return milliseconds(is_rolling_ ? 4000 : 15'700);
  }
  void end(world& w) override;

  [[nodiscard]] const session_ledger::totals& sessions() const { return clients_.counted; }
  [[nodiscard]] const entity_ledger::totals& entities() const { return calls_.counted; }

 private:
  using action = std::function<void(handover_node&)>;

  [[nodiscard]] bool has_votes() const { return options_.wired.has_votes; }
  [[nodiscard]] handover_node* running(std::size_t machine) const;
  [[nodiscard]] std::vector<handover_node*> all() const;
  void act(std::size_t machine, const action& what);
  /// On a random machine, at a random time within `at_most`.
  void act_soon(duration at_most, action what);

  void work();
  void broadcast(const std::string& room, duration within);
  void call(const std::string& key, std::size_t count);
  void move_a_client();
  void come_back(const session_id& pid);

  void heard_member(const handover_node& who, const membership::notice& n);
  void heard_link(const handover_node& who, const cluster::link_notice& n);
  void serves(const handover_node& who);
  void leaves();
  void ends(const handover_node& who);
  [[nodiscard]] bool may_be_stale(const std::string& key) const;
  void check_stored(const handover_node& who);
  void wrong(const std::string& what);

  const bool has_callers_;
  world* world_ = nullptr;
  seeded_random random_{0};
  handover_options options_;
  std::optional<fault> outage_;
  duration faults_end_{};
  time_point load_until_;
  time_point changed_at_;
  bool is_rolling_ = false;
  bool has_large_entity_ = false;
  bool has_ended_ = false;
  session_ledger clients_;
  entity_ledger calls_;
  entity_store store_;
  std::set<std::pair<node_id, node_id>> known_ends_;  // who has given up whom
  std::set<node_id> left_;                            // in order, in a rolling plan
};

}  // namespace gossamer::simulation
