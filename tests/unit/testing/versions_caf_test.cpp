// Two versions of a program in one cluster, whose messages, states and typed handles differ.
#include "tests/unit/testing/asking_caf.hpp"

#include <boost/describe.hpp>
#include <caf/message_builder.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cmath>
#include <gossamer/entities.hpp>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <variant>

namespace gossamer::testing::versions {

using namespace std::chrono_literals;
using supervision::count_with;
using ::testing::HasSubstr;

struct old_line {
  int item = 0;
  int cents = 0;
};
BOOST_DESCRIBE_STRUCT(old_line, (), (item, cents))
struct new_line {
  std::optional<int> discount;
  std::int64_t cents = 0;
  int item = 0;
};
BOOST_DESCRIBE_STRUCT(new_line, (), (discount, cents, item))

struct old_query {};
BOOST_DESCRIBE_STRUCT(old_query, (), ())
struct new_query {
  std::optional<int> limit;
};
BOOST_DESCRIBE_STRUCT(new_query, (), (limit))

struct strict_line {
  int tax = 0;
};
BOOST_DESCRIBE_STRUCT(strict_line, (), (tax))

/// It is described and has an `inspect`, which wins even if it is as general as this one.
template <int Count>
struct numbers {
  std::array<int, Count> values{};
  BOOST_DESCRIBE_CLASS(numbers, (), (values), (), ())
};
template <class Inspector, class T>
  requires requires(T message) { message.values; }
Inspector::result_type inspect(Inspector& inspector, T& message) {
  return inspector(message.values);
}

enum class colour : std::uint8_t { red, green };
BOOST_DESCRIBE_ENUM(colour, red, green)
struct refund {
  int item = 0;
  int cents = 0;
};
BOOST_DESCRIBE_STRUCT(refund, (), (item, cents))
struct everything {
  std::string text{};
  std::vector<double> reals;
  std::uint64_t large = 0;
  std::vector<colour> colours;
  std::map<std::string, bytes> files;
  std::optional<int> cleared = 5;
  std::variant<old_line, refund> entry;
  std::vector<caf::actor> actors{};
  caf::group room;
  emit_event event;
};
BOOST_DESCRIBE_STRUCT(everything, (),
                      (text, reals, large, colours, files, cleared, entry, actors, room, event))

template <class Line, class Query, int Count>
void add_types(caf::actor_system_config& config) {
  config.add_message_type<Line>("line");
  config.add_message_type<Query>("query");
  config.add_message_type<std::conditional_t<Count == 2, refund, strict_line>>("strict");
  config.add_message_type<numbers<Count>>("numbers");
  config.add_message_type<numbers<7 - Count>>("others");
  config.add_message_type<everything>("everything");
}

// NOLINTNEXTLINE(readability-identifier-naming): it names the suite
struct Versions : ::testing::Test {
  options node(void (*types)(caf::actor_system_config&)) {
    options settings;
    settings.cluster.listen = "memory";
    settings.actor_system = types;
    return supervision::logging_to(log, settings);
  }
  /// Sends a request to an actor of `to`, and returns what that has got, or else the error.
  template <class... Ts>
  caf::message carry(server& from, server& to, const Ts&... values) {
    caf::message outcome;
    to.cluster().register_actor("sink", to.system().spawn([&](caf::event_based_actor* self) {
      self->set_default_handler([&](caf::scheduled_actor*, caf::message_view& view) {
        outcome = view.move_content_to_message();
        return caf::result<caf::message>(caf::make_message(1));
      });
      return caf::behavior([](caf::tick_atom) {});
    }));
    all.run();
    request(from.sockets(), from.cluster().find("sink"), 1s, values...)
        .then([](int) {}, [&](const caf::error& error) { outcome = caf::make_message(error); });
    all.run();
    to.cluster().unregister_actor("sink");
    return outcome;
  }
  template <class T>
  static T as(const caf::message& message, std::size_t index = 0) {
    if (index >= message.size() || !message.match_element<T>(index))
      throw std::runtime_error("it is " + to_string(message));
    return message.get_as<T>(index);
  }
  static std::string refusal_in(const caf::message& message) {
    const auto error = as<caf::error>(message);
    EXPECT_EQ(error.code(), static_cast<int>(errc::unknown_message_type));
    return to_string(error);
  }

