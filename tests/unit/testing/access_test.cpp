// With default options, a C++ program lets in neither a removed user nor a page of another site.
#include "gateway/tokens/hmac_key.hpp"
#include "gossamer/testing.hpp"
#include "gossamer/tokens.hpp"
#include "runtime/base/base64.hpp"
#include "runtime/base/time.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <fmt/format.h>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace gossamer {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

std::string base64_url(std::string_view raw) {
  std::string text;
  append_base64(text, raw, base64_alphabet::url);
  return text.substr(0, text.find('='));
}

class RecoveredAccess : public ::testing::Test {  // NOLINT(readability-identifier-naming)
 protected:
  RecoveredAccess() {
    io.use(tokens.for_sockets());
    io.on_connection([](const socket& client) {
      if (!client.recovered()) client.join({"private", "user:" + client.data<token>().user});
    });
  }

  static options with_recovery() {
    options settings;
    settings.connection_state_recovery.emplace();
    return settings;
  }
  testing::client connect(const std::string& user, double life_seconds = 3600) {
    const std::string input =
        base64_url(R"({"alg":"HS256"})") + "." +
        base64_url(fmt::format(R"({{"sub":"{}","exp":{}}})", user, wall_seconds() + life_seconds));
    const std::string mac = tokens::hmac_key(secret, "SHA256").sign(input);
    return io.connect({.auth = {{"token", input + "." + base64_url(mac)}}});
  }
  /// Tokens expire by the wall clock, and timers by the virtual clock.
  bool outlive(double wall_time) {
    const bool has_passed = io.time().run_until([wall_time] { return wall_seconds() > wall_time; });
    io.advance(10s);
    return has_passed;
  }

  const std::string secret = std::string(32, 's');
  const token_checker tokens{token_options{.secrets = {secret}}};
  testing::server io{with_recovery()};
};

TEST_F(RecoveredAccess, EndsWithALeaveOrAKickWhileAway) {
  auto member = connect("member");
  auto removed = connect("removed");
  auto kicked = connect("kicked");
  for (auto* client : {&member, &removed, &kicked}) client->drop();

  ASSERT_FALSE(io.to("user:removed").sockets_leave("private"));
  ASSERT_FALSE(io.to("user:kicked").disconnect_sockets());
  ASSERT_FALSE(io.to("private").emit("note"));
  for (auto* client : {&member, &removed, &kicked}) client->reconnect();

  EXPECT_TRUE(member.recovered());
  EXPECT_EQ(member.waiting(), 1U);
  for (const auto* client : {&removed, &kicked}) {
    EXPECT_FALSE(client->recovered());
    EXPECT_EQ(client->waiting(), 0U);
  }
}

TEST_F(RecoveredAccess, EndsWithTheToken) {
  auto member = connect("member");
  auto away = connect("away", 2);
  auto present = connect("present", 2);
  ASSERT_TRUE(away.connected() && present.connected());
  away.drop();

  ASSERT_TRUE(outlive(wall_seconds() + 2));
  ASSERT_FALSE(io.to("private").emit("note"));

  EXPECT_EQ(present.disconnect_reason(), "transport close");
  for (auto* client : {&away, &present}) {
    client->reconnect();
    EXPECT_EQ(client->refused().value_or(testing::connect_refusal{}).message, "token_expired");
    EXPECT_EQ(client->waiting(), 0U);
  }
  EXPECT_EQ(member.waiting(), 1U);
}

TEST_F(RecoveredAccess, LastsAsLongAsATokenThatAHandlerHasStored) {
  io.on("refresh", [](const socket& client) { client.data<token>().exp += 3600; });
  auto ada = connect("ada", 2);
  ada.emit("refresh");

  ASSERT_TRUE(outlive(wall_seconds() + 2));

  EXPECT_TRUE(ada.connected());
}

