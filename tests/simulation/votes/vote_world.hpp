// Runs the real `quorum::host_votes` of several hosts, with models of membership, the network and
// the disks. A copy of the world goes on from the same moment, so a search need not start anew.
//
// After each turn of a node it checks:
// - No node may take over from an *owner*: a node that has been in a majority, or has agreed with
//   an owner, and has kept its lease since. An owner that stood still meanwhile sees a break.
// - The lists that take effect form one chain.
// - A majority reports each absent host as unfenced, unless its nodes know that they are cut off.
#pragma once

#include "runtime/quorum/host_votes.hpp"

#include <array>
#include <bitset>
#include <deque>
#include <random>

namespace gossamer::simulation {

inline constexpr std::size_t hosts_max = 24;
using host_set = std::bitset<hosts_max>;

/// Returns `count` hosts, beginning with number `first`.
inline host_set hosts(std::size_t first, std::size_t count) {
  return ((1UL << count) - 1) << first;
}

struct vote_plan {
  std::size_t host_count = 3;
  bool has_folders = true;
  bool has_platform = false;  // The seeds follow the hosts that are started and removed.
  bool has_siblings = false;  // Each even host has two nodes.
  bool is_rough = false;      // Statuses are slow, lost and reordered, as are saves and clocks.
  std::uint64_t seed = 1;
  host_set seeds = hosts(0, host_count);
};

class vote_world {
 public:
  explicit vote_world(const vote_plan& plan) : plan_(plan), random_(plan.seed) {}

  /// Starts the nodes that these hosts lack.
  void start(host_set targets, bool has_vote = true);
  /// Returns the hosts that it has started.
  host_set add(std::size_t count);
  /// These three act on all nodes of the hosts, or only on the oldest one of each.
  void stop(host_set targets, bool is_whole = true);
  void crash(host_set targets, bool is_whole = true);
  void freeze(host_set targets, bool is_whole = true);
  /// Starts one more node on each of the hosts.
  void add_node(host_set targets);
  /// Takes hosts from the platform's seeds.
  void remove(host_set targets);
  /// Drops what `senders` send to `receivers`. A refusal makes membership give up sooner.
  void block(host_set senders, host_set receivers, bool is_refused = false);
  void cut(host_set side, bool is_refused = false);
  /// Ends all blocks and freezes.
  void heal();
  /// Ends what `vote_plan::is_rough` does to statuses and saves.
  void calm() { plan_.is_rough = false; }
  /// Gives the operator's command on a node of this host, for all voters that it misses.
  void declare_ended(std::size_t host);
  /// Suspends the checks until all nodes have one list, for clusters that were founded apart.
  void allow_second_cluster() { are_apart_ = true; }

  void run(duration time);
  /// Runs until nodes have taken this many steps in changes of the list. Returns false if they
  /// take fewer in 40 s.
  bool run_steps(std::size_t count);

  void expect(bool is_true, std::string_view failure);
  /// Expects a majority of each node that exchanges statuses with enough proven voters.
  void expect_possible_majorities();
  void expect_majority(host_set targets);
  void expect_no_majority(host_set targets);
  void expect_no_lapse(host_set targets);
  void expect_voters(host_set voters);

  [[nodiscard]] const vote_plan& plan() const { return plan_; }
  [[nodiscard]] host_set used() const { return hosts(0, used_count_); }
  [[nodiscard]] host_set running() const;
  /// Returns the first failure and the changes of verdicts before it, or an empty text.
  [[nodiscard]] std::string failure() const;

 private:
  enum class opinion : std::uint8_t { unknown, up, down, ended, gone };
  /// What one node's membership says of another node.
  struct acquaintance {
    opinion now = opinion::unknown;
    opinion next = opinion::unknown;
    duration since{};
    duration due = duration::max();
  };
  struct node {
    std::size_t index, host, port;
    node_id id;
    bool has_vote;
    quorum::host_votes votes;
    bool is_proven;  // It has a saved list, or has been in a majority.
    duration join_at, exit_at = duration::max(), saved_at = duration::max(), wake{};
    std::vector<acquaintance> members{};
    std::vector<quorum::vote_status> unread{};
    quorum::saved_votes saving{};
    quorum::vote_state state{};
    quorum::verdict verdict{};
    bool is_running = true, is_member = false, is_frozen = false, has_left = false,
         has_ruled = false;
    bool is_view_stale = true, is_owner = false, is_dispossessed = false, has_lapsed = false;
  };
  struct machine {
    quorum::host_list disk{};
    host_set blocked{};
    std::int64_t clock_percent = 100;
  };
  struct change {
    duration at;
    std::size_t node;
    quorum::verdict verdict;
  };

  [[nodiscard]] duration draw(duration low, duration high);
  [[nodiscard]] time_point clock_of(const node& subject, duration at) const;
  [[nodiscard]] std::vector<node*> nodes_on(host_set targets, bool is_whole = true);
  [[nodiscard]] bool has_path(const node& sender, const node& receiver) const;
  [[nodiscard]] bool can_talk(const node& first, const node& second) const;
  [[nodiscard]] static bool has_on_side(const node& subject, const node& peer);
  [[nodiscard]] bool keeps(const node& subject) const;
  void boot(std::size_t host, bool has_vote);
  void join(node& subject);
  void review_members();
  void believe(node& subject, const node& peer, opinion belief);
  void show_view(node& subject);
  void step(duration end);
  void turn(node& subject);
  void follow_list(const node& subject, const quorum::vote_state& state);
  void check_owners();

  vote_plan plan_;
  std::minstd_rand random_;
  duration now_{};
  std::array<machine, hosts_max> machines_{};
  std::size_t used_count_ = 0;
  std::deque<node> nodes_;
  std::multimap<duration, std::pair<std::size_t, quorum::vote_status>> statuses_;
  bool is_refused_ = false;
  bool are_apart_ = false;
  std::size_t step_count_ = 0;
  duration checked_at_{};
  std::uint64_t founded_ = 0;
  std::vector<std::string> last_voters_;
  std::vector<change> changes_;
  std::string failure_;
};

}  // namespace gossamer::simulation
