#include "gateway/program/bench/report.hpp"
#include "gateway/program/bench/server_probe.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace gossamer::bench {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

TEST(Url, HasTheUsualDefaults) {
  EXPECT_EQ(read_url("WSS://[::1]/chat?token=a#x"), (url{true, "::1", 443, "/chat", "token=a"}));
  EXPECT_EQ(read_url("http://host:81?a=/b").text(), "http://host:81/");
}

TEST(Url, IsRefusedWithItsCauseAndWithoutItsQuery) {
  for (const auto& [text, error] : std::initializer_list<std::pair<const char*, const char*>>{
           {"host:80", "host:80: a URL begins with http:// or https://"},
           {"ftp://host", "ftp://host: a URL begins with http:// or https://"},
           {"http:/host", "http:/host: a URL begins with http:// or https://"},
           {"http://", "http://: it has no valid host"},
           {"http:///chat", "http:///chat: it has no valid host"},
           {"http://h:0?token=a", "http://h:0: a port is a number from 1 to 65535"},
           {"http://h:65536", "http://h:65536: a port is a number from 1 to 65535"},
           {"http://[::1", "http://[::1: only a whole IPv6 address stands in [ and ]"},
           {"http://u:p@h", "give a user and a password by --header, not in the URL"},
           {"http://h/?a\r\n",
            "http://h/: a URL has no spaces, and only ASCII: encode others with %"}}) {
    EXPECT_THAT([text] { (void)read_url(text); },
                ::testing::ThrowsMessage<std::invalid_argument>(::testing::StrEq(error)));
  }
}

TEST(Url, KeepsItsPathAndQueryAsTheyAreWritten) {
  EXPECT_EQ(read_url("ws://h/a/../@${client%20}?b=${run}%2f+"),
            (url{false, "h", 80, "/a/../@${client%20}", "b=${run}%2f+"}));
}

TEST(Url, GivesTheResolverTheZoneOfAnAddress) {
  for (const char* text : {"http://[fe80::1%25lo]", "http://[fe80::1%lo]"})
    EXPECT_EQ(read_url(text).host, "fe80::1%lo");
}

TEST(Url, ShowsNoPasswordAfterAMistypedScheme) {
  EXPECT_THAT([] { (void)read_url("http:/ada:hunter2@h"); },
              ::testing::ThrowsMessage<std::invalid_argument>(Not(HasSubstr("hunter2"))));
}

TEST(ServerUsage, AddsUpTheSamplesOfItsTwoMetrics) {
  const auto found = usage_in(
      "# HELP process_cpu_seconds_total 9\nprocess_cpu_seconds_total{a=\"}\"} 1.5 1700000\r\n"
      "process_cpu_seconds_total{a=\"b\"} 2\nprocess_cpu_seconds_total_other 7\n"
      "process_resident_memory_bytes 1e+06");
  EXPECT_EQ(found.value_or(server_usage{}).cpu_seconds, 3.5);
  EXPECT_EQ(found.value_or(server_usage{}).resident_bytes, 1e6);
  EXPECT_FALSE(usage_in("process_cpu_seconds_total 1\nprocess_resident_memory_bytes NaN\n"));
}

TEST(Judge, NamesEachThresholdThatIsPassed) {
  outcome found;
  found.completed = 990;
  found.lost = 10;
  found.doubled = 2;
  found.latency.p99_ms = 20;
  found.per_second = 100;
  settings how;
  how.bounds = {20, 1, 2, 100};
  judge(found, how);
  EXPECT_THAT(found.failures, IsEmpty());
  how.bounds = {19, 0.9, 1, 101};
  judge(found, how);
  EXPECT_THAT(found.failures, ElementsAre(HasSubstr("p99"), HasSubstr("10 lost"),
                                          HasSubstr("2 doubled"), HasSubstr("below 101")));
}

TEST(Judge, BlamesTheGeneratorIfItIsBusyOrLate) {
  const auto is_blamed = [](double busy, double delay_ms) {
    outcome found;
    found.measured_seconds = 1;
    found.latency.p99_ms = 30;
    found.generator = {1, busy, delay_ms};
    judge(found, {});
    return found.generator.is_bottleneck && found.notes.size() == 1;
  };
  EXPECT_FALSE(is_blamed(0.8, 10));
  EXPECT_TRUE(is_blamed(0.95, 0));
  EXPECT_TRUE(is_blamed(0.1, 20));
}

/// Against a server whose one thread carries this rate.
capacity_outcome capacity_at(double most, bool raises_rate, double up_to = 1e8) {
  settings first;
  first.rate = 200;
  first.bounds.p99_ms = 100;
  return find_capacity(first, {raises_rate, up_to, "the end"}, [most](const settings& how) {
    outcome found;
    found.clients = how.clients;
    found.rate = found.per_second = how.rate;
    found.latency.p99_ms = how.rate > most ? 500 : 1;
    found.server.emplace().busiest_thread = how.rate / most;
    judge(found, how);
    return found;
  });
}

TEST(Capacity, IsFoundWithinAnEighth) {
  for (const double most : {200, 1000, 3199, 77'777}) {
    const auto found = capacity_at(most, true);
    EXPECT_LE(found.ceiling, most);
    EXPECT_GT(found.ceiling * 1.125, most);
    EXPECT_THAT(found.limited_by, HasSubstr("the server's CPU"));
  }
}

TEST(Capacity, KeepsTheRateOfEachClientAndKnowsBothEnds) {
  EXPECT_EQ(capacity_at(1000, false).ceiling, 500);
  EXPECT_EQ(capacity_at(120, true).ceiling, 100);
  EXPECT_EQ(capacity_at(1, true).ceiling, 0);
  const auto unlimited = capacity_at(1e9, false, 300);
  EXPECT_EQ(unlimited.ceiling, 300);
  EXPECT_EQ(unlimited.limited_by, "the end");
  EXPECT_EQ(unlimited.steps.size(), 3U);
}

TEST(Report, KeepsTextAsText) {
  outcome found;
  found.scenario = "<script>";
  found.causes["</td><img>"] = 1;
  found.samples.resize(2);
  const auto page = html_report(found);
  EXPECT_THAT(page, HasSubstr("&lt;/td&gt;&lt;img&gt;"));
  for (const auto* bad : {"<script", "<img", "nan", "http"}) EXPECT_THAT(page, Not(HasSubstr(bad)));
}

TEST(Report, WritesNumbersForPeople) {
  EXPECT_EQ(number_text(1234567.8), "1,234,568");
  EXPECT_EQ(number_text(12.345), "12.3");
  EXPECT_EQ(number_text(7), "7");
  EXPECT_EQ(bytes_text(1536), "1.54 kB");
}

}  // namespace
}  // namespace gossamer::bench
