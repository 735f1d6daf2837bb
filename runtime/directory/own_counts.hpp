// The counts that this node publishes: its sockets per namespace and room, and totals.
//
// Limits: `counts_max` published counts; more are not published.
#pragma once

#include "runtime/directory/digest.hpp"
#include "runtime/directory/op.hpp"

#include <cstddef>
#include <cstdint>
#include <unordered_map>
#include <unordered_set>
#include <vector>

namespace gossamer::directory {

class own_counts {
 public:
  explicit own_counts(std::size_t counts_max) : counts_max_(counts_max) {}

  void adjust(std::uint64_t key, std::int32_t delta);

  /// Appends a change for each count that differs from its published value.
  void flush(std::vector<op>& changes, bucket_digests& digests);

  [[nodiscard]] std::uint32_t value(std::uint64_t key) const;
  /// Returns all published counts, as changes.
  [[nodiscard]] std::vector<op> published() const;

 private:
  std::size_t counts_max_;
  std::unordered_map<std::uint64_t, std::uint32_t> values_;
  std::unordered_map<std::uint64_t, std::uint32_t> published_;
  std::unordered_set<std::uint64_t> dirty_;
};

}  // namespace gossamer::directory
