// The data that a session takes to another node.
#include "actors/recovery/moved_data.hpp"

#include "gossamer/detail/data_types.hpp"

#include <boost/describe/class.hpp>
#include <boost/describe/enum.hpp>
#include <gmock/gmock.h>

#include <cmath>
#include <limits>
#include <set>

namespace gossamer::detail {
namespace moved_data_test {

struct plain {
  int value = 0;
};
struct tree {
  std::optional<std::string> name;
  std::map<std::string, std::set<int>> tags;
  std::vector<tree> below;
};
BOOST_DESCRIBE_STRUCT(tree, (), (name, tags, below))
struct with_plain {
  std::vector<plain> inside;
};
BOOST_DESCRIBE_STRUCT(with_plain, (), (inside))
struct with_const {
  const int value = 0;
};
BOOST_DESCRIBE_STRUCT(with_const, (), (value))
struct with_view {
  std::string_view text;
};
BOOST_DESCRIBE_STRUCT(with_view, (), (text))

enum class flag : std::uint8_t { one = 1, two = 2 };
BOOST_DESCRIBE_ENUM(flag, one, two)
struct beyond_json {
  double mean = 0;
  float lowest = 0;
  std::optional<double> highest;
  std::variant<double, std::monostate> nothing;
  flag flags = flag::one;
};
BOOST_DESCRIBE_STRUCT(beyond_json, (), (mean, lowest, highest, nothing, flags))

// Programs have kept all of these as data, so none may fail to compile.
static_assert(survives_json<tree>() && survives_json<std::string>() && survives_json<long>());
static_assert(!survives_json<plain>() && !survives_json<with_plain>() &&
              !survives_json<with_const>() && !survives_json<with_view>() &&
              !survives_json<std::shared_ptr<tree>>() && !survives_json<std::map<int, int>>() &&
              !survives_json<const tree>() && !survives_json<std::u16string>());

TEST(MovedData, ReadsBackDescribedTypes) {
  session_data data{{{"user", "ada"}}, {}};
  data.typed.emplace_back(data_key<tree>(),
                          std::make_shared<tree>(tree{"top", {{"a", {1}}}, {{}}}));
  ASSERT_TRUE(can_move(data, logger::none()));
  auto moved = write_data(data);
  const auto back = read_data(moved, logger::none());
  ASSERT_TRUE(back);
  EXPECT_EQ(back->untyped, data.untyped);
  ASSERT_EQ(back->typed.size(), 1U);
  EXPECT_EQ(back->typed[0].first, type_key<tree>());
  EXPECT_EQ(to_json(*static_cast<tree*>(back->typed[0].second.get())), moved.back().json);

  moved.back().json = R"({"name":7})";
  EXPECT_FALSE(read_data(moved, logger::none()));
  moved.back().type = "a type of another program";
  EXPECT_FALSE(read_data(moved, logger::none()));
}

TEST(MovedData, KeepsValuesThatPlainJsonLoses) {
  constexpr float infinity = std::numeric_limits<float>::infinity();
  const beyond_json given{std::nan(""), -infinity, infinity, std::monostate(), flag{3}};
  const auto moved =
      write_data({{}, {{data_key<beyond_json>(), std::make_shared<beyond_json>(given)}}});
  const auto back = read_data(moved, logger::none());
  ASSERT_TRUE(back);
  const auto& got = *static_cast<beyond_json*>(back->typed.at(0).second.get());
  EXPECT_TRUE(std::isnan(got.mean));
  EXPECT_EQ(std::tie(got.lowest, got.highest, got.nothing, got.flags),
            std::tie(given.lowest, given.highest, given.nothing, given.flags));
  // Clients get and send only plain JSON.
  EXPECT_EQ(to_json(given.mean), "null");
  EXPECT_FALSE(from_json<beyond_json>(moved.back().json));
  EXPECT_FALSE(from_json<double>("null"));
}

TEST(MovedData, NamesATypeThatCannotMove) {
  std::vector<std::string> lines;
  const logger log(log_level::warn,
                   [&](log_level, std::string_view line) { lines.emplace_back(line); });
  const session_data data{{}, {{data_key<with_plain>(), std::make_shared<with_plain>()}}};
  EXPECT_FALSE(can_move(data, log));
  EXPECT_FALSE(can_move(data, log));
  ASSERT_EQ(lines.size(), 1U);
  EXPECT_THAT(lines[0], ::testing::HasSubstr("moved_data_test::with_plain>"));
}

}  // namespace moved_data_test
}  // namespace gossamer::detail
