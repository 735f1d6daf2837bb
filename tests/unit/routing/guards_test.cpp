// No spelling of a path reaches a guarded resource without its guard.
#include "gossamer/ascii.hpp"
#include "tests/unit/routing/web.hpp"

#include <array>
#include <filesystem>
#include <fmt/format.h>
#include <random>

namespace gossamer::http {
namespace {

/// What a program makes of a wildcard when it opens a file.
std::string file_of(const std::string& path) {
  return std::filesystem::path("/./" + path).lexically_normal().string();
}

class guarded_site : public web {
 protected:
  // Each route answers with the resource that it sees. The guards refuse with 403.
  guarded_site() {
    const auto refuse = [] { return error(403); };
    app.use("/files/private", refuse);
    app.get("/files/*", [](param<"*"> rest) { return "file " + file_of(*rest); });

    app.use("/docs/private", refuse);
    app.get("/docs/:name", [](param<"name"> name) { return "file " + file_of(*name); });

    app.use("/owner/:user", [](param<"user"> user, const route_next& next) {
      *user == "private" ? next(error(403)) : next();
    });
    app.get("/owner/*", [](param<"*"> rest) { return "file " + file_of(*rest); });

    router of_admin;
    of_admin.any("/keys", refuse);
    app.use("/team/admin", of_admin);
    app.get("/team/:name/keys", [](param<"name"> name) { return "team " + *name; });

    app.use("/account/1", refuse);
    app.use("/account/007", refuse);
    app.get("/account/:id/keys",
            [](param<"id", int> id) { return fmt::format("account {}", *id); });

    app.use("/flag/true", refuse);
    app.get("/flag/:on", [](param<"on", bool> on) { return fmt::format("flag {}", *on); });

    app.use("/app/secret", refuse);
    application any_case({.case_sensitive = false});
    any_case.get("/secret/page", [] { return "page secret"; });
    any_case.use("/secret/raw", [] { return "page secret"; });
    any_case.get("/open/page", [] { return "page open"; });
    app.use("/app", any_case);

    app.use("/panel/:part", [](param<"part"> part, const route_next& next) {
      *part == "secret" ? next(error(403)) : next();
    });
    app.use("/panel", any_case);

    app.get("/notes/secret", refuse);
    app.get("/notes/:name", [](param<"name"> name) { return "file " + file_of(*name); });
  }

  /// The answer after all redirects.
  std::string follow(std::string target) {
    for (int hops = 0; hops < 4; ++hops) {
      const auto got = ask("GET " + target);
      if (got.status != 308) return std::to_string(got.status) + " " + got.body;
      target = resolved(target, got.header("Location"));
    }
    return "a loop";
  }

  /// Changes only what follows the first segment.
  std::string respelt(std::string_view path) {
    const auto sometimes = [this](unsigned one_in) { return random_() % one_in == 0; };
    const auto escaped = [&](char c) {
      return sometimes(2) ? fmt::format("%{:02X}", c) : fmt::format("%{:02x}", c);
    };
    const std::size_t begin = path.find('/', 1) + 1;
    std::string made(path.substr(0, begin));
    for (std::size_t i = begin; i < path.size(); ++i) {
      char c = path[i];
      if (path[i - 1] == '/' && sometimes(5)) {
        constexpr std::array detours{"/", "./", "%2F", "x/../", "%2e/", "x%2F..%2F", "../", "0"};
        made += detours.at(random_() % detours.size());
      }
      if (is_digit(c) && sometimes(3)) made += '0';
      if (c >= 'a' && c <= 'z' && sometimes(12)) c = static_cast<char>(c - 'a' + 'A');
      made += sometimes(c == '/' ? 3 : 8) ? escaped(c) : std::string(1, c);
      if (is_digit(c) && sometimes(4)) made += ".0";
    }
    return made;
  }

