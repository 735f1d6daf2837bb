// Decides which node runs each *singleton*, an actor with one instance in the cluster, and tells a
// node that stops when the others have sent it their last messages.
//
// Each node sends its whole *status* to all others whenever that changes, and they answer with
// theirs. A singleton has a phase on each node that offers it:
//
//     idle ── claiming ── running ── stopping ── idle
//
// An instance stays where it runs. If none runs, the offering nodes rank themselves by rendezvous
// hashing, and the first one *claims*. It starts the instance once the others have answered the
// claim and are idle, so two nodes that can talk never both start one. To stop, it waits until the
// callers have answered, because their answers follow their last messages.
//
// An instance starts only on a side that may take over, and ends with its node's lease. If all
// sides serve, it ends as soon as its node hears of a higher fence.
//
// Pure. Peers without the service are ignored.
// Limits: `offers_max` singletons on one node, and `names_max` in the cluster. A node waits
// `patience` for an answer, because a member without a link would block it for ever.
#pragma once

#include "runtime/base/time.hpp"
#include "runtime/cluster/service.hpp"
#include "runtime/shards/singleton_status.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace gossamer::shards {

class singleton_election {
 public:
  static constexpr std::size_t offers_max = 1024;
  static constexpr std::size_t names_max = 4096;
  static constexpr duration patience = seconds(5);

  /// An instance that has not ended `end_time` after its exit message no longer holds up the next.
  explicit singleton_election(duration end_time) : end_time_(end_time) {}

  /// Returns false if this node offers the name already, or too many names.
  [[nodiscard]] bool offer(const std::string& name);
  /// Notes that this node calls actors, so that a node which stops must wait for its answer.
  void set_calling();
  /// Sets the names whose supervisors on this node have no running actor. Callers then choose
  /// another node, or keep their messages. Only the first `offers_max` names count.
  void set_vacant_names(std::vector<std::string> names);
  void set_stage(node_stage stage, time_point now);
  void set_roster(const cluster::roster& members);
  void receive(const node_id& sender, const singleton_status& status);
  void lost(const node_id& peer_id);
  /// Returns the fence for an instance that replaces a failed one on this node.
  [[nodiscard]] std::uint64_t renew(const std::string& name, std::uint64_t wall_microseconds);
  /// Reports that the singleton has ended here. Without an order to stop, the other nodes are
  /// preferred from now on.
  void on_ended(const std::string& name);

  /// Carry out the starts, then follow `holder_of`, then send the messages, and stop last.
  struct orders {
    std::vector<std::pair<std::string, std::uint64_t>> starts;  // Each name comes with its fence.
    std::vector<std::pair<node_id, singleton_status>> messages;
    std::vector<std::string> stops;
    std::vector<std::string> overdue;  // These were told to stop, and now count as ended.
  };
  /// Call it after each of the functions above, and at `wake`.
  [[nodiscard]] orders tick(time_point now, std::uint64_t wall_microseconds);
  [[nodiscard]] time_point wake() const { return wake_; }

  struct holder {
    node_id node;
    std::uint64_t fence = 0;
    bool operator==(const holder&) const = default;
  };
  /// Returns the node whose instance takes messages now.
  [[nodiscard]] std::optional<holder> holder_of(const std::string& name) const;
  /// True if a node in `stage_max` or an earlier stage offers the singleton.
  [[nodiscard]] bool is_offered(const std::string& name, node_stage stage_max) const;
  [[nodiscard]] bool is_offered_here(const std::string& name) const;
  [[nodiscard]] bool is_vacant(const node_id& id, const std::string& name) const;
  /// True if this node has joined, and all peers have answered it.
  [[nodiscard]] bool is_informed() const;
  [[nodiscard]] node_stage stage_of(const node_id& id) const;
  [[nodiscard]] bool has_callers() const;
  /// True if this node closes, runs no instance, and gets no further message from a caller.
  [[nodiscard]] bool has_left(time_point now) const;
  [[nodiscard]] const node_id& self() const { return roster_.self; }

 private:
  static constexpr duration ask_interval = milliseconds(100);

  struct own_singleton : singleton_state {
    std::uint64_t offer_number = 0;  // The number of the first status that has the offer.
    std::uint64_t phase_number = 0;  // The same for the present phase.
    time_point until{};              // The end of the present wait.
    bool is_told_to_stop = false;
  };
  struct peer {
    std::optional<singleton_status> status;
    bool is_due = true;
    bool is_asked = false;  // True if the next message needs an answer in any case.
    [[nodiscard]] const singleton_state* find(const std::string& name) const;
    [[nodiscard]] bool has_heard(std::uint64_t number) const {
      return status && status->heard_number >= number;
    }
  };

  void changed();
  void enter(own_singleton& singleton, singleton_phase phase, time_point until = {});
  void agree(time_point now);
  void advance(own_singleton& singleton, time_point now, std::uint64_t wall_microseconds,
               orders& output);
  [[nodiscard]] bool may_run() const {
    return roster_.has_joined && roster_.has_quorum && roster_.votes.may_keep();
  }
  /// Returns the node that should start the next instance, with its stage.
  [[nodiscard]] std::optional<std::pair<node_id, node_stage>> first_choice(
      const own_singleton& singleton) const;
  [[nodiscard]] bool is_elsewhere(const std::string& name, singleton_phase phase) const;
  [[nodiscard]] bool is_claim_granted(const own_singleton& singleton) const;
  [[nodiscard]] bool have_callers_heard(std::uint64_t number) const;

  const duration end_time_;
  cluster::roster roster_;
  std::map<node_id, peer> peers_;
  std::map<std::string, own_singleton> singletons_;  // It also has the names that only peers offer.
  std::size_t offer_count_ = 0;
  std::vector<std::string> vacant_names_;
  std::uint64_t number_ = 1;
  std::uint64_t digest_ = 0;
  std::uint64_t clock_ = 0;
  node_stage stage_ = node_stage::serving;
  std::uint64_t stage_number_ = 0;
  time_point stage_until_{};
  bool is_calling_ = false;
  bool has_agreed_ = false;
  std::optional<time_point> agree_until_;
  time_point ask_at_{};
  time_point wake_ = time_point::max();
};

}  // namespace gossamer::shards
