#include "runtime/cluster/sent_removals.hpp"

#include <algorithm>

namespace gossamer::cluster {

void sent_removals::add(std::uint64_t serial, bytes record) {
  if (record.size() + entry_bytes > bytes_max_) {
    last_forgotten_ = serial;
    return;
  }
  size_bytes_ += record.size() + entry_bytes;
  records_.emplace_back(serial, std::move(record));
  for (; size_bytes_ > bytes_max_; records_.pop_front()) {
    size_bytes_ -= records_.front().second.size() + entry_bytes;
    last_forgotten_ = std::max(last_forgotten_, records_.front().first);
  }
}

std::vector<message> sent_removals::from(std::uint64_t serial) const {
  const bytes head = encode_head({version_max, 1, 0, 0}, 1);
  std::vector<message> removals;
  for (const auto& [record_serial, record] : records_) {
    if (record_serial < serial) continue;
    if (auto decoded = decode(std::string(head.view()).append(record.view())))
      removals.push_back(std::move(decoded->messages.at(0).content));
  }
  return removals;
}

}  // namespace gossamer::cluster
