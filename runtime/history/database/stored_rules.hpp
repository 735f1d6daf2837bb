// Keeps a node that lacks a rule from deleting the entries which that rule keeps. A *rule* gives
// the rooms that match a pattern their own size and age of history.
//
// Each node records its explicit limits in the store: its rules, and its general size and age
// unless they are the defaults. It trims a room only if its own explicit limit ranks at least as
// high as each recorded one. A rule ranks above the general limits, then a name above a prefix, and
// then a longer prefix above a shorter one.
//
// Pure.
#pragma once

#include "runtime/history/log_head.hpp"
#include "runtime/store/log_rows.hpp"

#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::room_history {

class stored_rules {
 public:
  /// `patterns` name all rooms that have a history on this node, including those of its rules.
  stored_rules(std::vector<std::string> patterns, log_limits limits);

  /// Takes the rows of the store, and returns the warnings that the last comparison did not have.
  [[nodiscard]] std::vector<std::string> compare(std::vector<storage::rule_row> recorded);
  /// Returns the rules that the node should write to the store. Before `set_recorded`, these are
  /// all rules that differ, and afterwards only those that are missing or keep more entries. So two
  /// nodes do not overwrite each other for ever.
  [[nodiscard]] std::vector<storage::rule_row> unrecorded() const;
  /// Returns the rows of the last `compare`.
  [[nodiscard]] const std::vector<storage::rule_row>& recorded() const { return recorded_; }
  void set_recorded() { has_recorded_ = true; }

  /// Returns the size and age within which this node must not delete, as of the last `compare`.
  [[nodiscard]] retention kept_in(std::string_view room) const;

 private:
  [[nodiscard]] bool may_trim(std::string_view room) const;

  const std::vector<std::string> patterns_;
  const log_limits limits_;
  std::vector<storage::rule_row> own_rules_;
  std::vector<storage::rule_row> recorded_;
  std::set<std::string> warnings_;
  bool has_recorded_ = false;
};

}  // namespace gossamer::room_history
