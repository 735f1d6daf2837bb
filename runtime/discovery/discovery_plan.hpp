// Decides when a node asks each source (a DNS name, a file or a program) for seeds, the addresses
// through which it joins, and merges the answers. A node is *alone* while it reaches no member,
// and *searches* until it has found the other hosts.
//
//     without any address  each source every second, for the first 30 s
//     alone or searching   each source at once, then after 1, 2, 4, 8 and every 10 s
//     otherwise            each source every minute, or when the TTL of its DNS records ends, if
//                          that is earlier; but at most every 10 s
//
// A single host searches for good, because it cannot know that no other will come, and the next
// host's sources may not list it.
//
// A source that finds nothing keeps its last seeds. The peers that an earlier boot remembered
// count only while the node is alone: at once if there are no other seeds, or else after 5 s.
//
// Pure: the caller asks the sources and passes their answers.
// Limits: `seeds_max` seeds. If there are more, each source has its share.
#pragma once

#include "runtime/base/random.hpp"
#include "runtime/base/time.hpp"
#include "runtime/discovery/seed_source.hpp"
#include "runtime/membership/address.hpp"

#include <cstddef>
#include <cstdint>
#include <set>
#include <span>
#include <vector>

namespace gossamer::discovery {

class discovery_plan {
 public:
  static constexpr duration retry_min = seconds(1);
  static constexpr duration retry_max = seconds(10);
  static constexpr duration refresh = seconds(60);
  static constexpr duration remembered_after = seconds(5);
  /// The time for which a starting node waits until a source names an address. With the default
  /// `cluster_join_time` it stays within the supervisor's time for a start.
  static constexpr duration first_address_wait = seconds(30);
  /// All intervals vary by up to this fraction, so that nodes do not ask at the same time.
  static constexpr double jitter = 0.2;

  /// The node is alone at first. `self` is its own address, which is never a seed. `random` must
  /// outlive the object.
  discovery_plan(std::span<const seed_source> sources, const membership::address& self,
                 std::vector<membership::address> remembered, random_source& random,
                 time_point now);

  /// Returns the indexes of the sources to ask now. Pass the answer of each to `answered`.
  [[nodiscard]] std::vector<std::size_t> due(time_point now);

  /// Whether a source has begun or stopped to fail, which is worth a log line.
  enum class health_change : std::uint8_t { none, faulty, works_again };
  [[nodiscard]] health_change answered(std::size_t source, const seed_answer& answer,
                                       time_point now);

  /// The source has changed, so it is due now.
  void changed(std::size_t source, time_point now) { sources_[source].due_at = now; }
  /// Call it when the first member is found, and when the last one is gone.
  void set_alone(bool is_alone, time_point now);
  void set_searching(bool is_searching, time_point now);

  /// Returns the seeds of the sources, without the remembered peers.
  [[nodiscard]] std::vector<membership::address> listed_seeds() const;
  /// Returns true if a name, a file or a program has listed any address, even this node's own.
  [[nodiscard]] bool has_lookup() const;
  /// Returns true if a source lists this node's own address.
  [[nodiscard]] bool lists_self() const;
  /// Returns the present seeds, sorted and without duplicates.
  [[nodiscard]] std::vector<membership::address> seeds(time_point now) const;
  /// Returns when to call `due` and `seeds` next; time_point::max() if never.
  [[nodiscard]] time_point wake(time_point now) const;

 private:
  struct source {
    bool is_fixed = false;  // The source is a plain address, and needs no lookup.
    bool is_pending = false;
    bool faulty = false;
    time_point due_at;
    duration retry = retry_min;
    std::vector<membership::address> addresses;  // The last good answer.
  };
  [[nodiscard]] duration interval_after(source& state, const seed_answer& answer, time_point now);
  void update_pace(time_point now);
  void add(std::set<membership::address>& addresses, const membership::address& seed) const;

  std::vector<source> sources_;
  membership::address self_;
  std::vector<membership::address> remembered_;
  random_source& random_;
  bool alone_ = true;
  bool is_searching_ = false;
  bool asks_often_ = true;
  time_point alone_since_;
  const time_point started_at_;
};

}  // namespace gossamer::discovery
