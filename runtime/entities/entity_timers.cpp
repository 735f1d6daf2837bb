#include "runtime/entities/entity_timers.hpp"

#include "runtime/base/field_codec.hpp"

#include <boost/algorithm/hex.hpp>

#include <algorithm>
#include <utility>

namespace gossamer::entities {
namespace {

constexpr std::string_view timers_format = "timers1:";

}  // namespace

bool entity_timers::set(entity_timer added) {
  if (!cancel(added.name) && all_.size() >= count_max) return false;
  const auto place = std::ranges::upper_bound(all_, added.due, {}, &entity_timer::due);
  all_.insert(place, std::move(added));
  return true;
}

bool entity_timers::cancel(std::string_view name) {
  return std::erase_if(all_, [name](const entity_timer& one) { return one.name == name; }) != 0;
}

const entity_timer* entity_timers::find(std::string_view name) const {
  const auto found = std::ranges::find(all_, name, &entity_timer::name);
  return found == all_.end() ? nullptr : &*found;
}

std::size_t entity_timers::size_bytes() const {
  std::size_t sum = 0;
  for (const entity_timer& one : all_) sum += sizeof(one) + one.name.size() + one.request.size();
  return sum;
}

void entity_timers::fire(std::uint64_t now) {
  entity_timer fired = std::move(all_.front());
  all_.erase(all_.begin());
  if (fired.period == 0) return;
  fired.due = now + fired.period - (now - fired.due) % fired.period;
  (void)set(std::move(fired));
}

std::string entity_timers::text() const {
  if (empty()) return {};
  wire::field_writer out;
  out(all_);
  return std::string(timers_format) + boost::algorithm::hex_lower(out.text);
}

std::optional<entity_timers> entity_timers::from_text(std::string_view text) {
  if (text.empty()) return entity_timers();
  if (!text.starts_with(timers_format)) return std::nullopt;
  try {
    return wire::read_fields<entity_timers>(
        boost::algorithm::unhex(std::string(text.substr(timers_format.size()))));
  } catch (const boost::algorithm::hex_decode_error&) {
    return std::nullopt;
  }
}

}  // namespace gossamer::entities
