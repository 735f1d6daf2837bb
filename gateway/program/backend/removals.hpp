// Keeps the API's `leave`, `disconnect` and `revoke` in force: against a client that joins again,
// against its earlier tokens, and against the replies of hooks that were asked before. A bar
// revokes one room for a user's earlier tokens.
#pragma once

#include "gateway/program/backend/api_commands.hpp"
#include "gateway/program/backend/context.hpp"
#include "gateway/program/backend/hook_messages.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace gossamer::backend {

/// Registers the handlers.
void serve_removals(const context_ptr& app);

/// The bars that the `leave` commands of one request set, and that its `join` commands lift. They
/// take another path through the cluster than the commands. Runs on: one lane.
class bar_changes {
 public:
  /// A `leave` without `until` sets no bar if its users times its rooms exceed this number.
  static constexpr std::size_t pairs_max = 10'000;

  explicit bar_changes(context& app) : app_(app) {}

  /// Begins to lift the bars of a `join`. Call it before the command is sent.
  void lift(const command& join);
  /// Begins to set the bars of a `leave`. Call it after the command was sent.
  void set(const command& leave);
  /// Returns true if the command may be sent only after `finish`.
  [[nodiscard]] bool must_precede(const command& next_command) const;
  /// Waits for the changes that have begun. Returns the failure of a `leave` with `until`. Other
  /// failures only cause a `warning`.
  [[nodiscard]] task<std::optional<failure>> finish();

  /// Returns the nodes that have not confirmed a finished change.
  [[nodiscard]] names unconfirmed() const { return {unconfirmed_.begin(), unconfirmed_.end()}; }
  /// Returns true if a `leave` without `until` may not have set all its bars.
  [[nodiscard]] bool lacks_bars() const { return lacks_bars_; }
  /// Returns what the caller must be told of the changes that have failed, or an empty text.
  [[nodiscard]] std::string warning() const;

 private:
  enum class change_kind : std::uint8_t { bar, bar_with_end, lift };
  struct change {
    change_kind kind;
    task<outcome<names>> confirming;
  };

  void note_missing_bars(const std::string& reason);

  context& app_;
  std::vector<change> pending_;
  std::set<std::string> pending_rooms_;  // The rooms of the bars in `pending_`.
  std::size_t pending_pairs_ = 0;
  std::set<std::string> unconfirmed_;
  std::set<std::string> warnings_;
  bool lacks_bars_ = false;
};

/// Tells both lists of revocations how long a token lives. Call it before they are asked about that
/// token. Times are in seconds since 1970. Any thread.
void note_token_life(const context& app, std::optional<double> iat, double exp);

/// Returns true if `leave` has taken the room from the socket's token.
/// Runs on: the socket's lane.
[[nodiscard]] bool is_barred(const context& app, const socket& client, std::string_view room);

/// True if every node must hear of each removal, because a hook may be waiting there for a socket
/// that the cluster does not know under the selected names.
[[nodiscard]] bool announces_removals(const context& app);
/// Tells all nodes of a command, if `announces_removals`. Call it before the command. Any thread.
/// Errors: lane_full.
[[nodiscard]] error_code announce(context& app, const removal& command);

/// Asks a `connect` or `join` hook, and asks again while `is_outdated(reply, range)` says that a
/// command in that range of `app.removals` has taken away what the reply gives. The third such
/// reply is a failure, unless the same commands came during all three requests: then the hook sends
/// them itself, for example to end the user's other sockets. `body()` makes each request. All
/// arguments must outlive the task. Runs on: the socket's lane.
[[nodiscard]] task<hook_reply> ask_for_access(
    context& app, hook_type type, const socket& client, const std::optional<std::string>& user,
    const std::function<std::string()>& body,
    const std::function<bool(const hook_reply&, const removal_range&)>& is_outdated);

}  // namespace gossamer::backend
