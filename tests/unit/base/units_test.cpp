#include "runtime/base/units.hpp"

#include <gtest/gtest.h>

namespace gossamer {
namespace {

TEST(Units, AreExact) {
  EXPECT_EQ(read_milliseconds("20s"), 20'000);
  EXPECT_EQ(read_milliseconds("1.1 h"), 3'960'000);
  EXPECT_EQ(read_milliseconds("7"), 7);
  EXPECT_EQ(read_byte_count("64MiB"), 64 << 20);
  EXPECT_EQ(read_byte_count("0.5MB"), 500'000);
}

TEST(Units, RefuseWhatIsUnclearOrTooLarge) {
  for (const char* text : {"", "s", ".s", "1.s", "1.000", "-1s", "1.5ms", "1M", "1h30m", "1MiB",
                           "1.2.3s", "999999999999999d"})
    EXPECT_EQ(read_milliseconds(text), std::nullopt) << text;
  for (const char* text : {"1Mb", "1M", "1s", "0.1KiB"})
    EXPECT_EQ(read_byte_count(text), std::nullopt) << text;
}

}  // namespace
}  // namespace gossamer
