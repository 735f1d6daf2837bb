// Tells whether a user's token is revoked. The table has the last revocation of each user, as a map
// of last-writer-wins registers, so the tables of several nodes merge in any order.
//
// An entry that is lifted or has expired stays for a week, so that a node which has been cut off
// cannot bring an older entry back. The users are spread over buckets, whose digests show where two
// tables differ.
//
// A revocation for which the caller gives no end *follows the token life*: it lasts as long as the
// longest-lived token of the cluster, in whole days. Such an entry is recognized by its length,
// which no other entry has. The token life is itself an entry, so it is copied and saved with the
// others. docs/internals/wire/revocations.md has its form.
//
// Pure. Times are microseconds since 1970.
// Limits: the two sides of a partition may each revoke `active_max` users, so the table holds twice
// as many. Beyond that, the entries that end first are dropped.
#pragma once

#include "runtime/revocation/list_kind.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace gossamer::revocation {

using wall_time = std::uint64_t;
inline constexpr wall_time day = wall_time{24} * 3600 * 1'000'000;

struct entry {
  std::string user;         // The user, or a `room_key` in the list of rooms.
  wall_time called_at = 0;  // Tokens that were issued up to this time are revoked.
  wall_time until = 0;      // When the revocation ends. 0 lifts it.
  friend auto operator<=>(const entry&, const entry&) = default;

  [[nodiscard]] bool follows_token_life() const {
    return until > called_at && (until - called_at) % day == 0;
  }
};

/// The key of the entry that holds the token life. It is neither UTF-8 nor a `room_key`.
inline constexpr std::string_view token_life_key = "\xff token life";
/// Returns the entry which says that tokens live this long. Of two such entries, the longer life
/// wins.
[[nodiscard]] entry token_life_entry(wall_time life);

class entry_table {
 public:
  static constexpr std::size_t bucket_count = 256;
  static constexpr wall_time ended_time_max = 7 * day;
  static constexpr wall_time token_life_max = 36'500 * day;
  using digest_list = std::array<std::uint64_t, bucket_count>;

  explicit entry_table(std::size_t active_max, std::size_t key_bytes_max = user_bytes_max)
      : active_max_(active_max), key_bytes_max_(key_bytes_max) {}
  entry_table(const entry_table&) = delete;
  entry_table& operator=(const entry_table&) = delete;

  /// Records a revocation, and returns its entry. The entry's time is at least `time_min`, and
  /// later than that of the user's last entry, whatever the clocks say. Returns nothing if more
  /// than `active_max` users would be revoked. Without `until`, the entry follows the token life,
  /// and ends no sooner than the entry that it replaces.
  [[nodiscard]] std::optional<entry> set(std::string user, std::optional<wall_time> until,
                                         wall_time now, wall_time time_min = 0);
  /// Takes another node's entry. Returns false if the table stays as it was.
  bool merge(const entry& candidate, wall_time now);
  void expire(wall_time now);

  /// True if a token of the user with this `iat`, in seconds, is revoked.
  [[nodiscard]] bool covers(std::string_view user, std::optional<double> iat, wall_time now) const;
  [[nodiscard]] bool has(std::string_view user) const { return find(user) != nullptr; }
  [[nodiscard]] std::optional<entry> entry_of(std::string_view user) const;
  /// True if the user is revoked, or would be again if the token life grew.
  [[nodiscard]] bool can_lift(std::string_view user, wall_time now) const;
  /// Returns the token life: whole days, from one day to `token_life_max`.
  [[nodiscard]] wall_time token_life() const;
  /// True unless the table has this entry, or a later entry for its user.
  [[nodiscard]] bool lacks(const entry& candidate) const;
  /// Returns the number of revoked users, as of the last `expire`.
  [[nodiscard]] std::size_t active_count() const { return active_.size(); }
  /// Returns the number of entries, without that of the token life.
  [[nodiscard]] std::size_t size() const { return active_.size() + ended_.size(); }
  [[nodiscard]] const digest_list& digests() const { return digests_; }
  void append_bucket(std::size_t index, std::vector<entry>& output) const;

  /// Checks the invariants of the whole state, and aborts if one is broken. Tests call it.
  void audit() const;

 private:
  struct times {
    wall_time called_at;
    wall_time until;
    friend auto operator<=>(const times&, const times&) = default;
  };
  /// Users sorted by the end of their entries. The texts are views of the keys in `buckets_`.
  using users_by_end = std::set<std::pair<wall_time, std::string_view>>;

  [[nodiscard]] const times* find(std::string_view user) const;
  void erase(std::string_view user);

  const std::size_t active_max_;
  const std::size_t key_bytes_max_;
  std::array<std::map<std::string, times, std::less<>>, bucket_count> buckets_;
  digest_list digests_{};
  users_by_end active_;
  users_by_end ended_;
};

}  // namespace gossamer::revocation
