#include "runtime/presence/tracker.hpp"

#include "runtime/base/random.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <deque>
#include <fmt/format.h>

namespace gossamer::room_presence {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::IsEmpty;
using strings = std::vector<std::string>;

user_key in_room(std::string user) {
  return {"room", std::move(user)};
}

/// Trackers whose messages arrive in the next millisecond, unless `loses` says so.
struct nodes {
  explicit nodes(std::size_t count, duration linger = 1s) : heard(count) {
    for (std::size_t i = 0; i < count; ++i) all.emplace_back(linger);
  }
  static node_id id_of(std::size_t index) { return {1, index}; }

  void know(std::size_t who, const std::vector<std::size_t>& others) {
    cluster::roster members{id_of(who), true};
    for (const auto one : others) {
      if (one != who) members.peers.push_back({id_of(one), cluster::service_state::present});
    }
    all[who].set_roster(members, now);
  }
  void meet(const std::vector<std::size_t>& these) {
    for (const auto one : these) know(one, these);
  }
  void run(duration time) {
    for (const auto end = now + time; now < end; now += 1ms) {
      for (const auto& [from, to, sent] : std::exchange(flying, {})) {
        all[to].receive(id_of(from), decode_presence_message(sent.view()).value(), now);
      }
      for (std::size_t i = 0; i < all.size(); ++i) tick(i);
    }
  }
  void tick(std::size_t who) {
    const auto orders = all[who].tick(now);
    EXPECT_GT(all[who].wake(), now);
    for (const auto& [to, message] : orders.messages) {
      const bytes sent = encode(message);
      sizes.push_back(sent.size());
      if (!loses()) flying.emplace_back(who, to.low, sent);
    }
    for (const auto& change : orders.published.value_or(std::vector<presence_change>())) {
      for (const auto& one : change.joined) heard[who].push_back("+" + one.user);
      for (const auto& one : change.updated) heard[who].push_back("=" + one.user);
      for (const auto& one : change.left) heard[who].push_back("-" + one);
    }
  }
  [[nodiscard]] presence_list list(std::size_t who) const {
    return all[who].users().list("room", 1'000'000);
  }

