#include "runtime/links/link_frame.hpp"

#include <gtest/gtest.h>

namespace gossamer::links {
namespace {

TEST(LinkFrame, BringsItsPartsInOrder) {
  frame_writer writer;
  writer.add_packet("one");
  writer.add_batch({1, 2}, {3, 4}, std::vector{bytes("t"), bytes("wo")});
  writer.add_packet("");
  const std::string bytes = writer.take(true);
  EXPECT_EQ(writer.size_bytes(), 0U);

  const auto read = read_frame(bytes);
  ASSERT_TRUE(read);
  EXPECT_TRUE(read->lanes_turn);
  ASSERT_EQ(read->parts.size(), 3U);
  EXPECT_FALSE(read->parts[0].is_batch);
  EXPECT_EQ(read->parts[0].content, "one");
  EXPECT_TRUE(read->parts[1].is_batch);
  EXPECT_EQ(read->parts[1].sender, (node_id{1, 2}));
  EXPECT_EQ(read->parts[1].target, (node_id{3, 4}));
  EXPECT_EQ(read->parts[1].content, "two");
  EXPECT_EQ(read->parts[2].content, "");
}

TEST(LinkFrame, IsRefusedIfItEndsEarly) {
  frame_writer writer;
  writer.add_batch({1, 2}, {3, 4}, std::vector{bytes("batch")});
  const std::string bytes = writer.take(false);
  EXPECT_TRUE(read_frame(bytes.substr(0, 1)));  // a frame without parts
  for (std::size_t size = 2; size < bytes.size(); ++size) {
    EXPECT_EQ(read_frame(std::string_view(bytes).substr(0, size)).error(), errc::malformed) << size;
  }
  EXPECT_EQ(read_frame("").error(), errc::malformed);
}

TEST(LinkFrame, SkipsPartsOfLaterVersions) {
  frame_writer writer;
  writer.add_packet("known");
  std::string bytes = writer.take(false);
  bytes.insert(1, std::string("\x63\0\0\0\x02zz", 7));
  const auto read = read_frame(bytes);
  ASSERT_TRUE(read);
  ASSERT_EQ(read->parts.size(), 1U);
  EXPECT_EQ(read->parts[0].content, "known");
}

}  // namespace
}  // namespace gossamer::links
