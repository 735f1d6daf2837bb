#include "gateway/http/exchange.hpp"
#include "gossamer/engine_session.hpp"
#include "gossamer/waiting.hpp"
#include "tests/unit/routing/web.hpp"

#include <atomic>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <future>
#include <stdexcept>
#include <thread>

namespace gossamer::http {
namespace {

using HttpMiddleware = web;

route_function appending(std::string letter) {
  return [letter](responder& response, const route_next& next) -> task<> {
    co_await next;
    response.current().body += letter;
  };
}

TEST_F(HttpMiddleware, RunsCodeAfterNextFromTheInsideOut) {
  app.use(appending("a"), [](const auto&, auto&, auto next) { return next(); }, appending("b"));
  app.get("/now", [] { return "0"; });
  app.get("/later", [this](const auto&, auto& response) -> task<> {
    co_await io.blocking([] {});
    response.send("1");
  });
  app.get("/throws", []() -> int { throw std::runtime_error("secret"); });
  app.get("/forgets", [](const auto&, auto&) {});
  EXPECT_EQ(said("GET /now"), "200 0ba");
  EXPECT_EQ(said("GET /later"), "200 1ba");
  EXPECT_EQ(said("GET /missing"), "404 Not Foundba");
  EXPECT_EQ(said("GET /throws"), "500 Internal Server Errorba");
  EXPECT_EQ(said("GET /forgets"), "500 Internal Server Errorba");
  EXPECT_THAT(logged(), HasSubstr("'route /throws' on lane"));
  EXPECT_THAT(logged(), HasSubstr("route /forgets ended without an answer"));
}

TEST_F(HttpMiddleware, AnExceptionAfterNextGoesToTheErrorHandler) {
  app.use([](const route_next& next) -> task<> {
    co_await next;
    throw error(502, "after");
  });
  app.get("/", [] { return "fine"; });
  app.on_error([](const auto& why, const auto&, auto& response) { response.send(why.message()); });
  EXPECT_EQ(said("GET /"), "502 after");
}

TEST_F(HttpMiddleware, TextAfterNextIsNoPage) {
  app.use([](responder& response, const route_next& next) -> task<> {
    co_await next;
    response.send("<script>");
  });
  app.get("/", [](responder& response) { response.type("html").send("<p>"); });
  EXPECT_EQ(ask("GET /").header("Content-Type"), "text/plain; charset=utf-8");
}

TEST_F(HttpMiddleware, AnOversizeBodyPassesMiddlewareButNoRoute) {
  router inner;
  inner.post("/route", [] { return "reached"; });
  inner.use("/reads", [](const routed_request& request) { return request.body(); });
  inner.on_error([](auto why, auto&, auto& response, auto) { response.send(why.code()); });
  app.configure({.body_bytes_max = 30});
  app.use(cors(), inner);
  for (const std::string path : {"/route", "/reads"}) {
    gossamer::test::test_client client(port);
    client.request("POST", path, "GET /smuggled HTTP/1.1\r\nHost: h\r\n\r\n");
    const auto got = client.answer();
    EXPECT_EQ(got.status, 413U);
    EXPECT_EQ(got.body, "payload_too_large");
    EXPECT_EQ(got.header("Access-Control-Allow-Origin"), "*");
    EXPECT_THROW(client.answer(), std::runtime_error);
  }
}

TEST_F(HttpMiddleware, GuardsByCookieAndNamesTheMountedRoute) {
  router inner;
  inner.use([](const handshake& from) -> admission {
    if (from.cookie("user") != "a b") return refuse("who?");
    return admit();
  });
  inner.get("/:id", [] { throw std::runtime_error("no"); });
  app.use("/api", inner);
  EXPECT_EQ(ask("GET /api/1").status, 401U);
  EXPECT_EQ(ask("GET /api/1", "Cookie: x=1\r\nCookie: user=a%20b\r\n").status, 500U);
  EXPECT_THAT(logged(), HasSubstr("'route /api/:id' on lane"));
}

TEST_F(HttpMiddleware, GoesOnOnceOnItsLaneFromAnyThread) {
  std::promise<route_next> passed;
  std::thread::id before, after;
  std::atomic<int> calls = 0;
  app.use([&](const route_next& next) {
    before = std::this_thread::get_id();
    passed.set_value(next);
  });
  app.get("/", [&] {
    after = std::this_thread::get_id();
    return ++calls;
  });
  const std::jthread other([&] {
    const auto next = passed.get_future().get();
    next();
    next();
    next(error(400));
  });
  EXPECT_EQ(said("GET /"), "200 1");
  EXPECT_EQ(before, after);
}

TEST_F(HttpMiddleware, NothingRunsAfterAnEarlyAnswer) {
  std::atomic<int> calls = 0;
  app.use("/a", [](const auto&, auto& response, auto next) {
    response.status(403).end();
    next();
  });
  app.use("/b", [](responder& response, const route_next& next) -> task<> {
    response.status(403).end();
    co_await next;
  });
  app.get("/*", [&] { ++calls; });
  EXPECT_EQ(ask("GET /a").status, 403U);
  EXPECT_EQ(ask("GET /b").status, 403U);
  EXPECT_EQ(calls, 0);
}

TEST_F(HttpMiddleware, AnErrorHandlerCannotSkipAGuard) {
  router guarded;
  guarded.use([] { throw error(401); });
  guarded.on_error([](const route_next& next) { next(); });
  app.use(guarded);
  app.get("/", [] { return "private"; });
  EXPECT_EQ(ask("GET /").status, 401U);
}

TEST_F(HttpMiddleware, KeepsItsFieldsInEveryAnswer) {
  app.use([](responder& response) -> admission {
    response.header("X-Kept", "1")
        .header("X-Set", "early")
        .header("Vary", "Origin")
        .cookie("a", "1");
    return admit();
  });
  app.get("/own", [](const auto&, auto& response) {
    response.header("X-Set", "late").header("Vary", "Accept").cookie("b", "2").end();
  });
  app.get("/whole", [] { return plain_response(200); });
  app.get("/throws", [](const auto&, auto& response) {
    response.cookie("session", "1");
    throw std::runtime_error("no");
  });
  for (const auto* path : {"/own", "/whole", "/throws", "/missing"}) {
    EXPECT_EQ(ask(std::string("GET ") + path).header("X-Kept"), "1") << path;
  }
  const auto own = ask("GET /own");
  EXPECT_EQ(own.header("X-Set"), "late");
  EXPECT_EQ(own.header("Vary"), "Accept, Origin");
  EXPECT_THAT(own.head,
              ::testing::AllOf(HasSubstr("Set-Cookie: a=1;"), HasSubstr("Set-Cookie: b=2;")));
  EXPECT_THAT(ask("GET /throws").head, Not(HasSubstr("session")));
}

TEST_F(HttpMiddleware, FreesAWaitingChainWhenTheServerStops) {
  const auto held = std::make_shared<int>();
  std::atomic<bool> waits = false;
  app.use([weak = std::weak_ptr(held)](const routed_request& request,
                                       const route_next& next) -> task<> {
    request.attach(weak.lock());
    co_await next;
  });
  app.get("/", [&]() -> task<> {
    waits = true;
    co_await io.sleep(std::chrono::hours(1));
  });
  const gossamer::test::test_client client(port);
  client.request("GET", "/");
  ASSERT_TRUE(api::eventually([&] { return waits.load(); }));
  EXPECT_EQ(held.use_count(), 2);
  (void)io.stop({.at_most = std::chrono::milliseconds(100)});
  EXPECT_TRUE(api::eventually([&] { return held.use_count() == 1; }));
}

TEST_F(HttpMiddleware, UsersTextStaysText) {
  app.use(access_log(keeping(log_level::info)));
  app.get("/echo/*", [](query<"t"> text, responder& response) {
    response.header("X-Text", *text).header(*text, "1").header("Content-Length ", "9");
    response.cookie("c", *text).redirect("/\\" + *text);
  });
  app.get("/fail", [](query<"t"> text) { throw error(400, *text); });
  app.get("/throw", [](query<"t"> text) { throw std::runtime_error(*text); });
  const std::string text = "?t=a%0D%0ASet-Cookie:%20x=%3Cb%3E%22;";
  const auto got = ask("GET /echo/\"\xC3\xA9" + text);
  EXPECT_EQ(got.header("X-Text"), "a  Set-Cookie: x=<b>\";");
  EXPECT_EQ(got.header("Set-Cookie"),
            "c=a%0D%0ASet-Cookie%3A%20x%3D%3Cb%3E%22%3B; Path=/; HttpOnly; SameSite=Lax");
  EXPECT_EQ(got.header("Location"), "/%5Ca%0D%0ASet-Cookie:%20x=%3Cb%3E%22;");
  EXPECT_THAT(got.head, ::testing::AllOf(Not(HasSubstr(": 1\r\n")), Not(HasSubstr(": 9\r\n"))));
  const auto failed = ask("GET /fail" + text);
  EXPECT_EQ(failed.body,
            R"({"error":{"code":"bad_request","message":"a\r\nSet-Cookie: x=<b>\";"}})");
  EXPECT_EQ(failed.header("X-Content-Type-Options"), "nosniff");
  EXPECT_EQ(said("GET /throw" + text), "500 Internal Server Error");
  EXPECT_THAT(logged(),
              HasSubstr("request method=GET path=/echo/%22%C3%A9 status=302 bytes=0 ms="));
  EXPECT_THAT(logged(), HasSubstr("threw: a\\x0d\\x0aSet-Cookie"));
}

