#include "runtime/entities/entity_codec.hpp"
#include "runtime/recovery/session_codec.hpp"
#include "tests/unit/handover/fixture.hpp"

#include <gtest/gtest.h>

#include <set>
#include <string>
#include <utility>
#include <vector>

namespace gossamer::handover {
namespace {

using namespace std::string_literals;

template <class Message>
using golden = std::vector<std::pair<Message, std::string>>;

// Octal escapes, because they end after three digits. 300 is the varint \254\002.
golden<session_message> golden_session_messages() {
  const auto pid = session_id::parse("pppppppppppppppppppp").value();
  const auto id = socket_id::parse("ssssssssssssssssssss").value();
  const session_states states{
      {{9, true, {{false, bytes("42")}}}},
      {{true, true, 8, {{0, 1}}, {{"t", "{}", {bytes("b")}}}, true, 1, {{{1, 2}, 3, 4, true}}}}};
  return {
      {find_session{300, {"/", pid, 7, time_point(milliseconds(1))}, time_point(milliseconds(2))},
       "\000\254\002\001/pppppppppppppppppppp\007\350\007\320\017"s},
      {no_session{5, true}, "\001\005\001"s},
      {session_offer{5, 6, true, {"/", {{pid, id, {"a", "bc"}, 300, true}}}},
       "\002\005\006\001\001/\001ppppppppppppppppppppssssssssssssssssssss\002\001a\002bc\254\002"
       "\001"s},
      {offer_accepted{5, 6, {{1, 2}, {3, 4}}, true}, "\003\005\006\002\001\002\003\004\001"s},
      {transfer_cancelled{5, false}, "\004\005\000"s},
      {transfer_committed{5, states, std::vector<origin_cut>{{{1, 2}, 7, true}}},
       "\005\005\001\011\001\001\000\00242\001\001\001\010\001\000\001\001\001t\002{}\001\001b"
       "\001\001\002\007\001\001\001\001\001\002\003\004\001"s},
      {transfer_done{5}, "\006\005"s},
      {session_events{states.events}, "\007\001\011\001\001\000\00242"s},
      {barriers_seen{5, {{1, 2}}}, "\010\005\001\001\002"s},
  };
}

golden<entity_message> golden_entity_messages() {
  return {
      {shard_claim{5, 300, {1, 255}}, "\000\005\254\002\002\001\377\001"s},
      {claim_answer{5, 6, {1}, {2, 3}}, "\001\005\006\001\001\002\002\003"s},
      {shard_pull{7}, "\002\007"s},
      {shard_part{7, bytes("abc")}, "\003\007\003abc"s},
      {pull_end{7, true}, "\004\007\001"s},
      {shards_served{{{7, 300}}}, "\005\001\007\254\002"s},
      {leave_notice{true}, "\006\001"s},
      {entity_call{5, 6, "key", bytes("r"), {"c"}}, "\007\005\006\003key\001r\001\001c"s},
      {entity_reply{5, call_status::unknown, bytes("a")}, "\010\005\007\001a"s},
  };
}

template <class Message, class Decode>
void expect_golden(const golden<Message>& all, Decode decode,
                   const std::set<std::string>& earlier = {}) {
  std::set<std::size_t> kinds;
  for (const auto& [message, written] : all) {
    SCOPED_TRACE(message.index());
    kinds.insert(message.index());
    EXPECT_EQ(encode(message).view(), written);
    EXPECT_TRUE(decode(written) == message);
    EXPECT_TRUE(decode(written + "a later field") == message);
    for (std::size_t size = 0; size < written.size(); ++size) {
      const auto part = written.substr(0, size);
      EXPECT_EQ(decode(part).has_value(), earlier.contains(part)) << size;
    }
  }
  EXPECT_EQ(kinds.size(), std::variant_size_v<Message>);
  EXPECT_FALSE(decode(static_cast<char>(kinds.size()) + "\001\001\001\001"s));
}

TEST(SessionCodec, WritesAndReadsTheGoldenBytesOfEachMessage) {
  const std::set of_release_0_3{
      "\000\254\002\001/pppppppppppppppppppp\007"s, "\003\005\006\002\001\002\003\004"s,
      "\002\005\006\001\001/\001ppppppppppppppppppppssssssssssssssssssss\002\001a\002bc\254\002"s,
      "\005\005\001\011\001\001\000\00242\001\001\001\010\001\000\001\001\001t\002{}\001\001b"s};
  expect_golden(golden_session_messages(), decode_session_message, of_release_0_3);
  for (const auto& one : of_release_0_3)
    EXPECT_EQ(encode(decode_session_message(one).value()).view(), one);
}

TEST(SessionCodec, RefusesARunBeyondTheEvents) {
  const auto with = [](session_states::run run) {
    const session_states states{{{}, {}}, {{.events = {run}}}};
    return decode_session_message(encode(transfer_committed{1, states}).view());
  };
  EXPECT_TRUE(with({1, 1}));
  EXPECT_FALSE(with({1, 2}));
  EXPECT_FALSE(with({UINT32_MAX, 2}));
}

TEST(SessionCodec, FindsTheReceiversNumberInAllButASearchAndEvents) {
  for (const auto& [message, written] : golden_session_messages()) {
    const bool has_none = std::holds_alternative<find_session>(message) ||
                          std::holds_alternative<session_events>(message);
    EXPECT_EQ(number_in(written), has_none ? std::nullopt : std::optional<std::uint64_t>(5));
  }
}

TEST(EntityCodec, WritesAndReadsTheGoldenBytesOfEachMessage) {
  expect_golden(golden_entity_messages(), decode_entity_message, {"\007\005\006\003key\001r"s});
}

TEST(EntityCodec, RefusesValuesBeyondTheirTypes) {
  EXPECT_FALSE(decode_entity_message("\002\200\002"s));                  // shard 256
  EXPECT_FALSE(decode_entity_message("\006\002"s));                      // a bool of 2
  EXPECT_FALSE(decode_entity_message("\005\377\377\377\377\017\001"s));  // 2^32 - 1 items
}

// The lowest byte of SipHash-2-4 with a key of zeros.
TEST(EntityCodec, KeepsTheShardsOfKeys) {
  EXPECT_EQ(shard_of(""), 0xd7);
  EXPECT_EQ(shard_of("room 1"), 0x36);
}

}  // namespace
}  // namespace gossamer::handover
