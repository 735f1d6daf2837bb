// Clients that return: on another lane, before the old connection has ended, several at once, under
// load.
#include "runtime/base/timeouts.hpp"
#include "runtime/lanes/pollable.hpp"
#include "tests/unit/actors/recovering.hpp"

#include <gmock/gmock.h>

#include <atomic>
#include <cstdlib>
#include <future>
#include <optional>
#include <sys/epoll.h>
#include <thread>
#include <unistd.h>

namespace gossamer {
namespace {

using test::ConnectionRecovery;
using test::enters;
using test::fake_client;
using test::field;
using test::offset_of_packet;
using test::visitor;
using test::without_offset;
using test::world;
using testing::Contains;
using testing::ElementsAre;
using testing::Not;
using testing::StartsWith;

TEST_F(ConnectionRecovery, LeavesOneSocketForASession) {
  run();
  const auto who = dropped(0);
  for (const std::size_t lane : {1U, 1U, 0U}) {
    EXPECT_EQ(field(returns(lane, who).back(), "pid"), who.pid);
    EXPECT_EQ(made->of("/").socket_count(), 1U);
  }
  EXPECT_EQ(recovered, 3);
}

// Both lanes are asked before either of them has answered.
TEST_F(ConnectionRecovery, GivesTheSessionToOneOfTwoClients) {
  for (int round = 0; round < 20; ++round) {
    run({}, lane_drive::threads);
    const auto who = dropped(0);
    fake_client* clients[] = {&made->open(0), &made->open(1)};
    {
      std::vector<std::jthread> both;
      for (auto* client : clients) both.emplace_back([&, client] { client->says(who.ticket()); });
    }
    for (auto* client : clients) {
      while (client->received().empty()) made->settle();
    }
    made->settle();
    std::size_t have_it = 0;
    for (auto* client : clients) {
      const bool has = field(client->received()[0], "pid") == who.pid;
      have_it += has && !client->closed() ? 1 : 0;
    }
    EXPECT_EQ(have_it, 1U);
  }
}

TEST_F(ConnectionRecovery, WorksRepeatedlyAcrossLanes) {
  run();
  auto who = dropped(0);
  for (std::size_t i = 0; i < 6; ++i) {
    emit("away");
    auto& client = made->open(i % 2);
    client.says(who.ticket());
    made->settle();
    const auto got = client.received();
    ASSERT_EQ(got.size(), 2U) << i;
    ASSERT_EQ(field(got[1], "pid"), who.pid);
    emit("here");
    ASSERT_EQ(client.received().size(), 3U);
    // Every other time the client has not read the events after CONNECT.
    who.offset = offset_of_packet(i % 2 == 0 ? client.received()[2] : got[0]);
    client.drops();
    made->settle();
    if (i % 2 == 1) {
      auto& again = made->open(0);
      again.says(who.ticket());
      made->settle();
      ASSERT_EQ(without_offset(again.received()[0]), "42[\"news\",\"here\"]");
      ASSERT_EQ(field(again.received()[1], "pid"), who.pid);
      who.offset = offset_of_packet(again.received()[0]);
      again.drops();
      made->settle();
    }
  }
  EXPECT_EQ(made->of("/").socket_count(), 0U);
}

// The client often notices a broken network before the server does.
TEST_F(ConnectionRecovery, ReplacesAConnectionThatIsStillOpen) {
  for (const std::size_t lane : {0U, 1U}) {
    run();
    auto& old = made->open(0);
    auto who = enters(old);
    emit("first");
    who.offset = offset_of_packet(old.received().back());
    emit("second");

    const auto got = returns(lane, who);

    ASSERT_EQ(got.size(), 2U);
    EXPECT_EQ(without_offset(got[0]), "42[\"news\",\"second\"]");
    EXPECT_EQ(field(got[1], "pid"), who.pid);
    EXPECT_EQ(field(got[1], "sid"), who.sid);
    EXPECT_EQ(old.received().back(), "41");  // so this client does not reconnect by itself
    EXPECT_TRUE(old.closed());
    EXPECT_EQ(made->of("/").socket_count(), 1U);
    EXPECT_THAT(rooms, ElementsAre(who.sid, "room"));
  }
}

// Reports the end of a client's connection to its lane, as the kernel does.
class wire final : public pollable {
 public:
  explicit wire(fake_client& client) : client_(client) { EXPECT_EQ(::pipe(ends_), 0); }
  wire(const wire&) = delete;
  wire& operator=(const wire&) = delete;
  ~wire() { ::close(ends_[0]); }
  void watch() { EXPECT_TRUE(client_.home().watch(ends_[0], *this, EPOLLIN)); }
  void cut() { ::close(ends_[1]); }
  void on_ready(std::uint32_t) override {
    client_.home().forget(ends_[0], *this);
    client_.close(disconnect_reason::transport_close);
  }

