// Random runs of one direction of a link, compared with what was sent.
#include "tests/unit/cluster/fixture.hpp"

#include <deque>

namespace gossamer::cluster {
namespace {

/// One direction of a link. Its connection repeats batches and breaks, its sender may discard, and
/// its consumer is slow and consumes in any order. Accepted messages have consecutive numbers.
class lossy_pair {
 public:
  lossy_pair(std::uint64_t seed, bool discards) : random_(seed), discards_(discards) {
    out_.open(version_max, tight().window_bytes);
  }

  void step(bool faults) {
    now_ += milliseconds(random_.below(40));
    if (faults && random_.below(60) == 0) break_connection();
    if (faults && discards_ && random_.below(80) == 0) (void)out_.discard(gap_cause::overflow);
    for (std::uint64_t n = random_.below(faults ? 3 : 1); n > 0; --n) produce();
    for (const batch_parts& parts : out_.flush(now_)) wire_.push_back(joined(parts));
    for (std::uint64_t n = random_.below(4); n > 0 && !wire_.empty(); --n) {
      arrive(wire_.front());
      if (!faults || random_.below(40) != 0) wire_.pop_front();
    }
    for (std::uint64_t n = random_.below(6); n > 0 && !work_.empty(); --n) {
      const auto at = random_.below(work_.size());
      in_.consumed(work_[at].place, now_, work_[at].lanes);
      work_.erase(work_.begin() + static_cast<std::ptrdiff_t>(at));
    }
    if (const auto c = in_.due(now_)) {
      if (!faults || random_.below(5) != 0) credits_.push_back(*c);
    }
    if (!credits_.empty() && random_.below(2) == 0) {
      (void)out_.granted(credits_.front(), now_);
      credits_.pop_front();
    }
  }

  void check_end() {
    EXPECT_EQ(out_.queued_count(), 0U);
    EXPECT_EQ(out_.flying_bytes(), 0U);
    EXPECT_EQ(in_.outstanding_bytes(), 0U);
    EXPECT_EQ(in_.held_bytes(lane_index{0}) + in_.held_bytes(lane_index{1}), 0U);
    EXPECT_EQ(out_.counters().dropped_there, in_.counters().dropped);
    EXPECT_EQ(out_.counters().odd_credits, 0U);
    EXPECT_TRUE(expected_ == next_ || gap_);
    EXPECT_TRUE(discards_ || (came_ == next_ && in_.counters().lost == 0));
  }
  [[nodiscard]] std::uint64_t came() const { return came_; }

 private:
  void produce() {
    const auto how = static_cast<priority>(random_.below(3));
    if (!out_.push(small(next_), 0, how, now_)) ++next_;
  }
  void arrive(const std::string& content) {
    auto b = decode(content).value();
    for (const auto& m : b.of_the_link) gap_ |= in_.heard(std::get<heartbeat>(m)).lost != 0;
    const std::uint64_t session = b.head.session;
    const auto in = in_.accept(std::move(b), now_);
    ASSERT_TRUE(in.has_value());
    for (const auto& m : *in) {
      ASSERT_GE(number_of(m.content), expected_);
      ASSERT_TRUE(number_of(m.content) == expected_ || gap_);
      expected_ = number_of(m.content) + 1;
      gap_ = false;
      ++came_;
      const message_place place{session, m.sequence};
      in_.handed_over();
      for (lane_set left = in_.assign(place, 1 + random_.below(3), priority::data, now_); left != 0;
           left &= left - 1) {
        work_.push_back({place, left & -left});
      }
    }
    in_.handed_over();
  }
  void break_connection() {
    wire_.clear();
    credits_.clear();
    out_.connection_lost();
    out_.ask_for_credit();
  }

  seeded_random random_;
  bool discards_;
  time_point now_ = t0;
  outgoing_link out_{tight(), version_max, 1};
  incoming_link in_{tight()};
  std::deque<std::string> wire_;
  std::deque<credit> credits_;
  struct job {
    message_place place;
    lane_set lanes = 0;
  };
  std::vector<job> work_;
  std::uint32_t next_ = 0;
  std::uint32_t expected_ = 0;
  bool gap_ = false;  // since the last message
  std::uint64_t came_ = 0;
};

TEST(LinkModel, DeliversEachMessageOnceInOrderOrShowsAGapInItsPlace) {
  std::uint64_t came = 0;
  for (std::uint64_t seed = 1; seed <= 150; ++seed) {
    SCOPED_TRACE(seed);
    lossy_pair pair(seed, seed % 2 == 0);
    for (int i = 0; i < 300; ++i) pair.step(true);
    for (int i = 0; i < 1500; ++i) pair.step(false);
    pair.check_end();
    came += pair.came();
    if (HasFailure()) return;
  }
  EXPECT_GT(came, 150U * 100);
}

}  // namespace
}  // namespace gossamer::cluster
