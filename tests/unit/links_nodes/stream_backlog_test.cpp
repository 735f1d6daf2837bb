#include "runtime/node/stream_backlog.hpp"

#include <gtest/gtest.h>

#include <string>

namespace gossamer::links {
namespace {

using namespace gossamer::node;

using cluster::priority;

TEST(StreamBacklog, LeavesMostOfTheLinkToOthers) {
  const bytes part(std::string(stream_backlog::share_bytes / 4, 'x'));
  cluster::outgoing_link link({}, 1, 1);
  stream_backlog backlog;
  for (std::uint64_t i = 0; i < 100; ++i) backlog.push(cluster::forward_data{i, "/", false, part});
  std::uint64_t sent = 0;
  const auto send = [&](const cluster::message& next) {
    EXPECT_EQ(std::get<cluster::forward_data>(next).stream, sent++);
    EXPECT_FALSE(link.push(part, 0, priority::control, {}));
  };

  backlog.drain(link, send);
  backlog.drain(link, send);
  EXPECT_EQ(sent, 4U);
  for (int i = 0; i < 10; ++i) EXPECT_FALSE(link.push(part, 0, priority::data, {}));

  // It gets its share again although the queue of the others never empties.
  link.open(cluster::version_max, stream_backlog::share_bytes);
  (void)link.granted(cluster::credit{1}, {});
  (void)link.flush({});
  ASSERT_EQ(link.queued_count(), 10U);
  backlog.drain(link, send);
  EXPECT_EQ(sent, 8U);
}

}  // namespace
}  // namespace gossamer::links
