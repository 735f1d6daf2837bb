// What a node does if it meets a release that it does not support.
#include "runtime/membership/codec.hpp"
#include "tests/unit/base/hex.hpp"
#include "tests/unit/node/core_network.hpp"

#include <gtest/gtest.h>

namespace gossamer::node {
namespace {

using namespace std::chrono_literals;
using membership::address;

address old_address() {
  return address::v4(0x7f000001U, 7);
}

/// The offer of a sync, as the encoder of release 0.7 wrote it for the node `old` at `old_address`.
std::string offer_of_0_7() {
  return from_hex(
      "010842000000000000000000000000d693a40000000000000000070000000000000007c0843d00047f0000010007"
      "00000701010100036f6c64000a302e372e302061743d30");
}

class outdated_nodes : public ::testing::Test {
 protected:
  /// Starts a node that announces this version. Each node boots later than the ones before it.
  node_core& start(int number, const std::vector<int>& seeds, const std::string& version) {
    nodes_.pass(10ms);
    nodes_.adjust = [&version](core_settings& settings) {
      settings.membership.metadata.insert(0, version);
    };
    return nodes_.start(number, seeds).core;
  }

  core_network nodes_;
};
using OutdatedNodes = outdated_nodes;

TEST(OutdatedReleases, AreThoseBefore08) {
  for (const char* const metadata : {"0.1.0", "0.7.0 at=0", "0.7.12 replacement at=0 emitter"})
    EXPECT_TRUE(is_outdated(metadata)) << metadata;
  for (const char* const metadata : {"0.8.0 at=0", "0.9.0", "0.10.0", "1.0.0", " at=0", "0.", ""})
    EXPECT_FALSE(is_outdated(metadata)) << metadata;
}

TEST(OutdatedReleases, GetARefusalThatTheyUnderstandAndOneNotice) {
  seeded_random random(1);
  membership::settings settings;
  settings.name = "new";
  settings.endpoint = address::v4(0x7f000001U, 9);
  settings.epoch = settings.wall_microseconds = 3'600'000'000;
  settings.is_outdated = &is_outdated;
  membership::swim members(settings, random, {});
  (void)members.start({});
  const auto hear_offer = [&] {
    return members.receive({}, old_address(), offer_of_0_7(), membership::channel::link);
  };

  const membership::actions first = hear_offer();

  EXPECT_TRUE(members.live().empty());
  ASSERT_EQ(first.notices.size(), 1U);
  EXPECT_EQ(first.notices[0].kind, membership::notice_kind::outdated);
  EXPECT_EQ(first.notices[0].subject.name, "old");
  const auto answer = membership::decode(first.reliables.at(0).payload, membership::own_versions,
                                         membership::link_payload_max);
  EXPECT_EQ(std::get<membership::sync_refused>(answer.value().messages.at(0)).reason,
            membership::refusal::versions);
  EXPECT_TRUE(hear_offer().notices.empty());
}

TEST_F(OutdatedNodes, KeepANewNodeOutUntilTheyAreUpgraded) {
  const node_core& old_node = start(7, {}, "0.7.0");
  const node_core& new_node = start(9, {7}, "0.9.0");

  EXPECT_FALSE(nodes_.pass(2min, [&] { return new_node.has_joined(); }));
  EXPECT_EQ(new_node.swim().blocker(), old_address());
  EXPECT_TRUE(old_node.others().empty() && old_node.missing().empty());

  nodes_.kill(7);
  start(7, {}, "0.8.0");
  EXPECT_TRUE(nodes_.pass(10s, [&] { return new_node.has_joined(); }));
  EXPECT_EQ(new_node.others().size(), 1U);
}

TEST_F(OutdatedNodes, KeepOutNewNodesThatHaveFoundEachOther) {
  const node_core& first = start(8, {9}, "0.9.0");
  const node_core& second = start(9, {8}, "0.9.0");
  ASSERT_TRUE(nodes_.pass(1s, [&] { return !first.others().empty(); }));
  start(7, {}, "0.7.0");

  for (const int number : {8, 9}) nodes_.node(number).core.contact(nodes_.now, old_address());

  EXPECT_FALSE(nodes_.pass(1min, [&] { return first.has_joined() || second.has_joined(); }));
}

TEST_F(OutdatedNodes, KeepOutARestartedSeedThatHasNoSeeds) {
  start(7, {9}, "0.7.0");
  const node_core& seed = start(9, {}, "0.9.0");

  EXPECT_TRUE(nodes_.pass(3s, [&] { return !seed.has_joined(); }));
  EXPECT_FALSE(nodes_.pass(1min, [&] { return seed.has_joined(); }));
}

TEST_F(OutdatedNodes, DoNotStopASingleNodeThatWasThereFirst) {
  const node_core& single = start(9, {}, "0.9.0");
  start(7, {9}, "0.7.0");

  EXPECT_FALSE(nodes_.pass(1min, [&] { return !single.has_joined(); }));
  EXPECT_TRUE(single.others().empty());
}

TEST_F(OutdatedNodes, DoNotDisturbARollFromTheSupportedRelease) {
  node_core& previous = start(8, {}, "0.8.0");
  node_core& current = start(9, {8}, "0.9.0");
  ASSERT_TRUE(nodes_.pass(1s, [&] { return current.has_joined(); }));

  for (node_core* const member : {&previous, &current})
    member->receive_packet(nodes_.now, old_address(), offer_of_0_7(), membership::channel::link);

  EXPECT_FALSE(nodes_.pass(1min, [&] { return !previous.has_joined() || !current.has_joined(); }));
  EXPECT_EQ(current.others(), std::vector{previous.self().id});
}

}  // namespace
}  // namespace gossamer::node
