// A state passes from a new program through an old one, which changes it, and back.
#include "gossamer/unknown_members.hpp"

#include "gossamer/placeholders.hpp"

#include <boost/describe.hpp>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace gossamer::socketio::versions {

struct item {
  std::string name;
  int count = 0;
};
BOOST_DESCRIBE_STRUCT(item, (), (name, count))

struct cart {
  std::vector<item> items;
  std::map<std::string, item> saved;
  std::optional<item> gift;
  std::optional<bytes> photo;
};
BOOST_DESCRIBE_STRUCT(cart, (), (items, saved, gift, photo))

template <class State = cart, class Change>
std::string after(std::string_view json, Change change, std::vector<bytes>* attachments = nullptr) {
  std::vector<bytes> parts = attachments == nullptr ? std::vector<bytes>() : *attachments;
  unknown_members unknown;
  State state;
  unknown.read(json, parts, state).value();
  change(state);
  parts.clear();
  std::string output = unknown.write(state, parts);
  if (attachments != nullptr) *attachments = parts;
  return output;
}

std::string items_after(const std::string& items, void (*change)(std::vector<item>&)) {
  const std::string json =
      after(R"({"saved":{},"items":)" + items + "}", [&](cart& state) { change(state.items); });
  return json.substr(json.find('['), json.rfind(']') - json.find('[') + 1);
}

TEST(UnknownMembers, StayUnderTheirNames) {
  EXPECT_EQ(
      after(R"( {"coupon": {"code":[1,"x"]}, "items":[], "gift":{"wrap":true,"name":"g","count":1},
                      "saved":{"a":{"name":"a","count":1,"note":"A"}}} )",
            [](cart& state) { state.gift->count = state.saved["a"].count = 2; }),
      R"({"items":[],"saved":{"a":{"name":"a","count":2,"note":"A"}},)"
      R"("gift":{"name":"g","count":2,"wrap":true},"coupon":{"code":[1,"x"]}})");
}

TEST(UnknownMembers, DoNotBringBackWhatAHandlerHasRemoved) {
  EXPECT_EQ(after(R"({"items":[],"gift":{"name":"g","count":1,"wrap":true},"extra":1,)"
                  R"("saved":{"a":{"name":"a","count":1,"note":"A"}}})",
                  [](cart& state) { state.gift.reset(), state.saved.clear(); }),
            R"({"items":[],"saved":{},"extra":1})");
}

TEST(UnknownMembers, FollowTheItemsOfAList) {
  const std::string a = R"({"name":"a","count":1,"note":"A"})";
  const std::string b = R"({"name":"b","count":1,"note":"B"})";
  const std::string plain_a = R"({"name":"a","count":1})";
  const std::string both = "[" + a + R"(,{"note":"B","count":1,"name":"b"}])";
  EXPECT_EQ(items_after(both, [](auto& items) { std::ranges::reverse(items); }),
            "[" + b + "," + a + "]");
  EXPECT_EQ(items_after(both, [](auto& items) { items.erase(items.begin()); }), "[" + b + "]");
  EXPECT_EQ(items_after(both, [](auto& items) { items[1].count = 2; }),
            "[" + a + R"(,{"name":"b","count":2,"note":"B"}])");
  EXPECT_EQ(items_after(both, [](auto& items) { items[0] = {"c", 1}; }),
            R"([{"name":"c","count":1},)" + b + "]");
  EXPECT_EQ(items_after(both, [](auto& items) { items.push_back(items[0]); }),
            "[" + a + "," + b + "," + plain_a + "]");
  EXPECT_EQ(items_after("[" + plain_a + "," + a + "]", [](auto& items) { items[0].count = 2; }),
            R"([{"name":"a","count":2},)" + a + "]");
}

struct signed_cart {
  std::optional<bytes> photo;
  bytes signature;
  boost::json::value data;
};
BOOST_DESCRIBE_STRUCT(signed_cart, (), (photo, signature, data))

TEST(UnknownMembers, KeepTheirAttachmentsWithoutGrowing) {
  std::string json = R"({"items":[],"saved":{},"photo":{"_placeholder":true,"num":0},"data":1,)"
                     R"("signature":{"_placeholder":true,"num":1}})";
  std::vector<bytes> attachments{bytes("old photo"), bytes("ada")};
  for (int move = 0; move < 3; ++move)
    json = after(json, [](cart& state) { state.photo = bytes("new photo"); }, &attachments);
  const signed_cart state = from_json<signed_cart>(json, attachments).value();
  EXPECT_EQ(state.photo->view(), "new photo");
  EXPECT_EQ(state.signature.view(), "ada");
  EXPECT_EQ(attachments.size(), 3U);
}

TEST(UnknownMembers, DoNotTurnIntoPlaceholders) {
  std::vector<bytes> attachments;
  const std::string json = after(
      R"({"items":[],"saved":{},"data":{"_placeholder":true,"num":0}})",
      [](cart& state) { state.photo = bytes("photo"); }, &attachments);
  EXPECT_EQ(find_placeholders(json).size(), 1U) << json;
}

struct nothing {};
BOOST_DESCRIBE_STRUCT(nothing, (), ())
struct choice {
  std::variant<item, cart> value;
};
BOOST_DESCRIBE_STRUCT(choice, (), (value))

TEST(UnknownMembers, FillAnEmptyStruct) {
  EXPECT_EQ(after<nothing>(R"({"a":1,"b":2})", [](auto&) {}), R"({"a":1,"b":2})");
}

TEST(UnknownMembers, AreThoseOfTheAlternativeThatFits) {
  EXPECT_EQ(
      after<choice>(R"({"value":{"items":[],"saved":{},"gift":{"name":"g","count":1},"x":1}})",
                    [](choice& state) { std::get<cart>(state.value).gift.reset(); }),
      R"({"value":{"items":[],"saved":{},"x":1}})");
}

}  // namespace gossamer::socketio::versions
