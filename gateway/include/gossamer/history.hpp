// Rooms that keep their latest events, in one order and on several nodes or in a store.
//
//     const gossamer::history past(io, {.rooms = {"chat:*"}});
//     const auto stored = co_await past.of("chat:1").publish("message", text);
//     s.join("chat:1");
//     const auto replayed = co_await past.of("chat:1").replay_last(s, 20);
//
// Each member of such a room gets the entries from its join on, as `event(...values, {room,
// position})`, or else the event `gossamer:reset`. docs/history.md has the guarantees.
#pragma once

#include "gossamer/history_entry.hpp"
#include "gossamer/history_options.hpp"
#include "gossamer/server.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace gossamer {

namespace detail {
class history_driver;
}

/// The history of one room. A cheap value, which may outlive the server. Any thread, but methods
/// marked *lane* work only in a callback of that socket.
///
/// A call begins at once, also if its task is dropped. The calls of one thread keep their order,
/// but with a store a read may also see later publishes. Errors: no_history; bad_position;
/// unavailable after 15 s (8 s with a store), at a bound, or if the server stops; outcome_unknown
/// instead for a change that may be applied.
class history_room {
 public:
  /// A `publish` or `forget` with the key of an earlier one returns that one's receipt.
  [[nodiscard]] history_room key(std::string_view unique_key) const;
  /// This socket does not get the entry.
  [[nodiscard]] history_room except(const socket& client) const;
  /// The entry gets at least this number, to continue a numbering from elsewhere.
  [[nodiscard]] history_room number_from(std::uint64_t number_min) const;
  /// `publish` also erases the entry at this position. Errors: needs_store; not_found;
  /// already_replaced.
  [[nodiscard]] history_room replaces(std::string_view position) const;
  /// As `replaces`, but the new entry is a deletion. Live members, `since` and `replay_since` get
  /// it, while `last`, `before` and `replay_last` leave it out.
  [[nodiscard]] history_room deletes(std::string_view position) const;

  /// Adds an entry, and ends when all copies or the store have it. Errors: too_large; key_reused
  /// for a key of another entry; bad_arguments for an event that clients could not get.
  template <class... Ts>
  [[nodiscard]] task<outcome<history_receipt>> publish(std::string_view event,
                                                       const Ts&... values) const {
    return append(event, args_builder(values...).view());
  }
  template <class... Arguments, class... Ts>
  [[nodiscard]] task<outcome<history_receipt>> publish(
      const typed_event<void, Arguments...>& contract, const Ts&... values) const {
    detail::check_values<Ts...>(contract);
    return publish(contract.name, values...);
  }
  /// Removes all entries. The members get a reset.
  [[nodiscard]] task<outcome<history_receipt>> forget() const;
  /// The receipt for the `key`, without a change. Errors: not_found.
  [[nodiscard]] task<outcome<history_receipt>> receipt() const;

  [[nodiscard]] task<outcome<history_page>> last(std::size_t count) const;
  /// The entry at the position, or none if it is gone. Errors: needs_store.
  [[nodiscard]] task<outcome<history_page>> at(std::string_view position) const;
  /// The first entries after the position. If they are gone, the oldest ones that are left.
  [[nodiscard]] task<outcome<history_page>> since(std::string_view position,
                                                  std::size_t limit = 100) const;
  /// The last entries before the position.
  [[nodiscard]] task<outcome<history_page>> before(std::string_view position,
                                                   std::size_t limit = 100) const;

  /// *Lane*. Sends a member the entries that it lacks from there on, and ends when it has all. Call
  /// it in the callback that joins, or in `on_connection`, so that no live entry comes first. If
  /// the entries are not complete, the member gets a reset instead. After `unavailable` it gets
  /// them later. Errors: not_a_member, also in middleware.
  [[nodiscard]] task<outcome<history_page>> replay_since(const socket& client,
                                                         std::string_view position) const;
  [[nodiscard]] task<outcome<history_page>> replay_last(const socket& client,
                                                        std::size_t count) const;
  /// *Lane*. The position up to which the member has got the entries, once it has one.
  [[nodiscard]] std::optional<std::string> position_of(const socket& client) const;
  /// no_history, needs_store or bad_position, if a call with this position would fail so.
  [[nodiscard]] std::optional<failure> check(std::optional<std::string_view> position = {}) const;

 private:
  friend class history;
  history_room(std::shared_ptr<detail::history_driver> driver, std::string room)
      : driver_(std::move(driver)), room_(std::move(room)) {}
  [[nodiscard]] task<outcome<history_receipt>> append(std::string_view event,
                                                      const args_view& arguments) const;

  std::shared_ptr<detail::history_driver> driver_;
  std::string room_;
  std::string except_;
  std::optional<std::string> replaces_;
  bool is_deletion_ = false;
  std::uint64_t key_hash_ = 0;
  std::uint64_t number_min_ = 0;
};

/// A cheap value, which may outlive the server. Any thread.
class history {
 public:
  /// Make it before the server listens. Errors: throws std::invalid_argument for a bad option, and
  /// std::logic_error if the namespace has a history already, or the server stops.
  history(server& io, history_options options);

  [[nodiscard]] history_room of(std::string room) const { return {driver_, std::move(room)}; }
  /// The number of other nodes that lack this history, such as those of an older release.
  [[nodiscard]] std::size_t members_without() const;

 private:
  std::shared_ptr<detail::history_driver> driver_;
};

}  // namespace gossamer
