#include "runtime/recovery/session_codec.hpp"
#include "tests/unit/cluster/service_golden.hpp"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

namespace gossamer::service_tests {
namespace {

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
      {offer_accepted{5, 6, {{1, 2}, {3, 4}}}, "\003\005\006\002\001\002\003\004\001"s},
      {transfer_cancelled{5, false}, "\004\005\000"s},
      {transfer_committed{5, states, std::vector<origin_cut>{{{1, 2}, 7, true}}},
       "\005\005\001\011\001\001\000\00242\001\001\001\010\001\000\001\001\001t\002{}\001\001b"
       "\001\001\002\007\001\001\001\001\001\002\003\004\001"s},
      {transfer_done{5}, "\006\005"s},
      {session_events{states.events}, "\007\001\011\001\001\000\00242"s},
      {barriers_seen{5, {{1, 2}}}, "\010\005\001\001\002"s},
  };
}

TEST(SessionCodec, WritesAndReadsTheGoldenBytesOfEachMessage) {
  // Release 0.8 leaves out the last flags of an offer if none is set.
  const auto short_offer =
      "\002\005\006\001\001/\001ppppppppppppppppppppssssssssssssssssssss\002\001a\002bc\254\002"s;
  expect_golden(golden_session_messages(), decode_session_message, {short_offer});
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

}  // namespace
}  // namespace gossamer::service_tests
