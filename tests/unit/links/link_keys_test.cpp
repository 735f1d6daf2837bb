#include "runtime/links/crypto/link_keys.hpp"

#include "tests/unit/links/conversation.hpp"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace gossamer::links {
namespace {

TEST(LinkKeys, DependOnTheLabel) {
  EXPECT_NE(keys_of({1}).label_hash(), keys_of({1}, "staging").label_hash());
  EXPECT_NE(keys_of({1}).keys()[0].key, keys_of({1}, "staging").keys()[0].key);
}

/// The envelope of datagrams uses only the beginning of a long label.
TEST(LinkKeys, CutLongLabelsLikeDatagrams) {
  const std::string label(membership::envelope::label_bytes_max, 'l');
  EXPECT_EQ(keys_of({1}, label).label_hash(), keys_of({1}, label + "more").label_hash());
  EXPECT_EQ(keys_of({1}, label).ids(), keys_of({1}, label + "more").ids());
}

/// Nodes of different releases run together, so these bytes must never change.
TEST(LinkKeys, HaveTheNamesOfTheWireFormat) {
  EXPECT_EQ(text_of(keys_of({1}).ids()), "59fb6d9a");
  EXPECT_EQ(keys_of({1}).label_hash(), 0x04cc7b59659339b3U);
  EXPECT_EQ(text_of(std::vector{no_secret}), "none");
}

}  // namespace
}  // namespace gossamer::links
