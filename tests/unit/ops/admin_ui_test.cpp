// The pure parts of the Admin UI. The client and browser suites test it as a whole.
#include "gateway/admin_ui/login.hpp"
#include "gateway/admin_ui/overview.hpp"
#include "gateway/admin_ui/redaction.hpp"

#include <boost/json/serialize.hpp>
#include <gmock/gmock.h>

namespace gossamer::admin_ui {
namespace {

using verdict = login::verdict;

TEST(AdminLogin, ThrottlesPasswordsButNotTheSessionOfAnAdmin) {
  login door("correct horse");
  const time_point now(seconds(1000));
  for (int i = 0; i < login::burst; ++i)
    EXPECT_EQ(door.check_password("root", "correct horse", "a", now), verdict::refused);
  EXPECT_EQ(door.check_password("admin", "correct horse", "a", now), verdict::throttled);
  EXPECT_EQ(door.check_session(door.make_session({}), "a", now, {}), verdict::admitted);
  EXPECT_EQ(door.check_password("admin", "correct horse", "a", now + login::interval),
            verdict::admitted);
}

TEST(AdminLogin, EndsASessionWithItsTimeOrPassword) {
  login door("correct horse");
  const std::string session = login("correct horse").make_session({});
  EXPECT_EQ(door.check_session(session, "a", {}, login::session_time - seconds(1)),
            verdict::admitted);
  EXPECT_EQ(door.check_session(session, "a", {}, login::session_time), verdict::refused);
  EXPECT_EQ(door.check_session("9" + session, "a", {}, {}), verdict::refused);
  EXPECT_EQ(login("another one").check_session(session, "a", {}, {}), verdict::refused);
}

TEST(AdminRedaction, ShowsOnlyTheTextsOfListedFields) {
  const redaction rules({"Say"}, false);
  EXPECT_EQ(serialize(rules.of_event("login",
                                     R"("x",{"name":"Ada","t":"x","Token":{"name":"x"},"n":1})")),
            R"(["login","[hidden]",{"name":"Ada","t":"[hidden]","Token":"[hidden]","n":1}])");
  EXPECT_EQ(serialize(rules.of_event("say", R"("hi","eyJa.b.c")")),
            R"(["say","hi",")" + alias_of("eyJa.b.c") + "\"]");
  EXPECT_EQ(rules.of({{"a", boost::json::array(10'000)}}).at("a").as_array().size(),
            redaction::values_max);
  EXPECT_EQ(serialize(rules.of_event("otp", "123456")), R"(["otp","[hidden]"])");
  EXPECT_THROW(redaction({"Cookie"}, false), std::invalid_argument);
}

TEST(AdminOverview, SharesTheCapAmongUnequalLists) {
  EXPECT_EQ(equal_share({10, 5000, 5000}, 1000), 495U);
  EXPECT_EQ(equal_share({0, 900}, 1000), 1000U);
  EXPECT_EQ(equal_share({5, 5}, 0), 0U);
}

TEST(AdminOverview, TellsANodeFromItsReplacement) {
  const node_id earlier{0, 1};
  const node_id later{0, 2};
  overview seen(10);
  (void)seen.begin_round({earlier, later});
  const auto id_of = [&](const node_id& from, std::uint64_t uptime_s) {
    node_report one;
    one.name = "node1";
    one.pid = from.low;
    one.uptime_s = uptime_s;
    return serialize(seen.on_report(from, one, 0).at(0).arguments.at(0).at("serverId"));
  };
  EXPECT_EQ(id_of(earlier, 60), R"("node1")");
  EXPECT_EQ(id_of(later, 1), R"("node1")");
  EXPECT_EQ(id_of(earlier, 61), R"("node1#1")");
  EXPECT_EQ(id_of(later, 2), R"("node1")");
}

TEST(AdminOverview, FollowsASessionThatMovesAndDropsASilentNode) {
  const node_id a{0, 1};
  const node_id b{0, 2};
  overview seen(10);
  const auto round = [&](const std::map<node_id, std::vector<listed_socket>>& reports) {
    (void)seen.begin_round({a, b});
    for (const auto& [id, sockets] : reports) {
      node_report one;
      one.sockets = sockets;
      (void)seen.on_report(id, one, 0);
    }
    std::string names;
    for (const ui_event& one : seen.changes(0)) names.append(one.name).append(" ");
    return names;
  };
  EXPECT_EQ(round({{a, {{"/", "s", {"x"}}}}}), "all_sockets ");
  EXPECT_EQ(round({{a, {}}, {b, {{"/", "s", {"y"}}}}}), "room_left room_joined ");
  for (int i = 0; i < overview::silent_rounds_max; ++i) EXPECT_EQ(round({}), "");
  EXPECT_EQ(round({}), "room_left socket_disconnected ");
}

}  // namespace
}  // namespace gossamer::admin_ui
