#include "runtime/recovery/cursor_table.hpp"

#include "tests/unit/cluster/service_fixture.hpp"

#include <gtest/gtest.h>

namespace gossamer::service_tests {
namespace {

/// The third node is down. The source has its events up to 5, and this node those up to 7.
class absent_origin : public ::testing::Test {
 public:
  absent_origin() { table.set_roster({here, true, {}, 0, {third}}, t0); }
  cursor_list arrive(const std::string& room, const std::vector<cursor_place>& carried = {}) {
    return table.open("/", {{}, {}, {room}}, carried,
                      {{{there, 3, true}, {third, 5, false}}, {{third, 7}}});
  }
  cluster::cursor_query query_at_return() {
    table.set_roster(roster_with({{third}}), t0);
    const auto queries = table.take().queries;
    EXPECT_EQ(queries.size(), 1U);
    return queries.at(0).second;
  }
  cursor_table table;
};
using CursorTable = absent_origin;

TEST_F(CursorTable, SkipsOnlyWhatEitherNodeHadFromThatOrigin) {
  const auto cursors = arrive("a");
  EXPECT_TRUE(skips(cursors, third, 7));
  EXPECT_FALSE(skips(cursors, third, 8));
  EXPECT_FALSE(skips(cursors, there, 1));
}

TEST_F(CursorTable, AsksOnceForAllSessionsAndAgainAfterALoss) {
  auto first = arrive("a");
  EXPECT_TRUE(table.take().queries.empty());
  const auto second = arrive("b");
  const auto query = query_at_return();
  EXPECT_EQ(std::pair(query.after, query.through), std::pair(5UL, 7UL));
  EXPECT_EQ(query.rooms.size(), 3U);  // with the room of their id
  EXPECT_TRUE(table.take().queries.empty());
  table.lost(third);
  EXPECT_EQ(table.take().queries.at(0).second, query);

  table.receive(third, {"/", query.number});

  EXPECT_TRUE(table.take().gaps.empty());
  retire_closed(first);
  EXPECT_TRUE(places_of(first).empty());
  EXPECT_TRUE(skips(first, third, 7)) << "The lane may not have had this event yet.";
}

TEST_F(CursorTable, EndsSessionsAtOnceForARemovalThatNeverComes) {
  const auto early = arrive("a");
  auto roster = roster_with({{third}});
  roster.peers.front().missed_removal = 5;
  table.set_roster(roster, t0);
  EXPECT_FALSE(table.take().lacks_removals) << "The source has applied this one.";

  roster.peers.front().missed_removal = 6;
  table.set_roster(roster, t0);
  EXPECT_TRUE(table.take().lacks_removals);
  EXPECT_EQ(early.at(0)->state, cursor_state::lacks_removals);
  EXPECT_EQ(arrive("b").at(0)->state, cursor_state::lacks_removals);
}

TEST_F(CursorTable, AsksFromTheFirstCutAfterASecondMove) {
  const auto cursors = arrive("a", {{third, 2, 2}});
  EXPECT_TRUE(skips(cursors, third, 5));
  const auto query = query_at_return();
  EXPECT_EQ(query.after, 2U);
  table.receive(third, {"/", query.number, true});
  EXPECT_EQ(table.take().gaps, std::set{third});
}

TEST_F(CursorTable, ReportsAnOriginThatEndsOnlyIfLaterEventsHaveCome) {
  for (const std::uint64_t serial : {7U, 8U}) {
    table.set_roster({here, true, {}, 0, {third}}, t0);
    const auto cursors = arrive("a");
    table.hear(third, serial);
    table.set_roster(roster_with({}), t0);
    EXPECT_EQ(table.take().gaps.size(), serial - 7);
  }
}

TEST_F(CursorTable, ReportsAnOriginThatHasEndedWhileTheSessionWasUnderWay) {
  table.hear(third, 8);
  table.set_roster(roster_with({}), t0);

  EXPECT_EQ(arrive("a").at(0)->state, cursor_state::lacks_events);
  EXPECT_EQ(table.take().gaps, std::set{third});
}

TEST_F(CursorTable, ReportsAnOriginWhoseHoldIsOverOnlyIfLaterEventsHaveCome) {
  cluster::roster roster{here, true, {}, 0, {third}};
  roster.given_up = {third};
  const auto cursors = arrive("a");
  table.set_roster(roster, t0);
  EXPECT_EQ(cursors.at(0)->state, cursor_state::open) << "The origin may return.";

  table.hear(third, 8);
  table.set_roster(roster, t0);

  EXPECT_EQ(cursors.at(0)->state, cursor_state::lacks_events);
  EXPECT_EQ(table.take().gaps, std::set{third});
}

TEST_F(CursorTable, ReportsAnOriginThatEndsWhileItHoldsMessagesForAnotherNode) {
  const auto cursors = arrive("a");
  auto roster = roster_with({});
  roster.ended_holding = {third};

  table.set_roster(roster, t0);

  EXPECT_EQ(table.take().gaps, std::set{third});
  EXPECT_EQ(cursors.at(0)->state, cursor_state::lacks_events);
}

TEST_F(CursorTable, EndsASessionThatComesAfterARemovalWhichItsSourceLacks) {
  table.hear_removal(third, 5, "/", {});
  EXPECT_EQ(arrive("a").at(0)->state, cursor_state::open);
  table.hear_removal(third, 6, "/", {});
  EXPECT_EQ(arrive("a").at(0)->state, cursor_state::lacks_removals);
}

TEST_F(CursorTable, KeepsASessionThatNoRemovalSelects) {
  table.hear_removal(third, 6, "/", {"user:eve"});
  table.hear_removal(third, 7, "/other", {});
  table.hear_removal(third, 8, "/", {"user:ada"});  // The session gets this one here.
  const auto kept = arrive("user:ada");
  EXPECT_EQ(kept.at(0)->state, cursor_state::open);
  EXPECT_EQ(arrive("user:eve").at(0)->state, cursor_state::lacks_removals);
  EXPECT_EQ(std::ranges::count(query_at_return().rooms, "user:eve"), 0);
}

TEST_F(CursorTable, EndsASessionThatAForgottenRemovalMaySelect) {
  for (std::size_t i = 0; i <= cluster::removal_index::keys_max; ++i)
    table.hear_removal(third, 6 + i, "/", {"b"});
  EXPECT_EQ(arrive("a").at(0)->state, cursor_state::lacks_removals);
}

TEST_F(CursorTable, EndsSessionsAtARemovalWithoutASerial) {
  const auto cursors = arrive("a");
  table.hear_uncounted(third);
  EXPECT_TRUE(table.take().lacks_removals);
  EXPECT_EQ(cursors.at(0)->state, cursor_state::lacks_removals);
}

}  // namespace
}  // namespace gossamer::service_tests