TEST_F(HttpMiddleware, RefusesAPathThatCouldNeverMatch) {
  for (const auto* path : {"admin", "", "/a b", "/a*", "/*/a", "/:id?", "/a{/:b}", "/:id(1)",
                           "/:a.:b", "/a//b", "/%7b", "/*rest"}) {
    EXPECT_THROW(router().get(path, [] {}), std::invalid_argument) << path;
    EXPECT_NO_THROW(app.get(path, [] {})) << path;
    EXPECT_THROW(app.use(path, [] {}), std::invalid_argument) << path;
  }
  router a, b;
  a.use(b);
  EXPECT_THROW(b.use("/again", a), std::invalid_argument);
  EXPECT_THROW(a.use(a), std::invalid_argument);
}

TEST_F(HttpMiddleware, ChangesReachEveryMountOfARouter) {
  router outer, inner;
  outer.use("/a", inner);
  app.use("/one", outer);
  app.use("/:two", inner);
  EXPECT_EQ(ask("GET /one/a/x").status, 404U);
  inner.get("/x", [](const routed_request& request) { return std::string(request.base_url()); });
  EXPECT_EQ(said("GET /one/a/x"), "200 /one/a");
  EXPECT_EQ(said("GET /2/x"), "200 /2");
}

TEST_F(HttpMiddleware, KeepsTheRulesOfReleasedRoutes) {
  app.get("/docs/", [](const auto&, auto& response) { response.send("page"); });
  app.get("/docs", [](const auto&, auto& response) { response.redirect("/docs/"); });
  app.get("/raw/:a", [](const auto& request, auto& response) {
    response.send(request.param("a"));
    return 1;
  });
  EXPECT_EQ(said("GET /docs/"), "200 page");
  EXPECT_EQ(ask("GET /docs").status, 302U);
  EXPECT_EQ(ask("GET /DOCS").status, 404U);
  EXPECT_EQ(said("GET /raw/100%"), "200 100%");
  EXPECT_EQ(ask("PUT /docs").header("Allow"), "GET, HEAD, OPTIONS");
}

