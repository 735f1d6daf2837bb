// The examples of docs/api/middleware.md: who may come in, and what is known of them.
#include "tests/unit/api/site.hpp"

#include <boost/describe.hpp>
#include <boost/json/parse.hpp>

namespace gossamer::api {
namespace {

using ApiMiddleware = site;

TEST(ApiRecoveringMiddleware, StartAnew) {
  gossamer::options options;
  options.connection_state_recovery.emplace().skip_middlewares = false;
  server io(options);
  const brief_end quick_stop(io);
  // example: start_anew, admission::starts_anew
  io.use([](gossamer::socket client, gossamer::next next) {
    const auto name = client.handshake().auth("name");
    const bool is_other_user = client.recovered() && client.data()["name"] != name;
    const gossamer::admission decision = is_other_user ? gossamer::start_anew() : gossamer::admit();
    if (!decision.starts_anew()) client.data()["name"] = name;
    next(decision);
  });
  // end
  io.on_connection([](const socket& client) { client.emit("hello"); });
  for (const std::string name : {"ada", "bob"}) {
    client first(io, {.auth = R"({"name":"ada"})"});
    const boost::json::object ticket{{"name", name},
                                     {"pid", boost::json::parse(first.connected).at("pid")},
                                     {"offset", boost::json::parse(first.hears()).at(1)}};
    const client second(io, {.auth = to_json(ticket)});
    EXPECT_EQ(second.id == first.id, name == "ada");
    EXPECT_FALSE(second.id.empty());
  }
}

TEST_F(ApiMiddleware, DecidesAtOnce) {
  // example: nsp::use, admit, refuse
  struct user {
    std::string name;
  };
  auto desk = io.of("/desk");
  desk.use([](gossamer::handshake handshake) -> gossamer::admission {
    const auto name = handshake.auth("name");
    if (!name.is_string()) return gossamer::refuse("who are you?", {{"retry", false}});
    // The user becomes client.data<user>().
    return gossamer::admit(user{std::string(name.get_string())});
  });
  desk.on("who am i", [](gossamer::socket client) { return client.data<user>().name; });
  // end
  client ada(io, {.nsp = "/desk", .auth = R"({"name":"ada"})"});
  EXPECT_EQ(ada.ask(R"(["who am i"])"), R"(["ada"])");
  const client nobody(io, {.nsp = "/desk"});
  EXPECT_EQ(nobody.refused, R"({"message":"who are you?","data":{"retry":false}})");
}

TEST_F(ApiMiddleware, DecidesLater) {
  std::thread worker;
  // example: next::operator()
  io.use([&](gossamer::socket client, gossamer::next next) {
    const auto ticket = client.handshake().query("ticket");
    // Any thread may call `next`. Only the first call counts.
    worker = std::thread([ticket, next] {
      if (ticket != "42") return next(gossamer::refuse("no ticket"));
      next();  // or next(gossamer::admit(value))
    });
  });
  // end
  const client ada(io, {.query = "&ticket=42"});
  worker.join();
  EXPECT_FALSE(ada.id.empty());
  const client bob(io);
  worker.join();
  EXPECT_EQ(bob.refused, R"({"message":"no ticket"})");
  stop();
}

TEST_F(ApiMiddleware, WaitsInACoroutine) {
  // example: admission::refused, refusal::message, refusal::data_json
  const auto check = [](gossamer::handshake handshake) -> gossamer::admission {
    if (handshake.auth("name").is_string()) return gossamer::admit();
    return gossamer::refuse("a name, please");
  };
  io.use([check](gossamer::handshake handshake) -> gossamer::task<gossamer::admission> {
    auto decision = check(handshake);
    if (decision.refused()) {
      gossamer::refusal refusal = *decision.refused();
      refusal.message += "!";
      refusal.data_json = R"({"retry":true})";  // JSON text, the `data` of connect_error
      co_return refusal;
    }
    co_return decision;
  });
  // end
  const client ada(io, {.auth = R"({"name":"ada"})"});
  EXPECT_FALSE(ada.id.empty());
  const client bob(io);
  EXPECT_EQ(bob.refused, R"({"message":"a name, please!","data":{"retry":true}})");
}

// -- handshake ------------------------------------------------------------------------------------

TEST_F(ApiMiddleware, HandshakeOfTheRequest) {
  // example: handshake::url, handshake::header, handshake::query, handshake::address
  // example: handshake::secure, handshake::xdomain, handshake::issued_ms
  io.on("about me", [](gossamer::socket client) {
    const auto handshake = client.handshake();
    return std::vector<std::string>{
        std::string(handshake.url().substr(0, 11)),       // /socket.io/
        handshake.header("user-agent").value_or("none"),  // The name's case does not matter.
        handshake.query("room").value_or("none"),         // decoded
        std::string(handshake.address()),                 // without port
        handshake.secure() ? "TLS" : "no TLS",
        handshake.xdomain() ? "another origin" : "no Origin",
        handshake.issued_ms() > 0 ? "a time" : "no time",  // since 1970, wall clock
    };
  });
  // end
  client ada(io, {.query = "&room=tea%20house", .fields = "User-Agent: ada\r\n"});
  EXPECT_EQ(ada.ask(R"(["about me"])"),
            R"([["/socket.io/","ada","tea house","127.0.0.1","no TLS","no Origin","a time"]])");
}

// example: handshake::auth, handshake::auth_args
struct ticket {
  std::string name;
  int seat = 0;
};
BOOST_DESCRIBE_STRUCT(ticket, (), (name, seat))
// end

TEST_F(ApiMiddleware, HandshakeAuth) {
  // example: handshake::auth, handshake::auth_args
  io.on("seat", [](gossamer::socket client) {
    const auto handshake = client.handshake();
    const auto name = handshake.auth("name");  // one member; null if absent
    // auth() is the whole object, or {} if the client has sent none.
    const auto member_count = handshake.auth().as_object().size();
    const auto typed_auth = handshake.auth_args().get<ticket>(0);  // converted like an argument
    return boost::json::array{name, member_count, typed_auth ? typed_auth->seat : 0};
  });
  // end
  client ada(io, {.auth = R"({"name":"ada","seat":7})"});
  EXPECT_EQ(ada.ask(R"(["seat"])"), R"([["ada",2,7]])");
}

TEST_F(ApiMiddleware, HandshakeInfo) {
  // example: handshake::info
  io.on("fields", [](gossamer::socket client) {
    std::vector<std::string> names;
    client.handshake().info().each_header(
        [](void* context, std::string_view name, std::string_view) {
          static_cast<std::vector<std::string>*>(context)->emplace_back(name);
        },
        &names);
    return names;  // all header fields of the first request, lower case, in order
  });
  // end
  client ada(io);
  EXPECT_THAT(ada.ask(R"(["fields"])"), testing::StartsWith(R"([["host","connection","upgrade")"));
}

}  // namespace
}  // namespace gossamer::api
