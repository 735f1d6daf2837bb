// Callbacks of the application that throw or block, wherever gossamer calls them.
#include "actors/table/nsp_cell.hpp"
#include "tests/unit/actors/fake_clients.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <future>
#include <stdexcept>
#include <thread>

namespace gossamer {
namespace {
// Waits until all threads other than lanes have left all namespaces, as the end of a namespace
// does. Returns false if this takes longer than 10 s.
bool lets_namespaces_end() {
  std::promise<void> ended;
  auto seen = ended.get_future();
  std::thread([ended = std::move(ended)]() mutable {
    detail::await_outsiders();
    ended.set_value();
  }).detach();
  return seen.wait_for(seconds(10)) == std::future_status::ready;
}

struct slow_value {
  std::function<void()> written;
};
}  // namespace

template <>
struct json_codec<slow_value> {
  static std::string expects() { return "value"; }
  static void write(json_writer& out, const slow_value& given) {
    given.written();
    out.integer(1);
  }
};

namespace {

using test::world;
using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using strings = std::vector<std::string>;

std::size_t count_of(const strings& lines, std::string_view part) {
  return static_cast<std::size_t>(std::count_if(lines.begin(), lines.end(), [&](const auto& line) {
    return line.find(part) != std::string::npos;
  }));
}

TEST(ErrorMapper, MayThrowAndTheClientStillGetsAnAck) {
  world w(1);
  auto nsp = w.of("/");
  nsp.map_errors([](const failure& why) -> std::string {
    if (why.code == "odd") throw 1;  // NOLINT: anything may be thrown
    throw std::out_of_range("no text for " + why.code);
  });
  nsp.on("plain", [](int) -> int { throw std::runtime_error("x"); });
  nsp.on("coroutine", [](int) -> task<int> {
    throw std::runtime_error("x");
    co_return 1;
  });
  nsp.on("fails", [](socket) -> outcome<int> { return failure{"odd", "odd"}; });
  w.start();
  auto& client = w.open(0);
  client.joins();
  client.says(R"(20["plain",1])");
  client.says(R"(20["coroutine",1])");
  client.says(R"(20["coroutine","no number"])");
  client.says(R"(20["fails"])");
  const std::string answer =
      R"(430[{"error":{"code":"internal_error","message":"internal error"}}])";
  EXPECT_THAT(client.received(), ElementsAre(answer, answer, answer, answer));
  EXPECT_EQ(count_of(w.log_lines(), "event=map_errors what=no text for internal_error"), 2U);
  EXPECT_EQ(count_of(w.log_lines(), "event=map_errors what=no text for bad_arguments"), 1U);
  EXPECT_EQ(count_of(w.log_lines(), "event=map_errors what=not a std::exception"), 1U);
}

// While a thread that is not a lane is in a namespace, no namespace can end. So callbacks on such
// threads must be called outside.
TEST(Callbacks, DoNotBlockTheEndOfNamespaces) {
  world w(1);
  auto nsp = w.of("/");
  int calls = 0;
  const auto check = [&calls] {
    ++calls;
    EXPECT_TRUE(lets_namespaces_end());
  };
  nsp.map_errors([&](const failure&) {
    check();
    return std::string("1");
  });
  std::optional<ack> one;
  std::optional<ack> other;
  nsp.on("job", [&](ack reply) { (one ? other : one) = std::move(reply); });
  w.start();
  auto& client = w.open(0);
  client.joins();
  client.says(R"(21["job"])");
  client.says(R"(22["job"])");
  one->fail(failure{"late", "late"});
  (void)(*other)(slow_value{check});
  (void)nsp.emit("x", slow_value{check});
  (void)nsp.emit("x", slow_value{check}, [](const broadcast_answers&) {});
  w.settle();
  EXPECT_EQ(calls, 4);
  EXPECT_THAT(client.received(), ElementsAre("431[1]", "432[1]", R"(42["x",1])", R"(420["x",1])"));
}

TEST(Callbacks, AreLoggedWithTheirOriginIfTheyThrow) {
  world w(1);
  w.server().on_new_namespace([](detail::nsp_core&) { throw 1; });  // NOLINT: anything
  (void)w.core().of([](std::string_view name, const handshake&, const auto& answer) {
    if (name == "/odd") throw 1;  // NOLINT
    answer(true);
  });
  auto nsp = w.of("/");
  nsp.on_join_room([](std::string_view, std::string_view) { throw std::runtime_error("no"); });
  nsp.on_connection([nsp](socket s) {
    nsp.to("nobody").emit("x", [](const broadcast_answers&) { throw std::runtime_error("no"); });
    nsp.all().fetch_sockets([](const auto&) { throw std::runtime_error("no"); });
    s.emit("x", [](const result<args>&) { throw std::runtime_error("no"); });
    s.emit("still here");
  });
  w.start();
  auto& client = w.open(0);
  client.joins();
  client.says("31[]");
  client.says("0/odd,");
  client.joins("/child");
  const auto lines = w.log_lines();
  EXPECT_EQ(count_of(lines, "nsp=/child event=new_namespace what=not a std::exception"), 1U);
  EXPECT_EQ(count_of(lines, "event=of_matching what=not a std::exception"), 1U);
  EXPECT_EQ(count_of(lines, "nsp=/ event=room what=no"), 1U);
  EXPECT_EQ(count_of(lines, "nsp=/ event=fetch_sockets what=no"), 1U);
  EXPECT_EQ(count_of(lines, "nsp=/ event=ack what=no"), 2U);
}

// -- invalid names and arguments ------------------------------------------------------------------

std::string refusal_of(const std::function<void()>& registration) {
  try {
    registration();
  } catch (const std::invalid_argument& why) {
    return why.what();
  }
  return "registered";
}

TEST(ReservedEventNames, AreRefusedWithTheMethodToUse) {
  world w(1);
  auto nsp = w.of("/");
  const auto handler = [](socket) {};
  strings told;
  nsp.on_connection([&](socket s) {
    told.push_back(refusal_of([&] { (void)s.on("disconnect", handler); }));
    told.push_back(refusal_of([&] { (void)s.once("disconnecting", handler); }));
  });
  EXPECT_THAT(refusal_of([&] { nsp.on("connect", handler); }), HasSubstr("use on_connection"));
  EXPECT_THAT(refusal_of([&] { nsp.on("connect_error", handler); }), HasSubstr("middleware"));
  w.start();
  w.open(0).joins();
  EXPECT_THAT(told, ElementsAre(HasSubstr("use on_disconnect"), HasSubstr("use on_disconnecting")));
}

TEST(EventNames, WithAnotherMeaningInNodeCauseOneWarning) {
  world w(1);
  auto nsp = w.of("/");
  for (int i = 0; i < 3; ++i) {
    nsp.on("connection", [](socket) {});
    nsp.on("error", [](socket) {});
  }
  EXPECT_EQ(count_of(w.log_lines(), "on_connection"), 1U);
  EXPECT_EQ(count_of(w.log_lines(), "on_error"), 1U);
}

TEST(InvalidArguments, AreLoggedOnceAMinuteIfNoAckIsWanted) {
  world w(1);
  w.of("/").on("order", [](std::vector<int>) {});
  w.of("/").on("other", [](int) {});
  w.start();
  auto& client = w.open(0);
  client.joins();
  for (int i = 0; i < 3; ++i) client.says(R"(2["order",[1,"two"]])");
  client.says(R"(2["other","one"])");
  client.says(R"(21["other","one"])");
  const auto lines = w.log_lines();
  EXPECT_EQ(count_of(lines, "event dropped nsp=/ event=order code=bad_arguments"), 1U);
  EXPECT_EQ(count_of(lines, "event dropped nsp=/ event=other code=bad_arguments"), 1U);
  EXPECT_THAT(lines, Contains(HasSubstr("order[0][1]: expected integer, got string")));
}

TEST(LogBrake, ForgetsNamesAfterAMinuteAndLimitsTheirNumber) {
  log_limiter brake;
  const time_point start{};
  EXPECT_TRUE(brake.allows("a", start));
  EXPECT_FALSE(brake.allows("a", start + seconds(59)));
  EXPECT_TRUE(brake.allows("a", start + seconds(60)));
  for (std::size_t i = 1; i < log_limiter::names_max; ++i) {
    EXPECT_TRUE(brake.allows(std::to_string(i), start + seconds(61)));
  }
  EXPECT_FALSE(brake.allows("one too many", start + seconds(61)));
  EXPECT_TRUE(brake.allows("one too many", start + seconds(121)));
}

}  // namespace
}  // namespace gossamer
