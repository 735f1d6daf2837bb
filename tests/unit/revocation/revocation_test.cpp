#include "runtime/base/random.hpp"
#include "runtime/revocation/replica.hpp"

#include <gtest/gtest.h>

#include <functional>

namespace gossamer::revocation {
namespace {

using namespace std::literals;

constexpr wall_time second = 1'000'000;
constexpr wall_time far = 1'000'000 * second;

TEST(RevocationTable, CoversTokensThatAreNotAfterTheCall) {
  entry_table table(9);
  ASSERT_TRUE(table.set("ada", 20 * second, 10 * second));
  EXPECT_TRUE(table.covers("ada", 10, 19 * second));
  EXPECT_TRUE(table.covers("ada", std::nullopt, 19 * second));
  EXPECT_FALSE(table.covers("ada", 10.001, 19 * second));
  EXPECT_FALSE(table.covers("ada", 10, 20 * second));
  EXPECT_FALSE(table.covers("bob", 10, 19 * second));
}

TEST(RevocationTable, LetsALaterCallWinDespiteASlowClock) {
  entry_table table(9);
  const entry early{"ada", 10 * second, far};
  EXPECT_TRUE(table.merge(early, second));
  ASSERT_TRUE(table.set("ada", 0, second));
  EXPECT_FALSE(table.merge(early, second));
  EXPECT_FALSE(table.covers("ada", 0, second));
  table.expire(11 * second + entry_table::ended_time_max);
  EXPECT_EQ(table.digests(), entry_table::digest_list{});
}

TEST(RevocationTable, RefusesAtItsBoundAndDropsNoRevokedUser) {
  entry_table table(2);
  ASSERT_TRUE(table.set("a", far, 1) && table.set("b", second, 1));
  EXPECT_FALSE(table.set("c", far, 2));
  EXPECT_TRUE(table.set("a", 2 * far, 2));
  for (int i = 0; i < 10; ++i) EXPECT_TRUE(table.set(std::to_string(i), 0, 3));
  EXPECT_EQ(table.size(), 4U);
  EXPECT_TRUE(table.covers("a", 0, 4) && table.covers("b", 0, 4));
  EXPECT_TRUE(table.set("c", far, second));
  table.audit();
}

TEST(RevocationCodec, KeepsItsBytes) {
  EXPECT_EQ(encode(push{1, {{"u", 2, 3}}}).view(), "\0\1\1\1u\2\3"sv);
  EXPECT_EQ(encode(push_ack{4}).view(), "\1\4"sv);
  EXPECT_EQ(encode(pull{5, 6, {7}}).view(), "\2\5\6\1\7"sv);
  EXPECT_EQ(encode(pull_answer{5, 2, true}).view(), "\3\5\2\1\0"sv);
}

TEST(RevocationCodec, ReadsTheFirstFormatOfTheFileOnlyWhole) {
  const std::string_view file = "gossamer revocations 1\n\2\1a\2\3\1b\4\0"sv;
  const std::vector<entry> entries{{"a", 2, 3}, {"b", 4, 0}};
  EXPECT_EQ(decode_file(file), entries);
  EXPECT_EQ(encode_file(entries), file);
  for (std::size_t size = 0; size < file.size(); ++size)
    EXPECT_FALSE(decode_file(file.substr(0, size))) << size;
}

/// Nodes that are all members. A message takes one step of 50 ms.
struct network {
  explicit network(std::uint64_t count) {
    while (nodes.size() < count) start(nodes.size());
    run(1s);
  }
  ~network() {
    for (const auto& [index, node] : nodes) node.table().audit();
  }
  static node_id id_of(std::uint64_t index) { return {index, index * 77}; }
  void start(std::uint64_t index) {
    nodes.try_emplace(index, 10'000);
    tell_members();
  }
  void tell_members() {
    for (auto& [index, node] : nodes) {
      cluster::roster members{id_of(index), true, {}, merges};
      members.pauses = pauses[index];
      for (const auto& other : nodes) {
        if (other.first != index)
          members.peers.push_back({id_of(other.first), other.first < leaving_count
                                                           ? cluster::service_state::leaving
                                                           : cluster::service_state::present});
      }
      node.set_roster(members, now);
    }
  }
  void end_pause(std::initializer_list<std::uint64_t> indexes) {
    for (const auto index : indexes) ++pauses[index];
    ++merges;
    tell_members();
  }
  void revoke(std::uint64_t at, const std::string& user, wall_time until = far) {
    ASSERT_TRUE(nodes.at(at).revoke(user, until, now, ++date));
  }
  void step() {
    std::vector<std::pair<std::uint64_t, replica::effects>> all;
    all.reserve(nodes.size());
    for (auto& [index, node] : nodes) {
      all.emplace_back(index, node.tick(now, date));
      ASSERT_GT(node.wake(), now);
    }
    now += 50ms;
    for (const auto& [from, orders] : all) {
      ended.insert(ended.end(), orders.ended_calls.begin(), orders.ended_calls.end());
      for (const auto& [to, what] : orders.messages) {
        ++message_count;
        if (const auto* const got = std::get_if<pull_answer>(&what))
          pulled_count += got->entries.size();
        if (!drops(from, to.high)) nodes.at(to.high).receive(id_of(from), what, now, date);
      }
    }
  }
  void run(duration time) {
    for (const time_point end = now + time; now < end && !::testing::Test::HasFatalFailure();)
      step();
  }
  void isolate(std::uint64_t index) {
    drops = [index](auto from, auto to) { return from == index || to == index; };
  }
  void heal() {
    drops = [](auto, auto) { return false; };
  }
  [[nodiscard]] bool covers(std::uint64_t at, const std::string& user) const {
    return nodes.at(at).table().covers(user, 0, date);
  }

  std::map<std::uint64_t, replica> nodes;
  std::function<bool(std::uint64_t, std::uint64_t)> drops = [](auto, auto) { return false; };
  std::vector<std::vector<node_id>> ended;
  time_point now{};
  wall_time date = second;
  std::uint64_t leaving_count = 0;  // of the first nodes
  std::uint64_t merges = 0;
  std::map<std::uint64_t, std::uint64_t> pauses;  // by node
  std::size_t message_count = 0;
  std::size_t pulled_count = 0;
};

TEST(RevocationReplica, NamesASilentPeerWhichLearnsOfTheCallAfterItsNodeHasCrashed) {
  network all(3);
  all.isolate(2);
  all.revoke(0, "ada");
  all.run(4s);
  EXPECT_TRUE(all.covers(1, "ada") && all.ended.empty());
  all.run(2s);
  EXPECT_EQ(all.ended.at(0), std::vector{network::id_of(2)});
  all.nodes.erase(0);
  ++all.merges;
  all.tell_members();
  all.heal();
  EXPECT_FALSE(all.nodes.at(2).is_current());
  all.run(150ms);
  EXPECT_TRUE(all.nodes.at(2).is_current() && all.covers(2, "ada"));
}

TEST(RevocationReplica, IsCurrentOnlyWithTheWholeListAndFetchesItAboutOnce) {
  network all(4);
  for (int i = 0; i < 8000; ++i) all.revoke(0, std::to_string(i));
  all.run(2s);
  all.pulled_count = 0;
  all.start(4);
  for (int i = 0; i < 100 && !all.nodes.at(4).is_current(); ++i) all.step();
  EXPECT_TRUE(all.nodes.at(4).is_current());
  EXPECT_EQ(all.nodes.at(4).table().active_count(), 8000U);
  EXPECT_LT(all.pulled_count, 2 * 8000U);
}

TEST(RevocationReplica, LosesNothingWhenAllOldNodesLeaveAtOnce) {
  network all(2);
  for (int i = 0; i < 8000; ++i) all.revoke(0, std::to_string(i));
  all.run(2s);
  all.drops = [](auto from, auto to) { return from < 2 && to == 3; };
  all.leaving_count = 2;
  all.start(2);
  all.start(3);
  for (int i = 0; i < 100; ++i) {
    all.step();
    std::erase_if(all.nodes,
                  [](const auto& one) { return one.first < 2 && one.second.may_leave(); });
    all.tell_members();
    for (const auto& [index, node] : all.nodes)
      ASSERT_TRUE(!node.is_current() || node.table().size() == 8000) << index;
  }
  EXPECT_EQ(all.nodes.size(), 2U);
  EXPECT_TRUE(all.nodes.at(3).is_current());
}

TEST(RevocationReplica, WaitsForASilentPeerOnlyIfNoOtherHasTheList) {
  network all(1);
  all.revoke(0, "ada");
  all.leaving_count = 1;
  all.isolate(0);
  all.start(1);
  all.start(2);
  all.run(20s);
  EXPECT_FALSE(all.nodes.at(1).is_current());
  EXPECT_FALSE(all.nodes.at(0).may_leave());
  all.isolate(2);
  all.start(3);
  all.run(1100ms);
  EXPECT_TRUE(all.nodes.at(3).is_current() && all.covers(3, "ada"));
  EXPECT_TRUE(all.nodes.at(0).may_leave());
}

TEST(RevocationReplica, DoesNotTrustOldListsWhileItsLinksOpenAgainAfterAPause) {
  network all(3);
  all.isolate(0);
  all.revoke(0, "ada");
  all.run(6s);
  all.end_pause({1, 2});
  all.run(2500ms);
  EXPECT_TRUE(all.nodes.at(0).is_current()) << "silent peers delay a healthy node only briefly";
  EXPECT_FALSE(all.nodes.at(1).is_current() || all.nodes.at(2).is_current());
  all.heal();
  all.run(1s);
  EXPECT_TRUE(all.nodes.at(2).is_current() && all.covers(2, "ada"));
}

TEST(RevocationReplica, GoesOnWithItsOldListIfAPeerStaysSilentAfterAPause) {
  network all(2);
  all.isolate(0);
  all.end_pause({1});
  all.run(replica::silence_after_pause_max + 100ms);
  EXPECT_TRUE(all.nodes.at(1).is_current());
  ++all.merges;
  all.tell_members();
  all.run(replica::silence_max + 100ms);
  EXPECT_TRUE(all.nodes.at(1).is_current());
}

TEST(RevocationReplica, SendsAsManyIdleMessagesInALargeClusterAsInASmallOne) {
  for (const std::uint64_t count : {3U, 30U}) {
    network all(count);
    all.message_count = 0;
    all.run(5s);
    EXPECT_EQ(all.message_count / count, 10U);
  }
}

TEST(RevocationReplica, ConvergesOnTheLastCallsDespiteLostMessages) {
  for (std::uint64_t seed = 0; seed < 10; ++seed) {
    seeded_random random(seed);
    network all(4);
    all.drops = [&](auto from, auto to) { return from + to == 1 || random.below(3) == 0; };
    std::map<std::string, bool> last;
    for (int call = 0; call < 200; ++call) {
      const std::string user = std::to_string(random.below(20));
      last[user] = random.below(2) == 0;
      all.revoke(random.below(4), user, last[user] ? far : 0);
      all.step();
    }
    all.drops = [](auto from, auto to) { return from + to == 1; };
    all.run(20s);
    EXPECT_EQ(all.ended.size(), 200U);
    for (const auto& [user, is_revoked] : last) {
      for (std::uint64_t at = 0; at < 4; ++at) ASSERT_EQ(all.covers(at, user), is_revoked) << seed;
    }
  }
}

TEST(RevocationTokenLife, LengthensOnlyTheEntriesWithoutAnEndEvenAfterTheyHaveEnded) {
  replica node(9);
  ASSERT_TRUE(node.revoke("default", std::nullopt, {}, second));
  ASSERT_TRUE(node.revoke("a day", second + day, {}, second));
  ASSERT_TRUE(node.revoke("lifted", std::nullopt, {}, second) && node.revoke("lifted", 0, {}, 2));
  EXPECT_TRUE(node.table().covers("default", 1, day));
  (void)node.tick({}, 3 * day);
  EXPECT_FALSE(node.table().covers("default", 1, 3 * day));
  EXPECT_TRUE(node.table().can_lift("default", 3 * day));
  EXPECT_TRUE(node.note_token_life(29 * day + 1, 3 * day));
  EXPECT_FALSE(node.note_token_life(30 * day, 3 * day));
  EXPECT_TRUE(node.table().covers("default", 1, 30 * day));
  EXPECT_FALSE(node.table().covers("default", 1, 30 * day + second));
  for (const char* user : {"a day", "lifted"}) {
    EXPECT_FALSE(node.table().covers(user, 1, 3 * day)) << user;
    EXPECT_FALSE(node.table().can_lift(user, 3 * day)) << user;
  }
  node.table().audit();
}

TEST(RevocationTokenLife, NeverShortensAnEarlierRevocation) {
  entry_table table(9);
  ASSERT_TRUE(table.set("ada", 100 * day, second) && table.set("ada", std::nullopt, 5 * second));
  EXPECT_TRUE(table.covers("ada", 4, 100 * day));
}

TEST(RevocationTokenLife, StillAppliesToAnEntryThatWasExtendedToAnEarlyToken) {
  replica node(9);
  node.note_early_token("ada", 30 * second, 5 * second);
  ASSERT_TRUE(node.revoke("ada", std::nullopt, {}, 10 * second));
  node.note_token_life(5 * day, 11 * second);
  EXPECT_TRUE(node.table().covers("ada", 30, 5 * day + 29 * second));
}

TEST(RevocationTokenLife, TakesNoPlaceInTheListAndIsNeverForgotten) {
  entry_table table(1);
  EXPECT_TRUE(table.merge(token_life_entry(~wall_time{0}), second));
  EXPECT_FALSE(table.merge(token_life_entry(3 * day), second));
  ASSERT_TRUE(table.set("a", far, second));
  for (const char* user : {"b", "c", "d"}) table.merge({user, second, far}, second);
  table.expire(1000 * day);
  EXPECT_EQ(table.size(), 0U);
  EXPECT_EQ(table.token_life(), entry_table::token_life_max);
  table.audit();
}

TEST(RevocationTokenLife, KeepsItsStoredForm) {
  EXPECT_EQ(token_life_entry(2 * day),
            (entry{"\xff token life", (wall_time{1} << 62U) + 172'800 * second, 0}));
}

TEST(RevocationTokenLife, ReachesTheRevocationsOfTheOtherSideOfAPartitionAndOfANewNode) {
  network all(3);
  all.isolate(0);
  all.nodes.at(0).note_token_life(30 * day, all.date);
  ASSERT_TRUE(all.nodes.at(1).revoke("ada", std::nullopt, all.now, all.date));
  all.run(10s);
  all.heal();
  all.start(3);
  all.run(20s);
  for (const auto& [index, node] : all.nodes) {
    EXPECT_TRUE(node.table().covers("ada", 0, all.date + 29 * day)) << index;
    EXPECT_EQ(node.table().digests(), all.nodes.at(0).table().digests()) << index;
  }
}

TEST(RevocationOfEarlyTokens, CoversThoseThatWereAcceptedBeforeTheCallEvenIfItArrivesLate) {
  replica node(9, room_list);
  node.note_early_token("ada", 30 * second, 5 * second);
  node.note_early_token("bob", 30 * second, 15 * second);
  node.merge({{room_key("ada", "r"), 10 * second, far}, {room_key("bob", "r"), 10 * second, far}},
             99 * second);
  EXPECT_TRUE(node.table().covers(room_key("ada", "r"), 30, 99 * second));
  EXPECT_FALSE(node.table().covers(room_key("ada", "r"), 31, 99 * second));
  EXPECT_FALSE(node.table().covers(room_key("bob", "r"), 30, 99 * second));
  EXPECT_FALSE(node.table().covers(room_key("ad", "ar"), 1, 99 * second));
}

}  // namespace
}  // namespace gossamer::revocation
