// Finds out which nodes are in the cluster and which have failed, by SWIM with Lifeguard's
// extensions.
//
// A node *probes* one member at a time with a ping, directly and then through other members, the
// *relays*. A member that does not answer becomes a suspect, and is declared dead unless it
// *refutes* that by raising its *incarnation*, a counter. Such updates spread as *rumours* in
// datagrams. In a *sync*, two nodes compare all their members over their *link*, a TCP connection.
// A node joins by offering a sync to a *seed* address.
//
// Pure: no socket, timer, clock or thread. Every public method takes the time and returns actions.
// The caller carries them out, and calls `tick` at `wake`. If a `tick` is late, pass all waiting
// datagrams first: after a pause, the answers of others must count before any member is suspected.
//
//     receive --> rules (alive, suspect, dead) --> table, rumours, notices
//     tick    --> probe -> indirect -> suspicion -> dead
//                 gossip . sync . heal . join . leave
//
// It differs from the SWIM and Lifeguard papers and from memberlist in these points:
// - Each boot has its own id and an epoch, and `left` is final.
// - A sync begins with a digest, and ends there if the digests are equal.
// - Updates from a node's first sync are not passed on.
// - A new rumour is sent at once if the gossip interval allows it.
// - A live link to a member prevents that it is suspected.
// - A node with a wrong clock cannot join, and learns why.
//
// Limits: living members, remembered dead members, rumours, relays and answered syncs have limits.
// Anything beyond a limit is dropped and counted.
#pragma once

#include "runtime/base/random.hpp"
#include "runtime/membership/action.hpp"
#include "runtime/membership/health.hpp"
#include "runtime/membership/member_table.hpp"
#include "runtime/membership/message.hpp"
#include "runtime/membership/probe_order.hpp"
#include "runtime/membership/profile.hpp"
#include "runtime/membership/rumours.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace gossamer::membership {

struct settings {
  std::string name;
  address endpoint;
  /// `epoch` comes from `next_epoch`, and `wall_microseconds` is the wall time of that call.
  std::uint64_t epoch = 0;
  std::uint64_t wall_microseconds = 0;
  /// The tag for this node's ids. Without one, a random tag is drawn.
  std::optional<node_tag> tag;
  std::string metadata;
  version_range versions = own_versions;
  profile timing;
  std::vector<address> seeds;
  /// If true, a probe also pings over the link, in parallel with the indirect pings.
  bool link_pings = true;
  /// This node replaces an earlier boot with its name and its IP address, so it keeps the name.
  bool is_replacement = false;
  /// A member that has died is expected back for this time: it is probed every second, as absent
  /// seeds are, and nodes that have never met it learn of it. 0 turns all of that off.
  duration hold_time{};
  /// Returns true for the metadata of a release that is too old to be a member.
  bool (*is_outdated)(std::string_view metadata) = [](std::string_view) { return false; };
};

/// How a packet arrived.
enum class channel : std::uint8_t { datagram, link };

class swim {
 public:
  static constexpr std::size_t relays_max = 512;
  static constexpr duration absent_interval = seconds(1);
  static constexpr std::size_t absent_probes_max = 16;  // The most pings in one `absent_interval`.
  static constexpr std::size_t offers_per_second_max = 64;
  static constexpr std::uint64_t incarnation_jump_max = 1U << 20U;
  static constexpr std::chrono::microseconds clock_difference_max = std::chrono::hours(1);

  /// `random` must outlive the object. It also determines the node's id, so a real node must use
  /// the kernel's.
  swim(settings config, random_source& random, time_point now);