TEST_F(RecoveredAccess, DoesNotPassToAnotherUser) {
  // A client of the test kit keeps its token, so the session changes its user instead.
  io.on("rename", [](const socket& client) { client.data<token>().user = "bob"; });
  auto ada = connect("ada");
  ada.emit("rename");
  ada.drop();
  ASSERT_FALSE(io.to("private").emit("note"));

  ada.reconnect();

  EXPECT_TRUE(ada.connected());
  EXPECT_FALSE(ada.recovered());
  EXPECT_EQ(ada.waiting(), 0U);
}

using fields = std::vector<std::pair<std::string, std::string>>;

struct seen_handshake {
  bool has_credentials = false;
  std::vector<std::string> warnings;
};

seen_handshake handshake_with(fields headers, std::optional<http::cors_options> cors = {}) {
  seen_handshake seen;
  options settings;
  settings.cors = std::move(cors);
  settings.log = logger(log_level::warn, [&seen](log_level, std::string_view line) {
    seen.warnings.emplace_back(line);
  });
  headers.insert(headers.end(), {{"Cookie", "session=ada"}, {"Authorization", "Basic YTpi"}});
  {
    testing::server io(settings);
    io.use([&seen](const handshake& greeting) -> admission {
      seen.has_credentials = greeting.cookie("session").has_value();
      EXPECT_EQ(greeting.header("Authorization").has_value(), seen.has_credentials);
      EXPECT_NE(greeting.info().is_foreign(), seen.has_credentials);
      return admit();
    });
    EXPECT_TRUE(io.connect({.headers = std::move(headers)}).connected());
  }
  return seen;
}

TEST(ForeignPage, LosesItsCredentialsAndTheLogNamesTheOption) {
  for (const fields& headers :
       {fields{{"Origin", "https://other.example"}}, fields{{"Origin", "null"}},
        fields{{"Origin", "http://test:8080"}}, fields{{"Sec-Fetch-Site", "cross-site"}}}) {
    const auto seen = handshake_with(headers);
    EXPECT_FALSE(seen.has_credentials) << headers.front().second;
    EXPECT_THAT(seen.warnings, ElementsAre(HasSubstr("options::cors")));
  }
}

TEST(ForeignPage, IsNeitherOurOwnPageNorANativeClient) {
  for (const fields& headers :
       {fields{}, fields{{"Origin", "https://test"}},
        fields{{"Origin", "https://app.example"}, {"X-Forwarded-Host", "app.example"}}}) {
    const auto seen = handshake_with(headers);
    EXPECT_TRUE(seen.has_credentials);
    EXPECT_THAT(seen.warnings, ElementsAre());
  }
}

TEST(ForeignPage, IsTrustedOnlyIfCorsNamesItOrAllowsCredentials) {
  using http::origin_policy;
  const auto trusts = [](origin_policy policy, bool allows_credentials = false) {
    http::cors_options cors;
    cors.origin = std::move(policy);
    cors.credentials = allows_credentials;
    return handshake_with({{"Origin", "https://app.example"}}, cors).has_credentials;
  };
  const auto answering = [](const origin_policy& policy) {
    return origin_policy::decided_by([policy](std::string_view) { return policy; });
  };
  EXPECT_TRUE(trusts(origin_policy::fixed("https://app.example")));
  EXPECT_TRUE(trusts(origin_policy::pattern("^https://app\\.example$")));
  EXPECT_TRUE(trusts(answering(origin_policy::reflect())));
  EXPECT_TRUE(trusts(origin_policy::reflect(), true));
  EXPECT_FALSE(trusts(origin_policy::reflect()));
  EXPECT_FALSE(trusts(origin_policy::any(), true));
  EXPECT_FALSE(trusts(answering(origin_policy::any())));
  EXPECT_FALSE(trusts(origin_policy::fixed("https://shop.example"), true));
  EXPECT_FALSE(trusts(origin_policy::decided_by(
      [](std::string_view) -> std::optional<origin_policy> { throw std::runtime_error("down"); })));
}

}  // namespace
}  // namespace gossamer
