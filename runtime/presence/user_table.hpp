// The users of all rooms, as one node knows them.
//
// A user is there while some source reports it, and for the linger after the last one. Lists show
// what was so at the last `publish`, so a list and the changes after it always fit together.
//
// Pure.
#pragma once

#include "gossamer/presence_list.hpp"
#include "runtime/base/time.hpp"
#include "runtime/presence/update_codec.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace gossamer::room_presence {

/// A node that reports users.
enum class source : std::uint32_t { self = 0 };

class user_table {
 public:
  explicit user_table(duration linger) : linger_(linger) {}

  // -- this node's sockets. True if the other nodes must hear of it -------------------------------

  /// A user that is there already keeps its info.
  [[nodiscard]] bool add_socket(const user_key& key, bytes info);
  [[nodiscard]] bool remove_socket(const user_key& key, time_point now);
  /// Does nothing for a user without a socket here.
  [[nodiscard]] bool set_info(const user_key& key, bytes info);

  // -- other nodes --------------------------------------------------------------------------------

  /// `round` counts how often the source has begun to report all. True if this node has a socket of
  /// the user and has taken over the info.
  [[nodiscard]] bool report(source reporter, std::uint32_t round, const user_key& key,
                            user_info info);
  void withdraw(source reporter, const user_key& key, time_point now);
  /// Withdraws all that the source has not reported in `round`. O(users).
  void withdraw_all(source reporter, std::optional<std::uint32_t> round, time_point now);
  /// Lists an unknown user for the rest of its linger on another node.
  void adopt(const user_entry& lingering, time_point now);

  /// What this node says about a user. `with_others`: one of another node counts as lingering.
  [[nodiscard]] user_entry own_entry(const user_key& key, bool with_others, time_point now) const;
  /// The first user after this key, whoever reports it.
  [[nodiscard]] std::optional<user_key> after(const user_key& key) const;

  // -- lists --------------------------------------------------------------------------------------

  /// When `publish` has something to say: `time_point::min()` if it has now.
  [[nodiscard]] time_point changes_at() const;
  [[nodiscard]] std::vector<presence_change> publish(time_point now);
  [[nodiscard]] presence_list list(std::string_view room, std::size_t limit) const;
  /// Of all rooms, published or not.
  [[nodiscard]] std::size_t size() const { return users_.size(); }

  /// Checks the invariants of the whole state, and aborts if one is broken. Tests call it.
  void audit() const;

 private:
  struct holder {
    source reporter{};
    std::uint32_t round_or_sockets = 0;  // sockets for `source::self`
    user_info info;
  };
  struct user {
    std::vector<holder> holders;
    user_info info;               // the greatest of the holders', or else the last one
    time_point until{};           // without holders
    std::optional<bytes> listed;  // the published info
    [[nodiscard]] holder* held_by(source reporter);
  };
  using place = std::map<user_key, user>::iterator;
  struct by_key {
    bool operator()(place a, place b) const { return a->first < b->first; }
  };
  struct by_end {
    bool operator()(place a, place b) const {
      return a->second.until != b->second.until ? a->second.until < b->second.until
                                                : a->first < b->first;
    }
  };

  [[nodiscard]] holder& hold(place entry, source reporter);
  void release(place entry, const holder& leaving, time_point now);
  void choose_info(place entry);
  void publish(place entry, time_point now, presence_change& change);

  const duration linger_;
  std::map<user_key, user> users_;
  std::map<std::string, std::size_t, std::less<>> counts_;  // published, by room
  std::set<place, by_key> changed_;
  std::set<place, by_end> lingering_;
};

}  // namespace gossamer::room_presence