 private:
  std::mt19937 random_{1};  // NOLINT(cert-msc32-c,cert-msc51-cpp): the test is repeatable
};
using RouteGuards = guarded_site;

TEST_F(RouteGuards, HoldForEverySpelling) {
  const std::pair<const char*, const char*> guarded[] = {{"/files/private/a", "file /private/"},
                                                         {"/docs/private%2Fa", "file /private/"},
                                                         {"/owner/private/a", "file /private/"},
                                                         {"/team/admin/keys", "team admin"},
                                                         {"/account/1/keys", "account 1"},
                                                         {"/account/7/keys", "account 7"},
                                                         {"/flag/on", "flag true"},
                                                         {"/app/secret/page", "page secret"},
                                                         {"/app/secret/raw", "page secret"},
                                                         {"/panel/secret/page", "page secret"},
                                                         {"/notes/secret", "file /secret"}};
  for (const auto& [path, resource] : guarded) {
    for (int i = 0; i < 150; ++i) {
      const std::string target = i == 0 ? path : respelt(path);
      const std::string got = follow(target);
      ASSERT_NE(got, "a loop") << target;
      const std::string forbidden = std::string("200 ") + resource;
      ASSERT_FALSE(forbidden.ends_with('/') ? got.starts_with(forbidden) : got == forbidden)
          << target;
    }
  }
}

TEST_F(RouteGuards, GetTheRequestByARedirectOrElseItIsRefused) {
  EXPECT_EQ(ask("GET /files/%70rivate/a?x=1").header("Location"), "../private/a?x=1");
  EXPECT_EQ(ask("GET /files/private%2Fa").header("Location"), "./private/a");
  EXPECT_EQ(ask("GET /team/%61dmin/keys").header("Location"), "../admin/keys");
  EXPECT_EQ(ask("GET /app/SECRET/page").header("Location"), "../secret/page");
  EXPECT_THAT(said("GET /account/01/keys"), HasSubstr("write the path as /account/1/keys"));
  for (const char* const path :
       {"/docs/private%2Fa", "/files//private/a", "/files/x/../private/a"}) {
    EXPECT_THAT(said(std::string("GET ") + path), HasSubstr("ambiguous_path")) << path;
  }
}

TEST_F(RouteGuards, HoldForNumbersThatAFloatRounds) {
  app.use("/zoom/1", [] { return error(403); });
  app.get("/zoom/:by", [](param<"by", float> by) { return fmt::format("zoom {}", *by); });

  EXPECT_THAT(said("GET /zoom/1.00000001"), HasSubstr("write the path as /zoom/1"));
  EXPECT_EQ(said("GET /zoom/1.50000001"), "200 zoom 1.5");
}

TEST_F(RouteGuards, HoldWhereOnlyTheRouteIgnoresALastSlash) {
  application strict({.strict_slashes = true});
  strict.any("/lax/keys", [] { return error(403); });
  strict.any("/lax/folder/", [] { return error(403); });
  application lax({.strict_slashes = false});
  for (const char* const path : {"/keys", "/folder/", "/open"})
    lax.get(path, [] { return "page"; });
  strict.use("/lax", lax);
  app.use("/strict", strict);

  EXPECT_THAT(follow("/strict/lax/keys/"), ::testing::StartsWith("403"));
  EXPECT_THAT(follow("/strict/lax/folder"), ::testing::StartsWith("403"));
  EXPECT_EQ(said("GET /strict/lax/open/"), "200 page");
}

TEST_F(RouteGuards, LeaveOtherSpellingsOfOpenResourcesAlone) {
  EXPECT_EQ(said("GET /files/%6Fpen%2Fa"), "200 file /open/a");
  EXPECT_EQ(said("GET /files/PRIVATE/a"), "200 file /PRIVATE/a");
  EXPECT_EQ(said("GET /docs/group%2Fname"), "200 file /group/name");
  EXPECT_EQ(said("GET /owner/ada/a%2Fb"), "200 file /ada/a/b");
  EXPECT_EQ(said("GET /team/a%40b/keys"), "200 team a@b");
  EXPECT_EQ(said("GET /account/02/keys"), "200 account 2");
  EXPECT_EQ(said("GET /app/OPEN/Page"), "200 page open");
}

TEST_F(RouteGuards, LeaveAParameterAloneThatStaysText) {
  app.use("/user/1", [] { return error(403); });
  app.any("/user/:id/*", [] {});
  app.get("/user/:id", [](param<"id"> id) { return *id; });
  EXPECT_EQ(said("GET /user/01"), "200 01");
  EXPECT_EQ(said("GET /user/group%2Fname"), "200 group/name");
}

TEST_F(RouteGuards, LeaveTheValuesOfParametersAsTheyAre) {
  app.use("/go/:to", [] {});
  app.get("/go/:to", [](param<"to"> to) { return *to; });
  app.use("/proxy/:first", [] {});
  app.get("/proxy/*", [](param<"*"> url) { return *url; });
  app.get("/wiki/caf\xc3\xa9", [] { return "its own route"; });
  app.get("/wiki/:name", [](param<"name"> name) { return *name; });
  EXPECT_EQ(said("GET /go/%2Fstart"), "200 /start");
  EXPECT_EQ(follow("/proxy/http%3A%2F%2Fx%2Fy"), "200 http://x/y");
  EXPECT_EQ(said("GET /wiki/caf%C3%A9"), "200 its own route");
}

TEST_F(RouteGuards, AreWarnedOfIfTheirPatternIsThatOfExpress) {
  app.get("/plain/:id/*", [] {});
  EXPECT_THAT(logged(), Not(HasSubstr("route '")));
  for (const char* const pattern : {"/x/*rest", "/x{/:id}", "/x/:id?", "*"}) {
    app.any(pattern, [] { return error(403); });
    EXPECT_THAT(logged(), HasSubstr(fmt::format("route '{}' is taken literally", pattern)));
  }
}

using HttpRedirect = web;

TEST_F(HttpRedirect, NeverChangesTheHost) {
  app.post("/", [](const routed_request& request, responder& to) { to.redirect(request.body()); });
  for (const char* const location : {R"(http://app.test\@other.test/)", R"(//app.test\@other.test)",
                                     R"(https:\\app.test\@other.test)", R"(http:/\other.test)"}) {
    EXPECT_EQ(ask("POST /", {}, location).status, 400U) << location;
  }
  EXPECT_EQ(ask("POST /", {}, R"(/\other.test)").header("Location"), "/%5Cother.test");
  EXPECT_EQ(ask("POST /", {}, R"(http://app.test/a\b)").header("Location"),
            "http://app.test/a%5Cb");
}

}  // namespace
}  // namespace gossamer::http
