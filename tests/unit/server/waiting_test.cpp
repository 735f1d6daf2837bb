// Handlers that wait: for a time, for functions that block, and for other sockets.
#include "actors/handlers/blocking_pool.hpp"
#include "tests/unit/api/site.hpp"

#include <atomic>
#include <filesystem>
#include <future>
#include <gossamer/http.hpp>
#include <gossamer/waiting.hpp>
#include <iterator>
#include <latch>
#include <mutex>
#include <set>

namespace gossamer::api {
namespace {

struct Waiting : site {
  Waiting() {
    io.on("me", [this](gossamer::socket s) {
      const std::lock_guard lock(mutex);
      known.push_back(s);
      return 1;
    });
    // Answers after the earlier timers of the client's lane.
    io.on("later", [this]() -> task<int> {
      co_await io.sleep(50ms);
      co_return 1;
    });
  }
  /// The socket of a new client.
  gossamer::socket socket_of(client& one) {
    (void)one.ask(R"(["me"])");
    const std::lock_guard lock(mutex);
    return known.back();
  }
  std::mutex mutex;
  std::vector<gossamer::socket> known;
};

TEST_F(Waiting, AHandlerContinuesOnItsLane) {
  io.on("where", [this]() -> task<bool> {
    const auto lane = std::this_thread::get_id();
    std::thread::id elsewhere;
    co_await io.blocking([&] { elsewhere = std::this_thread::get_id(); });
    const bool stays = std::this_thread::get_id() == lane;
    co_await io.sleep(1ms);
    co_return stays&& elsewhere != lane&& std::this_thread::get_id() == lane;
  });
  for (int i = 0; i < 4; ++i) {
    client one(io);
    EXPECT_EQ(one.ask(R"(["where"])"), "[true]");
  }
}

TEST_F(Waiting, ARouteContinuesOnItsLane) {
  io.http().get("/where", [this](const http::routed_request&, http::responder& response) -> task<> {
    const auto lane = std::this_thread::get_id();
    co_await io.blocking([] { std::this_thread::sleep_for(5ms); });
    response.send(std::this_thread::get_id() == lane ? "here" : "elsewhere");
  });
  test::test_client asks(io.listen({.host = "127.0.0.1", .port = 0})->port);
  EXPECT_EQ(asks.get("/where").body, "here");
}

TEST_F(Waiting, AHandlerWhoseCallbackIsDroppedEndsOnItsLane) {
  std::function<void()> kept;
  std::promise<bool> at_home;
  io.on("wait", [&]() -> task<> {
    const std::shared_ptr<void> local(nullptr, [&, lane = std::this_thread::get_id()](void*) {
      at_home.set_value(std::this_thread::get_id() == lane);
    });
    co_await completion<>([&](auto done) { kept = std::move(done); });
  });
  client one(io);
  one.emit(R"(["wait"])");
  (void)socket_of(one);
  kept = nullptr;
  EXPECT_TRUE(at_home.get_future().get());
  (void)socket_of(one);
}

TEST_F(Waiting, ACallThatRepeatsMayCancelItself) {
  std::atomic<int> calls{0};
  pending_call again;
  io.on("begin", [&] {
    again = io.every(1ms, [&] {
      if (++calls == 3) again.cancel();
    });
    return 1;
  });
  client ada(io);
  (void)ada.ask(R"(["begin"])");
  EXPECT_TRUE(eventually([&] { return calls == 3; }));
  EXPECT_EQ(ada.ask(R"(["later"])"), "[1]");
  EXPECT_EQ(calls, 3);
  stop();
}

TEST_F(Waiting, ACancelledCallDoesNotBeginLater) {
  std::atomic<bool> cancelled{false};
  std::atomic<bool> came_later{false};
  std::promise<pending_call> made;
  io.on("begin", [&] {
    made.set_value(io.after(1ms, [&] { came_later = cancelled.load(); }));
    std::this_thread::sleep_for(20ms);  // the call becomes due while the lane is busy
    EXPECT_TRUE(eventually([&] { return cancelled.load(); }));
  });
  client ada(io);
  ada.emit(R"(["begin"])");
  made.get_future().get().cancel();
  cancelled = true;
  EXPECT_EQ(ada.ask(R"(["later"])"), "[1]");
  EXPECT_FALSE(came_later);
  stop();
}

TEST_F(Waiting, ACallMayOwnWhatCancelsIt) {
  struct job {
    ~job() { call.cancel(); }
    pending_call call;
  };
  std::weak_ptr<job> last;
  const auto run = [&] {
    const auto one = std::make_shared<job>();
    last = one;
    one->call = io.every(10ms, [one] {});
    return one->call;
  };
  run().cancel();
  EXPECT_TRUE(eventually([&] { return last.expired(); }));
  (void)run();  // dropped by the stop
  stop();
  EXPECT_TRUE(last.expired());
}

TEST_F(Waiting, WhatIsLateIsNotMadeUpFor) {
  std::mutex guard;
  std::vector<std::chrono::steady_clock::time_point> begins;
  (void)io.every(40ms, [&] {
    const std::lock_guard lock(guard);
    begins.push_back(std::chrono::steady_clock::now());
    if (begins.size() == 2) std::this_thread::sleep_for(200ms);
  });
  EXPECT_TRUE(eventually([&] {
    const std::lock_guard lock(guard);
    return begins.size() > 5;
  }));
  stop();
  // The third call follows the slow one at once, and the fourth a whole interval later.
  EXPECT_GE(begins.at(3) - begins.at(1), 235ms);
}

TEST_F(Waiting, AForgottenCallbackEndsItsTurnInOrder) {
  io.on("n", in_order([](int n) -> task<int> {
          if (n == 1) co_await completion<>([](const auto&) {});  // nobody keeps the callback
          co_return n;
        }));
  client ada(io);
  ada.emit(R"(["n",1])");
  EXPECT_EQ(ada.ask(R"(["n",2])"), "[2]");
}

TEST_F(Waiting, PostDoesNotWaitForATurnWhileItsCallerHoldsALock) {
  std::mutex guard;
  std::atomic<int> sum{0};
  io.of("/one").single_lane().on("add", [&] {
    const std::lock_guard lock(guard);
    ++sum;
    return 1;
  });
  io.on("go", [&] {
    const std::lock_guard lock(guard);
    (void)io.of("/one").post([&] { ++sum; });
  });
  client ada(io);
  client bob(io, {.nsp = "/one"});
  client eve(io);
  for (int i = 0; i < 1000; ++i) {
    ada.emit(R"(["go"])");
    bob.emit(R"(["add"])");
    eve.emit(R"(["go"])");
  }
  EXPECT_TRUE(eventually([&] { return sum == 3000; }));
  stop();
}

TEST_F(Waiting, ManyMayResumeEachOther) {
  constexpr int count = 20'000;
  std::vector<std::function<void()>> all;
  std::atomic<int> ended{0};
  io.on("go", [&] {
    for (int i = 0; i < count; ++i) {
      (void)io.sockets().post([&]() -> task<> {
        const auto mine = all.size();
        co_await completion<>([&](const auto& done) { all.push_back(done); });
        if (mine + 1 < all.size()) all[mine + 1]();
        ++ended;
      });
    }
    all.front()();
  });
  client ada(io);
  ada.emit(R"(["go"])");
  EXPECT_TRUE(eventually([&] { return ended == count; }));
  stop();
}

TEST_F(Waiting, AStopWaitsForWhatBlocksAndLeavesNothing) {
  std::promise<void> go;
  const auto gone = go.get_future().share();
  std::latch all_run(4);
  std::atomic<int> begun{0};
  std::atomic<int> ran{0};
  std::atomic<int> continued{0};
  const auto token = std::make_shared<int>();
  io.on("work", [&, token]() -> task<> {
    const auto held = token;
    co_await io.blocking([&] {
      if (++begun <= 4) all_run.count_down();
      gone.wait();
      ++ran;
    });
    ++continued;
  });
  client ada(io);
  for (int i = 0; i < 20; ++i) ada.emit(R"(["work"])");
  all_run.wait();
  (void)ada.ask(R"(["sync"])");
  std::thread opens([&] {
    std::this_thread::sleep_for(200ms);
    go.set_value();
  });
  EXPECT_TRUE(io.stop({.at_most = 10s}).clean);
  opens.join();
  EXPECT_GE(ran, 4);
  EXPECT_LE(continued, ran);
  EXPECT_EQ(token.use_count(), 2);  // this one, and the handler's: no coroutine is left
}

TEST(BlockingPool, BeginsNothingAfterItsEnd) {
  detail::blocking_pool pool(2);
  std::promise<void> go;
  const auto gone = go.get_future().share();
  std::latch both_run(2);
  std::atomic<int> ran{0};
  const auto token = std::make_shared<int>();
  for (int i = 0; i < 10; ++i) {
    EXPECT_FALSE(pool.run([&, token] {
      both_run.count_down();
      gone.wait();
      ++ran;
    }));
  }
  both_run.wait();
  EXPECT_FALSE(pool.close(clock::now()));
  EXPECT_EQ(pool.run([] {}), errc::server_stopped);
  go.set_value();
  EXPECT_TRUE(pool.close(clock::now() + 20s));
  pool.clear();
  EXPECT_EQ(ran, 2);
  EXPECT_EQ(token.use_count(), 1);
}

long count_threads() {
  const std::filesystem::directory_iterator threads("/proc/self/task");
  return std::distance(begin(threads), end(threads));
}

TEST(WaitingTooLong, AStopNamesAFunctionThatBlocks) {
  // It is never destroyed, like the server that it blocks.
  static auto& never = *new std::promise<void>();
  static const auto waits = never.get_future().share();
  static auto* const io = new server(two_lanes());
  std::promise<void> begun;
  io->on("work", [&]() -> task<> {
    co_await io->blocking([&] {
      begun.set_value();
      waits.wait();
    });
  });
  client ada(*io);
  ada.emit(R"(["work"])");
  begun.get_future().get();
  const auto ended = io->stop({.at_most = 50ms});
  EXPECT_FALSE(ended.clean);
  EXPECT_THAT(ended.handlers, ::testing::Contains("blocking"));
  const auto with_it = count_threads();
  never.set_value();
  EXPECT_TRUE(eventually([&] { return count_threads() < with_it; }));
}

TEST_F(Waiting, TooManyFunctionsAreRefused) {
  std::promise<void> go;
  const auto gone = go.get_future().share();
  std::atomic<int> refused{0};
  std::atomic<int> done{0};
  io.on("flood", [&](int count) {  // a task for each
    for (int i = 0; i < count; ++i) {
      io.sockets().post([&]() -> task<> {
        try {
          co_await io.blocking([&] { gone.wait(); });
          ++done;
        } catch (const boost::system::system_error& why) {
          if (why.code() == errc::lane_full) ++refused;
        }
      });
    }
    return 1;
  });
  client ada(io);
  (void)ada.ask(R"(["flood",10010])");
  EXPECT_GE(refused, 6);
  EXPECT_LE(refused, 10);
  go.set_value();
  EXPECT_TRUE(eventually([&] { return done + refused == 10'010; }));
  stop();
}

TEST_F(Waiting, PostKeepsTheOrderOfTheCalls) {
  client ada(io);
  const auto who = socket_of(ada);
  for (int i = 0; i < 100; ++i) {
    who.emit("n", 2 * i);
    EXPECT_FALSE(who.post([who, i] { who.emit("n", 2 * i + 1); }));
  }
  for (int i = 0; i < 200; ++i) EXPECT_EQ(ada.hears(), "[\"n\"," + std::to_string(i) + "]");
}

TEST_F(Waiting, WhatIsGoneIsNotVisited) {
  socket who;
  {
    client ada(io);
    who = socket_of(ada);
    ada.leaves();
    (void)client(io).ask(R"(["sync"])");
  }
  EXPECT_TRUE(eventually([&] { return io.sockets().socket_count() == 0; }));
  io.on("visit", [&]() -> task<bool> { co_return co_await switch_to(who); });
  io.on("nobody", []() -> task<bool> { co_return co_await switch_to(socket()); });
  client bob(io);
  EXPECT_EQ(bob.ask(R"(["visit"])"), "[false]");
  EXPECT_EQ(bob.ask(R"(["nobody"])"), "[false]");
  EXPECT_EQ(socket().post([] {}), errc::disconnected);
  stop();
  EXPECT_EQ(who.post([] {}), errc::disconnected);
  EXPECT_EQ(io.sockets().post([] {}), errc::server_stopped);
}

TEST_F(Waiting, SwitchingMeetsEachSocketOnItsLane) {
  client ada(io);
  client bob(io);
  const auto one = socket_of(ada);
  const auto other = socket_of(bob);
  io.on("tour", [one, other](int rounds) -> task<int> {
    int sum = 0;
    for (int i = 0; i < rounds; ++i) {
      if (co_await switch_to(one)) sum += static_cast<int>(one.rooms().size());
      if (co_await switch_to(other)) sum += static_cast<int>(other.rooms().size());
    }
    co_return sum;
  });
  for (auto* const each : {&ada, &bob}) (void)each->ask(R"(["sync"])");  // their lanes know it now
  EXPECT_EQ(ada.ask(R"(["tour",100])"), "[200]");
  EXPECT_EQ(bob.ask(R"(["tour",100])"), "[200]");
}

TEST(WaitingAlone, NspPostTakesItsTurn) {
  server io(two_lanes());
  io.sockets().single_lane();
  int shared = 0;  // no lock
  io.on("add", [&] { ++shared; });
  client ada(io);
  client bob(io);
  std::thread adds([&] {
    for (int i = 0; i < 1000; ++i) (void)io.sockets().post([&] { ++shared; });
  });
  for (int i = 0; i < 500; ++i) {
    ada.emit(R"(["add"])");
    bob.emit(R"(["add"])");
  }
  adds.join();
  std::promise<int> sum;
  EXPECT_TRUE(eventually([&] {
    std::promise<int> now;
    (void)io.sockets().post([&] { now.set_value(shared); });
    return now.get_future().get() == 2000;
  }));
  (void)io.stop({.at_most = 100ms});
}

}  // namespace
}  // namespace gossamer::api
