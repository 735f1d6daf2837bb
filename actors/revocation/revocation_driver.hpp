// Runs one list of <gossamer/revocations.hpp>, such as the revoked users. It connects this node's
// copy of the list, a pure `revocation::replica`, to the other nodes, the file, the store and the
// application. The list is *current* when this node has caught up with the other copies.
//
// Runs on: any thread. The replica is under a mutex, and only the service lane calls its `tick`.
// Callbacks are called without the mutex, on the first lane or at once.
// Limits: `waiting_max` calls of `await_list` wait, until nothing has arrived for `wait_time_max`.
// A call of `revoke` waits `save_time_max` for the disk.
#pragma once

#include "actors/revocation/clock_service.hpp"
#include "actors/revocation/revocation_file.hpp"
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
  static constexpr seconds save_time_max{30};
  /// Gets the result of `revoke`: the names of the nodes that have not confirmed it, or a failure.
  using call_handler = std::function<void(outcome<std::vector<std::string>>)>;
  using user_handler = std::function<void(const std::string&)>;

  /// What the driver asks about the cluster, on any thread.
  struct member_source {
    /// Returns true if this node is cut off from the cluster; see `cluster_status::lacks_members`.
    std::function<bool()> is_cut_off;
    /// Returns the names of these nodes, and of the members that are down but may return.
    std::function<std::vector<std::string>(const std::vector<node_id>&)> missing_names;
  };

  /// `nodes` is null without a cluster.
  revocation_driver(const revocation::list_kind& list_kind, std::size_t users_max,
                    lane_group& lanes, std::shared_ptr<cluster::service_channel> nodes,
                    member_source members, std::shared_ptr<const clock_service> clocks);

  const revocation::list_kind& kind;
  /// Fails the waiting calls of `revoke`, and ends those of `await_list`. Call it while the lanes
  /// run.
  void close() override;

  /// Revokes the keys on all nodes until the time `until`, or else for the token life. `keys` must
  /// not be empty. If the list becomes full, the call fails, but the keys before that point stay
  /// revoked.
  void revoke(std::vector<std::string> keys, std::optional<revocation::wall_time> until,
              call_handler done);
  /// Returns those of the keys for which a lift may change something. That is all of them while the
  /// list is not current. A lift that may be unsaved can be repeated.
  [[nodiscard]] std::vector<std::string> liftable(std::vector<std::string> keys) const;
  /// Raises the token life to that of a token with these claims, in seconds since 1970.
  void note_token(std::optional<double> iat, double exp);
  /// Returns the user's keys that are revoked for a token that was issued at `iat`. Returns no
  /// value while the list is not current, or if it may lack one of the keys because the node is cut
  /// off.
  [[nodiscard]] std::optional<std::vector<std::string>> covered(std::string_view user,
                                                                std::span<const std::string> keys,
                                                                std::optional<double> iat);
  /// Returns true if the key is revoked for a token that was issued at `iat`. It answers from the
  /// list as it is, even if that is not current.
  [[nodiscard]] bool has(std::string_view key, std::optional<double> iat) const;
  /// Calls `done` when the list is current, or when nothing has arrived for `wait_time_max`. Calls
  /// it at once if too many callers wait, or after `close`.
  void await_list(std::function<void()> done);
  /// Returns true while the list is not current, but a peer or a store that works has more of it.
  [[nodiscard]] bool is_fetching(bool is_alone) const;
  /// Returns true while the list is not current, and a store has more of it.
  [[nodiscard]] bool awaits_store() const;
  void add_handler(user_handler handler);
  [[nodiscard]] std::size_t size() const;

  /// Loads the list from the folder, and keeps it there. Without a store, `revoke` then answers
  /// only after its save. Call it before `start`. Errors: as the constructor of `revocation_file`.
  void set_folder(std::string folder, logger log);
  /// Keeps the list in the store. `revoke` then answers only after its commit. Call it before
  /// `start`.
  void set_store(std::shared_ptr<store_service> store, std::size_t users_max);
  /// Saves the list for the last time. Returns false if it has changes that neither the folder, the
  /// store nor a peer has taken. Call it after `close`. Runs on: a thread that is not a lane.
  [[nodiscard]] bool finish_saving();

  // The next functions are for the file and the store, and never hold the mutex for long.
  /// Adds saved entries to the list. Returns false if the list is full and has dropped a revoked
  /// user.
  [[nodiscard]] bool merge(const std::vector<revocation::entry>& incoming);
  /// Reports that the file has the whole list.
  void note_saved();
  /// Reports that the store's list has been read and merged.
  void set_has_stored_list();
  /// Returns the entries of the list. The list is divided into buckets, each with a digest. With
  /// `known_digests`, only the buckets whose digests differ are returned.
  [[nodiscard]] std::vector<revocation::entry> entries(
      const revocation::entry_table::digest_list* known_digests = nullptr) const;
  [[nodiscard]] revocation::entry_table::digest_list digests() const;

 private:
  using callbacks = std::vector<std::function<void()>>;
  struct key_call {
    std::string key;
    call_handler done;
    std::vector<node_id> missing{};  // The nodes that have not confirmed the call.
    bool is_on_other_host = false;
  };
  struct waiting_check {
    time_point until;
    std::function<void()> done;
  };

  void run_on_first_lane(callbacks due);

  // The functions below run on the service lane.
  time_point turn(time_point now) override;
  /// Starts a `revocation_sync` on a thread of the store. Call it with the mutex locked.
  void begin_sync();
  /// Gives the entries of `spread_` to the file, unless it is busy with earlier ones. Returns when
  /// the save is overdue. Call it with the mutex locked.
  time_point save_spread(time_point now, callbacks& due);
  /// Moves the answers to the first `count` calls of `spread_` into `due`. `problem` says why their
  /// save has failed, or is empty. Call it with the mutex locked.
  void answer_spread(std::size_t count, std::string_view problem, callbacks& due);
  /// Moves the calls of `await_list` that are over into `due`, and returns when the next one is.
  /// Call it with the mutex locked.
  time_point end_checks(time_point now, callbacks& due);
  void on_roster(const cluster::roster& members) override;
  void on_message(const node_id& sender, bytes message) override;
  void on_lost(const node_id& peer_id) override;
  /// Announces that this node leaves, which makes the peers pull its list once more.
  void on_begin_leave() override { set_leaving(); }
  [[nodiscard]] bool has_left() const override;
  [[nodiscard]] std::optional<node::leftover> left_over() const override;

  const std::shared_ptr<lane> first_lane_;
  const member_source members_;
  const std::shared_ptr<const clock_service> clocks_;
  lane_group& lanes_;                     // It is valid only until `close`.
  bool others_stay_ = false;              // Only the service lane uses this flag.
  std::vector<node_id> other_hosts_;      // The peers on other hosts that stay and have the list.
  std::shared_ptr<store_service> store_;  // Null without a store.
  std::optional<revocation_sync> sync_;
  // The time of the next sync with the store; `max` without a store, and while a sync is under way.
  time_point sync_at_ = time_point::max();

  mutable std::mutex mutex_;
  revocation::replica core_;
  std::deque<key_call> calls_;    // The calls that wait for other nodes, oldest first.
  std::deque<key_call> spread_;   // The calls that wait for the store or the file.
  std::size_t saving_count_ = 0;  // How many calls of `spread_` the file is saving.
  std::optional<time_point> saving_since_;
  bool has_unsaved_calls_ = false;  // A save has failed, and no later one has made up for it.
  bool has_sync_failed_ = false;
  std::deque<waiting_check> checks_;
  bool has_received_ = false;  // Missing entries have arrived since the last turn.
  time_point stalls_at_{};
  std::vector<user_handler> handlers_;
  bool is_closed_ = false;
  // The file comes last, because its thread uses the other members.
  std::optional<revocation_file> file_;
};

}  // namespace gossamer::detail
