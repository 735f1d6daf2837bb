// Checks the promise of links: between two living nodes a message that is not volatile arrives once
// and in order, or the receiver learns of the gap.
//
// One ledger sees all nodes of a run. A message is known by its sender, its receiver and a number
// that rises with each message of that sender. Functions return what is wrong, or nothing.
#pragma once

#include "runtime/cluster/exchange.hpp"

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>

namespace gossamer::simulation {

class ledger {
 public:
  /// The message was accepted for the receiver, or not sent because the receiver counts as dead.
  void owe(const node_id& from, const node_id& to, std::int64_t number);
  [[nodiscard]] std::string heard(const node_id& from, const node_id& to, std::int64_t number);
  void noticed(const node_id& at, const cluster::link_notice& n);
  /// For two nodes that run, when all faults have ended and all messages have had time to arrive.
  [[nodiscard]] std::string settled(const node_id& from, const node_id& to);

 private:
  struct account {
    std::deque<std::int64_t> owed;
    std::int64_t last = -1;
    bool excused = false;  // since the last message the receiver has learnt that some are missing
    bool gap_is_due = false;
  };
  std::map<std::pair<node_id, node_id>, account> accounts_;
};

}  // namespace gossamer::simulation
