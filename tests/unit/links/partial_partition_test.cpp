#include "runtime/node/partial_partition.hpp"

#include "runtime/node/node_metadata.hpp"

#include <gtest/gtest.h>

namespace gossamer::links {
namespace {

using namespace gossamer::node;

membership::member_record node(const std::string& name, std::size_t unlinked) {
  membership::member_record r;
  r.name = name;
  r.metadata = metadata_of("1.2.3", unlinked);
  return r;
}

TEST(PartialPartition, KeepsTheVersionReadable) {
  EXPECT_EQ(metadata_of("1.2.3", 0), "1.2.3");
  EXPECT_EQ(version_in(metadata_of("1.2.3", 12)), "1.2.3");
  EXPECT_EQ(unlinked_in(metadata_of("1.2.3", 12)), 12U);
  EXPECT_EQ(unlinked_in("1.2.3 unlinked=x"), 0U);
}

TEST(NodeMetadata, MarksAnEmitterWhateverItsName) {
  membership::member_record member;
  member.name = "web@emitter-1";
  member.metadata = metadata_of("1.2.3", 2);
  EXPECT_FALSE(only_emits(member));
  member.metadata = metadata_of(std::string("1.2.3").append(emitter_metadata), 2);
  EXPECT_TRUE(only_emits(member));
  EXPECT_EQ(version_in(member.metadata), "1.2.3");
}

TEST(NodeMetadata, NamesTheMembersWithUnsentMessages) {
  const std::string two = metadata_of("1.2.3", 4, std::vector<node_id>{{1, 1}, {2, 2}});
  EXPECT_EQ(two, "1.2.3 unlinked=4 unsent=00000001,00000002");
  EXPECT_TRUE(has_unsent_for(two, {2, 2}));
  EXPECT_FALSE(has_unsent_for(two, {3, 3}));
  EXPECT_FALSE(has_unsent_for("1.2.3", {3, 3}));
  EXPECT_TRUE(has_unsent_for(metadata_of("1.2.3", 0, std::vector<node_id>(100)), {3, 3}));
}

TEST(PartialPartition, ExactlyOneOfTwoYields) {
  for (std::size_t a = 1; a <= 3; ++a) {
    for (std::size_t b = 1; b <= 3; ++b) {
      EXPECT_EQ(yields_to(node("a", a), node("b", b)), a > b);
      EXPECT_EQ(yields_to(node("b", b), node("a", a)), a <= b);
    }
  }
}

TEST(PartialPartition, NobodyYieldsToANodeThatPublishesNoNumber) {
  EXPECT_FALSE(yields_to(node("b", 1), node("a", 0)));
}

}  // namespace
}  // namespace gossamer::links
