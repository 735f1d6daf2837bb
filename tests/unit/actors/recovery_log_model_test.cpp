// Compares the recovery log of one lane with a model that stores everything.
#include "actors/recovery/recovery_log.hpp"
#include "runtime/base/random.hpp"
#include "tests/unit/actors/stored_event.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <vector>

namespace gossamer::detail {
namespace {

// Every event that was ever sent to each session.
class model_run {
 public:
  static constexpr std::size_t lives_count = 8;
  static constexpr std::size_t bytes_max = 16'000;
  static constexpr std::size_t cost_max = 330 + stored_event::overhead;

  model_run(stored_totals& totals, const recovery_limits& limits)
      : log_(limits, totals, lane_index{0}), limits_(limits) {
    for (auto& one : lives_) one = {std::make_unique<recovery_tail>(log_)};
  }

  void step() {
    log_.now += milliseconds(random_.below(200));
    life& one = lives_[random_.below(lives_count)];
    const auto what = random_.below(10);
    if (what < 4) {
      emit();
    } else if (what == 4) {
      one.sent ? move(one) : answer_ping(one);
    } else if (one.sent) {
      come_back(one);
    } else {
      one.sent = one.history.size();
      recovery_log::disconnected(*one.tail);
    }
    log_.shrink_to(bytes_max);
    log_.sweep(log_.now);
  }
  std::size_t exact = 0;
  std::size_t refused = 0;

 private:
  struct life {
    std::unique_ptr<recovery_tail> tail;
    offset_list history{};
    std::vector<time_point> times{};
    std::size_t read = 0;
    std::optional<std::size_t> sent{};  // while it is away
  };
  void emit() {
    std::vector<life*> meant;
    std::vector<recovery_tail*> tails;
    for (auto& one : lives_) {
      if (random_.below(3) == 0) tails.push_back(meant.emplace_back(&one)->tail.get());
    }
    const auto offset = log_.emit(tails, random_.below(300));
    for (life* one : meant) {
      one->history.push_back(offset);
      one->times.push_back(log_.now);
    }
  }
  void answer_ping(life& one) {
    log_.pinged(*one.tail);
    log_.ponged(*one.tail);
    one.read = one.history.size();
  }
  void move(life& one) {
    auto carried = log_.carry(*one.tail, any_event);
    one.tail = std::make_unique<recovery_tail>(log_);
    log_.prepend(*one.tail, std::move(carried), any_event, log_.now);
  }
  void come_back(life& one) {
    one.read += random_.below(*std::exchange(one.sent, std::nullopt) - one.read + 1);
    const offset_list expected(one.history.begin() + static_cast<int>(one.read), one.history.end());
    if (const auto missed =
            log_.since(*one.tail, one.read == 0 ? no_offset : one.history[one.read - 1])) {
      ++exact;
      ASSERT_EQ(*missed, expected);
      return;
    }
    ++refused;
    // The log may refuse only if this session has exceeded its share of bytes, or the age.
    ASSERT_FALSE(expected.empty());
    ASSERT_TRUE(expected.size() * cost_max > bytes_max / lives_count / 8 * 7 ||
                one.times[one.read] + limits_.age_max < log_.now);
    one = {std::make_unique<recovery_tail>(log_)};
  }

  test_log log_;
  const recovery_limits limits_;
  seeded_random random_{7};
  std::array<life, lives_count> lives_;
};

// Sessions receive events, go away, move, and return with the offset of some event that they had.
TEST(RecoveryLogModel, AgreesWithTheLogOnRandomOperations) {
  stored_totals totals;
  {
    model_run run(totals, {seconds(10), 12});
    for (int step = 0; step < 20'000; ++step) {
      run.step();
      ASSERT_FALSE(HasFatalFailure()) << step;
      ASSERT_LE(totals.bytes, model_run::bytes_max);
    }
    EXPECT_GT(run.exact, 500U);
    EXPECT_GT(run.refused, 50U);
  }
  EXPECT_EQ(totals.bytes, 0U);
  EXPECT_EQ(totals.events, 0U);
}

}  // namespace
}  // namespace gossamer::detail
