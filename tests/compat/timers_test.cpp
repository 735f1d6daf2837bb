// The timers that release 0.4 wrote for a store open whole. TIMERS_FILE has that text.
//
// It was written in virtual time, which begins on the second day of 1970. The timer `b` repeats
// each second from 1.1 s on, and `a` fires at 2.6 s. Each calls `note` with its own name.
#include <gtest/gtest.h>

#include <fstream>
#include <gossamer/entities.hpp>
#include <gossamer/http.hpp>
#include <gossamer/testing.hpp>

namespace released_timers {

using namespace std::chrono_literals;

struct notes {
  std::string text;
};
BOOST_DESCRIBE_STRUCT(notes, (), (text))
constexpr gossamer::event<std::string(std::string)> note{"note"};
constexpr gossamer::event<bool()> look{"look"};

gossamer::entity_options<notes> released_store() {
  gossamer::entity_options<notes> how;
  how.load_with_timers = [](const std::string&, std::uint64_t, std::string& timers) {
    std::ifstream file(TIMERS_FILE);
    file >> timers;
    return notes{};
  };
  how.save_with_timers = [](const std::string&, const notes&, std::uint64_t,
                            const gossamer::stored_timers&) { return true; };
  return how;
}

TEST(ReleasedTimers, KeepTheirNamesTimesPeriodsAndArguments) {
  std::string seen;
  gossamer::testing::world time;
  gossamer::testing::server io(time);
  ASSERT_TRUE(time.now().time_since_epoch() == 24h);
  const auto all = io.entities<notes>("notes", released_store());
  all.on(note, [](notes& state, const std::string& more) { return state.text += more; });
  all.on(look, [&seen](const notes& state, gossamer::entity& self) {
    seen = "text=" + state.text;
    for (const char* name : {"a", "b"}) {
      if (const auto left = self.time_left(name))
        seen += std::string(" ") + name + "=" + std::to_string(left->count());
    }
    return true;
  });
  io.http().get("/", [all] { return all.call("key", look); });
  const auto seen_after = [&io, &time, &seen](std::chrono::milliseconds wait) {
    time.advance(wait);
    EXPECT_EQ(io.request("GET", "/").body, "true");
    return seen;
  };
  EXPECT_EQ(seen_after(0ms), "text= a=2600 b=1100");
  EXPECT_EQ(seen_after(1200ms), "text=b a=1400 b=900");
  EXPECT_EQ(seen_after(1000ms), "text=bb a=400 b=900");
  EXPECT_EQ(seen_after(500ms), "text=bba b=400");
}

}  // namespace released_timers
