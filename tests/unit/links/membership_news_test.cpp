#include "runtime/node/membership_log.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace gossamer::links {
namespace {

using namespace gossamer::node;

using membership::notice;
using membership::notice_kind;
using membership::refusal;
using namespace std::chrono_literals;
using ::testing::HasSubstr;

notice about_d(notice_kind kind, refusal why = refusal::other, seconds ahead = 0s) {
  notice n{kind, {}, why, ahead};
  n.subject.name = "d";
  n.subject.endpoint = membership::address::v4(0x0a000004, 7946);
  return n;
}

TEST(MembershipNews, HaveALineForEachKind) {
  for (int kind = 0; kind <= static_cast<int>(notice_kind::refused_by); ++kind) {
    EXPECT_NE(log_line_of(about_d(static_cast<notice_kind>(kind))).text, "") << kind;
  }
}

TEST(MembershipNews, NameTheOtherNodeWithItsAddress) {
  EXPECT_EQ(log_line_of(about_d(notice_kind::up)).text, "member d at 10.0.0.4:7946 is up");
}

TEST(MembershipNews, SayWhoseClockIsWrongInWhichDirection) {
  EXPECT_THAT(log_line_of(about_d(notice_kind::refused, refusal::clock, -7300s)).text,
              HasSubstr("clock of d at 10.0.0.4:7946 is 2 h behind: refused"));
  EXPECT_THAT(log_line_of(about_d(notice_kind::refused_by, refusal::clock, 7300s)).text,
              HasSubstr("d at 10.0.0.4:7946 refuses this node: this clock is 2 h behind"));
}

TEST(MembershipNews, SuggestWhatToDo) {
  EXPECT_THAT(log_line_of(about_d(notice_kind::udp_blocked)).text, HasSubstr("firewall"));
  EXPECT_THAT(log_line_of(about_d(notice_kind::name_taken)).text, HasSubstr("cluster_name"));
  EXPECT_EQ(log_line_of(about_d(notice_kind::name_taken)).level, log_level::error);
}

TEST(MembershipNews, ContainNoControlCharactersOfOthers) {
  notice n = about_d(notice_kind::up);
  n.subject.name = "d\nerror all is lost";
  EXPECT_THAT(log_line_of(n).text, HasSubstr("d?error"));
}

TEST(RoughTime, IsInOneUnit) {
  EXPECT_EQ(rough_time(1s), "1 s");
  EXPECT_EQ(rough_time(119s), "119 s");
  EXPECT_EQ(rough_time(150s), "2 min");
  EXPECT_EQ(rough_time(2h), "2 h");
}

}  // namespace
}  // namespace gossamer::links
