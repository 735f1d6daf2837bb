// Decides how a node stays within reach of other hosts, and what it tells the operator if it is
// not.
//
// - A node is *isolated* while it has no working link to a member on another host; the other
//   workers of its own host do not count. It then keeps contacting its seeds, and warns of those
//   that it cannot reach. If they only lead to its own host, it says so once.
// - While its seeds must be looked up, and no source has named an address, a node *awaits* one. A
//   fixed address of its own host does not count, because that is only another worker.
// - A seed is *balanced* if a node with another address has answered there. The next dial may lead
//   to another part of the cluster, so a new node keeps contacting it even if it is not isolated.
// - With `cluster_advertise = auto`, the node moves to the address that leads to its seeds when it
//   first learns of one elsewhere, and whenever it is isolated.
// - If the machine loses the advertised address, the node chooses again. If that fails, it stays
//   out of the cluster, because it could still send, and would seem to return again and again.
//
// Pure: `reach_watch` reports what happens, and does what `take` returns.
// Limits: one warning a minute for each seed; `1 + retries_max` contacts in each `interval`.
#pragma once

#include "runtime/lanes/log_limiter.hpp"
#include "runtime/net/address_choice.hpp"
#include "runtime/node/membership_log.hpp"

#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace gossamer::node {

class reach_rule {
 public:
  using address = membership::address;

  static constexpr duration interval = seconds(2);
  /// Hosts that start together do not warn of each other during this time.
  static constexpr duration start_grace = seconds(10);
  /// A node counts as new for this time after its start.
  static constexpr duration new_for = seconds(60);
  /// A new node dials a seed again at once if it leads back to its own host. Otherwise a
  /// round-robin balancer could send each host back to itself in every interval.
  static constexpr unsigned retries_max = 3;
  /// If a seed leads back this often in a row, it probably has no other host.
  static constexpr unsigned returns_max = 10;

  /// Answers questions about the machine's present addresses.
  class machine {
   public:
    [[nodiscard]] virtual bool has(const address& endpoint) const = 0;
    [[nodiscard]] virtual net::machine_addresses survey(std::span<const address> seeds) const = 0;

   protected:
    ~machine() = default;
  };

  struct effects {
    std::vector<log_line> lines;
    std::optional<address> new_address;
    std::vector<address> contacts;  // The seeds that get the offer of a sync.
  };

  /// `bound` is the address of the sockets, and `option` the value of `cluster_advertise`.
  /// `lookups` has the sources of seeds that are no addresses. `host` must outlive the rule.
  reach_rule(const machine& host, const address& bound, const address& advertised,
             std::string option, time_point now, std::vector<std::string> lookups = {});

  /// Takes the addresses of the members with a working link.
  void set_reached(std::span<const address> members, time_point now);
  /// `has_lookup` is true if a name, a file or a program has listed any address, even this node's.
  void set_seeds(std::vector<address> seeds, bool has_lookup);
  /// Call it in each `interval`.
  void tick(time_point now);
  /// The node that advertises `peer` has answered a dial to `endpoint`.
  void dial_answered(const address& endpoint, const address& peer, time_point now);
  /// `reason` completes a sentence whose subject is the node at `endpoint`. `is_known` is true if a
  /// member has or had that address.
  void dial_failed(const address& endpoint, bool is_known, error_code error,
                   std::string_view reason, time_point now);

  [[nodiscard]] effects take() { return std::exchange(effects_, {}); }
  [[nodiscard]] bool has_lost_address() const { return has_lost_address_; }
  [[nodiscard]] bool awaits_address() const {
    return !lookups_.empty() && !has_lookup_ && remote_seeds_.empty();
  }
  /// Returns the seeds or sources behind which there may be hosts that this node has never reached.
  /// `members` is as for `set_reached`. Returns nothing once it has reached another host.
  [[nodiscard]] std::vector<std::string> unreached_seeds(std::span<const address> members) const;
  /// Returns for each seed the advertised address of the node that is known to be there, or else
  /// the seed itself.
  [[nodiscard]] std::vector<address> seed_nodes() const;
  [[nodiscard]] const std::vector<std::string>& lookups() const { return lookups_; }
  /// Returns true while the seeds should be looked up often.
  [[nodiscard]] bool is_searching(time_point now) const {
    return is_isolated_ || (!has_had_remote_seed_ && is_new(now));
  }

 private:
  void check_address(time_point now);
  void follow_seeds();
  void move_to(const address& endpoint, log_level level, std::string_view reason);
  void report_single_host(std::string_view cause, time_point now);
  [[nodiscard]] bool is_on_other_host(const address& endpoint) const;
  [[nodiscard]] bool listens_everywhere() const;
  [[nodiscard]] bool is_new(time_point now) const { return now < started_at_ + new_for; }

  const machine& machine_;
  const address bound_;
  address advertised_;
  const std::string option_;
  const std::vector<std::string> lookups_;
  const time_point started_at_;
  const bool owns_address_;  // False behind NAT, and for a loopback address, which always stays.
  std::vector<address> seeds_;
  std::vector<address> remote_seeds_;
  /// These are among `remote_seeds_`. Each comes with the node that has answered last.
  std::map<address, address> balanced_seeds_;
  std::size_t contact_count_ = 0;
  unsigned retry_count_ = 0;   // The retries in this interval.
  unsigned return_count_ = 0;  // The dials in a row that have led back to this host.
  time_point reports_single_host_at_;
  bool is_isolated_ = true;
  bool has_reached_member_ = false;
  bool has_reached_host_ = false;
  bool has_lookup_ = false;
  bool has_had_remote_seed_ = false;
  bool lacked_address_ = false;  // True if the last check did not find the address.
  bool has_lost_address_ = false;
  log_limiter log_limiter_;
  effects effects_;
};

}  // namespace gossamer::node
