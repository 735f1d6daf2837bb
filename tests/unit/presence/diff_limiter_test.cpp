#include "runtime/presence/diff_limiter.hpp"

#include "runtime/base/random.hpp"

#include <gtest/gtest.h>

#include <algorithm>

namespace gossamer::room_presence {
namespace {

using user_set = std::set<std::string>;

/// A room, and a subscriber that has been there from the start.
struct limited_room {
  explicit limited_room(std::size_t size) : users_max(size), limiter(size) {}

  /// One publication, in which each of these users joins or leaves.
  void publish(const user_set& changing) {
    now += milliseconds(50);
    presence_change change;
    change.room = "room";
    for (const auto& user : changing) {
      if (users.erase(user) != 0) {
        change.left.push_back(user);
      } else {
        users.insert(user);
        change.joined.push_back({user, "{}"});
      }
    }
    change.count = users.size();
    const auto told = limiter.pass({&change, 1}, now);
    for (const presence_change& diff : told.diffs) {
      for (const auto& user : diff.left) listed.erase(user);
      for (const auto& one : diff.joined) EXPECT_TRUE(listed.insert(one.user).second);
      heard(diff.count, diff.joined.size() + diff.left.size());
    }
    if (told.rooms_to_list.empty()) return;
    const auto shown = static_cast<std::ptrdiff_t>(std::min(users_max, users.size()));
    listed = {users.begin(), std::next(users.begin(), shown)};
    heard(users.size(), listed.size());
  }
  void settle() {
    for (int i = 0; i < 200 && limiter.wake() != time_point::max(); ++i) publish({});
    EXPECT_EQ(limiter.wake(), time_point::max());
  }
  void heard(std::size_t its_count, std::size_t entry_count) {
    EXPECT_EQ(its_count, users.size());
    EXPECT_LE(entry_count, 2 * users_max);
    count = its_count;
    entries += entry_count;
    ++events;
  }

  std::size_t users_max;
  diff_limiter limiter;
  time_point now{std::chrono::hours(1)};
  user_set users;
  user_set listed;
  std::size_t count = 0;
  std::size_t entries = 0;
  std::size_t events = 0;
};

user_set users_from(int first, int count) {
  user_set made;
  for (int i = first; i < first + count; ++i) made.insert(std::to_string(i));
  return made;
}

TEST(DiffLimiter, PassesEachChangeOfASmallRoomAtOnce) {
  limited_room room(1000);
  for (int i = 0; i < 10; ++i) {
    room.publish(users_from(100 * i, 100));
    EXPECT_EQ(room.listed, room.users);
  }
  EXPECT_EQ(room.events, 10U);
}

TEST(DiffLimiter, TellsASubscriberNoMoreAboutTenTimesTheUsers) {
  limited_room room(1000);
  for (int i = 0; i < 100; ++i) room.publish(users_from(100 * i, 100));
  room.settle();
  EXPECT_EQ(room.count, 10'000U);
  EXPECT_EQ(room.entries, 1100U);
  EXPECT_LE(room.events, 20U);
}

TEST(DiffLimiter, SendsNoListsWhileARoomVariesAroundTheLimit) {
  for (const int size : {1000, 1100}) {
    limited_room room(1000);
    room.publish(users_from(0, size));
    room.entries = 0;
    for (int i = 0; i < 20; ++i) {
      room.publish({"visitor"});
      room.settle();
    }
    EXPECT_LE(room.entries, 20U);
  }
}

TEST(DiffLimiter, SendsAListInsteadOfAMassDeparture) {
  limited_room room(1000);
  room.publish(users_from(0, 10'000));
  room.publish(users_from(0, 5000));
  room.settle();
  EXPECT_EQ(room.count, 5000U);
  EXPECT_EQ(room.entries, 1000U);
  EXPECT_TRUE(std::ranges::includes(room.users, room.listed));
}

TEST(DiffLimiter, LeavesNobodyListedWhoHasLeftAndIsExactForSmallRooms) {
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    seeded_random random(seed);
    limited_room room(10);
    const std::uint64_t population = 15 + random.below(30);
    for (int step = 0; step < 100; ++step) {
      user_set changing;
      for (auto i = random.below(8); i > 0; --i)
        changing.insert(std::to_string(random.below(population)));
      room.publish(changing);
      if (random.below(10) != 0) continue;
      room.settle();
      ASSERT_EQ(room.count, room.users.size()) << seed;
      ASSERT_TRUE(std::ranges::includes(room.users, room.listed)) << seed;
      ASSERT_TRUE(room.users.size() > 10 || room.listed == room.users) << seed;
    }
  }
}

TEST(PresenceDiffLimiter, SendsUpdatesOnlyIfAskedAndOnlyForSmallRooms) {
  std::vector<presence_change> update{{"room", 200, {}, {{"ada", "1"}}, {}}};
  EXPECT_TRUE(diff_limiter(1000).pass(update, {}).diffs.empty());
  EXPECT_TRUE(diff_limiter(100, true).pass(update, {}).diffs.empty());
  EXPECT_EQ(json_of(update.at(0)).find("updated"), std::string::npos);
  EXPECT_EQ(
      detail::json_with_updates(diff_limiter(1000, true).pass(update, {}).diffs.at(0)),
      R"({"room":"room","count":200,"joined":[],"left":[],"updated":[{"user":"ada","info":1}]})");
  update[0].left = {"bob"};
  EXPECT_TRUE(diff_limiter(1000).pass(update, {}).diffs.at(0).updated.empty());
}

}  // namespace
}  // namespace gossamer::room_presence
