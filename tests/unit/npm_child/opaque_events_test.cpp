// The offsets of events that the child does not decode, also between nodes with and without
// recovery.
#include "gateway/program/npm_child/opaque_events.hpp"

#include "actors/socketio/encode.hpp"
#include "actors/socketio/image.hpp"
#include "tests/unit/growth.hpp"

#include <gtest/gtest.h>

namespace gossamer::npm_child {
namespace {

constexpr std::string_view with_offset = R"(["frames","z1"])";
constexpr std::string_view without_offset = R"(["frames"])";

std::string encoded(const parser_settings& settings, std::string_view json,
                    std::string_view frame) {
  const auto opaque = opaque_parser(settings);
  const std::vector attachments{bytes(frame)};
  const auto frames =
      socketio::encode_packet(packet_type::event, {"/", opaque.get()}, {}, json, attachments);
  return std::string(frames.frames().front().payload());
}

TEST(OpaqueEvents, ReplacesTheMarkerInAnyFormat) {
  EXPECT_EQ(encoded({false, true}, with_offset, "b<gossamer-offs>"), "<00000000000z1>");
  EXPECT_EQ(encoded({false, true}, with_offset, "b<none>"), "<none>");
}

TEST(OpaqueEvents, GivesAnEventOfTheDefaultParserItsOffsetWithOrWithoutTheMarker) {
  for (const auto* const frame : {R"(42["a","gossamer-offs"])", R"(42["a"])"})
    EXPECT_EQ(encoded({true, true}, with_offset, frame), R"(42["a","00000000000z1"])");
}

TEST(OpaqueEvents, LeavesTheMarkerInAUsersText) {
  EXPECT_EQ(encoded({true, true}, with_offset, R"(42["a",["gossamer-offs"]])"),
            R"(42["a",["gossamer-offs"],"00000000000z1"])");
}

TEST(OpaqueEvents, RemovesTheMarkerOnlyOnANodeWithoutRecovery) {
  constexpr std::string_view marked = R"(42["a","gossamer-offs"])";
  EXPECT_EQ(encoded({true, false}, without_offset, marked), R"(42["a"])");
  EXPECT_EQ(encoded({true, true}, without_offset, marked), marked);
}

TEST(OpaqueEvents, CostInProportionToTheirAttachments) {
  const auto opaque = opaque_parser();
  const auto work = [&opaque](std::size_t count) {
    encoded_packet packet;
    packet.frames.assign(count, "bdata");
    packet.frames.front() = "4text";
    const auto image = socketio::image_of(frames_of(packet), {"/", opaque.get()}).value();
    EXPECT_TRUE(std::ranges::equal(image.attachments, packet.frames, {}, &bytes::view));
  };
  EXPECT_LT(test::growth_of(800, work), test::linear_growth_max);
}

}  // namespace
}  // namespace gossamer::npm_child