  [[nodiscard]] actions start(time_point now);
  /// Runs all work that is due. `wall_microseconds` is the present wall time, which may have been
  /// corrected since the boot.
  [[nodiscard]] actions tick(time_point now, std::uint64_t wall_microseconds);
  /// `payload` is a datagram from `source`, or a message on the link to the node at `source`.
  [[nodiscard]] actions receive(time_point now, const address& source, std::string_view payload,
                                channel transport);
  /// Call it when bytes arrive on the link from `id`, which shows that it is alive.
  [[nodiscard]] actions link_heard(time_point now, const node_id& id);
  /// Call it when the link to `id` breaks. The next probe goes to that member, at once if possible,
  /// because its process may have ended. No more than every second probe is such a probe.
  [[nodiscard]] actions link_broken(time_point now, const node_id& id);
  /// Call it with true when a lane of this node has been stalled for too long, and with false when
  /// the lane runs again. An unwell node seems dead to the other members: it answers no pings,
  /// refutes nothing and offers no syncs. It declares nobody dead either. Once it is well, it
  /// refutes and returns. Cut the links of an unwell node, because bytes on a link prevent a
  /// suspicion.
  [[nodiscard]] actions unwell(time_point now, bool is_unwell);
  /// Sets the addresses of the seeds, at any time. They replace the earlier ones.
  [[nodiscard]] actions seeds_resolved(time_point now, std::vector<address> seeds);
  /// Call it when `endpoint` has refused a connection. If that is a member's address, probes of the
  /// member neither change this node's health nor depend on it. If it is a seed, a node that has
  /// not joined tries the next seed at once, so that dead seeds do not make it serve alone.
  [[nodiscard]] actions connection_refused(time_point now, const address& endpoint);

  /// Returns the time after which a late `tick` means that this process was paused.
  [[nodiscard]] time_point pause_deadline() const;
  /// Cuts `metadata` at `metadata_bytes_max` bytes.
  [[nodiscard]] actions set_metadata(time_point now, std::string metadata);
  /// Tells others not to choose this node as a relay. It stays a member.
  [[nodiscard]] actions drain(time_point now);
  /// Announces that this node leaves. `left_cluster` follows after `leave_linger`.
  [[nodiscard]] actions leave(time_point now);
  /// Offers a sync to whichever node has this address.
  [[nodiscard]] actions contact(time_point now, const address& endpoint);
  /// Goes on at another address. The id stays, so the messages that wait for it still arrive.
  [[nodiscard]] actions move_to(time_point now, const address& endpoint);
  /// Reports an outdated node that a link's handshake has refused, before it could offer a sync.
  [[nodiscard]] actions met_outdated(time_point now, const member_record& peer);
  /// Leaves the cluster until the outdated node `peer` has gone; see `blocker`.
  [[nodiscard]] actions stay_out(time_point now, const member_record& peer);
  /// Joins again after a leave, as a new boot with a new id and epoch.
  [[nodiscard]] actions rejoin(time_point now);

  /// After the notice `name_taken` or `stays_out`, returns the address of the node that keeps this
  /// node out. This node has then left and has no members. It pings that node, and joins again as a
  /// new boot when that node has stopped answering.
  [[nodiscard]] std::optional<address> blocker() const;
  /// False while this node is unwell, and after its leave.
  [[nodiscard]] bool is_taking_part() const { return running_ && !unwell_ && !leaving_; }
  /// An earlier boot with this node's name, until it is known whether that boot lives.
  [[nodiscard]] const std::optional<node_id>& twin() const { return twin_; }

  [[nodiscard]] const member_record& self() const { return self_; }
  /// `live` returns the other living members, in any order. `find` returns a member in any state.
  [[nodiscard]] std::span<member* const> live() const { return table_.live(); }
  [[nodiscard]] const member* find(const node_id& id) const { return table_.find(id); }
  /// The latest boot that claimed this address, in any state.
  [[nodiscard]] const member* holder(const address& endpoint) const {
    return table_.holder(endpoint);
  }
  /// Members that have left or died lately.
  [[nodiscard]] const std::deque<node_id>& gone() const { return table_.gone(); }
  /// The living members that may have made an id with this tag, including this node.
  [[nodiscard]] std::vector<node_id> with_tag(node_tag tag) const;
  [[nodiscard]] std::size_t size() const { return table_.live().size() + 1; }
  [[nodiscard]] std::uint64_t digest() const;

  [[nodiscard]] const counters& counted() const { return counters_; }
  [[nodiscard]] std::size_t health() const { return health_.score(); }
  [[nodiscard]] std::size_t rumour_count() const { return rumours_.size(); }
  [[nodiscard]] std::size_t gone_count() const { return table_.gone_count(); }
  [[nodiscard]] std::size_t relay_count() const { return relays_.size(); }

