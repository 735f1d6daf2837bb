// The memory of broadcasts that have stayed on their node.
#include "gateway/program/npm_child/local_events.hpp"

#include <gtest/gtest.h>

namespace gossamer::npm_child {
namespace {

TEST(LocalEvents, RemembersARoomOfANamespaceForItsTime) {
  local_events events(seconds(60));
  const time_point start = time_point() + seconds(1);
  EXPECT_FALSE(events.has("/", "prices", start));

  events.add("/", "prices", start);

  EXPECT_TRUE(events.has("/", "prices", start + seconds(59)));
  EXPECT_FALSE(events.has("/", "prices", start + seconds(60)));
  EXPECT_FALSE(events.has("/", "news", start));
  EXPECT_FALSE(events.has("/admin", "prices", start));
  EXPECT_FALSE(events.has("/", std::nullopt, start));
}

}  // namespace
}  // namespace gossamer::npm_child
