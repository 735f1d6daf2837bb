// The examples of docs/api/tokens.md and docs/fairness.md.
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
  const std::string of_ada = sign(R"({"sub":"ada","exp":9e9,"iat":1})");
};

TEST_F(ApiTokens, Middleware) {
  // example: token_checker::for_sockets, token_checker::for_routes
  // example: token_options::secrets, token::user
  const gossamer::token_checker tokens({.secrets = {secret}});
  io.use(tokens.for_sockets());
  io.on("who am i", [](gossamer::socket s) { return s.data<gossamer::token>().user; });
  io.http().get("/me", tokens.for_routes(),
                [](gossamer::http::attached<gossamer::token> who) { return who->user; });
  // end
  EXPECT_EQ(client(io, with(of_ada)).ask(R"(["who am i"])"), R"(["ada"])");
  EXPECT_EQ(get_me(of_ada).body, "ada");
  EXPECT_THAT(client(io).refused, HasSubstr("unauthorized"));
  EXPECT_THAT(client(io, with(sign(R"({"sub":"ada","exp":1})"))).refused,
              HasSubstr("token_expired"));
  EXPECT_EQ(get_me("").status, 401U);
  const auto refused = get_me(of_ada + "A");
  EXPECT_EQ(refused.status, 401U);
  EXPECT_THAT(refused.head, HasSubstr("invalid_token"));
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
    const auto checked = co_await tokens.check(text);
    if (!checked) co_return boost::json::array{false, checked.error().code};
    auto claims = gossamer::from_json<boost::json::object>(checked->claims_json).value();
    co_return boost::json::array{claims["plan"], static_cast<std::int64_t>(checked->exp)};
  });
  // end
  client ada(io);
  EXPECT_EQ(ada.ask(R"(["inspect","x"])"), R"([[false,"token_invalid"]])");
  EXPECT_EQ(ada.ask(R"(["inspect",")" + sign(R"({"sub":1,"exp":9e9,"plan":"pro"})") + R"("])"),
            R"([["pro",9000000000]])");
}

TEST_F(ApiTokens, Revocations) {
  const token_checker tokens({.secrets = {secret}});
  // example: revocations::covers, revocations::on_revoke, token::iat
  const gossamer::revocations revoked(io);
  io.use(tokens.for_sockets());
  io.use([revoked](gossamer::socket s, gossamer::next next) -> gossamer::task<> {
    const auto token = s.data<gossamer::token>();
    s.join("user:" + token.user);
    const auto is_revoked = co_await revoked.covers(token.user, token.iat);
    if (!is_revoked) co_return (void) s.close_connection();  // The client tries again.
    next(*is_revoked ? gossamer::refuse("token_revoked") : gossamer::admit());
  });
  revoked.on_revoke(
      [&](const std::string& user) { io.local().to("user:" + user).close_connections(); });
  // end
  // example: revocations::revoke, revocations::size
  io.on("sign out everywhere", [revoked](gossamer::socket s) -> gossamer::task<> {
    const auto tomorrow = std::chrono::system_clock::now() + std::chrono::hours(24);
    const auto missing = co_await revoked.revoke(s.data<gossamer::token>().user, tomorrow);
    if (!missing) s.emit("failed", missing.error().code, revoked.size());
  });
  // end
  client first(io, with(of_ada));
  client second(io, with(of_ada));
  first.emit(R"(["sign out everywhere"])");
  EXPECT_TRUE(second.is_closed());
  EXPECT_THAT(client(io, with(of_ada)).refused, HasSubstr("token_revoked"));
  EXPECT_NE(client(io, with(sign(R"({"sub":"bob","exp":9e9})"))).id, "");
  EXPECT_THROW(revocations{io}, std::logic_error);
  stop();
  EXPECT_EQ(revoked.size(), 1U);
}

TEST_F(ApiTokens, RoomRevocations) {
  const token_checker tokens({.secrets = {secret}});
  io.use(tokens.for_sockets());
  // example: room_revocations::covered, room_revocations::has, room_revocations::on_revoke
  // example: room_revocations::revoke, room_revocations::size
  const gossamer::room_revocations barred(io);
  io.on("enter", [barred](gossamer::socket s, std::string room) -> gossamer::task<bool> {
    const auto token = s.data<gossamer::token>();
    const std::vector<std::string> rooms(1, room);
    s.join("user:" + token.user);
    const auto lost = co_await barred.covered(token.user, rooms, token.iat);
    // A revocation may have arrived during the wait.
    if (!lost || barred.has(token.user, room, token.iat)) co_return false;
    s.join(room);
    co_return true;
  });
  barred.on_revoke([&](const std::string& user, const std::string& room) {
    io.local().to("user:" + user).sockets_leave(room);
  });
  const auto now = std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now());
  (void)barred.revoke({"ada"}, {"team:7"}, now + std::chrono::hours(24));
  const std::size_t pairs = barred.size();
  // end
  EXPECT_EQ(pairs, 1U);
  client ada(io, with(of_ada));
  EXPECT_EQ(ada.ask(R"(["enter","team:7"])"), "[false]");
  EXPECT_EQ(ada.ask(R"(["enter","team:8"])"), "[true]");
  stop();
}

TEST_F(ApiTokens, ChargeTo) {
  const token_checker tokens({.secrets = {secret}});
  // example: socket::charge_to
  io.use(tokens.for_sockets());
  io.on_connection([](gossamer::socket s) { s.charge_to(s.data<gossamer::token>().user); });
  // end
  io.on("connected?", [](gossamer::socket s) { return s.connected(); });
  EXPECT_EQ(client(io, with(of_ada)).ask(R"(["connected?"])"), "[true]");
}

}  // namespace
}  // namespace gossamer::api
