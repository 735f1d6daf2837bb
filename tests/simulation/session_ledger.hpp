// The clients of a run and what they have received, as only the simulator can know it.
//
// Each client is in one room, and each origin numbers its broadcasts to each room from 1.
#pragma once

#include "gossamer/ids.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

namespace gossamer::simulation {

class session_ledger {
 public:
  struct client {
    std::string room;
    bool is_connected = true;
    std::size_t machine = 0;       // of its connection
    std::size_t claims_count = 0;  // that are open
    bool has_chance = false;       // not all claims of this return were refused
    bool is_excused = false;
    std::map<node_id, std::uint64_t> last{};
    /// By origin: the last event before it connected, and the first that it has received.
    std::map<node_id, std::uint64_t> sent_before{};
    std::map<node_id, std::uint64_t> first{};
    std::string untold_hole{};  // A gap must follow.
  };
  enum class claim_end : std::uint8_t { recovered, refused, sent_away };
  struct totals {
    std::uint64_t recovered = 0;
    std::uint64_t replayed = 0;  // events
    std::uint64_t fetched = 0;   // sessions that moved to their clients
    std::uint64_t given = 0;     // sessions that moved from leaving nodes
    std::uint64_t raced = 0;     // claims beside an open one
  };
  using report = std::function<void(const std::string&)>;

  explicit session_ledger(report wrong) : wrong_(std::move(wrong)) {}

  /// From now on a session that ends is a failure.
  void expect_no_loss() { may_lose_ = false; }
  void allow_loss() { may_lose_ = true; }

  void connected(const session_id& pid, const std::string& room, std::size_t machine);
  void disconnected(const session_id& pid);
  /// The client begins anew, and the ledger forgets it.
  void lose(const session_id& pid, const std::string& why);
  /// This session may end despite `expect_no_loss`.
  void excuse(const session_id& pid);
  void claim_begins(const session_id& pid);
  /// A client gives up when all its claims are refused.
  void claim_ends(const session_id& pid, claim_end how, std::size_t machine);

  /// The session is on this machine, and not only prepared for.
  void installed(const session_id& pid, std::size_t machine);
  void removed(const session_id& pid) { holders_.erase(pid); }

  [[nodiscard]] std::uint64_t next_number(const node_id& origin, const std::string& room) {
    return ++sent_[{origin, room}];
  }
  /// A session with a cursor may learn of a hole after the next event.
  void received(const session_id& pid, const node_id& origin, std::uint64_t number,
                bool has_cursor);
  /// Checks that connected clients have all broadcasts since they came, except those of dead
  /// origins.
  void audit_calm(const std::function<bool(const node_id&)>& is_dead) const;

  [[nodiscard]] const std::map<session_id, client>& clients() const { return clients_; }
  totals counted;

 private:
  report wrong_;
  bool may_lose_ = true;
  std::map<session_id, client> clients_;
  std::map<session_id, std::size_t> holders_;
  std::map<std::pair<node_id, std::string>, std::uint64_t> sent_;
};

}  // namespace gossamer::simulation
