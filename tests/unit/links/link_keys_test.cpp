#include "runtime/links/crypto/link_keys.hpp"

#include "tests/unit/links/conversation.hpp"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace gossamer::links {
namespace {

link_key_id id_of(std::uint8_t fill) {
  return keys_of({fill}).ids().at(0);
}

TEST(LinkKeys, PreferTheDiallersPrimaryKeyThenTheirOwn) {
  const link_keys keys = keys_of({1, 2, 3});
  const auto common = [&](const std::vector<link_key_id>& theirs) {
    const link_key* found = keys.common(theirs);
    return found == nullptr ? std::string("null") : text_of({&found->id, 1});
  };
  const auto text = [](std::uint8_t fill) { return text_of(std::vector{id_of(fill)}); };
  EXPECT_EQ(common({id_of(3), id_of(1)}), text(3));
  EXPECT_EQ(common({id_of(4), id_of(3), id_of(1)}), text(1));
  EXPECT_EQ(common({id_of(4), id_of(3), id_of(2)}), text(2));
  EXPECT_EQ(common({id_of(4)}), "null");
  EXPECT_EQ(common({}), "null");
}

TEST(LinkKeys, DependOnTheLabel) {
  EXPECT_NE(keys_of({1}).label_hash(), keys_of({1}, "staging").label_hash());
  EXPECT_NE(keys_of({1}).keys()[0].key, keys_of({1}, "staging").keys()[0].key);
  EXPECT_NE(keys_of({}).keys()[0].key, keys_of({}, "staging").keys()[0].key);
  EXPECT_NE(keys_of({}).keys()[0].key, keys_of({}, "").keys()[0].key);
}

/// The envelope of datagrams uses only the beginning of a long label.
TEST(LinkKeys, CutLongLabelsLikeDatagrams) {
  const std::string label(membership::envelope::label_bytes_max, 'l');
  EXPECT_EQ(keys_of({1}, label).label_hash(), keys_of({1}, label + "more").label_hash());
  EXPECT_EQ(keys_of({1}, label).ids(), keys_of({1}, label + "more").ids());
}

TEST(LinkKeys, SayWhichNodesHaveNoSecret) {
  EXPECT_EQ(text_of(keys_of({}).ids()), "none");
  EXPECT_EQ(text_of(keys_of({1}, "prod", encryption::off).ids()), "none");
  const std::string id = text_of(keys_of({1}).ids());
  EXPECT_EQ(id.size(), 8U);
}

}  // namespace
}  // namespace gossamer::links
