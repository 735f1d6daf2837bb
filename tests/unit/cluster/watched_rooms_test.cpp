#include "runtime/cluster/watched_rooms.hpp"

#include <gtest/gtest.h>

#include <map>
#include <string>

namespace gossamer::cluster {
namespace {

using namespace std::chrono_literals;

class WatchedRooms : public testing::Test {
 protected:
  std::string changes() {
    std::string text;
    for (const auto& one : rooms.compare(now, [&](auto&, auto& room) { return sizes[room]; })) {
      text += one.nsp + one.room + (one.delta > 0 ? "+" : "") + std::to_string(one.delta) + ' ';
    }
    return text;
  }
  watched_rooms rooms;
  std::map<std::string, std::size_t> sizes{{"a", 3}, {"b", 0}};
  time_point now{1h};
};

TEST_F(WatchedRooms, TellsWhatHasChanged) {
  rooms.hear({"/", "a"}, now);
  rooms.hear({"/", "b"}, now);
  EXPECT_EQ(changes(), "/a+3 ");
  EXPECT_EQ(changes(), "");
  sizes = {{"a", 1}, {"b", 2}};
  EXPECT_EQ(changes(), "/a-2 /b+2 ");
}

TEST_F(WatchedRooms, StopsCountingWhatNobodyWatches) {
  rooms.hear({"/", "a"}, now);
  EXPECT_EQ(changes(), "/a+3 ");
  now += 29s;
  rooms.hear({"/", "a"}, now);
  now += 29s;
  EXPECT_EQ(changes(), "");
  now += 1s;
  EXPECT_EQ(changes(), "/a-3 ");
  EXPECT_TRUE(rooms.empty());
}

TEST_F(WatchedRooms, HaveALimit) {
  for (std::size_t i = 0; i <= watched_rooms::rooms_max; ++i) {
    rooms.hear({"/", std::to_string(i)}, now);
  }
  std::size_t asked = 0;
  (void)rooms.compare(now, [&](auto&, auto&) { return ++asked; });
  EXPECT_EQ(asked, watched_rooms::rooms_max);
}

}  // namespace
}  // namespace gossamer::cluster
