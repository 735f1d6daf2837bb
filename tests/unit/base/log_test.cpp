#include "gossamer/log.hpp"

#include "runtime/sync/line_output.hpp"

#include <gtest/gtest.h>

#include <array>
#include <csignal>
#include <cstdlib>
#include <fcntl.h>
#include <stdexcept>
#include <string>
#include <unistd.h>
#include <vector>

namespace gossamer {
namespace {

TEST(Log, WritesLinesFromItsLevelUpwards) {
  std::vector<std::string> lines;
  const logger log(log_level::warn,
                   [&](log_level, std::string_view line) { lines.emplace_back(line); });
  log.info("nsp={}", "/");
  log.warn("nsp={} count={}", "/", 2);
  EXPECT_EQ(lines, std::vector<std::string>{"nsp=/ count=2"});
}

TEST(Log, IsDisabledWithoutASink) {
  EXPECT_FALSE(logger::none().enabled(log_level::error));
  EXPECT_FALSE(logger(log_level::debug, nullptr).enabled(log_level::error));
}

TEST(Log, WritesWarningsAndErrorsByDefault) {
  EXPECT_TRUE(default_logger().enabled(log_level::warn));
  EXPECT_FALSE(default_logger().enabled(log_level::info));
}

TEST(Log, SurvivesASinkThatThrows) {
  int calls = 0;
  const logger log(log_level::error, [&](log_level, std::string_view) {
    if (++calls == 1) throw std::runtime_error("disk full");
    throw 1;  // NOLINT: any type
  });
  log.error("one");
  log.error("two");
  EXPECT_EQ(calls, 2);
}

/// Exits with 0 if the lines were dropped.
[[noreturn]] void log_much_into_a_pipe(bool has_reader) {
  std::array<int, 2> ends{};
  if (::pipe(ends.data()) != 0 || ::dup2(ends[1], STDERR_FILENO) < 0) std::_Exit(2);
  if (!has_reader) ::close(ends[0]);
  (void)std::signal(SIGPIPE, SIG_DFL);
  for (int i = 0; i < 3000; ++i) default_logger().warn("{:1000}", i);
  std::_Exit(line_output::standard_error().dropped_count() == 0 ? 1 : 0);
}

TEST(LogDeathTest, OutlivesAReaderThatHasEndedOrNeverReads) {
  EXPECT_EXIT(log_much_into_a_pipe(false), ::testing::ExitedWithCode(0), "");
  EXPECT_EXIT(log_much_into_a_pipe(true), ::testing::ExitedWithCode(0), "");
}

TEST(LineOutput, DoesNotWaitForATerminalThatNobodyReads) {
  const int master = ::posix_openpt(O_RDWR | O_NOCTTY);
  std::array<char, 64> name{};
  ASSERT_EQ(::unlockpt(master), 0);
  ASSERT_EQ(::ptsname_r(master, name.data(), name.size()), 0);
  const int terminal = ::open(name.data(), O_WRONLY | O_NOCTTY);
  const std::size_t written = write_without_waiting(terminal, std::string(1'000'000, '\n')).value();
  EXPECT_GT(written, 0U);
  EXPECT_LT(written, 1'000'000U);
  ::close(terminal);
  ::close(master);
}

}  // namespace
}  // namespace gossamer
