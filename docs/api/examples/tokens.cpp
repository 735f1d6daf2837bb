// The examples of docs/api/tokens.md and docs/reference/fairness.md.
#include "runtime/base/base64.hpp"
#include "tests/unit/api/site.hpp"

#include <array>
#include <gossamer/http.hpp>
#include <gossamer/revocations.hpp>
#include <gossamer/tokens.hpp>
#include <openssl/hmac.h>

namespace gossamer::api {
namespace {

class ApiTokens : public site {
 protected:
  static std::string encoded(std::string_view raw) {
    std::string text;
    append_base64(text, raw, base64_alphabet::url);
    return text.substr(0, text.find('='));
  }
  [[nodiscard]] std::string sign(std::string_view claims,
                                 std::string_view header = R"({"alg":"HS256"})") const {
    const std::string input = encoded(header) + "." + encoded(claims);
    std::array<unsigned char, 32> mac{};
    HMAC(EVP_sha256(), secret.data(), static_cast<int>(secret.size()),
         reinterpret_cast<const unsigned char*>(input.data()), input.size(), mac.data(), nullptr);
    return input + "." + encoded(std::string(mac.begin(), mac.end()));
  }
  static introduction with(const std::string& text) {
    return {.auth = R"({"token":")" + text + R"("})"};
  }
  test::http_answer get_me(const std::string& text) {
    test::test_client wire(listen(io));
    wire.send("GET /me HTTP/1.1\r\nHost: h\r\n" +
              (text.empty() ? "" : "Authorization: Bearer " + text + "\r\n") + "\r\n");
    return wire.answer();
  }

