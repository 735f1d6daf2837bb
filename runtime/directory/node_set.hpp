// A set of nodes, with one bit for each. A node's *slot* is the small number that
// remote_interest.hpp gives it. The set allocates memory only beyond 128 slots.
#pragma once

#include <boost/container/small_vector.hpp>

#include <bit>
#include <cstddef>
#include <cstdint>

namespace gossamer::directory {

// NOLINTNEXTLINE(bugprone-exception-escape): a move of a small_vector does not allocate
class node_set {
 public:
  /// A *page* is one word, with the bits of this many slots.
  static constexpr std::size_t page_slots = 64;
  [[nodiscard]] static std::uint64_t bit_of(std::size_t slot) {
    return 1ULL << (slot % page_slots);
  }

  [[nodiscard]] static node_set only(std::size_t slot) {
    node_set nodes;
    nodes.add(slot);
    return nodes;
  }

  bool operator==(const node_set&) const = default;
  [[nodiscard]] bool empty() const { return pages_.empty(); }
  [[nodiscard]] bool has(std::size_t slot) const {
    return (page(slot / page_slots) & bit_of(slot)) != 0;
  }
  [[nodiscard]] std::uint64_t page(std::size_t index) const {
    return index < pages_.size() ? pages_[index] : 0;
  }

  [[nodiscard]] bool includes(const node_set& other) const {
    for (std::size_t i = 0; i < other.pages_.size(); ++i) {
      if ((other.pages_[i] & ~page(i)) != 0) return false;
    }
    return true;
  }

  void add(std::size_t slot) { add_page(slot / page_slots, bit_of(slot)); }
  void add_page(std::size_t index, std::uint64_t bits) {
    if (bits == 0) return;
    while (pages_.size() <= index) pages_.push_back(0);
    pages_[index] |= bits;
  }
  void remove(std::size_t slot) {
    if (has(slot)) pages_[slot / page_slots] ^= bit_of(slot);
    trim();
  }
  node_set& operator|=(const node_set& other) {
    for (std::size_t i = 0; i < other.pages_.size(); ++i) add_page(i, other.pages_[i]);
    return *this;
  }
  node_set& operator&=(const node_set& other) {
    for (std::size_t i = 0; i < pages_.size(); ++i) pages_[i] &= other.page(i);
    trim();
    return *this;
  }

  /// Calls `visit(slot)` for each node in the set, in ascending order.
  template <class Visit>
  void for_each(Visit&& visit) const {
    for (std::size_t i = 0; i < pages_.size(); ++i) {
      for (std::uint64_t rest = pages_[i]; rest != 0; rest &= rest - 1) {
        visit(i * page_slots + static_cast<std::size_t>(std::countr_zero(rest)));
      }
    }
  }

 private:
  void trim() {
    while (!pages_.empty() && pages_.back() == 0) pages_.pop_back();
  }

  boost::container::small_vector<std::uint64_t, 2> pages_;  // The last page is never 0.
};

}  // namespace gossamer::directory