TEST_F(HttpMiddleware, GuardsAMountedHandler) {
  struct own final : request_handler {
    void on_body(std::shared_ptr<exchange> incoming) override {
      const auto state = make_routed(std::move(incoming), {{"a", "1"}});
      const routed_request request(state);
      responder(state).send(std::string(request.path()) + request.param("a"));
    }
  };
  app.mount("/own/", 0, std::make_shared<own>());
  EXPECT_EQ(said("GET /own/x"), "200 /own/x1");
  app.use(appending("!"));
  app.use("/own/secret", [] { return error(403); });
  EXPECT_EQ(said("GET /own/x"), "200 /own/x1");
  EXPECT_EQ(ask("GET /own/secret").status, 403U);
}

class web_files : public web {
 protected:
  web_files() {
    std::filesystem::create_directories(folder + "/private");
    std::ofstream(folder + "/private/index.html") << "secret";
    std::ofstream(folder + "/a b@é.txt") << "open";
  }
  ~web_files() override { std::filesystem::remove_all(folder); }
  /// The status after all redirects.
  unsigned follow(std::string target) {
    auto got = ask("GET " + target);
    for (int hops = 0; got.status / 100 == 3 && hops < 3; ++hops) {
      target = resolved(target, got.header("Location"));
      got = ask("GET " + target);
    }
    return got.status;
  }
  void expect_guarded() {
    for (const auto* path :
         {"/private/", "/%70rivate/", "/private%2Findex.html", "/private%2findex.html"}) {
      EXPECT_EQ(follow(std::string("/files") + path), 403U) << path;
    }
    for (const auto* path :
         {"//private/", "/./private/", "/x/../private/", "/%2Fprivate/", "/%", "/PRIVATE/"}) {
      EXPECT_EQ(follow(std::string("/files") + path), 404U) << path;
    }
    EXPECT_EQ(said("GET /files/a%20b@%C3%A9.txt"), "200 open");
    EXPECT_EQ(follow("/files/a%20b%40%c3%a9.txt?v=1"), 200U);
  }

  std::string folder = [] {
    auto name = ::testing::TempDir() + "gossamer-files-XXXXXX";
    return std::string(::mkdtemp(name.data()));
  }();
};
using HttpFiles = web_files;

TEST_F(HttpFiles, NoSpellingPassesTheGuardOfMiddleware) {
  app.use("/files/private", [] { return error(403); });
  app.use("/files", serve_static(folder));
  expect_guarded();
}

