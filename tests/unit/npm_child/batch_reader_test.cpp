// When the pieces of a batch may be executed.
#include "gateway/program/npm_child/link_board.hpp"
#include "gateway/program/npm_child/link_codec.hpp"

#include <gtest/gtest.h>

namespace gossamer::npm_child {
namespace {

/// Returns a batch or a piece with one join for each letter of `rooms`.
std::string joins_of(std::string_view rooms, std::size_t flag = 0) {
  std::string body;
  for (const char& room : rooms) {
    const from_app::message join = from_app::change_room{1, true, {&room, 1}, 0};
    body += wire::write_message(join).view();
  }
  std::string length;
  for (const unsigned shift : {24U, 16U, 8U, 0U})
    length += static_cast<char>((body.size() + flag) >> shift);
  return length + body;
}

std::string rooms_after(batch_reader& reader, std::string_view input) {
  reader.add(input);
  std::string rooms;
  while (const auto message = reader.next())
    rooms += std::get<from_app::change_room>(*message).room;
  EXPECT_FALSE(reader.has_failed());
  return rooms;
}

TEST(BatchReader, KeepsPiecesUntilTheirBatchIsComplete) {
  for (const std::string_view rest : {"", "cd"}) {
    const std::string input =
        joins_of("a", piece_flag) + joins_of("b", piece_flag) + joins_of(rest);
    batch_reader reader;
    for (const char& byte : std::string_view(input).substr(0, input.size() - 1))
      ASSERT_EQ(rooms_after(reader, {&byte, 1}), "");
    EXPECT_TRUE(reader.has_pieces());
    EXPECT_EQ(rooms_after(reader, {&input.back(), 1}), "ab" + std::string(rest));
    EXPECT_FALSE(reader.has_pieces());
    EXPECT_EQ(reader.batch_count(), 1U);
  }
}

TEST(BatchReader, ReleasesOnlyWholePiecesEarlyAndRepeatsNone) {
  batch_reader reader;
  const std::string last_piece = joins_of("c", piece_flag);
  EXPECT_EQ(rooms_after(reader, joins_of("a") + joins_of("b", piece_flag) + last_piece[0]), "a");
  reader.release_pieces();
  EXPECT_EQ(rooms_after(reader, ""), "b");
  EXPECT_EQ(rooms_after(reader, last_piece.substr(1) + joins_of("d")), "cd");
}

std::string messages_of(std::string_view rooms) {
  return joins_of(rooms).substr(4);
}

TEST(BatchReader, ExecutesMessagesThatCameAheadOnceAndInOrder) {
  const std::string batch = joins_of("bcd");
  for (std::size_t cut = 0; cut < batch.size(); ++cut) {
    batch_reader reader;
    ASSERT_EQ(rooms_after(reader, joins_of("a", piece_flag) + batch.substr(0, cut)), "");
    reader.add_ahead(messages_of("b"));
    reader.release_pieces();
    EXPECT_EQ(rooms_after(reader, ""), "ab");
    reader.add_ahead(messages_of("b"));
    EXPECT_FALSE(reader.has_pieces());
    reader.add_ahead(messages_of("bc"));
    EXPECT_EQ(rooms_after(reader, ""), "");
    EXPECT_EQ(rooms_after(reader, batch.substr(cut) + joins_of("e")), "cde");
    EXPECT_EQ(reader.part_count(), 3U);
  }
}

TEST(BatchReader, FailsIfAPartIsShorterThanWhatCameAhead) {
  batch_reader reader;
  reader.add_ahead(messages_of("ab"));
  reader.add(joins_of("a"));
  EXPECT_TRUE(reader.has_failed());
}

TEST(LinkBoard, KeepsAPostUntilItsPartHasArrivedAlsoWhenTheNumbersWrap) {
  for (const std::uint64_t part : {0U, 1U, (1U << 17U) - 1, (1U << 18U) - 1, 1U << 18U}) {
    link_board board{.label = static_cast<std::uint32_t>(part << link_board::size_bits) + 2,
                     .messages = {'a', 'b', 'c'}};
    board.retire(part - 1);
    board.retire(part);
    const link_board::post post = board.read();
    EXPECT_EQ(post.messages, "ab");
    EXPECT_TRUE(post.follows(part));
    EXPECT_FALSE(post.follows(part - 1) || post.follows(part + 1));
    board.retire(part + 1);
    EXPECT_FALSE(board.has_post());
    EXPECT_EQ(board.read().messages, "");
  }
}

}  // namespace
}  // namespace gossamer::npm_child
