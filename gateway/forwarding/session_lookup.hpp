// Finds the node of a session whose id does not name exactly one node: either the application's
// `generate_id` made the id, or several nodes have the node tag that is in the id. All nodes that
// may have the session are asked, and the session's requests wait until one node has it.
//
// Pure.
// Limits: `sought_max` sessions are looked for at once, and the nodes of `known_max` sessions are
// remembered.
#pragma once

#include "gossamer/ids.hpp"
#include "runtime/base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

namespace gossamer::forwarding {

class session_lookup {
 public:
  static constexpr std::size_t sought_max = 10'000;
  static constexpr std::size_t known_max = 100'000;
  static constexpr seconds timeout{2};

  /// Gets the node of the session, or nothing if no node was found.
  using found_handler = std::function<void(std::optional<node_id>)>;

  /// The node that had the session when it was last looked up.
  [[nodiscard]] std::optional<node_id> known_owner(const session_id& id) const;

  /// Adds `on_found` to the handlers that wait for the session. If no node has the session, the
  /// lookup is repeated, up to `attempts` attempts in all, because the session or its node may be
  /// new. Returns the number of the request that the caller must send now, or 0 if a lookup is
  /// already under way. Empty if `sought_max` is reached.
  [[nodiscard]] std::optional<std::uint64_t> seek(const std::string& engine, const session_id& id,
                                                  found_handler on_found, time_point now,
                                                  int attempts = 2);

  /// What the caller must do after an answer.
  struct outcome {
    std::uint64_t ask_again = 0;           // The number of a request to repeat soon, or 0.
    std::vector<found_handler> waiting{};  // The handlers to call with `owner`, in this order.
    std::optional<node_id> owner{};
  };
  /// Records which nodes may have the session, and so are asked.
  [[nodiscard]] outcome on_asked(std::uint64_t request_number, std::vector<node_id> nodes);
  [[nodiscard]] outcome on_answer(std::uint64_t request_number, const node_id& sender,
                                  bool has_session);
  /// Stops waiting for the answers of a node that has gone.
  [[nodiscard]] std::vector<outcome> lose(const node_id& peer_id);
  /// Ends the lookups that have taken longer than `timeout`.
  [[nodiscard]] std::vector<outcome> expire(time_point now);

  struct open_lookup {
    std::string engine;
    session_id id;
    std::vector<node_id> awaited_nodes;  // The nodes that were asked and have not answered.
    std::vector<found_handler> waiting;
    time_point since;
    int attempts_left = 0;
  };
  /// The lookup with this request number, or null if it has ended.
  [[nodiscard]] const open_lookup* find(std::uint64_t request_number) const;
  [[nodiscard]] bool empty() const { return lookups_.empty(); }

 private:
  using lookup_iterator = std::map<std::uint64_t, open_lookup>::iterator;
  [[nodiscard]] outcome end(lookup_iterator entry, std::optional<node_id> owner);
  [[nodiscard]] outcome retry_or_end(lookup_iterator entry);

  /// The lookups by request number, so the oldest comes first.
  std::map<std::uint64_t, open_lookup> lookups_;
  std::unordered_map<session_id, std::uint64_t, short_id_hash> requests_;
  std::uint64_t last_request_ = 0;
  std::unordered_map<session_id, node_id, short_id_hash> owners_;
  std::deque<session_id> owners_order_;  // The keys of `owners_`, the oldest first.
};

}  // namespace gossamer::forwarding
