// Reads new revocations from the database, and writes those that only this node has. Each read
// overlaps the previous read by one entry, whose absence shows that a backup was restored.
#include "actors/revocation/revocation_sync.hpp"

#include "actors/revocation/revocation_driver.hpp"

namespace gossamer::detail {

void revocation_sync::run(storage::session& database, std::uint64_t lost_sessions,
                          bool answers_calls) {
  if (std::exchange(lost_sessions_, lost_sessions) != lost_sessions || !stored_ ||
      !read(database)) {
    stored_.emplace(active_max_, list_.kind.key_bytes_max);
    last_number_ = 0;
    last_key_.reset();
    (void)read(database);
  }
  const bool has_written = write(database);
  if (has_written && !read(database)) stored_.reset();
  if (!has_written && answers_calls) database.flush();
  if (clock::now() < remove_at_) return;
  remove_at_ = clock::now() + std::chrono::hours(1);
  database.remove_revocations(list_.kind.name, revocation::entry_table::ended_time_max);
}

bool revocation_sync::read(storage::session& database) {
  auto awaited_key = last_key_;
  std::uint64_t after = last_number_ - (awaited_key ? 1 : 0);
  for (bool has_more = true; has_more; after = last_number_) {
    const auto page = database.revocations(list_.kind.name, after);
    if (awaited_key && std::ranges::contains(page.entries, *awaited_key, &revocation::entry::user))
      awaited_key.reset();
    if (!page.entries.empty()) last_key_ = page.entries.back().user;
    for (const auto& entry : page.entries) stored_->merge(entry, wall_microseconds());
    (void)list_.merge(page.entries);
    last_number_ = page.last_number;
    has_more = page.has_more;
  }
  list_.set_has_stored_list();
  return !awaited_key;
}

bool revocation_sync::write(storage::session& database) {
  constexpr std::size_t commit_entries_max = 500;
  stored_->expire(wall_microseconds());
  auto missing = list_.entries(&stored_->digests());
  std::erase_if(missing, [this](const auto& entry) { return !stored_->lacks(entry); });
  for (std::span rest(missing); !rest.empty();) {
    const auto batch = rest.first(std::min(rest.size(), commit_entries_max));
    database.revoke(list_.kind.name, batch);
    for (const auto& entry : batch) stored_->merge(entry, wall_microseconds());
    rest = rest.subspan(batch.size());
  }
  return !missing.empty();
}

}  // namespace gossamer::detail
