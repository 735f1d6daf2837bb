// Whole nodes under faults and a load: the checks of membership, rooms and messages together.
//
// At any time:
// - no message of a sender arrives twice or before an earlier one (invariants 1 and 2); messages
//   after a join or leave find it done (3);
// - a message that is not volatile is never skipped without a gap (4), and each gap has a reason
//   that gap_audit.hpp allows;
// - if a node tells another that it is in a room, it is among the room's targets there. A join that
//   all nodes acknowledged is known to each of them, and a join that a node requested is known to
//   that node from then on. A trusted table lacks no old entry. Nothing is sent to a node that is
//   not alive;
// - a request ends by its timeout, or at once when only silent nodes have not answered. Its result
//   has an entry for every asked or held node. Limits hold;
// - a held lane uses at most half of the window of a link;
// - there is no table of a node that left, and none of a dead node for longer than 70 s (5). Two
//   boots of one address are never alive at once (6).
// 40 s after the faults (30 for membership, 10 for the directory; the load ends after 20): each
// view has exactly the running nodes (6). Every node knows exactly what every other node published,
// and that is exactly where it has members. Counts are correct, and digests agree (5). At the end:
// a broadcast to a room reaches each node with members once, and no other. Every queue and window
// is empty, every link works, and no request is open. Between any two nodes each accepted message
// was delivered, or its receiver has reported a gap (4). No peer has lost its sync again,
// except by a choice to filter or not.
#pragma once

#include "tests/simulation/cluster_node.hpp"
#include "tests/simulation/gap_audit.hpp"
#include "tests/simulation/scenario.hpp"

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace gossamer::simulation {

/// `draw_churn` for one of four seeds, or else `draw_plan`. 0 machines: a random number.
[[nodiscard]] plan draw_cluster_plan(std::uint64_t seed, std::size_t machines, double minutes);

class cluster_scenario final : public scenario {
 public:
  [[nodiscard]] std::unique_ptr<node> make(environment& env, const boot_info& boot) override;
  /// The plan's seed varies the settings. With seed 0 they are the defaults.
  void begin(world& w, const plan& p) override;
  void introduce(world&) override {
  }  // seeds are enough for the number of nodes that a directory can have
  void sample(world& w) override;
  [[nodiscard]] duration settle_time() const override { return seconds(40); }
  void settled(world& w) override;
  [[nodiscard]] duration calm_time() const override { return seconds(15); }
  void end(world& w) override;

  /// The sum over all nodes that run at the end, so that a run without messages does not pass.
  [[nodiscard]] std::uint64_t broadcasts_heard() const { return broadcasts_heard_; }
  /// How often a node has begun or ceased to filter for a peer.
  [[nodiscard]] std::size_t filter_changes() const { return filter_changes_; }
  /// The number of gaps by machine, without those that have none.
  [[nodiscard]] const std::map<std::size_t, std::size_t>& gaps() const { return gaps_; }
  [[nodiscard]] cluster_node* running(std::size_t machine) const;

 private:
  void vary(random_source& random);
  void join_during(const fault& f);
  [[nodiscard]] const cluster_node* running(const node_id& id) const;
  [[nodiscard]] std::vector<cluster_node*> all() const;
  void heard_member(const cluster_node& who, const membership::notice& n);
  void heard_link(const cluster_node& who, const cluster::link_notice& n);
  void heard_peer(const cluster_node& who, const directory::notice& n);
  void check_synced(const cluster_node& who, const node_id& about);
  void summoned(const cluster_node& who, const node_id& by, std::uint64_t room);
  void routed(const cluster_node& who, std::optional<std::uint64_t> room,
              const std::vector<node_id>& to);
  void check_view(const cluster_node& who);
  void check_own(const cluster_node& who);
  void check_pair(const cluster_node& reader, const cluster_node& writer);
  void check_hello(const cluster_node& who, const cluster_node& other);
  void check_counts(const cluster_node& who);
  void begin_last_words();
  void check_last_words(const cluster_node& who);
  void wrong(const cluster_node& who, const std::string& what);

  world* world_ = nullptr;
  cluster_options options_;
  bool own_windows_ = false;  // each machine has another window
  bool few_tags_ = false;
  bool calm_ = false;
  bool deaths_are_wrong_ = false;
  ledger ledger_;
  std::optional<gap_audit> audit_;
  std::map<std::size_t, std::size_t> gaps_;
  std::map<std::pair<node_id, node_id>, bool> unfiltered_;  // The last choice for each peer.
  std::size_t filter_changes_ = 0;
  std::set<std::uint64_t> last_rooms_;
  std::uint64_t broadcasts_heard_ = 0;
};

}  // namespace gossamer::simulation
