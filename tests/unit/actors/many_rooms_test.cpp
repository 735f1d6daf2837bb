// Sockets with many rooms, and commands that name many.
#include "gossamer/handler.hpp"
#include "tests/unit/actors/fake_clients.hpp"
#include "tests/unit/growth.hpp"

#include <gtest/gtest.h>

namespace gossamer {
namespace {

std::vector<std::string> numbered_rooms(std::size_t count) {
  std::vector<std::string> names(count);
  for (std::size_t i = 0; i < count; ++i) names[i] = std::to_string(i);
  return names;
}

TEST(ManyRooms, AreLeftInTheOrderOfALongList) {
  for (const std::size_t joined_count : {3U, 100U}) {
    std::vector<std::string> left;
    test::world node(1);
    nsp all = node.of("/");
    all.on_connection([&](const socket& client) { client.join(numbered_rooms(joined_count)); });
    all.on_leave_room([&](std::string_view room, const socket&) { left.emplace_back(room); });
    node.start();
    node.open(0).joins();
    std::vector<std::string> names{"2", "0", "2"};
    for (const auto& name : numbered_rooms(40)) names.push_back("other " + name);
    EXPECT_FALSE(all.sockets_leave(names));
    node.settle();
    EXPECT_EQ(left, (std::vector<std::string>{"2", "0"}));
    EXPECT_EQ(all.room_size("1"), 1U);
  }
}

TEST(ManyRooms, OfOneSocketDoNotSlowTheSearchForOne) {
  test::world node(1);
  double growth = 0;
  node.of("/").on_connection([&growth](const socket& client) {
    growth = test::growth_of(500, [&client](std::size_t count) {
      const auto names = numbered_rooms(count);
      client.join(names);
      for (const auto& name : names) {
        EXPECT_EQ(detail::room_list({name, "other"}).joined_by(client.ref()), std::vector{name});
        client.leave(name);
        EXPECT_FALSE(detail::is_in_room(client.ref(), name));
      }
    });
  });
  node.start();
  node.open(0).joins();
  EXPECT_GT(growth, 1);
  EXPECT_LT(growth, test::linear_growth_max);
}

TEST(ManyRooms, OfOneLeaveCostNothingForEachSocketThatLacksThem) {
  const auto work = [](std::size_t count) {
    test::world node(1);
    nsp all = node.of("/");
    all.on_connection([](const socket& client) { client.join("0"); });
    node.start();
    for (std::size_t i = 0; i < count; ++i) node.open(0).joins();
    EXPECT_FALSE(all.sockets_leave(numbered_rooms(50 * count)));
    node.settle();
    EXPECT_EQ(all.room_size("0"), 0U);
  };
  EXPECT_LT(test::growth_of(50, work), test::linear_growth_max);
}

}  // namespace
}  // namespace gossamer
