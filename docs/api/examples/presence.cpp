// The examples of docs/presence.md.
#include "tests/unit/api/site.hpp"

#include <future>
#include <gossamer/presence.hpp>

namespace gossamer::api {
namespace {

using ApiPresence = site;

TEST_F(ApiPresence, Lists) {
  // example: presence_options::linger, presence_options::snapshot_users_max
  // example: presence_options::sends_updates
  const gossamer::presence online(
      io, "online", {.linger = 10ms, .snapshot_users_max = 100, .sends_updates = true});
  // end
  // example: presence::track, presence::subscribe, presence::leave
  io.on("enter", [online](gossamer::socket client, std::string user) {
    online.track(client, "lobby", user, boost::json::object{{"mood", "fine"}});
    online.subscribe(client, "lobby");
  });
  io.on("exit", [online](gossamer::socket client) { online.leave(client, "lobby"); });
  // end
  client ada(io);
  client bob(io);
  ada.emit(R"(["enter","ada"])");
  EXPECT_EQ(
      ada.hears(),
      R"(["gossamer:presence",{"room":"lobby","count":1,"users":[{"user":"ada","info":{"mood":"fine"}}]}])");
  bob.emit(R"(["enter","bob"])");
  EXPECT_THAT(bob.hears(), HasSubstr(R"("count":2,"users":[{"user":"ada")"));
  EXPECT_THAT(ada.hears(), HasSubstr(R"("count":2,"joined":[{"user":"bob")"));
  // example: presence::list
  const gossamer::presence_list first_page = online.list("lobby", 1);
  // end
  EXPECT_EQ(first_page.count, 2U);
  EXPECT_THAT(first_page.users, ElementsAre(present_user{"ada", R"({"mood":"fine"})"}));
  bob.emit(R"(["exit"])");
  EXPECT_EQ(ada.hears(),
            R"(["gossamer:presence_diff",{"room":"lobby","count":1,"joined":[],"left":["bob"]}])");
  ada.leaves();
  EXPECT_TRUE(eventually([&] { return online.list("lobby").count == 0; }));
  EXPECT_THROW(presence(io, "online"), std::invalid_argument);
  EXPECT_THROW(presence(io, "other", {.linger = -1s}), std::invalid_argument);
  stop();
  EXPECT_EQ(online.list("lobby").count, 0U);
}

TEST_F(ApiPresence, Changes) {
  const presence online(io, "online");
  std::promise<std::string> mood;
  // example: presence::update, presence::on_change
  io.on("mood", [online](gossamer::socket client, std::string new_mood) {
    online.update(client, "lobby", new_mood);
  });
  online.on_change([&](const gossamer::presence_change& change) {
    for (const auto& entry : change.updated) mood.set_value(entry.user + " is " + entry.info_json);
  });
  // end
  io.use([online](const socket& client, const next& proceed) {
    EXPECT_EQ(online.track(client, "lobby", "early"), errc::disconnected);
    proceed();
  });
  io.on_connection([online](const socket& client) {
    EXPECT_EQ(online.update(client, "lobby", 1), errc::bad_arguments);
    EXPECT_EQ(online.track(client, "lobby", ""), errc::bad_arguments);
    EXPECT_EQ(online.track(client, "lobby", "ada", std::string(70'000, 'x')),
              errc::message_too_large);
    online.track(client, "lobby", "ada");
    online.subscribe(client, "lobby");
  });
  client ada(io);
  (void)ada.hears();
  ada.emit(R"(["mood","glad"])");
  EXPECT_EQ(mood.get_future().get(), R"(ada is "glad")");
  stop();
}

}  // namespace
}  // namespace gossamer::api