  const std::string secret = std::string(32, 's');
  const std::string ada_token = sign(R"({"sub":"ada","exp":9e9,"iat":1})");
};

TEST_F(ApiTokens, Middleware) {
  // example: token_checker::for_sockets, token_checker::for_routes
  // example: token_options::secrets, token::user
  const gossamer::token_checker tokens({.secrets = {secret}});
  io.use(tokens.for_sockets());
  io.on("who am i", [](gossamer::socket client) { return client.data<gossamer::token>().user; });
  io.http().get("/me", tokens.for_routes(),
                [](gossamer::http::attached<gossamer::token> caller) { return caller->user; });
  // end
  EXPECT_EQ(client(io, with(ada_token)).ask(R"(["who am i"])"), R"(["ada"])");
  EXPECT_EQ(get_me(ada_token).body, "ada");
  EXPECT_THAT(client(io).refused, HasSubstr("unauthorized"));
  EXPECT_THAT(client(io, with(sign(R"({"sub":"ada","exp":1})"))).refused,
              HasSubstr("token_expired"));
  EXPECT_EQ(get_me("").status, 401U);
  const auto response = get_me(ada_token + "A");
  EXPECT_EQ(response.status, 401U);
  EXPECT_THAT(response.head, HasSubstr("invalid_token"));
  EXPECT_THROW(token_checker(token_options{}), std::invalid_argument);
  EXPECT_THROW(token_checker({.secrets = {"short"}}), std::invalid_argument);
}

TEST_F(ApiTokens, KeysThatCannotBeLoaded) {
  const std::string url = "http://127.0.0.1:" + std::to_string(listen(io)) + "/no-keys";
  // example: token_options::jwks, token_options::issuer, token_options::audience
  // example: token_options::user_claim, token_options::needs_user
  // example: token_options::timeout, token_options::log
  const gossamer::token_checker tokens({.jwks = url,
                                        .issuer = "https://login.example",
                                        .audience = {"web", "mobile"},
                                        .user_claim = "uid",
                                        .needs_user = true,
                                        .timeout = 2s,
                                        .log = gossamer::default_logger()});
  // end
  io.use(tokens.for_sockets());
  io.http().get("/me", tokens.for_routes(), [] { return "in"; });
  const std::string text = sign("{}", R"({"alg":"RS256","kid":"new"})");
  EXPECT_EQ(get_me(text).status, 503U);
  EXPECT_THAT(client(io, with(text)).refused,
              ::testing::AnyOf("text:1", ::testing::StartsWith("close")));
}

TEST_F(ApiTokens, Check) {
  const token_checker tokens({.secrets = {secret}});
  // example: token_checker::check, token::exp, token::claims_json
  io.on("inspect", [tokens](std::string text) -> gossamer::task<boost::json::array> {
    const auto verified_token = co_await tokens.check(text);
    if (!verified_token) co_return boost::json::array{false, verified_token.error().code};
    auto claims = gossamer::from_json<boost::json::object>(verified_token->claims_json).value();
    co_return boost::json::array{claims["plan"], static_cast<std::int64_t>(verified_token->exp)};
  });
  // end
  client ada(io);
  EXPECT_EQ(ada.ask(R"(["inspect","x"])"), R"([[false,"token_invalid"]])");
  EXPECT_EQ(ada.ask(R"(["inspect",")" + sign(R"({"sub":1,"exp":9e9,"plan":"pro"})") + R"("])"),
            R"([["pro",9000000000]])");
}

TEST_F(ApiTokens, Revocations) {
  const token_checker tokens({.secrets = {secret}});
  // example: revocations::covers, revocations::note_token, revocations::on_revoke, token::iat
  const gossamer::revocations revoked_users(io);
  io.use(tokens.for_sockets());
  io.use([revoked_users](gossamer::socket client, gossamer::next next) -> gossamer::task<> {
    const auto token = client.data<gossamer::token>();
    client.join("user:" + token.user);
    revoked_users.note_token(token.iat, token.exp);
    const auto is_revoked = co_await revoked_users.covers(token.user, token.iat);
    if (!is_revoked) {
      client.close_connection();  // The client tries again.
      co_return;
    }
    next(*is_revoked ? gossamer::refuse("token_revoked") : gossamer::admit());
  });
  revoked_users.on_revoke(
      [&](const std::string& user) { io.local().to("user:" + user).close_connections(); });
  // end
  // example: revocations::revoke, revocations::size
  io.on("sign out everywhere", [revoked_users](gossamer::socket client) -> gossamer::task<> {
    const auto missing_nodes = co_await revoked_users.revoke(client.data<gossamer::token>().user);
    if (!missing_nodes) client.emit("failed", missing_nodes.error().code, revoked_users.size());
  });
  // end
  client first(io, with(ada_token));
  client second(io, with(ada_token));
  first.emit(R"(["sign out everywhere"])");
  EXPECT_TRUE(second.is_closed());
  EXPECT_THAT(client(io, with(ada_token)).refused, HasSubstr("token_revoked"));
  EXPECT_NE(client(io, with(sign(R"({"sub":"bob","exp":9e9})"))).id, "");
  EXPECT_THROW(revocations{io}, std::logic_error);
  stop();
  EXPECT_EQ(revoked_users.size(), 1U);
}

TEST_F(ApiTokens, RoomRevocations) {
  const token_checker tokens({.secrets = {secret}});
  io.use(tokens.for_sockets());
  // example: room_revocations::covered, room_revocations::has, room_revocations::on_revoke
  // example: room_revocations::revoke, room_revocations::lift, room_revocations::size
  // example: room_revocations::note_token
  const gossamer::room_revocations bars(io);
  io.on("enter", [bars](gossamer::socket client, std::string room) -> gossamer::task<bool> {
    const auto token = client.data<gossamer::token>();
    const std::vector<std::string> rooms(1, room);
    client.join("user:" + token.user);
    bars.note_token(token.iat, token.exp);
    const auto lost_rooms = co_await bars.covered(token.user, rooms, token.iat);
    // A revocation may have arrived during the wait.
    if (!lost_rooms || bars.has(token.user, room, token.iat)) co_return false;
    client.join(room);
    co_return true;
  });
  bars.on_revoke([&](const std::string& user, const std::string& room) {
    io.local().to("user:" + user).sockets_leave(room);
  });
  const auto now = std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now());
  (void)bars.revoke({"ada"}, {"team:7", "team:8"});
  (void)bars.revoke({"ada"}, {"lobby"}, now + std::chrono::minutes(10));
  (void)bars.lift({"ada"}, {"team:8"});
  const std::size_t pairs = bars.size();
  // end
  EXPECT_EQ(pairs, 2U);
  client ada(io, with(ada_token));
  EXPECT_EQ(ada.ask(R"(["enter","team:7"])"), "[false]");
  EXPECT_EQ(ada.ask(R"(["enter","team:8"])"), "[true]");
  stop();
}

TEST_F(ApiTokens, ChargeTo) {
  const token_checker tokens({.secrets = {secret}});
  // example: socket::charge_to
  io.use(tokens.for_sockets());
  io.on_connection(
      [](gossamer::socket client) { client.charge_to(client.data<gossamer::token>().user); });
  // end
  io.on("connected?", [](gossamer::socket client) { return client.connected(); });
  EXPECT_EQ(client(io, with(ada_token)).ask(R"(["connected?"])"), "[true]");
}

}  // namespace
}  // namespace gossamer::api
