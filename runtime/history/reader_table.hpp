// The readers of one lane, whose entries come from the owners of their rooms.
//
//     add, restart ──> ready ──┬──> live: gets each push ── a hole, another branch ──> ready
//                              ├──> blocked: until the room's next fetch is answered
//                              └──> paused: until its client has taken what was sent
//
// A room has one fetch under way, for all its readers. The fetched entries stay for `cache_time`,
// so that the readers of a reconnect storm share them.
//
// Pure. Limits: about `cache_bytes_max` of entries.
#pragma once

#include "runtime/history/reader_set.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::room_history {

class reader_table final : public reader_set {
 public:
  static constexpr milliseconds cache_time{2000};
  static constexpr std::size_t cache_bytes_max = std::size_t{16} << 20U;

  reader_table(driver& owner, log_limits limits) : driver_(owner), limits_(std::move(limits)) {}

  void add(reader& who, std::string_view room, wall_time now) override;
  void restart(reader& who, const reader_state& from) override;
  void remove(reader& who) override;
  [[nodiscard]] time_point run(time_point now, wall_time wall) override;

  void pushed(const push& what, time_point now);
  void fetched(const std::string& room, const reply& what, time_point now, wall_time wall);
  /// The lane may have missed pushes of this shard.
  void interrupted(shard_index shard);
  void progressed(const progress& what);

 private:
  struct wanted_entries {
    std::uint64_t after = request::none;
    std::uint64_t count = 0;
    wall_time from_time = request::none;
  };
  /// What the lane knows of one room.
  struct feed : any_feed, hook<feed>, hook<cached_entry> {
    const std::string* room = nullptr;
    retention kept;
    log_head head;
    std::vector<cached_entry> cache;  // consecutive
    std::size_t cache_bytes = 0;
    time_point cached_until{};
    list_of<reader> live;
    list_of<reader> blocked;
    std::size_t reader_count = 0;
    std::optional<wanted_entries> wanted;  // by the next fetch
    std::uint64_t fetch_count = 0;
    std::uint64_t answered = 0;
    std::uint64_t current_from = 1;  // From the answer to this fetch on, no push is missing.
    wall_time lag = 0;
    wall_time quiet_until = 0;  // when it was last current
    bool is_fetching = false;
    bool is_provisional = false;
    bool has_seen_first = false;  // The entry 1 came as a push.

    [[nodiscard]] bool is_current() const { return answered >= current_from; }
    [[nodiscard]] std::uint64_t before_cache() const {
      return cache.empty() ? head.end : cache.front().at.offset - 1;
    }
    /// True if a reader at this offset needs no fetch to go on.
    [[nodiscard]] bool continues(std::uint64_t offset) const {
      return offset == head.end || offset - before_cache() < cache.size();
    }
  };

  [[nodiscard]] static feed& feed_of(const reader& who) { return *static_cast<feed*>(who.feed_); }
  [[nodiscard]] feed* find(const std::string& room);
  static void move_to(list_of<reader>& list, reader& who);
  static void move_to(list_of<feed>& list, feed& which);
  wanted_entries& want(feed& of);
  void block(reader& who);
  void follow_new_log(feed& in, const log_head& next);
  void note_quiet_time(reader& who) const;
  void store(feed& in, const log_slice& news, std::uint64_t last);
  void keep_cache(feed& of, time_point until);
  void clear_cache(feed& of);
  void fetch_or_end(feed& which, wall_time wall);

  // These return false if the reader waits, or has had a reset.
  [[nodiscard]] bool is_decided(reader& who, const position& at);
  [[nodiscard]] bool resolve_time(reader& who);
  [[nodiscard]] bool resolve(reader& who);
  [[nodiscard]] bool check_cursor(reader& who);
  void reset(reader& who, std::uint64_t offset, reply_status why);
  void advance(reader& who, time_point now);

  driver& driver_;
  const log_limits limits_;
  list_of<reader> ready_;
  list_of<reader> paused_;
  list_of<feed> due_;  // They may need a fetch, or have no reader.
  list_of<feed> retrying_;
  list_of<feed, cached_entry> cached_;  // oldest first
  std::array<std::map<std::string, feed, std::less<>>, shard_count> feeds_;
  std::array<wall_time, shard_count> progress_{};
  std::vector<reader*> receivers_;
  std::size_t cache_bytes_ = 0;
  std::size_t steps_ = 0;
  time_point resume_at_ = time_point::max();
  time_point retry_at_ = time_point::max();
};

}  // namespace gossamer::room_history
