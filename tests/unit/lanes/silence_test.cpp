// A lane treats no client as silent before it has read all waiting input; see
// runtime/lanes/silence.hpp.
#include "runtime/lanes/silence.hpp"

#include "runtime/lanes/manual_clock.hpp"
#include "runtime/lanes/silence_checks.hpp"
#include "tests/unit/lanes/lane_fixture.hpp"

#include <atomic>
#include <deque>
#include <functional>
#include <memory>
#include <sys/epoll.h>
#include <sys/socket.h>

namespace gossamer {
namespace {

using testing::countdown;
using testing::on_lane;
using testing::pipe_fd;
using testing::reader;
using testing::started_group;
using namespace std::chrono_literals;

struct note final : timer {
  explicit note(std::function<void(note&)> f) : body(std::move(f)) {}
  void on_timer(time_point) override { body(*this); }
  std::function<void(note&)> body;
};

// -- hearing ----------------------------------------------------------------------------------

TEST(Hearing, AnswersAfterTheNextLook) {
  silence_checks ears;
  note t([](note&) {});
  ears.look_begins();
  EXPECT_FALSE(ears.ask(t));
  ears.look_ends(0, true, 10);
  EXPECT_EQ(ears.next_answer(), nullptr) << "this look began before the request";
  EXPECT_TRUE(ears.has_waiting());
  ears.look_begins();
  ears.look_ends(3, true, 10);
  ASSERT_EQ(ears.next_answer(), &t);
  EXPECT_TRUE(ears.ask(t));
  ears.answered();
  EXPECT_EQ(ears.next_answer(), nullptr);
  EXPECT_FALSE(ears.has_waiting());
  EXPECT_FALSE(ears.ask(t)) << "each request needs a new look";
}

TEST(Hearing, LooksUntilEveryClientHasHadATurn) {
  silence_checks ears;
  note t([](note&) {});
  EXPECT_FALSE(ears.ask(t));
  for (int turn = 0; turn < 3; ++turn) {
    ears.look_begins();
    ears.look_ends(64, false, 150);
    if (turn < 2) {
      EXPECT_EQ(ears.next_answer(), nullptr);
    }
  }
  EXPECT_EQ(ears.next_answer(), &t) << "192 were reported, 150 are there";
}

TEST(Hearing, ForgetsCancelledTimers) {
  silence_checks ears;
  auto t = std::make_unique<note>([](note&) {});
  EXPECT_FALSE(ears.ask(*t));
  t.reset();
  ears.look_begins();
  ears.look_ends(0, true, 1);
  EXPECT_EQ(ears.next_answer(), nullptr);
  EXPECT_FALSE(ears.has_waiting());
}

// -- lanes ------------------------------------------------------------------------------------

/// A client that must send a byte before a deadline.
struct debtor {
  debtor(lane& where, time_point due) : home(where) {
    EXPECT_TRUE(home.watch(pipe.ends[0], in, EPOLLIN));
    home.arm(judge, due);
  }
  ~debtor() { home.forget(pipe.ends[0], in); }
  lane& home;
  pipe_fd pipe;
  bool paid = false;
  bool judged = false;
  bool closed = false;
  reader in{[this](std::uint32_t) {
    pipe.empty();
    paid = true;
  }};
  note judge{[this](note& self) {
    if (!has_listened(home, self)) return;
    judged = true;
    closed = !paid;
  }};
};

// The situation after SIGSTOP, or on a virtual machine that was suspended: the time has jumped, and
// the kernel has more input from clients than a lane can read in one turn.
TEST(Silence, ClosesNoClientWhoseInputIsUnread) {
  const auto time = std::make_shared<manual_clock>();
  lane_options how;
  how.lanes = 1;
  how.drive = lane_drive::stepped;
  how.time = time;
  lane_group lanes(how);
  lanes.start();
  const auto settle = [&] {
    while (lanes.poll(0s)) {
    }
  };
  lane& home = lanes.at(std::size_t{0});
  std::deque<debtor> clients;
  EXPECT_EQ(home.post([&] {
    for (int i = 0; i < 200; ++i) {
      home.add_connection();
      clients.emplace_back(home, home.now() + 20s);
    }
  }),
            post_result::accepted);
  settle();
  for (std::size_t i = 1; i < clients.size(); ++i) clients[i].pipe.fill();
  time->advance_to(time->now() + 60s);
  settle();
  for (std::size_t i = 0; i < clients.size(); ++i) {
    EXPECT_TRUE(clients[i].judged) << i;
    EXPECT_EQ(clients[i].closed, i == 0) << i;
  }
  EXPECT_EQ(home.post([&] { clients.clear(); }), post_result::accepted);
  settle();
  EXPECT_TRUE(lanes.stop(1s).clean());
}

/// A lane that is paused by the full queue of another one, until `end`.
struct paused_lane {
  explicit paused_lane(started_group& all) : lanes(all) {
    auto entered = std::make_shared<std::promise<void>>();
    auto is_in = entered->get_future();
    EXPECT_EQ(lanes[1].post([entered, opened = gate.get_future().share()] {
      entered->set_value();
      opened.wait();
    }),
              post_result::accepted);
    is_in.wait();
    on_lane(lanes[0], [&] {
      for (int i = 0; i < 2; ++i) (void)lanes[1].post([] {}, 1000, post_kind::data);
      EXPECT_TRUE(lanes[0].stats().paused);
    });
  }
  void end() { gate.set_value(); }
  started_group& lanes;
  std::promise<void> gate;
};

TEST(Silence, ClosesNoClientOfAPausedLane) {
  started_group lanes(lane_options{.lanes = 2, .lane_inbox_bytes_max = 1000});
  std::unique_ptr<debtor> client;
  paused_lane pause(lanes);
  EXPECT_FALSE(is_listening(lanes[0]));
  countdown later(1);
  note after([&](note&) { later.arrive(); });
  on_lane(lanes[0], [&] {
    client = std::make_unique<debtor>(lanes[0], lanes[0].now() + 20ms);
    lanes[0].arm(after, 60ms);
    client->pipe.fill();
  });
  EXPECT_TRUE(later.wait()) << "other timers run";
  EXPECT_FALSE(on_lane(lanes[0], [&] { return client->judged; }));
  pause.end();
  while (!on_lane(lanes[0], [&] { return client->judged; })) {
  }
  EXPECT_FALSE(on_lane(lanes[0], [&] { return client->closed; }));
  on_lane(lanes[0], [&] { client.reset(); });
  lanes.finish();
}

TEST(PausedLane, StillWrites) {
  started_group lanes(lane_options{.lanes = 2, .lane_inbox_bytes_max = 1000});
  std::array<int, 2> ends{};
  ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends.data()), 0);
  std::array<char, 4096> bytes{};
  while (::write(ends[0], bytes.data(), bytes.size()) > 0) {
  }
  countdown writable(1);
  reader client([&](std::uint32_t events) {
    EXPECT_EQ(events, static_cast<std::uint32_t>(EPOLLOUT));
    EXPECT_TRUE(watch_writable(lanes[0], ends[0], client, false));
    writable.arrive();
  });
  on_lane(lanes[0], [&] {
    EXPECT_TRUE(lanes[0].watch(ends[0], client, EPOLLIN));
    EXPECT_TRUE(watch_writable(lanes[0], ends[0], client, true));
  });
  paused_lane pause(lanes);
  while (::read(ends[1], bytes.data(), bytes.size()) > 0) {
  }
  EXPECT_TRUE(writable.wait());
  EXPECT_TRUE(lanes[0].stats().paused);
  pause.end();
  on_lane(lanes[0], [&] { lanes[0].forget(ends[0], client); });
  lanes.finish();
  for (const int fd : ends) ::close(fd);
}

}  // namespace
}  // namespace gossamer
