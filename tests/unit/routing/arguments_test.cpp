#include "tests/unit/routing/web.hpp"

#include <stdexcept>
#include <vector>

namespace gossamer::http {
namespace {

enum class colour { red, green };
BOOST_DESCRIBE_ENUM(colour, red, green)
struct line_item {
  std::string name;
  int quantity = 0;
};
BOOST_DESCRIBE_STRUCT(line_item, (), (name, quantity))
struct basket {
  std::vector<line_item> lines;
};
BOOST_DESCRIBE_STRUCT(basket, (), (lines))
struct survey {
  std::string name;
  std::optional<int> age;
  std::optional<bool> agrees;
  std::vector<colour> likes;
};
BOOST_DESCRIBE_STRUCT(survey, (), (name, age, agrees, likes))

using HttpArguments = web;
const std::string as_json = "Content-Type: application/json\r\n";
const std::string as_form = "Content-Type: application/x-www-form-urlencoded\r\n";

std::string bad(const std::string& message) {
  return R"(400 {"error":{"code":"bad_arguments","message":")" + message + "\"}}";
}

TEST_F(HttpArguments, ReadsAJsonBodyAndNamesTheWrongField) {
  app.post("/", [](basket given) { return given; });
  const std::string good = R"({"lines":[{"name":"é","quantity":2}]})";
  EXPECT_EQ(said("POST /", as_json, good), "200 " + good);
  EXPECT_EQ(said("POST /", as_json, "\xEF\xBB\xBF" + good + "\r\n"), "200 " + good);
  EXPECT_EQ(said("POST /", as_json, R"({"lines":[{"name":"a","quantity":"2"}]})"),
            bad("body.lines[0].quantity: expected integer, got string"));
  EXPECT_EQ(said("POST /", as_json, "{"), bad("body: expected JSON, got something else"));
  EXPECT_EQ(said("POST /", as_json, "\"\xFF\""), bad("body: expected JSON, got something else"));
  EXPECT_EQ(said("POST /", as_json), bad("body: expected JSON, got nothing"));
  EXPECT_EQ(ask("POST /", as_json, std::string(100'000, '[')).status, 400U);
}

TEST_F(HttpArguments, ChecksTheContentType) {
  app.post("/", [](const basket&) {});
  const auto status = [&](const std::string& type) {
    return ask("POST /", "Content-Type: " + type + "\r\n", R"({"lines":[]})").status;
  };
  for (const auto* fits : {"application/json", "Application/JSON ; charset=\"UTF-8\"",
                           "application/merge-patch+json"}) {
    EXPECT_EQ(status(fits), 204U) << fits;
  }
  for (const auto* other :
       {"text/plain", "text/plain; x=application/json", "application/jsonp",
        "application/json; charset=utf-16", "application/json\r\nContent-Encoding: gzip"}) {
    EXPECT_EQ(status(other), 415U) << other;
  }
  EXPECT_EQ(ask("POST /", {}, "{}").status, 415U);
}

TEST_F(HttpArguments, AnOptionalBodyMayBeMissing) {
  app.post("/", [](const std::optional<basket>& given) { return given.has_value(); });
  EXPECT_EQ(said("POST /"), "200 false");
  EXPECT_EQ(said("POST /", as_json, R"({"lines":[]})"), "200 true");
}

TEST_F(HttpArguments, LimitsABodyByItsApplicationAndRoute) {
  application small({.body_bytes_max = 4});
  router inner;
  inner.post("/a", [] {});
  inner.add(method::post, "/wide", [](const auto&, auto&, auto next) { next(); }, 8);
  inner.post("/wide", [] {});
  small.use(inner);
  app.use("/small", small);
  app.post("/large", [] {});
  EXPECT_EQ(ask("POST /small/a", {}, "1234").status, 204U);
  EXPECT_EQ(ask("POST /small/a", {}, "12345").status, 413U);
  EXPECT_EQ(said("POST /small/wide", {}, "12345"),
            R"(413 {"error":{"code":"payload_too_large","message":"Payload Too Large"}})");
  EXPECT_EQ(ask("POST /large", {}, "12345").status, 204U);
}

TEST_F(HttpArguments, ConvertsPathAndQuery) {
  app.get("/:id/:name",
          [](param<"id", int> id, param<"name"> name, query<"size", std::optional<double>> size,
             query<"tag", std::vector<int>> tags) { return std::tuple(*id, *name, *size, *tags); });
  EXPECT_EQ(said("GET /7/12?size=1.5&tag=1&tag=2"), R"(200 [7,"12",1.5,[1,2]])");
  EXPECT_EQ(said("GET /-7/a%22b?size="), R"(200 [-7,"a\"b",null,[]])");
  EXPECT_EQ(said("GET /007/007"), R"(200 [7,"007",null,[]])");
  EXPECT_EQ(said("GET /1/a?size=1e999"), bad("query.size: expected number, got string"));
  EXPECT_EQ(said("GET /7x/a"), bad("path.id: expected integer, got string"));
  EXPECT_EQ(said("GET /1,2/a"), bad("path.id: expected integer, got string"));
  EXPECT_EQ(said("GET /1.5/a"), bad("path.id: expected integer, got fraction"));
  EXPECT_THAT(said("GET /99999999999/a"), HasSubstr("path.id: expected integer from"));
  EXPECT_EQ(said("GET /1/%FF"), bad("path.name: expected UTF-8, got other bytes"));
  EXPECT_EQ(said("GET /1/a?tag=1&tag=x"), bad("query.tag[1]: expected integer, got string"));
}

TEST_F(HttpArguments, NeedsAQueryParameterThatIsNotOptional) {
  app.get("/", [](query<"c", colour> chosen) { return *chosen; });
  EXPECT_EQ(said("GET /?c=green&c=red"), R"(200 "green")");
  EXPECT_EQ(said("GET /"), bad("query.c: expected one of red, green, got nothing"));
}

TEST_F(HttpArguments, ReadsAForm) {
  app.post("/", [](const form<survey>& given) { return *given; });
  EXPECT_EQ(
      said("POST /", as_form, "name=Ada+L%C3%A9&age=&agrees=on&likes=red&likes=green&other=1"),
      R"(200 {"name":"Ada Lé","agrees":true,"likes":["red","green"]})");
  EXPECT_EQ(said("POST /", as_form, "name=true&age=x"),
            bad("body.age: expected integer, got string"));
  EXPECT_EQ(said("POST /", as_form, "age=1"), bad("body.name: expected string, got nothing"));
  EXPECT_EQ(ask("POST /", as_form, "name=a" + std::string(1000, '&')).status, 413U);
  EXPECT_EQ(ask("POST /", as_json, "name=a").status, 415U);
}

TEST_F(HttpArguments, AnswersWithWhatIsReturned) {
  app.get("/text", [] { return "<b>"; });
  app.get("/whole", [] { return plain_response(202, "later"); });
  app.get("/none", [] { return std::optional<basket>(); });
  app.get("/failure", []() -> outcome<int> { return failure{"sold_out", "none left"}; });
  app.get("/error", []() -> reply<int> { return error(409); });
  app.get("/code", []() -> result<int> { return gossamer::errc::lane_full; });
  app.get("/nothing", []() -> reply<void> { return {}; });
  app.get("/made", [this](responder& response) -> task<line_item> {
    co_await io.blocking([] {});
    response.status(201);
    co_return line_item{"a", 1};
  });
  EXPECT_EQ(ask("GET /text").header("Content-Type"), "text/plain; charset=utf-8");
  EXPECT_EQ(said("GET /whole"), "202 later");
  EXPECT_EQ(said("GET /none"), R"(404 {"error":{"code":"not_found","message":"Not Found"}})");
  EXPECT_EQ(said("GET /failure"), R"(400 {"error":{"code":"sold_out","message":"none left"}})");
  EXPECT_EQ(ask("GET /error").status, 409U);
  EXPECT_EQ(said("GET /code"), "500 Internal Server Error");
  EXPECT_EQ(said("GET /nothing"), "204 ");
  EXPECT_EQ(said("GET /made"), R"(201 {"name":"a","quantity":1})");
}

TEST_F(HttpArguments, RequestAndResponseMayReturnAnAnswerToo) {
  app.get("/struct", [](const auto&, auto& response) {
    response.status(201);
    return std::vector<line_item>{{"a", 1}};
  });
  app.get("/text", [](const auto&, auto&) -> task<std::string> { co_return "hi"; });
  app.get("/json", [](const auto&, auto& response) { response.json(basket{}); });
  app.get("/page", [](responder& response) { return response.status(202).type("html"); });
  app.get("/later", [this](const auto&, responder& response) {
    io.after(std::chrono::milliseconds(0), [response]() mutable { response.send("later"); });
    return true;
  });
  EXPECT_EQ(said("GET /struct"), R"(201 [{"name":"a","quantity":1}])");
  EXPECT_EQ(said("GET /text"), "200 hi");
  EXPECT_EQ(said("GET /json"), R"(200 {"lines":[]})");
  EXPECT_EQ(ask("GET /page").header("Content-Type"), "text/html; charset=utf-8");
  EXPECT_EQ(said("GET /later"), "200 later");
}

TEST_F(HttpArguments, LogsTheProgramsMistakes) {
  app.get("/a", [](param<"id">) {});
  app.get("/b", [](attached<basket>) {});
  EXPECT_EQ(said("GET /a"), "500 Internal Server Error");
  EXPECT_EQ(said("GET /b"), "500 Internal Server Error");
  EXPECT_THAT(logged(), HasSubstr("the path has no parameter :id"));
  EXPECT_THAT(logged(), HasSubstr("no middleware has attached"));
}

}  // namespace
}  // namespace gossamer::http