  supervision::lines log;
  world all;
  server old_node{all, node(add_types<old_line, old_query, 2>)};
  server new_node{all, node(add_types<new_line, new_query, 3>)};
};

TEST_F(Versions, ADescribedMessageGainsAnOptionalMemberAndAnotherOrder) {
  const auto there = as<std::vector<old_line>>(
      carry(new_node, old_node, std::vector<new_line>{{5, 100, 1}, {{}, 200, 2}}));
  EXPECT_EQ(to_json(there), R"([{"item":1,"cents":100},{"item":2,"cents":200}])");
  const caf::message back = carry(old_node, new_node, old_line{3, 300}, 7);
  EXPECT_EQ(to_json(as<new_line>(back)), R"({"cents":300,"item":3})");
  EXPECT_EQ(as<int>(back, 1), 7);
  EXPECT_THAT(to_string(back), HasSubstr("cents"));
  EXPECT_THAT(log, ::testing::IsEmpty());
}

TEST_F(Versions, AnEmptyMessageGainsAnOptionalMember) {
  EXPECT_EQ(as<int>(carry(new_node, old_node, new_query{10}, 7), 1), 7);
  EXPECT_EQ(as<new_query>(carry(old_node, new_node, old_query{}, 7)).limit, std::nullopt);
}

TEST_F(Versions, AMissingMemberIsRefusedByName) {
  EXPECT_THAT(refusal_in(carry(old_node, new_node, refund{})),
              HasSubstr("strict: tax: expected integer, got nothing"));
  EXPECT_EQ(count_with(log, "strict: tax"), 1U);
}

TEST_F(Versions, AnotherLayoutIsRefusedByName) {
  EXPECT_THAT(refusal_in(carry(new_node, old_node, std::vector<numbers<3>>(3))),
              HasSubstr("std::vector<numbers>: this program reads fewer bytes"));
  EXPECT_THAT(refusal_in(carry(old_node, new_node, numbers<2>(), std::string("more bytes"))),
              HasSubstr("numbers: this program reads more bytes"));
  EXPECT_EQ(count_with(log, "numbers"), 2U);
  // The two differences would cancel each other in the size of the whole message.
  EXPECT_THAT(refusal_in(carry(old_node, new_node, numbers<2>(), numbers<5>())),
              HasSubstr("numbers"));
}

TEST_F(Versions, AnInnerMessageThatCannotBeReadIsRefused) {
  caf::message_builder outer;
  outer.append(caf::make_message(refund{}));
  EXPECT_THAT(refusal_in(carry(old_node, new_node, outer.to_message())),
              HasSubstr("cannot read the message in it"));
}

TEST_F(Versions, AnErrorArrivesWithoutAContextThatCannotBeRead) {
  const auto error = as<caf::error>(
      carry(new_node, old_node, 7, caf::make_error(caf::sec::runtime_error, numbers<3>())), 1);
  EXPECT_EQ(error, caf::sec::runtime_error);
  EXPECT_THAT(to_string(error), HasSubstr("has changed"));
}

TEST_F(Versions, ARoomsActorRefusesAnotherLayout) {
  std::vector<int> heard;
  const caf::actor member =
      old_node.system().spawn([&](caf::event_based_actor* self) -> caf::behavior {
        self->join(old_node.room("/", "desk"));
        return {[&](const numbers<2>&) { heard.push_back(-1); },
                [&](const old_line& line) { heard.push_back(line.cents); }};
      });
  all.run();
  caf::anon_send(caf::group(new_node.room("/", "desk")), numbers<3>());
  caf::anon_send(caf::group(new_node.room("/", "desk")), new_line{1, 100, 1});
  all.run();
  EXPECT_EQ(heard, std::vector{100});
  EXPECT_EQ(count_with(log, "numbers: this program reads fewer bytes"), 1U);
}

TEST_F(Versions, ADescribedMessageArrivesUnchanged) {
  everything sent{.reals = {std::nan(""), -std::numeric_limits<double>::infinity(), -0.0, 1e300},
                  .large = ~std::uint64_t{0},
                  .colours = {colour::green, colour{7}},
                  .files = {{"\xff", bytes("\0\1", 2)}, {"_placeholder", bytes("x")}},
                  .cleared = std::nullopt,
                  .entry = refund{1, 2},
                  .room = old_node.room("/", "desk"),
                  .event = make_event("hello", bytes("abc"))};
  for (int byte = 0; byte < 256; ++byte) sent.text += static_cast<char>(byte);
  supervision::lines notes;
  sent.actors = {old_node.system().spawn<supervision::noting_actor>("ada", &notes), caf::actor()};
  auto got = as<everything>(carry(old_node, new_node, sent));
  EXPECT_EQ(got.text, sent.text);
  EXPECT_TRUE(std::isnan(got.reals.at(0)) && std::signbit(got.reals.at(2)));
  EXPECT_EQ(got.reals.at(1), sent.reals[1]);
  EXPECT_EQ(got.reals.at(3), sent.reals[3]);
  EXPECT_EQ(got.large, sent.large);
  EXPECT_EQ(got.colours, sent.colours);
  EXPECT_EQ(got.files, sent.files);
  EXPECT_EQ(got.cleared, std::nullopt);
  EXPECT_EQ(got.entry.index(), 1U);
  EXPECT_EQ(got.room, caf::group(new_node.room("/", "desk")));
  EXPECT_EQ(got.event.arguments.get<bytes>(0).value().view(), "abc");
  EXPECT_FALSE(got.actors.at(1));
  EXPECT_EQ(supervision::ask(new_node, got.actors.at(0), "quit"), "ada");
  EXPECT_THROW((void)to_json(sent), std::invalid_argument);
}

struct old_wallet {
  int visits = 0;
};
BOOST_DESCRIBE_STRUCT(old_wallet, (), (visits))
struct new_wallet {
  int visits = 0;
  std::optional<std::string> note;
};
BOOST_DESCRIBE_STRUCT(new_wallet, (), (visits, note))
constexpr gossamer::event<std::string(std::string)> visit{"visit"};

template <class Wallet>
void host_wallets(server& io) {
  const auto wallets = io.entities<Wallet>("wallet");
  wallets.on(visit, [](Wallet& state, const std::string& note) {
    ++state.visits;
    if constexpr (requires { state.note; }) state.note = state.note.value_or(note);
    return to_json(state);
  });
  io.on(visit, [wallets](std::string note) -> task<std::string> {
    co_return (co_await wallets.call("ada", visit, note)).value();
  });
  io.run();
}

TEST_F(Versions, AnOldNodeKeepsTheNewMembersOfAState) {
  host_wallets<new_wallet>(new_node);
  EXPECT_EQ(new_node.connect().ask(visit, "first"), R"({"visits":1,"note":"first"})");
  host_wallets<old_wallet>(old_node);
  EXPECT_TRUE(new_node.stop().clean);
  EXPECT_EQ(old_node.connect().ask(visit, "second"), R"({"visits":2})");
  server next_node(all, node(add_types<new_line, new_query, 3>));
  host_wallets<new_wallet>(next_node);
  EXPECT_TRUE(old_node.stop().clean);
  EXPECT_EQ(next_node.connect().ask(visit, "third"), R"({"visits":3,"note":"first"})");
}

using greeter = caf::typed_actor<caf::replies_to<std::string>::with<std::string>,
                                 caf::replies_to<caf::get_atom, int>::with<std::string>>;
using counter = greeter::extend<caf::replies_to<caf::put_atom, int>::with<std::string>>;

// NOLINTNEXTLINE(readability-identifier-naming): it names the suite
struct GrownHandles : Versions {
  static greeter::behavior_type old_actor() {
    return {[](const std::string&) { return "old"; }, [](caf::get_atom, int) { return "old"; }};
  }
  static counter::behavior_type new_actor() {
    return {[](const std::string&) { return "new"; }, [](caf::get_atom, int) { return "new"; },
            [](caf::put_atom, int) { return "new"; }};
  }
  template <class Atom>
  std::multiset<std::string> ask_four_times(const counter& target, Atom atom) {
    std::multiset<std::string> answers;
    for (int i = 0; i < 4; ++i) {
      request(new_node.sockets(), target, 1s, atom, i).then([&](result<std::string> answer) {
        answers.insert(answer ? *answer : failure(answer.error()).code);
      });
    }
    all.run();
    return answers;
  }
};

TEST_F(GrownHandles, ReachAnOldSingletonWithTheOldMessages) {
  old_node.cluster().singleton("one", [this] { return old_node.system().spawn(old_actor); });
  all.run();
  const auto one = new_node.cluster().singleton<counter>("one");
  EXPECT_EQ(ask_four_times(one, caf::put_atom::value).count("actor_unavailable"), 4U);
  EXPECT_EQ(ask_four_times(one, caf::get_atom::value).count("old"), 4U);
  EXPECT_EQ(supervision::ask(new_node, new_node.cluster().find<counter>("one"), "who"), "old");
  EXPECT_EQ(count_with(log, "has the signature of the message"), 1U);
}

TEST_F(GrownHandles, SendNewMessagesOnlyToNewActors) {
  new_node.cluster().register_actor("many", new_node.system().spawn(old_actor));
  old_node.cluster().register_actor("many", old_node.system().spawn(new_actor));
  all.run();
  const auto many = new_node.cluster().any_of<counter>("many");
  EXPECT_EQ(ask_four_times(many, caf::put_atom::value).count("new"), 4U);
  EXPECT_THAT(ask_four_times(many, caf::get_atom::value),
              ::testing::ElementsAre("new", "new", "old", "old"));
  EXPECT_EQ(supervision::ask(new_node, new_node.cluster().find<counter>("many"), "who"), "new");
}

}  // namespace gossamer::testing::versions
