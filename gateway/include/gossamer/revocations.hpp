// Revokes a user's tokens before they expire, as a whole or for some rooms, on all nodes of the
// cluster.
//
//     const gossamer::revocations bans(io);
//     co_await bans.revoke("ada");
//     bans.note_token(token.iat, token.exp);  // on any node
//     const auto is_refused = co_await bans.covers(token.user, token.iat);
//
// Each node keeps the whole list in memory, and in `cluster_options::state_dir` and
// `options::store` if they are set. docs/api/tokens.md has the guarantees.
#pragma once

#include "gossamer/server.hpp"

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace gossamer {

/// The list of revoked users. It is a cheap value for any thread, and may outlive the server.
class revocations {
 public:
  using wall_time = std::chrono::sys_time<std::chrono::microseconds>;

  /// At most `users_max` users are revoked at a time. The list is saved in `folder` if the server
  /// has no `state_dir`.
  /// Errors: throws std::invalid_argument unless `users_max` is 1 to 1,000,000 and the saved list
  /// can be read, and std::logic_error if the server has a list already, or stops.
  explicit revocations(server& io, std::size_t users_max = 100'000, const std::string& folder = {});

  /// Revokes the tokens that the user has now, until the time `until`. The later of two calls wins,
  /// so a time in the past lifts a revocation. Waits up to 5 s for the other nodes, and returns the
  /// names of the nodes that have not confirmed the change.
  /// Errors: too_many_revocations; bad_arguments unless the user has 1 to 128 bytes; unavailable if
  /// the server stops, 65,536 calls wait, or the change is applied but not saved. It is saved once
  /// the store has committed it. Without a store, it must be in the folder, if there is one, or on
  /// a node of another machine.
  template <class Duration>
  [[nodiscard]] task<outcome<std::vector<std::string>>> revoke(
      const std::string& user, std::chrono::sys_time<Duration> until) const {
    return set(user, std::chrono::floor<wall_time::duration>(until));
  }
  /// Works like the function above, but lasts for the longest life of a token that `note_token` has
  /// got on any node, also later, and at least a day. It never shortens an earlier revocation.
  [[nodiscard]] task<outcome<std::vector<std::string>>> revoke(const std::string& user) const {
    return set(user, std::nullopt);
  }
  /// Tells the list how long a valid token lives: from `iat`, or else from now, to `exp`. Both are
  /// seconds since 1970. Call it before `covers`.
  void note_token(std::optional<double> iat, double exp) const;
  /// Returns true if a token is revoked: its user is in the list, and its time of issue `iat`
  /// (seconds since 1970) is missing or not after the call of `revoke`. Waits while a node that has
  /// joined or returned fetches the list.
  /// Errors: unavailable after 5 s in which nothing of the list has arrived, while the node reaches
  /// fewer than `members_min` members, or if the server stops; let the client try again.
  [[nodiscard]] task<outcome<bool>> covers(std::string user, std::optional<double> iat) const;
  /// Returns the number of revoked users, which is up to a second old.
  [[nodiscard]] std::size_t size() const;
  /// Calls `handler(user)` when this node learns of a revocation, which may be long after `revoke`.
  /// Runs on: the first lane.
  template <class Handler>
  void on_revoke(Handler handler) const {
    add_handler(detail::callback(nsp_, "revocation", std::move(handler)));
  }

 private:
  [[nodiscard]] task<outcome<std::vector<std::string>>> set(std::string user,
                                                            std::optional<wall_time> until) const;
  void add_handler(std::function<void(const std::string&)> handler) const;

  detail::nsp_ref nsp_;
  std::shared_ptr<detail::revocation_driver> driver_;
};

/// The list of rooms to which users' earlier tokens no longer give access. It is separate from
/// `revocations`, but works the same way, with the same errors. It is a cheap value for any thread,
/// and may outlive the server.
class room_revocations {
 public:
  using names = std::vector<std::string>;

  /// At most `pairs_max` pairs of a user and a room are revoked at a time.
  explicit room_revocations(server& io, std::size_t pairs_max = 100'000,
                            const std::string& folder = {});

  /// Revokes each room for the present tokens of each user. The call begins before it is awaited. A
  /// room has 1 to 255 bytes. If the list fills up during the call, the pairs that were added stay
  /// revoked.
  template <class Duration>
  [[nodiscard]] task<outcome<names>> revoke(const names& users, const names& rooms,
                                            std::chrono::sys_time<Duration> until) const {
    return set(users, rooms, std::chrono::floor<revocations::wall_time::duration>(until));
  }
  /// Works like the function above, and lasts as `revocations::revoke` does without `until`.
  [[nodiscard]] task<outcome<names>> revoke(const names& users, const names& rooms) const {
    return set(users, rooms, std::nullopt);
  }
  /// Gives each room back to the tokens of each user. The call begins before it is awaited. If this
  /// node has the list and none of the pairs is in it, the call waits for no node and no store.
  [[nodiscard]] task<outcome<names>> lift(const names& users, const names& rooms) const;
  /// Works like `revocations::note_token`. Each of the two lists needs its own call.
  void note_token(std::optional<double> iat, double exp) const;
  /// Returns the subset of `rooms` that is revoked for a token. Call it for each token that you
  /// accept. It waits and fails as `revocations::covers` does.
  [[nodiscard]] task<outcome<names>> covered(std::string user, const names& rooms,
                                             std::optional<double> iat) const;
  /// True if `room` is revoked for a token, as far as this node knows now. `on_revoke` reports what
  /// the node learns later.
  [[nodiscard]] bool has(std::string_view user, std::string_view room,
                         std::optional<double> iat) const;
  /// Returns the number of revoked pairs of a user and a room, which is up to a second old.
  [[nodiscard]] std::size_t size() const;

  /// Calls `handler(user, room)` when this node learns of a revocation. Runs on: the first lane.
  template <class Handler>
  void on_revoke(Handler handler) const {
    add_handler(detail::callback(nsp_, "revocation", std::move(handler)));
  }

 private:
  [[nodiscard]] task<outcome<names>> set(const names& users, const names& rooms,
                                         std::optional<revocations::wall_time> until) const;
  void add_handler(std::function<void(const std::string&, const std::string&)> handler) const;

  detail::nsp_ref nsp_;
  std::shared_ptr<detail::revocation_driver> driver_;
};

}  // namespace gossamer
