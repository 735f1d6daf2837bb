// Lets rooms keep their latest events, so that clients can catch up. The events have one order, and
// are kept on several nodes or in a store (a database, see store.hpp).
//
//     const gossamer::history chats(io, {.rooms = {"chat:*"}});
//     const auto receipt = co_await chats.of("chat:1").publish("message", text);
//     client.join("chat:1");
//     const auto page = co_await chats.of("chat:1").replay_last(client, 20);
//
// An entry is one kept event, and its position is a text that names its place in the room. Each
// socket in such a room gets the entries from its join on, as `event(...values, {room, position})`,
// or else a reset: the event `gossamer:reset`. docs/history.md has the guarantees.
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

/// The history of one room. It is a cheap value for any thread, and may outlive the server. Methods
/// marked *lane* work only in a callback of the socket that they take, on its lane.
///
/// A call begins at once, also if its task is dropped. The calls of one thread keep their order,
/// but with a store a read may also see later publishes.
/// Errors: no_history; bad_position; unavailable after 15 s (8 s with a store), at a limit, or if
/// the server stops. A change that may have been applied gets outcome_unknown instead.
class history_room {
 public:
  /// Returns a copy whose `publish` and `forget` are safe to repeat: a call with the key of an
  /// earlier call returns the earlier receipt.
  [[nodiscard]] history_room key(std::string_view unique_key) const;
  /// Returns a copy whose `publish` does not send the entry to this socket.
  [[nodiscard]] history_room except(const socket& client) const;
  /// Returns a copy whose `publish` gives the entry at least this number, to continue a numbering
  /// from elsewhere.
  [[nodiscard]] history_room number_from(std::uint64_t number_min) const;
  /// Returns a copy whose `publish` also erases the entry at this position.
  /// Errors of that `publish`: needs_store; not_found; already_replaced.
  [[nodiscard]] history_room replaces(std::string_view position) const;
  /// Works like `replaces`, but the new entry is a deletion. The room's sockets, `since` and
  /// `replay_since` get the deletion, while `last`, `before` and `replay_last` leave it out.
  [[nodiscard]] history_room deletes(std::string_view position) const;

  /// Adds an entry, and ends when all nodes that hold the room, or the store, have it. Errors:
  /// too_large; key_reused for a key of another entry; bad_arguments for an event that clients
  /// could not get.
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
  /// Removes all entries. The room's sockets get a reset. Errors: unavailable on the smaller side
  /// of a partition, unless the history is in a store.
  [[nodiscard]] task<outcome<history_receipt>> forget() const;
  /// Looks up the receipt of the earlier call with this `key`, and changes nothing. Errors:
  /// not_found.
  [[nodiscard]] task<outcome<history_receipt>> receipt() const;

  [[nodiscard]] task<outcome<history_page>> last(std::size_t count) const;
  /// Reads the entry at the position. The page is empty if the entry is gone. Errors: needs_store.
  [[nodiscard]] task<outcome<history_page>> at(std::string_view position) const;
  /// Reads the first entries after the position, or the oldest remaining entries if those are gone.
  [[nodiscard]] task<outcome<history_page>> since(std::string_view position,
                                                  std::size_t limit = 100) const;
  /// Reads the last entries before the position.
  [[nodiscard]] task<outcome<history_page>> before(std::string_view position,
                                                   std::size_t limit = 100) const;

  /// *Lane*. Sends a socket of the room the entries that it lacks after `position`, or among the
  /// last `count`, and ends when it has them all. Call this in the callback that joins, or in
  /// `on_connection`, so that no live entry comes first. If the entries are not complete, the
  /// socket gets a reset instead. After the error `unavailable`, it gets the entries later.
  /// Errors: not_a_member, also in middleware.
  [[nodiscard]] task<outcome<history_page>> replay_since(const socket& client,
                                                         std::string_view position) const;
  [[nodiscard]] task<outcome<history_page>> replay_last(const socket& client,
                                                        std::size_t count) const;
  /// *Lane*. Returns the position up to which the socket has got the entries, or nothing while it
  /// has no position.
  [[nodiscard]] std::optional<std::string> position_of(const socket& client) const;
  /// Returns no_history, needs_store or bad_position if a call with this position would fail with
  /// that error.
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

/// The histories of one namespace. It is a cheap value for any thread, and may outlive the server.
class history {
 public:
  /// Starts keeping the histories. Call it before the server listens.
  /// Errors: throws std::invalid_argument for a bad option, and std::logic_error if the namespace
  /// has a history already, or the server stops.
  history(server& io, history_options options);

  [[nodiscard]] history_room of(std::string room) const { return {driver_, std::move(room)}; }
  /// Returns the number of other nodes that lack this history, because they have not created it.
  [[nodiscard]] std::size_t members_without() const;

 private:
  std::shared_ptr<detail::history_driver> driver_;
};

}  // namespace gossamer
