#include "runtime/entities/entity_codec.hpp"
#include "tests/unit/cluster/service_golden.hpp"

#include <gtest/gtest.h>

namespace gossamer::service_tests {
namespace {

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

TEST(EntityCodec, WritesAndReadsTheGoldenBytesOfEachMessage) {
  expect_golden(golden_entity_messages(), decode_entity_message);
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
}  // namespace gossamer::service_tests