 private:
  static constexpr time_point never = time_point::max();

  struct probe {
    node_id target;
    std::uint32_t sequence = 0;
    time_point sent_at;
    time_point indirect_at;
    bool indirect_sent = false;
    bool acked = false;
    std::size_t nacks_missing = 0;
    std::size_t relays = 0;
  };
  struct relay {
    address origin;
    std::uint32_t origin_sequence = 0;
    std::uint8_t version = 1;
    node_id target;
    time_point nack_at;
    time_point forget_at;
    bool nacked = false;
  };
  /// Where a message came from, and thus how to answer it.
  struct arrival {
    address source;
    channel transport = channel::datagram;
    std::uint8_t version = 1;
  };

  // swim.cpp: entry points, timers and output
  [[nodiscard]] actions take_actions(time_point now);
  [[nodiscard]] time_point next_wake() const;
  [[nodiscard]] duration drawn_phase(duration interval);
  void detect_pause(time_point now);
  void distrust_view(time_point now);
  void handle(const message& content, const arrival& origin, time_point now);
  void reply(const arrival& origin, const std::string& encoded);
  void post(const address& destination, std::string payload);
  void post_reliable(const address& destination, std::uint8_t version, const message& content);
  void notify(notice_kind kind, const member_record& subject);
  void notify_rarely(notice report, time_point now);
  [[nodiscard]] std::uint8_t version_for(const member& peer) const;
  [[nodiscard]] std::uint8_t guess_version();
  [[nodiscard]] std::string packet_with_rumours(std::uint8_t version, std::string_view first);
  void spread_self();

  // swim_join.cpp: clocks, and whom this node accepts as a member
  void read_clock(time_point now, std::uint64_t wall_microseconds);
  [[nodiscard]] std::uint64_t wall_at(time_point now) const;
  [[nodiscard]] std::chrono::microseconds clock_ahead(std::uint64_t wall_microseconds,
                                                      time_point now) const;
  [[nodiscard]] static bool differs_too_much(std::chrono::microseconds ahead);
  [[nodiscard]] std::optional<refusal> fault_of(const member_record& record, time_point now) const;
  [[nodiscard]] std::optional<refusal> objection(const sync_offer& offer, time_point now) const;
  void refuse(const member_record& record, refusal reason, time_point now,
              std::chrono::microseconds clock_ahead = {});
  void refuse_outdated(const member_record& record, time_point now);
  void on(const sync_refused& incoming, const arrival& origin, time_point now);

  // swim_probe.cpp and swim_name.cpp: failure detection, and two nodes with one name
  void run_probe(time_point now);
  void end_probe(time_point now);
  void begin_probe(time_point now);
  void shorten_probe(time_point now);
  [[nodiscard]] std::optional<node_id> next_target();
  void ask_relays();
  void run_relays(time_point now);
  void send_ping(const member& peer, std::uint32_t sequence);
  void check_twin();
  void yield_name(time_point now);
  void forget_members(time_point now);
  [[nodiscard]] actions await_blocker(time_point now);
  void hear_blocker(const message& incoming);
  void on(const ping& incoming, const arrival& origin, time_point now);
  void on(const ping_request& incoming, const arrival& origin, time_point now);
  void on(const ack& incoming, const arrival& origin, time_point now);
  void on(const nack& incoming, const arrival& origin, time_point now);
  void answer_stranger(const ping& incoming, const arrival& origin, time_point now);

  // swim_rules.cpp: what this node believes about others
  void on(const alive& incoming, const arrival& origin, time_point now);
  void on(const suspect& incoming, const arrival& origin, time_point now);
  void on(const dead& incoming, const arrival& origin, time_point now);
  [[nodiscard]] bool acceptable(const member_record& record, time_point now);
  void hear_alive(const member_record& record, const arrival& origin, time_point now);
  void add_member(const member_record& record, const arrival& origin, time_point now);
  void retire(member& peer, time_point now);
  void renew_member(member& peer, const member_record& record, time_point now);
  void accuse(member& peer, std::uint64_t incarnation, const node_id& accuser, time_point now);
  void report_gone(const member& peer, std::uint64_t incarnation, const arrival& origin);
  void run_suspicions(time_point now);
  void declare(member& peer, status state, const node_id& accuser, time_point now);
  void change_state(member& peer, status state, time_point now);
  [[nodiscard]] bool has_live_link(const member& peer, time_point now) const;
  [[nodiscard]] bool absurd_jump(std::uint64_t claimed, std::uint64_t current);

