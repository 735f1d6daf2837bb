// Writes one line for each change of a client's access, such as a refusal or a ban, at a bounded
// rate.
#include "gateway/program/backend/access_log.hpp"

#include "runtime/base/log_alias.hpp"
#include "runtime/base/log_field.hpp"
#include "runtime/base/rate_limit.hpp"

namespace gossamer::backend {

std::string id_for_log(const socket& client) {
  return client.revision() == 3 ? log_alias(client.id()) : client.id();
}

std::optional<std::uint64_t> access_log::admit(const access_change& change) {
  const rate_limit limit(lines_per_second_max);
  const time_point now = clock::now();
  const std::lock_guard lock(mutex_);
  line_rate& rate = rates_[{change.action, change.cause}];
  if (limit.allows_at(rate.state) > now) {
    ++rate.skipped_count;
    return std::nullopt;
  }
  rate.state = limit.spend(rate.state, now);
  return std::exchange(rate.skipped_count, 0);
}

void access_log::add(const access_change& change, const socket* client) {
  constexpr std::size_t rooms_max = 8;
  constexpr std::size_t detail_bytes_max = 200;
  if (io_.is_traced()) {
    trace_note note{"access",
                    change.user,
                    client == nullptr ? "" : client->id(),
                    change.rooms,
                    {{"change", change.action}, {"cause", change.cause}}};
    if (!change.detail.empty()) note.details["detail"] = change.detail;
    io_.trace(note);
  }
  const auto skipped_count = log_.enabled(log_level::info) ? admit(change) : std::nullopt;
  if (!skipped_count) return;
  std::string line = "access " + change.action + " user=" + log_field(change.user);
  for (std::size_t i = 0; i < std::min(change.rooms.size(), rooms_max); ++i) {
    const std::string& room = change.rooms[i];
    line += (i == 0 ? " room=" : ",") +
            (has_secret_ids_ && short_id::looks_like(room) ? log_alias(room) : log_field(room));
  }
  if (change.rooms.size() > rooms_max) line += ",...";
  line += " cause=" + change.cause;
  if (client != nullptr) line += " socket=" + id_for_log(*client);
  if (!change.detail.empty())
    line += " detail=" + log_field(std::string_view(change.detail).substr(0, detail_bytes_max));
  if (*skipped_count != 0) line += fmt::format(" skipped={}", *skipped_count);
  log_.info("{}", line);
}

}  // namespace gossamer::backend
