// What emitters and adapters write that the tests with real ones (tests/redis) cannot install, and
// what nobody should write.
#include "gateway/redis/dialect.hpp"

#include "runtime/base/limits.hpp"
#include "tests/unit/base/hex.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <string_view>

namespace gossamer::redis {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

struct written_by {
  const char* emitter;
  const char* hex;
  std::string nsp = "/";
  std::vector<std::string> rooms{};
};

TEST(RedisDialect, MakesNoDateOfATimestampBeyondThoseOfJavaScript) {
  const auto has_date = [](const std::string& hex_seconds) {
    const auto event =
        read_event(from_hex("93a7656d697474657283a47479706502a46461746192a178c70cff00000000" +
                            hex_seconds + "a36e7370a12f82a5726f6f6d7390a5666c61677380"));
    return event && event->image.json.view().find("1970-") != std::string_view::npos;
  };
  EXPECT_TRUE(has_date("0000000000000001"));
  EXPECT_FALSE(has_date("4000000000000001"));
}

TEST(RedisDialect, ReadsEmittersOfOtherLanguages) {
  const written_by all[] = {
      {"Ruby 1.0",
       "93a7656d697474657283a47479706502a46461746192a568656c6c6fa5776f726c64a36e7370a12f82a5726f6f6"
       "d7392"
       "a161a162a5666c61677381a962726f616463617374c3",
       "/",
       {"a", "b"}},
      {"PHP of 2014: flags are an empty list",
       "9283a47479706502a46461746192a568656c6c6fa5776f726c64a36e7370a12f82a5726f6f6d7390a5666c61677"
       "390"},
      {"PHP: a room is a number, and the namespace has no slash",
       "93a7656d697474657283a47479706502a46461746192a568656c6c6fa5776f726c64a36e7370a46368617482a57"
       "26f6f"
       "6d739107a5666c61677380",
       "/chat",
       {"7"}},
      {"Python: rooms and flags are empty texts",
       "93a7656d697474657283a46461746192a568656c6c6fa5776f726c64a47479706502a36e7370a12f82a5666c616"
       "773a0"
       "a5726f6f6d73a0"},
      {"Python of roma-glushko: null for what is empty",
       "93a7656d697474657283a46461746192a568656c6c6fa5776f726c64a47479706502a36e7370a12f83a5726f6f6"
       "d73c0"
       "a5666c61677382a8766f6c6174696c65c0a8636f6d7072657373c0a6657863657074c0"},
      {"Go: no namespace",
       "9282a47479706502a46461746192a568656c6c6fa5776f726c6482a5726f6f6d73c0a5666c616773c0"},
  };
  for (const auto& one : all) {
    SCOPED_TRACE(one.emitter);
    const auto event = read_event(from_hex(one.hex));
    ASSERT_TRUE(event);
    EXPECT_EQ(event->uid, "emitter");
    EXPECT_EQ(event->image.nsp, one.nsp);
    EXPECT_EQ(event->image.json.view(), R"(["hello","world"])");
    EXPECT_EQ(event->receivers.rooms, one.rooms);
    EXPECT_THAT(event->receivers.except, IsEmpty());
    EXPECT_FALSE(event->image.is_volatile);
    EXPECT_TRUE(event->image.compress);
  }
}

TEST(RedisDialect, ReadsTheFormatOfMsgpackJs) {
  // ["emitter", {type: 2, data: ["x", <00 ff>, undefined, a text of 32], nsp: "/"}, {rooms: [],
  // flags: {}}]
  const auto text = std::string(32, 'y');
  const auto event =
      read_event(from_hex("93a7656d697474657283a47479706502a46461746194a178d8000200ffc4da0020") +
                 text + from_hex("a36e7370a12f82a5726f6f6d7390a5666c61677380"));
  ASSERT_TRUE(event);
  EXPECT_EQ(event->image.json.view(),
            R"(["x",{"_placeholder":true,"num":0},null,")" + text + R"("])");
  ASSERT_EQ(event->image.attachments.size(), 1U);
  EXPECT_EQ(event->image.attachments[0].view(), std::string_view("\0\xff", 2));
}

TEST(RedisDialect, ReadsWhatItWrites) {
  cluster::event_image image;
  image.nsp = "/chat";
  image.json = bytes(R"(["news",{"_placeholder":true,"num":0},9007199254740993])");
  image.attachments = {bytes("binary")};
  image.is_volatile = true;
  image.compress = false;
  const auto event = read_event(event_text("me", image, {{"a"}, {"b", "c"}}));
  ASSERT_TRUE(event);
  EXPECT_EQ(event->uid, "me");
  EXPECT_EQ(event->image.json, image.json);
  EXPECT_EQ(event->image.attachments, image.attachments);
  EXPECT_TRUE(event->image.is_volatile);
  EXPECT_FALSE(event->image.compress);
  EXPECT_THAT(event->receivers.except, ElementsAre("b", "c"));

  const request asks{.type = request_type::broadcast,
                     .uid = "me",
                     .id = "7",
                     .selection = {{"a"}, {}},
                     .event = image,
                     .timeout = milliseconds(300)};
  const auto request = read_request(request_text(asks));
  ASSERT_TRUE(request.content);
  EXPECT_EQ(request.content->id, "7");
  EXPECT_EQ(request.content->timeout, milliseconds(300));
  EXPECT_EQ(request.content->event.json, image.json);
  EXPECT_THAT(request.content->selection.rooms, ElementsAre("a"));
}

// An emitter's `in(undefined)` must not mean everybody.
TEST(RedisDialect, KeepsRoomsThatAreNoTexts) {
  const auto join = read_request(R"({"type":2,"opts":{"rooms":[null],"except":[]},"rooms":["a"]})");
  ASSERT_TRUE(join.content);
  EXPECT_THAT(join.content->selection.rooms, ElementsAre("\xff"));
  for (const auto* const wrong :
       {R"({"type":4})", R"({"type":4,"opts":null})", R"({"type":2,"rooms":["a"]})"}) {
    EXPECT_FALSE(read_request(wrong).content) << wrong;
  }
}

TEST(RedisDialect, ReadsAnswersWithoutAValue) {
  const auto answer = read_response(R"({"type":6,"requestId":"x"})");
  ASSERT_TRUE(answer);
  EXPECT_EQ(answer->json.view(), "[]");
}

TEST(RedisDialect, ReadsDeepValues) {
  const std::string open(100, '[');
  const std::string close(100, ']');
  const auto text = R"({"type":6,"requestId":"x","data":["event",)" + open + close + "]}";
  EXPECT_TRUE(read_request(text).content);
}

TEST(RedisDialect, KnowsAdaptersWithOtherNumbers) {
  const auto old = read_request(R"({"requestid":"x","type":1,"rooms":["a"]})");
  EXPECT_TRUE(old.is_of_old_adapter);
  EXPECT_FALSE(old.content);
}

TEST(RedisDialect, LimitsTimesOfOthers) {
  // {type: 7, requestId: "x", packet: {data: ["a"]}, opts: {flags: {timeout: 2^63 - 1}}}
  const auto request =
      read_request(from_hex("84a47479706507a9726571756573744964a178a67061636b657481a46461746191a161"
                            "a46f70747381a5666c616773"
                            "81a774696d656f7574cf7fffffffffffffff"));
  ASSERT_TRUE(request.content);
  EXPECT_EQ(request.content->timeout, std::chrono::hours(1));
}

TEST(RedisDialect, WritesADeepEventWholeOrNotAtAll) {
  for (std::size_t depth = limits::json_depth_max - 8; depth < limits::json_depth_max; ++depth) {
    cluster::event_image image;
    image.nsp = "/";
    image.json = bytes("[\"deep\"," + std::string(depth, '[') + std::string(depth, ']') + "]");
    for (const format wanted : {format::msgpack, format::json}) {
      const auto written = in_format(wanted, event_text("uid", image, {}));
      const auto inner = static_cast<std::size_t>(
          std::ranges::count(written, wanted == format::json ? '[' : '\x91'));
      EXPECT_TRUE(written.empty() || inner >= depth - 1) << depth << ": " << written;
    }
  }
}

TEST(RedisDialect, WritesNoRequestOrResponseWithoutItsValues) {
  const auto depth = limits::json_depth_max;
  const bytes json("[" + std::string(depth, '[') + std::string(depth, ']') +
                   R"(,{"_placeholder":true,"num":0}])");
  request emit{.type = request_type::server_emit};
  emit.event.json = json;
  emit.event.attachments = {bytes(std::string("x"))};
  EXPECT_EQ(request_text(emit), "");
  response ack;
  ack.type = request_type::ack;
  ack.json = json;
  ack.attachments = emit.event.attachments;
  EXPECT_EQ(response_text(ack, request_type::broadcast), "");
}

TEST(RedisDialect, RefusesWhatIsNoEvent) {
  for (const auto* const wrong :
       {"", "c0", "90", "9180", "93a17880", "93a1788080",
        "9283a47479706502a46461746190a36e7370a12f80", "9281a46461746191c080", "dfffffffff",
        "ddffffffff", "c6ffffffff", "93a178c180"}) {
    EXPECT_FALSE(read_event(from_hex(wrong))) << wrong;
    EXPECT_FALSE(read_request(from_hex(wrong)).content) << wrong;
    EXPECT_FALSE(read_response(from_hex(wrong))) << wrong;
  }
}

}  // namespace
}  // namespace gossamer::redis
