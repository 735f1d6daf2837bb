#include "gateway/forwarding/session_lookup.hpp"

#include "gateway/forwarding/forward_codec.hpp"
#include "runtime/base/random.hpp"

#include <gtest/gtest.h>

namespace gossamer::detail {
namespace {

using namespace gossamer::forwarding;

const node_id first_node{1, 1};
const node_id second_node{1, 2};
const std::string engine = "/socket.io/";
constexpr time_point start{};

session_id id_of(char c) {
  return *session_id::parse(std::string(session_id::length, c));
}

class SessionLookup : public testing::Test {
 protected:
  std::optional<std::uint64_t> seek(char id, time_point now = start) {
    return all.seek(
        engine, id_of(id), [this](std::optional<node_id> at) { found.push_back(at); }, now);
  }
  void execute(const session_lookup::outcome& what) {
    for (const auto& then : what.waiting) then(what.owner);
  }
  session_lookup all;
  std::vector<std::optional<node_id>> found;
};

TEST_F(SessionLookup, AreAtTheNodeThatSaysSo) {
  EXPECT_EQ(seek('x'), 1U);
  EXPECT_EQ(seek('x'), 0U);  // it is asked already
  execute(all.on_asked(1, {first_node, second_node}));
  execute(all.on_answer(1, first_node, false));
  EXPECT_TRUE(found.empty());
  execute(all.on_answer(1, second_node, true));
  EXPECT_EQ(found, (std::vector<std::optional<node_id>>{second_node, second_node}));
  EXPECT_EQ(all.known_owner(id_of('x')), second_node);
  EXPECT_TRUE(all.empty());
  (void)all.lose(second_node);
  EXPECT_FALSE(all.known_owner(id_of('x')));
}

TEST_F(SessionLookup, AreAskedForTwiceBeforeNobodyHasThem) {
  (void)seek('x');
  EXPECT_EQ(all.on_asked(1, {}).ask_again, 1U);
  EXPECT_EQ(all.on_asked(1, {first_node}).ask_again, 0U);
  execute(all.on_answer(1, second_node, true));  // was not asked
  EXPECT_TRUE(found.empty());
  for (const auto& one : all.lose(first_node)) execute(one);
  EXPECT_EQ(found, (std::vector<std::optional<node_id>>{std::nullopt}));
}

TEST_F(SessionLookup, EndWhenNobodyAnswers) {
  (void)seek('x');
  (void)seek('y', start + seconds(1));
  (void)all.on_asked(1, {first_node});
  for (const auto& one : all.expire(start + session_lookup::timeout)) execute(one);
  EXPECT_EQ(found.size(), 1U);
  EXPECT_FALSE(all.empty());
}

TEST_F(SessionLookup, HaveALimit) {
  seeded_random random(1);
  for (std::size_t i = 0; i < session_lookup::sought_max; ++i) {
    ASSERT_TRUE(all.seek(engine, session_id(random, {}, {}), {}, start));
  }
  EXPECT_FALSE(seek('x'));
}

TEST_F(SessionLookup, CountASessionOnceThatIsFoundAgainAfterALoss) {
  const auto find_at = [this](const session_id& id, const node_id& owner) {
    const std::uint64_t request_number = all.seek(engine, id, {}, start).value();
    (void)all.on_asked(request_number, {owner});
    (void)all.on_answer(request_number, owner, true);
  };
  find_at(id_of('x'), first_node);
  (void)all.lose(first_node);
  find_at(id_of('x'), second_node);
  seeded_random random(1);
  for (std::size_t i = 1; i < session_lookup::known_max; ++i)
    find_at(session_id(random, {}, {}), second_node);
  EXPECT_EQ(all.known_owner(id_of('x')), second_node);
  find_at(id_of('y'), second_node);
  EXPECT_FALSE(all.known_owner(id_of('x')));
}

// -- what nodes write about a request -------------------------------------------------------------

TEST(ForwardCodec, KeepsAllThatTheSessionNeeds) {
  transport::session_request r;
  r.type = transport::session_request::kind::post_body;
  r.octet_stream = r.is_confirmed_later = true;
  r.parameters.method = engineio::http_method::post;
  r.parameters.transport = engineio::transport_name::polling;
  r.parameters.revision = 4;
  r.parameters.base64 = r.parameters.jsonp = r.parameters.has_sid = true;
  const auto read = request_with(parameters_of(r).view());
  ASSERT_TRUE(read);
  EXPECT_EQ(read->type, r.type);
  EXPECT_TRUE(read->octet_stream);
  EXPECT_EQ(read->parameters.method, r.parameters.method);
  EXPECT_EQ(read->parameters.transport, r.parameters.transport);
  EXPECT_EQ(read->parameters.revision, 4);
  EXPECT_TRUE(read->parameters.base64 && read->parameters.jsonp && read->parameters.has_sid);
  EXPECT_TRUE(read->is_confirmed_later);
  EXPECT_FALSE(request_with(parameters_of(r).view().substr(0, 8)));
  EXPECT_FALSE(request_with(std::string(9, '\xff')));
}

TEST(ForwardCodec, KeepsTheFieldsOfAnUpgrade) {
  transport::websocket_request r;
  r.key = "key";
  r.more_fields = "A: b\r\n";
  r.extensions = "permessage-deflate";
  transport::websocket_request read;
  ASSERT_TRUE(read_upgrade_fields(upgrade_fields_of(r).view(), read));
  EXPECT_EQ(read.key, "key");
  EXPECT_EQ(read.protocol, "");
  EXPECT_EQ(read.more_fields, "A: b\r\n");
  EXPECT_TRUE(read.deflate());
  EXPECT_FALSE(read_upgrade_fields("no end", read));
  EXPECT_EQ(fields_in("A: b\r\nC: d\r\n").text(), "A: b\r\nC: d\r\n");
  EXPECT_EQ(fields_in("nonsense").text(), "");
}

}  // namespace
}  // namespace gossamer::detail
