// Keeps an entity's named timers sorted by their due time, and encodes them as text, so that they
// can be saved with its state.
#include "runtime/entities/entity_timers.hpp"

#include "runtime/base/field_codec.hpp"

#include <boost/algorithm/hex.hpp>

#include <algorithm>
#include <utility>

namespace gossamer::entities {
namespace {

constexpr std::string_view timers_format = "timers1:";

}  // namespace

bool entity_timers::set(entity_timer timer) {
  if (!cancel(timer.name) && timers_.size() >= count_max) return false;
  const auto place = std::ranges::upper_bound(timers_, timer.due, {}, &entity_timer::due);
  timers_.insert(place, std::move(timer));
  return true;
}

bool entity_timers::cancel(std::string_view name) {
  return std::erase_if(timers_, [name](const entity_timer& timer) { return timer.name == name; }) !=
         0;
}

const entity_timer* entity_timers::find(std::string_view name) const {
  const auto timer = std::ranges::find(timers_, name, &entity_timer::name);
  return timer == timers_.end() ? nullptr : &*timer;
}

std::size_t entity_timers::size_bytes() const {
  std::size_t sum = 0;
  for (const entity_timer& timer : timers_)
    sum += sizeof(timer) + timer.name.size() + timer.request.size();
  return sum;
}

void entity_timers::fire(std::uint64_t now) {
  entity_timer fired = std::move(timers_.front());
  timers_.erase(timers_.begin());
  if (fired.period == 0) return;
  fired.due = now + fired.period - (now - fired.due) % fired.period;
  (void)set(std::move(fired));
}

std::string entity_timers::text() const {
  if (empty()) return {};
  wire::field_writer writer;
  writer(timers_);
  return std::string(timers_format) + boost::algorithm::hex_lower(writer.text);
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