 private:
  fake_client& client_;
  int ends_[2] = {-1, -1};
};

// The lane is busy while the old connection ends and the client returns.
TEST_F(ConnectionRecovery, ReadsTheOldConnectionBeforeReplacingIt) {
  run({}, lane_drive::threads);
  auto& old = made->open(0);
  auto who = enters(old);
  emit("first");
  who.offset = offset_of_packet(old.received().back());
  wire to_old(old);
  made->on_lane(0, [&] { to_old.watch(); });
  std::promise<void> released;
  ASSERT_EQ(made->lanes().at(0).post([&] { released.get_future().wait(); }), post_result::accepted);
  to_old.cut();
  auto& client = made->open(1);
  client.says(who.ticket());
  released.set_value();
  while (client.received().empty()) made->settle();

  EXPECT_EQ(field(client.received().back(), "pid"), who.pid);
  EXPECT_EQ(old.closed(), disconnect_reason::transport_close);
  EXPECT_THAT(old.received(), Not(Contains("41")));
}

TEST_F(ConnectionRecovery, WaitsForASlowLane) {
  run({}, lane_drive::threads);
  const auto returning = dropped(0);
  const auto block = [] { std::this_thread::sleep_for(timeouts::fetch() / 5); };
  ASSERT_EQ(made->lanes().at(0).post(block), post_result::accepted);
  EXPECT_EQ(field(returns(1, returning).back(), "pid"), returning.pid);
  EXPECT_EQ(recovered, 1);
}

TEST_F(ConnectionRecovery, GivesUpOnABlockedLaneAndSaysSo) {
  run({}, lane_drive::threads);
  const auto who = dropped(0);
  std::promise<void> released;
  ASSERT_EQ(made->lanes().at(0).post([&] { released.get_future().wait(); }), post_result::accepted);
  auto& client = made->open(1);
  client.says(who.ticket());
  while (client.received().empty()) std::this_thread::sleep_for(milliseconds(10));
  released.set_value();
  made->settle();
  EXPECT_THAT(made->log_lines(), Contains(testing::HasSubstr("a session's lane is blocked")));
  EXPECT_THAT(client.received(), ElementsAre(StartsWith("40{\"sid\":")));
  EXPECT_NE(field(client.received()[0], "pid"), who.pid);
  EXPECT_EQ(recovered, 0);
  EXPECT_EQ(field(returns(1, who).back(), "pid"), who.pid);  // no other client has it
}

// The numbered events that a client received from several senders.
struct stream {
  int next_of[3] = {};
  int wrong = 0;
  void take(fake_client& from, visitor& who) {
    for (const auto& packet : from.received()) {
      if (packet.starts_with("40")) continue;
      who.offset = offset_of_packet(packet);
      int sender = 0;
      int number = 0;
      if (std::sscanf(packet.c_str(), "42[\"n\",%d,%d,", &sender, &number) != 2) {
        ++wrong;
        continue;
      }
      if (number != next_of[sender]) ++wrong;
      next_of[sender] = number + 1;
    }
  }
};

std::string answer_to_connect(world& in, fake_client& client) {
  for (;;) {
    in.on_lane(0, [] {});
    for (const auto& packet : client.received()) {
      if (packet.starts_with("40")) return packet;
    }
  }
}

// Disconnects and returns `rounds` times, on changing lanes. Returns how often the session was
// recovered.
int drop_and_return(world& in, fake_client*& now, visitor& who, stream& seen, int rounds) {
  int returned = 0;
  for (int i = 0; i < rounds; ++i) {
    now->drops();
    seen.take(*now, who);
    auto& back = in.open(i % 3 == 0 ? 0U : static_cast<std::size_t>(i % 2));
    back.says(who.ticket());
    returned += field(answer_to_connect(in, back), "pid") == who.pid ? 1 : 0;
    now = &back;
  }
  return returned;
}

// Two lanes and a thread emit to one room, and through the handle of the client's first socket,
// while the client disconnects and returns on the other lane.
TEST_F(ConnectionRecovery, SurvivesRacesWithoutGapOrDuplicate) {
  const char* asked = std::getenv("GOSSAMER_RECOVERY_ROUNDS");
  const int rounds = asked == nullptr ? 60 : std::atoi(asked);
  run({.bytes_max = std::size_t{256} << 20U, .session_events_max = 100'000}, lane_drive::threads);
  constexpr int senders = 3;
  std::atomic<bool> stop{false};
  std::atomic<int> sent[senders] = {};
  const auto room = made->of("/").to("room");
  std::optional<socket> first;
  const auto emit_next = [&](int sender) {
    const int number = sent[sender].fetch_add(1);
    if (number % 2 == 0) {
      (void)room.emit("n", sender, number);
    } else {
      (void)first->emit("n", sender, number);
    }
  };
  // Each sender waits for both lanes, because their queues must not hold more events than the log
  // stores.
  const auto settled = [&] {
    for (const std::size_t lane : {0U, 1U}) made->on_lane(lane, [] {});
  };
  const auto from_lane = [&](int lane) {
    while (!stop) {
      made->on_lane(
          static_cast<std::size_t>(lane), [&] { emit_next(lane); }, true);
      settled();
    }
  };
  auto& client = made->open(0);
  auto who = enters(client);
  made->on_lane(
      0, [&] { first.emplace(made->core().of("/").shard(lane_index(0)).sockets.front()->ref()); });
  emit("first");
  who.offset = offset_of_packet(client.received().back());
  client.forget_received();
  std::vector<std::thread> threads;
  threads.emplace_back(from_lane, 0);
  threads.emplace_back(from_lane, 1);
  threads.emplace_back([&] {
    while (!stop) {
      emit_next(2);
      settled();
    }
  });
  stream seen;
  auto* now = &client;
  const int returned = drop_and_return(*made, now, who, seen, rounds);
  stop = true;
  for (auto& one : threads) one.join();
  made->settle();
  seen.take(*now, who);
  EXPECT_EQ(returned, rounds) << counts().gaps << " gaps, " << counts().unknown << " unknown";
  for (std::size_t i = 0; i < 2; ++i) {
    const auto refused = made->lanes().at(i).stats().refused;
    EXPECT_EQ(refused[static_cast<std::size_t>(post_kind::data)], 0U) << "lane " << i;
  }
  EXPECT_EQ(seen.wrong, 0);
  for (int i = 0; i < senders; ++i) EXPECT_EQ(seen.next_of[i], sent[i]) << i;
}

}  // namespace
}  // namespace gossamer
