// Queues the updates about members (rumours) that this node must pass on in its datagrams. Each is
// an encoded message, and is sent a limited number of times. The rumours that were sent least often
// come first.
//
// Limits: `rumours_max`. Beyond it, the rumour that was sent most often is dropped. There is one
// rumour for each subject, and one accusation for each pair of subject and accuser.
#pragma once

#include "gossamer/ids.hpp"

#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

namespace gossamer::membership {

class rumours {
 public:
  static constexpr std::size_t rumours_max = 4096;

  /// Adds an update about `subject`, which replaces all older rumours about it.
  void replace(const node_id& subject, std::string encoded);
  /// Adds an accusation by `accuser`, which replaces only an older one by the same member.
  void accuse(const node_id& subject, const node_id& accuser, std::string encoded);
  void forget(const node_id& subject);

  /// Appends rumours to `output`, up to `size_max` bytes and `count_max` rumours. Each counts as
  /// sent once more, and is dropped after `limit` times. Returns the number of appended rumours.
  std::size_t take(std::string& output, std::size_t size_max, std::size_t count_max,
                   std::size_t limit);

  [[nodiscard]] bool empty() const { return items_.empty(); }
  [[nodiscard]] std::size_t size() const { return items_.size(); }
  [[nodiscard]] std::uint64_t dropped_count() const { return dropped_count_; }

 private:
  static constexpr std::size_t misses_max = 8;
  struct key {
    node_id subject;
    node_id accuser;  // The accuser is zero unless the rumour is an accusation.
    auto operator<=>(const key&) const = default;
  };
  /// Orders the rumours: those sent least often first, and among these the newest.
  struct rank {
    std::size_t sent = 0;
    std::uint64_t age = 0;  // Each new rumour gets a lower number, so no two ranks are equal.
    auto operator<=>(const rank&) const = default;
  };
  struct item {
    std::string encoded;
    rank order;
  };
  using items = std::map<key, item>;

  void add(const key& name, std::string encoded);
  void erase(items::iterator entry);

  items items_;
  std::map<rank, items::iterator> order_;
  std::uint64_t next_age_ = ~std::uint64_t{0};
  std::uint64_t dropped_count_ = 0;
};

}  // namespace gossamer::membership
