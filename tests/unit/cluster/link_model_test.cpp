// Random runs of one direction of a link, compared with what was sent.
#include "tests/unit/cluster/fixture.hpp"

#include <deque>

namespace gossamer::cluster {
namespace {

/// One direction of a link. Its connection loses and repeats batches and breaks, and its consumer
/// is slow and consumes in any order. The model has the numbers of accepted and of received
/// messages.
class lossy_pair {
 public:
  explicit lossy_pair(std::uint64_t seed) : random_(seed) {
    out_.open(version_max, tight().window_bytes);
  }

  void step(bool faults) {
    now_ += milliseconds(random_.below(40));
    if (faults && random_.below(60) == 0) break_connection();
    for (std::uint64_t n = random_.below(faults ? 6 : 1); n > 0; --n) produce();
    for (const bytes& content : out_.flush(now_)) {
      if (!faults || random_.below(30) != 0) wire_.push_back(content);
    }
    ASSERT_LE(out_.flying_bytes(), tight().window_bytes);
    ASSERT_LE(out_.queued_bytes(), tight().queue_bytes_max + tight().reserve_bytes);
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
    EXPECT_FALSE(out_.degraded());
    const auto& counted = out_.counters();
    EXPECT_EQ(counted.sent, taken_);
    EXPECT_EQ(in_.held_bytes(lane_index{0}) + in_.held_bytes(lane_index{1}), 0U);
    EXPECT_LE(counted.dropped_there, in_.counters().dropped);
    EXPECT_LE(in_.counters().dropped, counted.dropped_there + counted.unconfirmed);
    const std::uint64_t absent = taken_ - came_;
    // Every missing message was reported, and no message that was reported as lost has arrived.
    EXPECT_LE(absent, counted.lost + counted.unconfirmed);
    EXPECT_GE(absent, counted.lost);
    EXPECT_EQ(refused_, counted.refused + counted.dropped);
    if (breaks_ == 0) {
      EXPECT_EQ(absent, counted.lost);
      EXPECT_EQ(in_.counters().lost, counted.lost);
    }
  }
  [[nodiscard]] std::uint64_t came() const { return came_; }

 private:
  void produce() {
    const auto how = static_cast<priority>(random_.below(3));
    const error_code failed = out_.push(small(next_), 0, how, now_);
    ++next_;
    if (failed) {
      ++refused_;
    } else {
      ++taken_;
    }
  }
  void arrive(const bytes& content) {
    auto b = decode(content.view()).value();
    for (const auto& m : b.of_the_link) (void)in_.queried(std::get<credit_query>(m));
    const std::uint64_t session = b.head.session;
    const auto in = in_.accept(std::move(b), now_);
    ASSERT_TRUE(in.has_value());
    for (const auto& m : in->messages) {
      ASSERT_GT(std::int64_t{number_of(m.what)}, last_);
      last_ = number_of(m.what);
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
    (void)out_.connection_lost(++session_);
    ++breaks_;
  }

  seeded_random random_;
  time_point now_ = t0;
  outgoing_link out_{tight(), version_max, 1};
  incoming_link in_{tight()};
  std::deque<bytes> wire_;
  std::deque<credit> credits_;
  struct job {
    message_place place;
    lane_set lanes = 0;
  };
  std::vector<job> work_;
  std::uint64_t session_ = 1;
  std::uint32_t next_ = 0;
  std::int64_t last_ = -1;
  std::uint64_t taken_ = 0;
  std::uint64_t refused_ = 0;
  std::uint64_t came_ = 0;
  std::uint64_t breaks_ = 0;
};

TEST(LinkModel, DeliversEachMessageOnceInOrderOrReportsItLost) {
  std::uint64_t came = 0;
  for (std::uint64_t seed = 1; seed <= 150; ++seed) {
    SCOPED_TRACE(seed);
    lossy_pair pair(seed);
    for (int i = 0; i < 300; ++i) pair.step(true);
    for (int i = 0; i < 600; ++i) pair.step(false);
    pair.check_end();
    came += pair.came();
    if (HasFailure()) return;
  }
  EXPECT_GT(came, 150U * 100);
}

}  // namespace
}  // namespace gossamer::cluster