  time_point now = time_point{} + 1h;
  std::deque<tracker> all;
  std::vector<strings> heard;
  std::vector<std::tuple<std::size_t, std::size_t, bytes>> flying;
  std::vector<std::size_t> sizes;
  std::function<bool()> loses = [] { return false; };
};

TEST(PresenceTracker, AUserJoinsWithItsFirstSocketAndLeavesALingerAfterItsLast) {
  nodes net(2);
  net.meet({0, 1});
  net.all[0].add_socket(in_room("ada"), bytes("1"));
  net.run(100ms);
  net.all[1].add_socket(in_room("ada"), bytes("2"));
  net.all[1].add_socket(in_room("ada"), bytes("3"));
  net.all[0].remove_socket(in_room("ada"), net.now);
  net.all[1].remove_socket(in_room("ada"), net.now);
  net.run(5s);
  EXPECT_EQ(json_of(net.list(0)), R"({"room":"room","count":1,"users":[{"user":"ada","info":1}]})");
  net.all[1].remove_socket(in_room("ada"), net.now);
  net.run(999ms);
  EXPECT_THAT(net.heard, testing::Each(ElementsAre("+ada")));
  net.run(10ms);
  EXPECT_THAT(net.heard, testing::Each(ElementsAre("+ada", "-ada")));
  EXPECT_EQ(net.all[0].users().size(), 0U);
}

TEST(PresenceTracker, ANewNodeListsWhoLingersAndPublishesOnlyWithAllUsers) {
  nodes net(3);
  net.meet({0, 1});
  net.all[0].add_socket(in_room("ada"), bytes("1"));
  net.all[1].add_socket(in_room("bob"), bytes("1"));
  net.run(100ms);
  net.know(0, {});
  net.run(500ms);
  net.all[2].add_socket(in_room("eve"), bytes("1"));
  net.know(2, {0});
  net.run(100ms);
  EXPECT_THAT(net.heard[2], IsEmpty());
  net.know(0, {2});
  net.run(10ms);
  EXPECT_THAT(net.heard[2], ElementsAre("+ada", "+bob", "+eve"));
  net.run(400ms);
  EXPECT_EQ(net.heard[2].back(), "-bob");
}

TEST(PresenceTracker, ANewNodeListsTheUsersOfOneThatLeftBeforeItNamedThem) {
  nodes net(3);
  net.meet({0, 1});
  net.all[1].add_socket(in_room("bob"), bytes("1"));
  net.know(0, {1, 2});
  net.know(2, {0, 1});
  net.run(100ms);
  net.know(2, {0});
  net.run(10ms);
  EXPECT_THAT(net.heard[2], ElementsAre("+bob"));
}

TEST(PresenceTracker, AChangedInfoOutlivesTheSocketThatChangedIt) {
  nodes net(2, 0s);
  net.meet({0, 1});
  for (auto& one : net.all) one.add_socket(in_room("ada"), bytes("9"));
  net.run(100ms);
  net.all[0].set_info(in_room("ada"), bytes("1"));
  net.run(100ms);
  net.all[0].remove_socket(in_room("ada"), net.now);
  net.run(100ms);
  EXPECT_THAT(net.heard, testing::Each(ElementsAre("+ada", "=ada")));
  EXPECT_EQ(net.list(0).users.at(0).info_json, "1");
}

TEST(PresenceTracker, ListsTheFirstUsersAndCountsAll) {
  nodes net(2);
  for (int i = 0; i < 5000; ++i) {
    net.all[0].add_socket(in_room(fmt::format("{:04}", 4999 - i)), bytes(std::string(100, '1')));
  }
  net.all[0].add_socket({"room 2", "0"}, bytes("1"));
  net.meet({0, 1});
  net.run(200ms);
  const presence_list list = net.all[1].users().list("room", 2);
  EXPECT_EQ(list.count, 5000U);
  EXPECT_THAT(list.users, ElementsAre(testing::Field(&present_user::user, "0000"),
                                      testing::Field(&present_user::user, "0001")));
  EXPECT_THAT(net.sizes, testing::Each(testing::Lt(tracker::update_bytes_max + 200)));
}

TEST(PresenceTracker, SendsASilentNodeOnlyProbes) {
  nodes net(2, 0s);
  net.meet({0, 1});
  net.run(100ms);
  net.loses = [] { return true; };
  net.sizes.clear();
  for (int i = 0; i < 3000; ++i) {
    net.all[0].add_socket(in_room(std::to_string(i)), bytes("1"));
    if (i != 0) net.all[0].remove_socket(in_room(std::to_string(i - 1)), net.now);
    net.run(1ms);
  }
  EXPECT_LE(net.sizes.size(), 7U);
  net.loses = [] { return false; };
  net.run(1s);
  EXPECT_THAT(net.list(1).users, ElementsAre(present_user{"2999", "1"}));
}

// Also losses that nobody reports, and members that only one side drops.
TEST(PresenceTracker, ConvergesAfterAnyLoss) {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    seeded_random random(seed);
    nodes net(3, 20ms);
    net.meet({0, 1, 2});
    net.loses = [&] { return random.below(4) == 0; };
    std::vector<std::pair<std::size_t, std::string>> sockets;
    for (int step = 0; step < 150; ++step) {
      const std::size_t who = random.below(3);
      const auto choice = random.below(10);
      if (choice == 0) net.know(who, {random.below(3)});
      if (choice == 1) net.know(who, {0, 1, 2});
      if (choice == 2) net.all[who].lost(nodes::id_of(random.below(3)));
      if (choice >= 6) {
        sockets.emplace_back(who, std::to_string(random.below(40)));
        net.all[who].add_socket(in_room(sockets.back().second),
                                bytes(std::string(9'000, '1') + std::to_string(step)));
      } else if (choice >= 3 && !sockets.empty()) {
        std::swap(sockets.back(), sockets[random.below(sockets.size())]);
        net.all[sockets.back().first].remove_socket(in_room(sockets.back().second), net.now);
        sockets.pop_back();
      }
      net.run(milliseconds(random.below(20)));
    }
    net.loses = [] { return false; };
    net.meet({0, 1, 2});
    net.run(1500ms);
    std::set<std::string> expected;
    for (const auto& one : sockets) expected.insert(one.second);
    std::set<std::string> listed;
    for (const auto& one : net.list(0).users) listed.insert(one.user);
    ASSERT_EQ(listed, expected) << seed;
    ASSERT_TRUE(net.list(1).users == net.list(0).users && net.list(2).users == net.list(0).users)
        << seed;
  }
}

TEST(PresenceCodec, KeepsItsBytes) {
  const presence_message news =
      update{7, true, false, {{{"r", "u"}, user_state::lingering, {3, bytes("{}")}, 5}}};
  const std::string_view stored("\0\7\1\0\1\1r\1u\2\3\2{}\5", 15);
  EXPECT_EQ(encode(news).view(), stored);
  EXPECT_EQ(decode_presence_message(stored), news);
  EXPECT_EQ(encode(receipt{7, true, true}).view(), "\1\7\1\1");
  EXPECT_EQ(decode_presence_message(stored.substr(0, 14)), std::nullopt);
}

TEST(UserTable, NamesAUserThatHasJustMovedToAnotherNodeAsLingering) {
  const time_point t0{1h};
  user_table users(1s);
  (void)users.add_socket(in_room("ada"), bytes("1"));
  const auto info = users.own_entry(in_room("ada"), false, t0).info;
  (void)users.remove_socket(in_room("ada"), t0);
  (void)users.report(source{7}, 1, in_room("ada"), info);

  EXPECT_EQ(users.own_entry(in_room("ada"), false, t0 + 999ms).state, user_state::lingering);
  EXPECT_EQ(users.own_entry(in_room("ada"), false, t0 + 1s).state, user_state::absent);
}

}  // namespace
}  // namespace gossamer::room_presence
