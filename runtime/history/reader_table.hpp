// The readers of one lane. Each gets the entries after its start once and in order, or a reset.
//
//     add, restart ──> ready ──┬──> live: gets each push ── a hole, another branch ──> ready
//                              ├──> blocked: until the room's next fetch is answered
//                              └──> paused: until its client has taken what was sent
//
// A room has one fetch under way, for all its readers. The fetched entries stay for `cache_time`,
// so that the readers of a reconnect storm share them.
//
// Pure. The driver may call `add`, `restart` and `remove` from its own functions.
// Limits: about `cache_bytes_max` of entries, and `steps_max` entries sent in one `run`.
#pragma once

#include "runtime/history/history_codec.hpp"

#include <boost/intrusive/list.hpp>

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

/// Where a reader stands. It is all that must follow a session to another lane or node.
struct reader_state {
  /// The start that is not resolved yet: at most one of the three.
  std::optional<position> since{};
  std::optional<std::uint64_t> last{};
  std::optional<wall_time> from_time{};
  /// The reader has got the entries after the offset `began`, up to `cursor`.
  std::optional<position> cursor{};
  std::uint64_t began = 0;
  /// If not 0, the room had no entry after the cursor up to this time.
  wall_time quiet_until = 0;

  [[nodiscard]] bool has_start() const { return since || last || from_time; }
};

class reader_table {
  template <class Tag>
  using hook =
      boost::intrusive::list_base_hook<boost::intrusive::tag<Tag>,
                                       boost::intrusive::link_mode<boost::intrusive::auto_unlink>>;
  template <class T, class Tag = T>
  using list_of = boost::intrusive::list<T, boost::intrusive::base_hook<hook<Tag>>,
                                         boost::intrusive::constant_time_size<false>>;
  struct feed;

 public:
  static constexpr milliseconds cache_time{2000};
  static constexpr milliseconds pause_time{20};
  static constexpr milliseconds retry_time{2000};
  static constexpr std::size_t cache_bytes_max = std::size_t{16} << 20U;
  static constexpr std::size_t steps_max = 2000;

  /// The driver owns it. After `remove` it must live until the table's running function returns.
  class reader : public hook<reader> {
   public:
    reader_state state;
    bool lacks_entries =
        false;  // The latest entries that it has asked for would include lost ones.
    [[nodiscard]] bool is_removed() const { return feed_ == nullptr; }

   private:
    friend class reader_table;
    feed* feed_ = nullptr;
    std::uint64_t fetch_ = 0;  // the first one that began after the reader gave its position
  };
  struct cached_entry {
    entry value;
    position at;
    std::shared_ptr<const void> encoded{};  // for the driver
  };

  class driver {
   public:
    /// Makes this call for its lane, and gives the reply to `fetched`.
    virtual void fetch(request what) = 0;
    virtual void unwatch(const std::string& room) = 0;
    /// Sends the entry to each reader that is not removed, and sets its cursor as it does.
    virtual void send(const std::string& room, cached_entry& what, std::span<reader* const> to) = 0;
    /// False while a replay should wait for the reader's client.
    [[nodiscard]] virtual bool is_writable(const reader& who) = 0;
    /// The reader continues from its new cursor. With `ok`, it has asked for entries again.
    virtual void reset(const std::string& room, reader& who, reply_status why) = 0;
    /// The reader has all entries, or must wait because a fetch has failed.
    virtual void settled(const std::string& room, reader& who, reply_status how) = 0;

   protected:
    ~driver() = default;
  };

  reader_table(driver& owner, const log_limits& limits) : driver_(owner), limits_(limits) {}

  /// A reader with neither a start nor a cursor begins now.
  void add(reader& who, std::string_view room, wall_time now);
  /// Gives the reader the start in `from`, if that has one. `settled` follows.
  void restart(reader& who, const reader_state& from);
  /// Afterwards the reader's state has all that another lane needs to continue it.
  void remove(reader& who);

  void pushed(const push& what, time_point now);
  void fetched(const std::string& room, const reply& what, time_point now, wall_time wall);
  /// The lane may have missed pushes of this shard.
  void interrupted(shard_index shard);
  void progressed(const progress& what);
  /// Does a bounded part of what is due, and returns the time for the next call. Also call it soon
  /// after the other functions.
  [[nodiscard]] time_point run(time_point now, wall_time wall);

 private:
  struct wanted_entries {
    std::uint64_t after = request::none;
    std::uint64_t count = 0;
    wall_time from_time = request::none;
  };
  /// What the lane knows of one room.
  struct feed : hook<feed>, hook<cached_entry> {
    const std::string* room = nullptr;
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
