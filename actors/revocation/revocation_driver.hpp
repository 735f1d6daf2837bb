// Drives a server's `revocation::replica` for <gossamer/revocations.hpp>.
//
// Runs on: any thread. The replica is under a mutex, and only the service lane calls its `tick`.
// Callbacks are called without the mutex, on the first lane or at once. Limits: `waiting_max`
// checks wait, for `wait_time_max` each.
#pragma once

#include "actors/revocation/clock_service.hpp"
#include "actors/revocation/revocation_sync.hpp"
#include "actors/store/store_service.hpp"
#include "gossamer/errc.hpp"
#include "runtime/node/service_driver.hpp"
#include "runtime/revocation/replica.hpp"

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace gossamer::detail {

class revocation_driver final : public node::service_driver {
 public:
  static constexpr std::size_t waiting_max = 100'000;
  static constexpr seconds wait_time_max{5};
  using call_handler = std::function<void(outcome<std::vector<std::string>>)>;
  using user_handler = std::function<void(const std::string&)>;

  /// What the driver asks about the cluster, on any thread.
  struct member_source {
    /// See `cluster_status::lacks_members`.
    std::function<bool()> is_cut_off;
    /// The names of these nodes, and of the members that are down but may return.
    std::function<std::vector<std::string>(const std::vector<node_id>&)> missing_names;
  };

  /// `nodes` may be null.
  revocation_driver(const revocation::list_kind& list_kind, std::size_t users_max,
                    lane_group& lanes, std::shared_ptr<cluster::service_channel> nodes,
                    member_source members, std::shared_ptr<const clock_service> clocks);

  const revocation::list_kind& kind;
  /// Ends all that waits. Call it while the lanes run.
  void close() override;

  /// `keys` must not be empty. If the list is full, the earlier ones stay revoked.
  void revoke(std::vector<std::string> keys, revocation::wall_time until, call_handler done);
  /// Those of the user's keys that are revoked for a token. No value while the list is not current,
  /// or may lack one because the node is cut off.
  [[nodiscard]] std::optional<std::vector<std::string>> covered(std::string_view user,
                                                                std::span<const std::string> keys,
                                                                std::optional<double> iat);
  /// The same for one key, by what the list has now.
  [[nodiscard]] bool has(std::string_view key, std::optional<double> iat) const;
  /// Calls `done` when the list is current, or at a limit.
  void await_list(std::function<void()> done);
  void add_handler(user_handler handler);
  [[nodiscard]] std::size_t size() const;

  /// A file keeps the list, so a stop loses nothing. Call it before `start`.
  void set_saved() { is_saved_ = true; }
  /// Calls are then answered after their commit. Call it before `start`.
  void set_store(std::shared_ptr<store_service> store, std::size_t users_max);

  // These are for the file and the store, and never hold the mutex for long.
  /// False if the list has had to drop a revoked user at its bound.
  [[nodiscard]] bool merge(const std::vector<revocation::entry>& incoming);
  void set_has_stored_list();
  /// With `known_digests`, only those of the buckets whose digests differ from these.
  [[nodiscard]] std::vector<revocation::entry> entries(
      const revocation::entry_table::digest_list* known_digests = nullptr) const;
  [[nodiscard]] revocation::entry_table::digest_list digests() const;

 private:
  using callbacks = std::vector<std::function<void()>>;
  struct spread_call {
    call_handler done;
    std::vector<node_id> missing;
  };
  struct waiting_check {
    time_point until;
    std::function<void()> done;
  };

  void run_on_first_lane(callbacks due);

  // Run on: the service lane.
  time_point turn(time_point now) override;
  /// Call these two with the mutex.
  void begin_sync();
  void answer_spread(std::size_t count, std::optional<storage::fault> fault, callbacks& due);
  void on_roster(const cluster::roster& members) override;
  void on_message(const node_id& sender, bytes message) override;
  void on_lost(const node_id& peer_id) override;
  /// That makes the peers pull once more.
  void on_begin_leave() override { set_leaving(); }
  [[nodiscard]] bool has_left() const override;
  [[nodiscard]] std::optional<node::leftover> left_over() const override;

  const std::shared_ptr<lane> first_lane_;
  const member_source members_;
  const std::shared_ptr<const clock_service> clocks_;
  lane_group& lanes_;  // only until `close`
  bool is_saved_ = false;
  bool others_stay_ = false;              // only on the service lane
  std::shared_ptr<store_service> store_;  // may be null
  std::optional<revocation_sync> sync_;
  time_point sync_at_ = time_point::max();  // It is also this while a sync is under way.

  mutable std::mutex mutex_;
  revocation::replica core_;
  std::deque<call_handler> calls_;
  std::deque<spread_call> spread_;  // They wait for their commit.
  std::deque<waiting_check> checks_;
  std::vector<user_handler> handlers_;
  bool is_closed_ = false;
};

}  // namespace gossamer::detail
