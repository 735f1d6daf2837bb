// Checks the options of a `gossamer::history`, and registers it with the server. The limits are
// wider with a store than in memory. A check returns null if all is valid.
#include "gossamer/history.hpp"

#include "actors/history/history_driver.hpp"
#include "gateway/server/server_parts.hpp"
#include "runtime/base/room_pattern.hpp"
#include "runtime/lanes/cgroup.hpp"

#include <algorithm>
#include <stdexcept>
#include <utility>

namespace gossamer {
namespace {

const char* fault_of_retention(std::size_t size, milliseconds age, bool has_store) {
  constexpr std::chrono::days year{366};
  if (has_store ? size > 1'000'000'000'000 : size == 0 || size > 10'000)
    return "size must be 1 to 10000, or with a store 0 to 10^12";
  if (age.count() < (has_store ? 0 : 1) || age > year * (has_store ? 100 : 1))
    return "age must be from 1 ms to a year, or with a store from 0 to 100 years";
  return nullptr;
}

const char* fault_of_history(const history_options& options, bool has_store) {
  if (options.rooms.empty() || !std::ranges::all_of(options.rooms, is_room_pattern))
    return "rooms must be names, or prefixes as chat:*";
  if (const char* const problem = fault_of_retention(options.size, options.age, has_store))
    return problem;
  for (const history_rule& rule : options.rules) {
    if (const char* const problem = fault_of_retention(rule.size.value_or(options.size),
                                                       rule.age.value_or(options.age), has_store))
      return problem;
    if (std::ranges::count(options.rules, rule.rooms, &history_rule::rooms) != 1)
      return "two rules must not have the same pattern";
  }
  if (options.entry_bytes_max == 0 || options.entry_bytes_max > std::size_t{1} << 20U)
    return "entry_bytes_max must be 1 to 1048576";
  if (options.bytes_max < options.entry_bytes_max)
    return "bytes_max must be at least entry_bytes_max";
  if (options.copies == 0 || options.copies > 5) return "copies must be 1 to 5";
  return options.nsp.size() > 256 ? "nsp must have at most 256 bytes" : nullptr;
}

}  // namespace

history::history(server& io, history_options options) {
  for (const history_rule& rule : options.rules) options.rooms.push_back(rule.rooms);
  if (const char* const problem = fault_of_history(options, io.has_store()))
    throw std::invalid_argument(std::string("gossamer: history: ") + problem);
  options.bytes_max = fitted_to_memory(options.bytes_max, history_options().bytes_max, 4);
  const detail::nsp_ref nsp = io.of(options.nsp).ref();
  driver_ = io.parts_->registry.add_history(nsp, std::move(options), *io.parts_->metrics);
}

std::size_t history::members_without() const {
  return driver_->status().members_without;
}

}  // namespace gossamer
