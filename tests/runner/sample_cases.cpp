// Input of runner_test.py: one case that passes, and one that is skipped.
#include <gtest/gtest.h>

TEST(Sample, Runs) {
  SUCCEED();
}

TEST(Sample, Skips) {
  GTEST_SKIP();
}
