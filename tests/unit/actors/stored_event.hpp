// A recovery log with its own time, and short ways to fill and read it.
#pragma once

#include "actors/recovery/recovery_log.hpp"

#include <cstddef>
#include <string>

namespace gossamer::detail {

using offset_list = std::vector<recovery_offset>;

inline bool any_event(const event_stamp&) {
  return true;
}

struct test_log : recovery_log {
  using recovery_log::recovery_log;

  recovery_offset emit(const std::vector<recovery_tail*>& to, std::size_t size = 10,
                       std::uint64_t stamp = 0) {
    const auto offset = next_offset();
    const socketio::frame_set frames(
        shared_frame::make(frame_kind::text, {std::string(size, 'x')}));
    const auto added = add(std::make_shared<stored_event>(offset, event_stamp{stamp}, frames), now);
    for (auto* one : to) record(*one, added);
    finish(added);
    return offset;
  }
  /// What a client gets that returns with this offset.
  std::optional<offset_list> since(recovery_tail& tail, recovery_offset offset) {
    if (!confirm(tail, offset)) return std::nullopt;
    offset_list all;
    for (const auto& one : resume(tail)) all.push_back(one->offset);
    return all;
  }

  time_point now = time_point() + seconds(1000);
};

}  // namespace gossamer::detail
