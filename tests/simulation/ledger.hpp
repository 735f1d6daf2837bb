// Checks the promise of links: between two living nodes a held message arrives once and in order,
// or the receiver reports a gap before any later one. A request may also be lost in a reset.
//
// One ledger sees all nodes of a run. A message is known by its sender, its receiver and a number
// that rises with each message of that sender. Functions return what is wrong, or nothing.
#pragma once

#include "runtime/cluster/exchange.hpp"

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>

namespace gossamer::simulation {

class ledger {
 public:
  struct entry {
    std::int64_t number = 0;
    time_point sent_at;
    bool is_held = true;
  };

  /// The message was accepted for the receiver.
  void owe(const node_id& from, const node_id& to, const entry& what);
  /// An event never entered the link although the receiver needed it, so a gap must follow.
  void owe_gap(const node_id& from, const node_id& to, time_point sent_at);
  [[nodiscard]] std::string heard(const node_id& from, const node_id& to, std::int64_t number);
  void noticed(const node_id& at, const cluster::link_notice& n, time_point now);
  /// For two nodes that run, when all faults have ended and all messages have had time to arrive.
  [[nodiscard]] std::string settled(const node_id& from, const node_id& to);

 private:
  struct account {
    std::deque<entry> owed;
    std::int64_t last = -1;
    time_point skipped_at;
    time_point reset_at;
    time_point gap_at;
    /// Removes the messages up to `number`. Returns an earlier one whose loss is not reported.
    std::optional<std::int64_t> pass(std::int64_t number);
  };
  std::map<std::pair<node_id, node_id>, account> accounts_;
};

}  // namespace gossamer::simulation
