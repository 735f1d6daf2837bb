// Gives one node its `verdict`, and keeps the cluster's list of voters.
//
// **Leases.** Each node sends every peer a status in each *beat*. A peer that echoes it *grants*
// the node a lease. A node may keep what it owns while half of the voters back it, where any node
// speaks for its host. Its own host backs it unless the node itself has stood still.
//
// **Agreement.** A node's *side* is itself and the peers that it hears. The side *agrees* when each
// of its nodes has answered since the side last changed, and has no grant open for any other node.
// If it then has more than half of the voters, no other node can have half. A grant that begins
// anew counts only from the next agreement, because until then a peer may act on an older answer.
//
// **The list.** The lowest node of an agreed majority changes it in four steps: a promise, its own
// stamp on the old list, both lists together, and the new list. Each step waits until the whole
// side has saved the one before.
//
// **Restarts.** A new process knows no grants of its host. It counts for a majority once it has
// been in one, when all voters are present, or after one lease if it has a saved list.
//
// Nodes send nothing until one of them needs the votes, and no beats while there is one host.
//
// Pure. Call `update` after each other function, in every turn, and at `wake`.
// Limits: one entry for each member. A node's steady clock may be 8 % slower than another's.
#pragma once

#include "runtime/base/time.hpp"
#include "runtime/quorum/list_policy.hpp"
#include "runtime/quorum/vote_status.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace gossamer::quorum {

struct vote_settings {
  std::string host{};  // Empty for a node that does not vote.
  host_list saved{};
  bool has_folder = false;  // True if the driver saves what `take_unsaved` returns.
  /// The name that the host would have without a saved one. It may be empty.
  std::string derived_host{};
  duration interval = seconds(1);  // The probe interval of membership.
  duration hold_time = seconds(60);
};

struct vote_member {
  node_id id{};
  std::string host{};
  std::string address{};  // The IP address, which tells whether the node's host is a seed.
  /// Empty for a living member. A member that is down is listed while messages wait for it.
  std::optional<time_point> down_since{};
};

/// What membership knows.
struct vote_view {
  vote_member self{};
  bool is_member = false;     // False before the join, after the goodbye, and while cut from links.
  bool has_voteless = false;  // True if a member that may own things does not vote.
  std::vector<vote_member> peers{};
};

/// The state of the votes, for operators and for the removal of access.
struct vote_report {
  verdict votes{};
  /// The voters that this node does not reach. Without a list, the seeds that it waits for.
  std::vector<std::string> missing{};
  /// The absent hosts that may still serve clients.
  std::vector<std::string> unfenced{};
  /// True if this node has had no lease for half of the hold time, or has never had one. After the
  /// hold time, a majority takes it for granted that such a node serves no clients.
  bool is_cut_off = false;
};

class host_votes {
 public:
  // These times are in probe intervals.
  static constexpr int beat_intervals = 3;
  static constexpr int lease_intervals = 11;
  /// On one host, a node that has stood still for longer may be down for the others.
  static constexpr int pause_intervals = 4;
  /// A node without a lease lets calls wait for this time, and then refuses them.
  static constexpr int search_intervals = 2;
  static constexpr duration seasoning_time = seconds(30);

  host_votes(vote_settings settings, time_point now);

  /// Notes that this node may own something.
  void set_needed();
  /// Notes that this node stops.
  void set_leaving();
  /// The view may give this node's host another name; see `name_beside`.
  void set_view(const vote_view& view, time_point now);
  /// Returns the name that this node's host must take because this peer has sent a status, or else
  /// an empty text. A saved name that lives on at another address comes from a copied file.
  [[nodiscard]] std::string name_beside(const node_id& sender) const;
  /// Takes the IP addresses of the hosts that the sources of seeds name, including this one.
  /// `has_lookup` is false if they are fixed.
  void set_seeds(std::set<std::string> addresses, bool has_lookup);
  void receive(vote_status status, time_point now);
  /// Reports a proof that the node has ended: its goodbye, its next boot, or a refusal on its host.
  void ended(const node_id& peer_id);
  /// Reports that this process was paused, so that its peers were not really silent.
  void paused(time_point now);
  /// Founds the list anew without these voters, on an operator's word that they have ended. Each
  /// name must be among `vote_report::missing`. Founds the first list if there is none.
  void declare_ended(const std::set<std::string>& hosts, std::uint64_t wall_microseconds);
  /// Returns the list if it must be saved, and no save is under way. Answer with `saved`. A host
  /// that is alone saves no list, because it would take it along into a cluster that it joins.
  [[nodiscard]] std::optional<saved_votes> take_unsaved();
  void saved();