  // swim_self.cpp: what others believe about this node
  /// True if this node refuted the accusation.
  bool refute(std::uint64_t incarnation, const arrival& origin);
  void raise_incarnation(std::uint64_t above);
  void contest_address(const member_record& record, time_point now);
  void renew_self(time_point now);
  void resolve_tag_and_name(const member& peer, time_point now);
  void change_tag();
  void begin_leave(time_point now);
  void run_leave(time_point now);

  // swim_sync.cpp: gossip, syncs and joining
  void run_sync(time_point now);
  void speed_up_syncs(time_point now);
  void run_heal(time_point now);
  void probe_absent(time_point now);
  void learn_of_dead(const sync_entry& entry, time_point now);
  void run_join(time_point now);
  void run_gossip(time_point now);
  void offer_to(const address& destination, std::uint8_t version, time_point now);
  void offer_to_random_seed(time_point now);
  [[nodiscard]] sync_state whole_view(bool wants_answer, time_point now) const;
  void on(const sync_offer& offer, const arrival& origin, time_point now);
  void on(const sync_state& view, const arrival& origin, time_point now);
  void on(const sync_same& incoming, const arrival& origin, time_point now);
  void merge(const sync_entry& entry, const node_id& sender, const arrival& origin, time_point now);
  void set_joined();
  [[nodiscard]] bool may_answer_offer(time_point now);

  settings settings_;
  random_source& random_;
  std::uint64_t wall_microseconds_;  // The wall time at `wall_read_at_`.
  time_point wall_read_at_;
  member_record self_;
  member_table table_;
  rumours rumours_;
  local_health health_;
  probe_order order_;
  counters counters_;
  actions actions_;

  std::optional<probe> probe_;
  /// The living members whose link broke, and that were not probed since.
  std::vector<node_id> broken_links_;
  bool out_of_turn_ = false;  // True if the last probe was for a broken link.
  std::map<std::uint32_t, relay> relays_;
  std::set<std::pair<time_point, node_id>> expiries_;  // The deadlines of the suspicions.
  std::uint32_t sequence_ = 0;
  std::size_t link_only_in_a_row_ = 0;

  bool running_ = false;
  bool joined_ = false;
  bool leaving_ = false;
  bool unwell_ = false;
  bool quiet_ = false;  // True during the first sync, whose new members are not passed on.
  std::optional<node_id> twin_;
  std::uint32_t twin_sequence_ = 0;
  struct outside_wait {
    node_id blocker;
    address endpoint;
    std::uint8_t version = 0;
    std::vector<address> members{};  // Some former members, through which to join again.
    std::size_t unanswered = 0;      // The number of unanswered pings in a row.
    time_point ping_at = never;
  };
  std::optional<outside_wait> outside_wait_;
  std::size_t heal_round_ = 0;
  std::uint8_t guesses_ = 0;
  std::size_t offers_answered_ = 0;
  time_point offers_since_;
  std::optional<time_point> renewed_at_;
  /// The epoch of the latest boot that other nodes know at this node's address.
  std::uint64_t contested_epoch_ = 0;
  std::optional<time_point> stranger_at_;
  std::map<std::pair<notice_kind, refusal>, time_point> notified_at_;

  time_point wake_ = never;
  time_point probe_at_ = never;
  time_point gossip_at_ = never;
  time_point last_gossip_;
  time_point sync_at_ = never;
  time_point fast_syncs_until_;
  time_point heal_at_ = never;
  time_point absent_at_ = never;
  std::size_t absent_probes_ = 0;
  time_point join_at_ = never;
  std::vector<address> refusing_seeds_;  // The seeds that refused in this round of joining.
  bool follows_refusal_ = false;
  time_point leave_at_ = never;
};

}  // namespace gossamer::membership
