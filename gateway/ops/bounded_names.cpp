#include "gateway/ops/bounded_names.hpp"

#include "runtime/base/utf8.hpp"

namespace gossamer::ops {

std::string bounded_names::admit(std::string_view name) {
  auto label = is_utf8(name) ? std::string(name) : repaired_utf8(name);
  const std::lock_guard lock(mutex_);
  if (labels_.contains(label)) return label;
  if (labels_.size() >= count_max_) return std::string(other_names);
  return *labels_.insert(std::move(label)).first;
}

}  // namespace gossamer::ops
