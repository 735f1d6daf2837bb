// The examples of docs/api/http.md: routers, applications, middleware and typed handlers.
#include "gossamer/http.hpp"
#include "tests/unit/api/site.hpp"

#include <boost/describe.hpp>

#include <cstdlib>
#include <filesystem>
#include <fstream>

namespace gossamer::api {
namespace routers {

// example: typed_handlers
struct note {
  std::string text;
  int stars;
};
BOOST_DESCRIBE_STRUCT(note, (), (text, stars))
// end

struct visitor {
  std::string name;
};

class ApiRouters : public site {
 protected:
  test::http_answer ask(const std::string& line, const std::string& fields = {},
                        const std::string& body = {}) {
    test::test_client wire(port_);
    wire.send(line + " HTTP/1.1\r\nHost: h\r\nContent-Length: " + std::to_string(body.size()) +
              "\r\n" + fields + "\r\n" + body);
    return wire.answer();
  }

 private:
  const std::uint16_t port_ = listen(io);
};
const std::string form_type = "Content-Type: application/x-www-form-urlencoded\r\n";

TEST_F(ApiRouters, Mounting) {
  // example: router::use, routed_request::base_url, routed_request::original_url
  http::router posts;  // needs no server
  posts.get("/:post", [](const http::routed_request& request) {
    // GET /users/ada/posts/7?full=1
    return std::vector<std::string>{std::string(request.base_url()),      // /users/ada/posts
                                    std::string(request.path()),          // /7
                                    std::string(request.original_url()),  // the whole URL
                                    request.param("user"), request.param("post")};
  });
  http::router users;
  users.use("/:user/posts", posts);
  io.http().use("/users", users);
  // end
  EXPECT_EQ(ask("GET /users/ada/posts/7?full=1").body,
            R"(["/users/ada/posts","/7","/users/ada/posts/7?full=1","ada","7"])");
}

TEST_F(ApiRouters, TypedHandlers) {
  // example: typed_handlers
  io.http().put("/notes/:id", [](http::param<"id", int> id,
                                 http::query<"twice", std::optional<bool>> twice, note body) {
    body.stars += twice->value_or(false) ? 2 * *id : *id;
    return body;  // as JSON
  });
  io.http().post("/notes", [](const http::form<note>& body, http::responder& response) {
    response.status(201);
    return "noted: " + body->text;  // as text
  });
  // end
  const std::string json = "Content-Type: application/json\r\n";
  EXPECT_EQ(ask("PUT /notes/2?twice=true", json, R"({"text":"a","stars":1})").body,
            R"({"text":"a","stars":5})");
  EXPECT_EQ(ask("PUT /notes/2", json, "{}").status, 400U);
  EXPECT_EQ(ask("POST /notes", form_type, "text=a+b&stars=1").body, "noted: a b");
}

TEST_F(ApiRouters, Middleware) {
  // example: route_next, routed_request::attach, routed_request::find, responder::current
  io.http().use([](const auto& request, auto& response, auto next) {
    const auto name = request.query("name");
    if (!name) return response.status(401).send("who are you?");
    request.attach(visitor{*name});
    next();
  });
  io.http().use([](http::responder& response, http::route_next next) -> gossamer::task<> {
    co_await next;  // the answer has not left yet
    response.header("X-Bytes", std::to_string(response.current().body_bytes()));
  });
  io.http().get("/typed", [](http::attached<visitor> caller) { return caller->name; });
  io.http().get("/plain", [](const http::routed_request& request, http::responder& response) {
    response.send(request.find<visitor>()->name);
  });
  // end
  EXPECT_EQ(ask("GET /typed").status, 401U);
  EXPECT_EQ(ask("GET /typed?name=ada").header("X-Bytes"), "3");
  EXPECT_EQ(ask("GET /plain?name=ada").body, "ada");
}

TEST_F(ApiRouters, SharedGuard) {
  // example: shared_guard, handshake::cookie
  const auto authenticate = [](const gossamer::handshake& handshake) -> gossamer::admission {
    // A browser also sends the cookie for the pages of other sites.
    const bool is_our_page = handshake.xdomain()
                                 ? handshake.header("Origin") == "https://app.example"
                                 : handshake.header("Sec-Fetch-Site") == "same-origin";
    const auto cookie = is_our_page ? handshake.cookie("token") : std::nullopt;
    const auto token = handshake.auth<std::string>("token").value_or(cookie.value_or(""));
    if (token != "open sesame") return gossamer::refuse("wrong token");
    return gossamer::admit(visitor{"ada"});
  };
  io.use(authenticate);
  io.http().get("/me", authenticate, [](http::attached<visitor> caller) { return caller->name; });
  // end
  EXPECT_EQ(ask("GET /me", "Authorization: Bearer open sesame\r\n").body, "ada");
  EXPECT_EQ(ask("GET /me").status, 401U);
  const std::string cookie = "Cookie: token=open%20sesame\r\n";
  EXPECT_EQ(ask("GET /me", cookie + "Origin: https://app.example\r\n").body, "ada");
  EXPECT_EQ(ask("GET /me", cookie + "Sec-Fetch-Site: same-origin\r\n").body, "ada");
  EXPECT_EQ(ask("GET /me", cookie + "Origin: https://other.example\r\n").status, 401U);
  EXPECT_EQ(ask("GET /me?j=0", cookie).status, 401U);
  EXPECT_THAT(client(io).refused, HasSubstr("wrong token"));
  EXPECT_NE(client(io, {.auth = R"({"token":"open sesame"})"}).id, "");
}

TEST_F(ApiRouters, ChainsAndHooks) {
  // example: router::route, router::param
  io.http().param("id", [](http::param<"id", int> id, const http::routed_request& request) {
    if (*id != 1) throw http::error(404, "there is no such note");
    request.attach(note{"the first", 0});
  });
  io.http()
      .route("/notes/:id")
      .get([](http::attached<note> stored_note) { return stored_note->text; })
      .del([] {});  // 204
  // end
  EXPECT_EQ(ask("GET /notes/1").body, "the first");
  EXPECT_EQ(ask("DELETE /notes/1").status, 204U);
  EXPECT_EQ(ask("DELETE /notes/2").status, 404U);
}

TEST_F(ApiRouters, Errors) {
  // example: router::on_error, error::status, error::code, error::message, error::cause
  // example: html_escaped
  io.http().get("/buy/:what", [](http::param<"what"> product) -> http::reply<int> {
    // You can also throw the error.
    return http::error(409, "sold_out", "no " + *product + " left");
  });
  io.http().on_error(
      [](const http::error& error, http::responder& response, http::route_next next) {
        if (error.cause()) return next(error);  // The default handler logs exceptions.
        response.status(error.status()).type("text/html");
        response.send("<p>" + error.code() + ": " + http::html_escaped(error.message()));
      });
  // end
  EXPECT_EQ(ask("GET /buy/%3Cb%3E").body, "<p>sold_out: no &lt;b&gt; left");
}

TEST_F(ApiRouters, Applications) {
  // example: application::set, application::on_not_found, application::configure
  // example: routed_request::setting, application_settings::case_sensitive
  // example: application_settings::strict_slashes, application_settings::body_bytes_max
  http::application admin({.case_sensitive = false, .strict_slashes = true});
  admin.set(visitor{"root"});
  admin.get("/who", [](const http::routed_request& request) {
    return request.setting<visitor>()->name;  // or take http::attached<visitor>
  });
  admin.on_not_found([] { return "no such page"; });
  io.http().use("/admin", admin);
  io.http().use("/v1/admin", admin);
  io.http().configure({.body_bytes_max = 10});
  // end
  io.http().post("/", [] {});
  EXPECT_EQ(ask("GET /v1/admin/WHO").body, "root");
  EXPECT_EQ(ask("GET /admin/who/").body, "no such page");
  EXPECT_EQ(ask("POST /", {}, "eleven bytes").status, 413U);
}

TEST_F(ApiRouters, ReadBodyIf) {
  const auto is_valid_key = [](std::string_view key) { return key == "right"; };
  // example: application::read_body_if
  http::application uploads;
  uploads.read_body_if([is_valid_key](const http::request& head) {
    return is_valid_key(head.header("X-Key").value_or(""));
  });
  // end
  uploads.post("/file", [] {});
  io.http().use("/uploads", uploads);
  EXPECT_EQ(ask("POST /uploads/file", "X-Key: right\r\n", "content").status, 204U);
  EXPECT_EQ(ask("POST /uploads/file", "X-Key: wrong\r\n", "content").status, 413U);
}

TEST_F(ApiRouters, Cookies) {
  // example: responder::cookie, responder::clear_cookie, routed_request::form
  io.http().post("/theme", [](const auto& request, auto& response) {
    const auto theme = request.form("theme");
    if (!theme) return response.clear_cookie("theme").redirect("/");
    http::cookie_options options;
    options.max_age = 3600;
    response.cookie("theme", *theme, options).redirect("/");
  });
  // end
  EXPECT_EQ(ask("POST /theme", form_type, "theme=a+b").header("Set-Cookie"),
            "theme=a%20b; Max-Age=3600; Path=/; HttpOnly; SameSite=Lax");
  EXPECT_THAT(ask("POST /theme").header("Set-Cookie"), HasSubstr("Expires=Thu, 01 Jan 1970"));
}

TEST_F(ApiRouters, ReadyMiddleware) {
  auto folder = ::testing::TempDir() + "gossamer-static-XXXXXX";
  ASSERT_NE(::mkdtemp(folder.data()), nullptr);
  std::ofstream(folder + "/a.txt") << "a";
  // example: access_log, cors, serve_static
  http::cors_options options;
  options.origin = http::origin_policy::fixed("https://example.org");
  io.http().use(http::access_log(), http::cors(options));
  io.http().use("/assets", http::serve_static(folder));
  // end
  std::filesystem::remove_all(folder);
  EXPECT_EQ(ask("GET /assets/a.txt").body, "a");
  EXPECT_EQ(ask("GET /missing").header("Access-Control-Allow-Origin"), "https://example.org");
  EXPECT_EQ(ask("OPTIONS /any").status, 204U);
}

TEST_F(ApiRouters, FilesFromDisk) {
  auto folder = ::testing::TempDir() + "gossamer-files-XXXXXX";
  ASSERT_NE(::mkdtemp(folder.data()), nullptr);
  // example: serve_files, responder::send_file
  io.http().use("/media", http::serve_files(folder));
  io.http().get("/download/:name", [folder](http::param<"name"> name, http::responder& response) {
    response.header("Content-Disposition", "attachment").send_file(folder, *name);
  });
  io.http().get("/intro", [folder](http::responder& response) {
    response.send_file(folder + "/intro.mp4");  // never with text from the client
  });
  // end
  std::ofstream(folder + "/intro.mp4") << "0123456789";
  EXPECT_EQ(ask("GET /media/intro.mp4", "Range: bytes=2-4\r\n").body, "234");
  EXPECT_EQ(ask("GET /download/intro.mp4").header("Content-Disposition"), "attachment");
  EXPECT_EQ(ask("GET /download/missing").status, 404U);
  EXPECT_EQ(ask("GET /intro").header("Content-Type"), "video/mp4");
  std::filesystem::remove_all(folder);
}

TEST_F(ApiRouters, Compression) {
  // example: compression
  io.http().use(http::compression({.threshold = 512}));
  io.http().get("/numbers", [] { return std::vector<int>(400, 7); });
  // end
  EXPECT_EQ(ask("GET /numbers", "Accept-Encoding: gzip\r\n").header("Content-Encoding"), "gzip");
  EXPECT_EQ(ask("GET /numbers").body.size(), 801U);
}

}  // namespace routers
}  // namespace gossamer::api
