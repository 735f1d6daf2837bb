#include "gateway/program/chat/hall.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace chat {
namespace {

const person ada{"1", "Ada"};
const person grace{"2", "Grace"};

std::vector<std::string> names(const std::vector<summary>& list) {
  std::vector<std::string> all;
  for (const auto& one : list) all.push_back(one.room + ":" + std::to_string(one.online));
  return all;
}

TEST(ChatHall, GivesEachNameToOnePersonOnly) {
  hall all;
  EXPECT_TRUE(all.rename(ada, "", {}));
  EXPECT_FALSE(all.rename({"2", "ADA"}, "", {}));
  EXPECT_TRUE(all.rename({"1", "aDA"}, "Ada", {}));
  EXPECT_TRUE(all.rename({"1", "Countess"}, "aDA", {}));
  EXPECT_TRUE(all.rename({"2", "Ada"}, "", {}));
  all.forget_name({"2", "countess"});
  EXPECT_FALSE(all.rename({"3", "Countess"}, "", {})) << "it is not the name of the one who left";
  all.forget_name({"1", "countess"});
  EXPECT_TRUE(all.rename({"3", "Countess"}, "", {}));
}

TEST(ChatHall, RenamesPeopleInTheirRooms) {
  hall all;
  ASSERT_TRUE(all.join(ada, "tea"));
  ASSERT_TRUE(all.rename({"1", "Countess"}, "Ada", {"tea"}));
  EXPECT_EQ(all.about("tea").people.at(0).name, "Countess");
}

TEST(ChatHall, SortsPeopleByNameThenId) {
  hall all;
  for (const auto& who : {person{"9", "b"}, person{"3", "a"}, person{"1", "c"}, person{"2", "a"}}) {
    ASSERT_TRUE(all.join(who, "tea"));
  }
  std::string order;
  for (const auto& one : all.about("tea").people) order += one.name + one.id + " ";
  EXPECT_EQ(order, "a2 a3 b9 c1 ");
}

TEST(ChatHall, TellsWhenTheLastPersonLeaves) {
  hall all;
  ASSERT_TRUE(all.join(ada, "tea"));
  all.place({"a", grace, {"tea"}, 1});
  EXPECT_FALSE(all.leave(ada, "tea"));
  EXPECT_TRUE(all.leave(grace, "tea"));
}

TEST(ChatHall, AlwaysHasALobby) {
  hall all;
  EXPECT_EQ(names(all.rooms()), std::vector<std::string>{"lobby:0"});
  ASSERT_TRUE(all.join(ada, "lobby"));
  all.leave(ada, "lobby");
  EXPECT_EQ(names(all.rooms()), std::vector<std::string>{"lobby:0"});
}

TEST(ChatHall, ListsTheBusiestRoomsAndTheLobby) {
  hall all;
  for (int i = 0; i < 150; ++i) ASSERT_TRUE(all.join(ada, "room " + std::to_string(1000 + i)));
  ASSERT_TRUE(all.join(grace, "room 1149"));
  const auto list = names(all.rooms());
  ASSERT_EQ(list.size(), summaries_max);
  EXPECT_EQ(list.front(), "room 1149:2");
  EXPECT_EQ(list[1], "room 1000:1");
  EXPECT_EQ(list[98], "room 1097:1");
  EXPECT_EQ(list.back(), "lobby:0");
}

TEST(ChatHall, LimitsTheNumberOfRooms) {
  hall all;
  for (std::size_t i = 1; i < rooms_max; ++i) ASSERT_TRUE(all.join(ada, std::to_string(i)));
  EXPECT_FALSE(all.join(ada, "one more"));
  EXPECT_TRUE(all.join(grace, "7"));
  all.leave(ada, "8");
  EXPECT_TRUE(all.join(ada, "one more"));
}

TEST(ChatHall, AnnouncesOnceUntilTheNewsIsSent) {
  hall all;
  EXPECT_TRUE(all.announce());
  EXPECT_FALSE(all.announce());
  all.told();
  EXPECT_TRUE(all.announce());
}

TEST(ChatHall, KnowsThePeopleOfOtherNodes) {
  hall a;
  hall b;
  ASSERT_TRUE(a.join(ada, "tea"));
  const auto first = a.record({"a", ada, {}});
  const auto second = a.record({"a", ada, {"tea"}, 0, "1"});
  EXPECT_TRUE(b.place(second));
  EXPECT_FALSE(b.place(first)) << "it is late";
  EXPECT_THAT(names(b.rooms()), testing::ElementsAre("tea:1", "lobby:0"));
  EXPECT_FALSE(b.rename({"7", "ada"}, "", {}));

  ASSERT_TRUE(b.join(grace, "tea"));
  b.forget_node("1");
  EXPECT_EQ(b.about("tea").people.size(), 1U);
  EXPECT_TRUE(b.rename({"7", "ada"}, "", {}));
  b.forget_name({"7", "ada"});

  b.place(second);  // node a is back
  EXPECT_EQ(b.about("tea").people.size(), 2U);
  b.place(a.record({"a", {ada.id, ""}, {}}));
  b.place(second);
  EXPECT_EQ(b.about("tea").people.size(), 1U) << "who has gone does not come back";
}

TEST(ChatHall, LeavesConfirmedPeopleToPresence) {
  hall a;
  hall b;
  const auto told = a.record({"a", ada, {"tea"}, 0, "1"});
  b.place(told);
  b.confirm(ada.id);
  EXPECT_TRUE(b.forget_node("1").empty());
  EXPECT_EQ(b.lose(ada.id).value().rooms, told.rooms);
  EXPECT_TRUE(b.about("tea").people.empty());
  EXPECT_TRUE(b.place(told)) << "its node is back";
  b.place(a.record({"a", {ada.id, ""}, {}}));
  EXPECT_FALSE(b.lose(ada.id)) << "its node has told the clients";
  EXPECT_FALSE(a.place(told)) << "presence is late for a person of this node, too";
}

TEST(ChatHall, KeepsTheRoomWhenTheOnlyPersonElsewhereChanges) {
  hall all;
  all.place({"a", ada, {"tea"}, 1});
  all.place({"a", {ada.id, "Countess"}, {"lobby", "tea"}, 2});
  EXPECT_EQ(all.about("tea").people.at(0).name, "Countess");
}

TEST(ChatHall, ForgetsOnlyThePeopleOfTheStartThatHasEnded) {
  hall a;
  hall b;
  b.place(a.record({.node = "a", .who = ada, .rooms = {"tea"}, .node_id = "2"}));
  EXPECT_TRUE(b.forget_node("1").empty());
  EXPECT_EQ(b.forget_node("2").size(), 1U);
}

}  // namespace
}  // namespace chat
