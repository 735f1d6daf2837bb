// Decides from the true state of all nodes which gaps are due, and which are allowed.
//
// A gap is due if an event has skipped a node with clients because its source did not know that
// node, or has not learnt of its join within a second. The `ledger` then waits for the gap.
//
// A gap is allowed only after such an event, after a discarded queue, and if its source has ended
// or was silent for a whole hold. A queue may be discarded only if it is full or its hold is over.
// So a shorter partition or pause loses nothing. Nodes with a new id are exempt.
#pragma once

#include "tests/simulation/cluster_node.hpp"
#include "tests/simulation/ledger.hpp"
#include "tests/simulation/world.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace gossamer::simulation {

class gap_audit {
 public:
  /// All processes of the world are `cluster_node`s.
  gap_audit(world& w, ledger& messages) : world_(w), ledger_(messages) {}

  /// A held message to this room, or to all clients, was not sent to `other`.
  void skipped(const cluster_node& source, const cluster_node& other,
               std::optional<std::uint64_t> room);
  void member_changed(const cluster_node& who, const membership::notice& n);
  /// Returns what is wrong, or nothing.
  [[nodiscard]] std::string noticed(const cluster_node& who, const cluster::link_notice& n);
  /// Notes which links of the node work.
  void sample(const cluster_node& who);

 private:
  struct direction {
    time_point worked_at;
    time_point unknown_at;  // the last event for which the source did not know the receiver
    std::vector<std::pair<std::uint64_t, time_point>> filtered;
    bool has_discarded = false;
  };

  [[nodiscard]] const cluster_node* running(const node_id& id) const;
  [[nodiscard]] bool is_exempt(const cluster_node& a, const cluster_node& b) const;
  [[nodiscard]] bool may_discard(const cluster_node& who, const cluster::link_notice& n);
  [[nodiscard]] bool may_have_gap(const cluster_node& who, const cluster_node& source,
                                  gap_cause why);
  void judge_join(const node_id& from, const node_id& to, std::uint64_t room, time_point sent_at);

  world& world_;
  ledger& ledger_;
  std::map<std::pair<node_id, node_id>, direction> directions_;
  std::set<node_id> renewed_;
  std::set<node_id> given_up_;                      // by any node
  std::set<std::pair<node_id, address>> replaced_;  // who has seen a new boot, and where
};

}  // namespace gossamer::simulation