TEST_F(HttpFiles, NoSpellingPassesTheGuardOfADirectory) {
  app.use("/files/private", [] { return error(403); });
  ASSERT_TRUE(io.serve_directory("/files", folder));
  expect_guarded();
}

TEST_F(HttpFiles, NoSpellingPassesAGuardThatIsARoute) {
  app.any("/files/private/*", [] { return error(403); });
  ASSERT_TRUE(io.serve_directory("/files", folder));
  expect_guarded();
  EXPECT_EQ(said("GET /files/a%20b%40%c3%a9.txt"), "200 open");
}

TEST_F(HttpFiles, NoSpellingTellsWhichNamesExistBehindAGuard) {
  app.use("/:any/private", [] { return error(403); });
  app.use("/memory", serve_static(folder));
  app.use("/disk", serve_files(folder));
  app.use("/ids", serve_static(folder));
  app.get("/ids/:id", [] { return "an id"; });
  app.use("/pages", serve_files(folder));
  app.get("/pages/*", [] { return "the fallback"; });
  ASSERT_TRUE(io.serve_directory("/directory", folder));
  app.on_not_found([] { return "no page"; });
  for (const std::string mount : {"/memory/", "/disk/", "/ids/", "/pages/", "/directory/"}) {
    for (const char* spelling : {"private%2f", "private%2F", "%70rivate/", "/private/",
                                 "%2Fprivate/", "private%2F/", "./private/"}) {
      const std::string request = "GET " + mount + spelling;
      EXPECT_EQ(said(request + "index.html"), said(request + "missing.html")) << request;
    }
  }
  EXPECT_EQ(follow("/disk/private%2fmissing.html"), 403U);
  EXPECT_EQ(said("GET /ids/group%2Fname"), "200 an id");
  EXPECT_EQ(said("GET /disk/open%2Fmissing.html"), "404 no page");
}

TEST_F(HttpFiles, AFolderDoesNotPassTheGuardOfItsIndexPage) {
  app.use("/:any/private/index.html", [] { return error(403); });
  app.use("/middleware", serve_static(folder));
  ASSERT_TRUE(io.serve_directory("/directory", folder));
  EXPECT_EQ(follow("/middleware/private/"), 403U);
  EXPECT_EQ(follow("/directory/private/"), 403U);
}

TEST_F(HttpFiles, AFolderDoesNotPassAnAnyRouteOfItsIndexPage) {
  app.any("/files/private/index.html", [] { return error(403); });
  app.use("/files", serve_static(folder));
  EXPECT_EQ(follow("/files/private/"), 403U);
}

TEST_F(HttpFiles, RedirectsAFolderAndPassesOtherRequestsOn) {
  app.use("/files", serve_static(folder));
  app.on_not_found(
      [](const routed_request& request) { return "no " + std::string(request.path()); });
  EXPECT_EQ(ask("GET /files/private?a=1").header("Location"), "./private/?a=1");
  EXPECT_EQ(said("GET /files/private/"), "200 secret");
  EXPECT_EQ(said("POST /files/private/"), "404 no /files/private/");
  EXPECT_EQ(said("GET /files/none"), "404 no /files/none");
  EXPECT_THROW((void)serve_static(folder + "/none"), boost::system::system_error);
}

TEST(MountedEngine, PassesTheMiddlewaresAndIsCounted) {
  struct silent_client final : gossamer::client {
    void on_text(std::string_view) override {}
    void on_binary(bytes) override {}
    void on_close(disconnect_reason) override {}
  };
  struct silent_acceptor final : session_acceptor {
    std::unique_ptr<gossamer::client> on_session(engine_session&) override {
      return std::make_unique<silent_client>();
    }
  } above;
  const auto needs = [](const char* field, unsigned status) {
    return [=](const request& asked, header_fields&) {
      return asked.header(field) ? std::nullopt : std::optional(plain_response(status));
    };
  };
  options how;
  how.engine_middlewares.emplace_back(needs("a", 401));
  gossamer::server io(how);
  io.use_engine(needs("b", 402));
  io.mount_engine("/mounted", above);
  io.use_engine(needs("c", 403));
  gossamer::test::test_client client(api::listen(io));
  std::string head = "GET /mounted/?EIO=4&transport=polling HTTP/1.1\r\n";
  for (const auto& [field, status] :
       {std::pair("Host", 401U), {"a", 402U}, {"b", 403U}, {"c", 200U}}) {
    client.send(head.append(field).append(": x\r\n") + "\r\n");
    EXPECT_EQ(client.answer().status, status);
  }
  EXPECT_EQ(io.counts().polling_sessions, 1U);
  (void)io.stop({.at_most = std::chrono::milliseconds(100)});
}

}  // namespace
}  // namespace gossamer::http
