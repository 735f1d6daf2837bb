#include "gossamer/history.hpp"

#include "actors/history/history_driver.hpp"
#include "gateway/server/server_parts.hpp"
#include "runtime/base/room_pattern.hpp"

#include <algorithm>
#include <stdexcept>
#include <utility>

namespace gossamer {
namespace {

const char* fault_of_history(const history_options& how) {
  if (how.rooms.empty() || !std::ranges::all_of(how.rooms, is_room_pattern))
    return "rooms must be names, or prefixes as chat:*";
  if (how.size == 0 || how.size > 10'000) return "size must be 1 to 10000";
  if (how.age.count() <= 0 || how.age > std::chrono::days(366))
    return "age must be from 1 ms to a year";
  if (how.entry_bytes_max == 0 || how.entry_bytes_max > std::size_t{1} << 20U)
    return "entry_bytes_max must be 1 to 1048576";
  if (how.bytes_max < how.entry_bytes_max) return "bytes_max must be at least entry_bytes_max";
  if (how.copies == 0 || how.copies > 5) return "copies must be 1 to 5";
  return how.nsp.size() > 256 ? "nsp must have at most 256 bytes" : nullptr;
}

}  // namespace

history::history(server& io, history_options how) {
  if (const char* const wrong = fault_of_history(how))
    throw std::invalid_argument(std::string("gossamer: history: ") + wrong);
  const detail::nsp_ref in = io.of(how.nsp).ref();
  driver_ = io.parts_->registry.add_history(in, std::move(how), *io.parts_->metrics);
}

std::size_t history::members_without() const {
  return driver_->status().members_without;
}

}  // namespace gossamer
