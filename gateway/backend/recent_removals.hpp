// The API's latest `leave` and `disconnect` commands, of all nodes.
//
// Commands do not reach a socket until it is connected. So a client whose `connect` hook has
// answered looks here just before it gets in, and one that was selected meanwhile must ask again.
//
// Runs on: any thread.
// Limits: `names_max`. A client counts as selected by all commands that are forgotten.
#pragma once

#include "gateway/backend/grant.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <mutex>
#include <optional>

namespace gossamer::backend {

struct removal {
  bool all = false;
  names to{};
  names except{};
  std::optional<names> rooms{};  // of a leave
};
BOOST_DESCRIBE_STRUCT(removal, (), (all, to, except, rooms))

class recent_removals {
 public:
  static constexpr std::size_t names_max = 200'000;

  void add(removal one);
  /// The number of commands so far.
  [[nodiscard]] std::uint64_t position() const;
  /// True if a later command takes something from a socket in these rooms. Its id is one of them.
  [[nodiscard]] bool affect(std::uint64_t since, const names& rooms) const;

 private:
  mutable std::mutex mutex_;
  std::deque<removal> latest_;
  std::uint64_t forgotten_ = 0;
  std::size_t names_count_ = 0;
};

}  // namespace gossamer::backend