  /// Returns true if the verdict or the side has changed.
  [[nodiscard]] bool update(time_point now, std::uint64_t wall_microseconds);
  /// Returns the statuses that `update` has made, with their receivers. They may be lost.
  [[nodiscard]] std::vector<std::pair<node_id, vote_status>> take_statuses() {
    return std::exchange(outbox_, {});
  }
  [[nodiscard]] time_point wake() const;

  [[nodiscard]] const verdict& result() const { return verdict_; }
  /// Returns the time until which `verdict::may_keep` stays true without an `update`.
  [[nodiscard]] time_point kept_until() const;
  /// True for a living member that is not on this node's side, because it has been silent.
  [[nodiscard]] bool is_silent(const node_id& peer_id) const;
  /// True while this node's host leaves, and may yet give up its vote.
  [[nodiscard]] bool is_resigning() const { return is_resigning_; }
  /// True if this side may need a node at this IP address to found a list.
  [[nodiscard]] bool awaits_seed(const std::string& address) const {
    return verdict_.side == standing::outnumbered &&
           std::ranges::contains(missing_seeds(), address);
  }
  [[nodiscard]] vote_report report(time_point now) const;

 private:
  struct peer {
    vote_member member;
    bool is_listed = true;
    bool has_ended = false;
    bool is_present = false;  // The peer is on this node's side.
    time_point absent_since{};
    time_point granted_until{};      // The end of this node's grant to the peer.
    std::uint64_t grant_number = 0;  // 0 while the peer is not in this node's digest.
    vote_status last{};
    bool is_backing = false;  // True if the peer's grant to this node counts.
    bool is_due = false;

    [[nodiscard]] bool is_live() const { return is_listed && !member.down_since; }
    [[nodiscard]] bool may_live() const { return is_live() || !has_ended; }
  };
  /// This node's side, as one `update` finds it.
  struct survey {
    present_hosts hosts;
    present_host self;  // The flags of this node alone.
    std::uint64_t digest = 0;
    bool is_agreed = false;
  };

  [[nodiscard]] auto present_peers() const;
  [[nodiscard]] duration lease_time() const { return lease_intervals * settings_.interval; }
  [[nodiscard]] duration unfenced_time() const;
  /// Returns true if `deadline` has come, and else makes `update` run at that time.
  bool has_passed(time_point deadline, time_point now);
  void ask_side_again();
  void adopt(const vote_status& status, time_point now);
  void follow_mode(time_point now);
  void follow_peers(time_point now);
  [[nodiscard]] survey survey_side(time_point now);
  [[nodiscard]] standing judge(const survey& side, time_point now);
  [[nodiscard]] std::vector<std::string> missing_seeds() const;
  [[nodiscard]] bool may_found(const survey& side, time_point now);
  [[nodiscard]] vote_state own_state(const survey& side, time_point now);
  void lead(const survey& side, time_point now);
  void found(const std::set<std::string>& voters);
  void send(time_point now);

  vote_settings settings_;
  vote_member self_;
  bool is_member_ = false;
  bool is_leaving_ = false;
  bool has_voteless_ = false;
  std::set<std::string> seeds_;
  bool has_lookup_ = false;
  std::map<node_id, peer> peers_;

  host_list list_;
  host_list saved_list_;
  std::optional<host_list> saving_list_;
  std::map<std::string, time_point> missing_since_;  // It has the voters that are not present.
  /// The voters of the saved list that this node has not heard of since its start.
  std::set<std::string> unseen_;
  std::optional<time_point> replaced_since_;  // The seeds name other hosts than the list.

  bool is_awake_;
  bool is_on_one_host_ = true;
  bool has_lease_ = false;
  bool has_lapsed_ = false;    // True from the end of a lease until the next majority.
  bool has_ruled_ = false;     // True once this node has been in a majority.
  bool was_majority_ = false;  // True unless the side has been found smaller since.
  bool has_served_voteless_ = false;
  bool is_resigning_ = false;
  bool has_side_changed_ = false;
  const time_point started_at_;
  time_point joined_at_ = time_point::max();
  time_point lost_at_{};                 // When the node has last lost its lease, or has joined.
  std::optional<time_point> leased_at_;  // When it was last known to have a lease.
  time_point backed_until_{};            // The earliest end of another host's backing.
  time_point alert_until_ = time_point::max();  // The end of its own host's backing.
  time_point free_until_{};  // All sides serve until then, while they find their common list.

  std::uint64_t wall_microseconds_ = 0;
  std::uint64_t serial_ = 1;        // The serial of the next status.
  std::uint64_t side_serial_ = 1;   // The first serial since the side has changed.
  std::uint64_t state_serial_ = 1;  // The first serial with the present `state_`.
  std::uint64_t last_grant_ = 0;
  vote_state state_;
  verdict verdict_;
  std::vector<std::pair<node_id, vote_status>> outbox_;
  time_point beat_at_{};
  time_point retry_at_{};
  time_point wake_ = time_point::min();
};

}  // namespace gossamer::quorum
