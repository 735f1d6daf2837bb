// Calls with temporaries that get a name before they are awaited. g++ 12 compiles them correctly.
#include <boost/describe.hpp>
#include <caf/event_based_actor.hpp>
#include <gtest/gtest.h>

#include <gossamer/actors.hpp>
#include <gossamer/testing.hpp>

using namespace std::chrono_literals;

struct wanted {
  std::string symbol;
};
BOOST_DESCRIBE_STRUCT(wanted, (), (symbol))
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(wanted)

constexpr gossamer::event<wanted, int> quote{"quote"};

TEST(NamedCalls, AskAnActor) {
  gossamer::testing::server io;
  const auto desk = io.system().spawn(
      [](caf::event_based_actor*, double each) -> caf::behavior {
        return {
            [each](const wanted& what) { return each * static_cast<double>(what.symbol.size()); }};
      },
      0.5);
  io.on("price", [desk](gossamer::socket s, std::string symbol) -> gossamer::task<double> {
    auto asked = request(s, desk, 2s, wanted{symbol});
    const auto price = co_await asked.as<double>();
    co_return price.value();
  });
  auto ada = io.connect();
  EXPECT_EQ(ada.ask<double>("price", "ACME"), 2);
  EXPECT_EQ(ada.ask<double>("price", std::string(100, 'x')), 50);  // on the heap
  caf::anon_send_exit(desk, caf::exit_reason::user_shutdown);
}

TEST(NamedCalls, AskAClient) {
  gossamer::testing::server io;
  io.on("named", [](gossamer::socket s, std::string symbol) -> gossamer::task<int> {
    auto asked = s.ask(quote, wanted{symbol});
    const auto answer = co_await asked;
    co_return answer.value();
  });
  io.on("returned", [](gossamer::socket s, std::string symbol) { return s.ask(quote, {symbol}); });
  io.on("told", [](gossamer::socket s) { (void)s.timeout(1s).emit(quote, {"ACME"}); });
  auto ada = io.connect();
  for (const char* name : {"named", "returned"}) {
    const auto answer = ada.emit_with_ack(name, "ACME");
    auto asked = ada.expect("quote");
    EXPECT_EQ(asked.get<wanted>(0).symbol, "ACME");
    asked.answer(7);
    EXPECT_EQ(answer.get<int>(), 7);
  }
  ada.emit("told");
  EXPECT_EQ(ada.expect("quote").get<wanted>(0).symbol, "ACME");
}
