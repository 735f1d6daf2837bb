#include "gateway/program/bench/script_player.hpp"
#include "gateway/program/bench/script_values.hpp"

#include <boost/json/parse.hpp>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fmt/format.h>

namespace gossamer::bench {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Key;

std::string refusal_of(std::string_view text) {
  try {
    (void)read_script(text, "s.toml");
  } catch (const std::invalid_argument& wrong) {
    return wrong.what();
  }
  return "accepted";
}

TEST(Script, NamesTheLineOfAMistake) {
  const std::pair<const char*, const char*> all[]{
      {"", "steps are missing"},
      {"[[step]]\nwait = 1", "s.toml:1: unknown key 'step'"},
      {"[[steps]]\nemit = hello", "s.toml:2: "},
      {"[[steps]]\nemit = 'a'\narg = [1]", "s.toml:3: unknown key 'arg'"},
      {"[[steps]]\nemit = 'a'\nargs = 1", "s.toml:3: args is a list"},
      {"[[steps]]\nemit = 'a'\nargs = ['${user}']", "s.toml:3: unknown variable 'user'"},
      {"[[steps]]\nemit = 'a'\nargs = ['${client % 0}']", "no 0"},
      {"[[steps]]\nemit = 'a'\nargs = [2020-01-01]", "JSON has no such value"},
      {"[[steps]]\nemit = 'a'\nsave = { a = '/0' }", "save needs ack"},
      {"[[steps]]\nemit = 'a'\nwait = 1", "unknown key 'wait'"},
      {"[[steps]]\nemit = 1", "the name of an event"},
      {"[[steps]]\nwait = '1s'", "milliseconds"},
      {"[[steps]]\nwait = [2, 1]", "milliseconds"},
      {"[[steps]]\nrepeat = 0\nsteps = [{ wait = 1 }]", "above 0"},
      {"[[steps]]\nrepeat = 'forever'\nsteps = [{ emit = 'a' }]", "an endless loop needs"},
      {"[variables]\nclient = 1", "is built in"},
      {"[variables]\na = []", "empty"},
      {"\xef\xbb\xbf[[steps]]\r\nwait = 1.5\r\n", "accepted"},
      {"\xff\xfe[[steps]]", "iconv -f UTF-16 -t UTF-8"},
  };
  for (const auto& [text, words] : all) EXPECT_THAT(refusal_of(text), HasSubstr(words)) << text;
}

TEST(ScriptValues, KeepTheTypeOfAWholeReference) {
  using boost::json::parse;
  const boost::json::object known{{"n", 13}, {"s", "${n}"}};
  EXPECT_EQ(filled(parse(R"(["${n}", "r${n % 10}", {"a": "${s}!"}, "$${n}", "$"])"), known),
            parse(R"([13, "r3", {"a": "${n}!"}, "${n}", "$"])"));
}

TEST(ScriptValues, MatchAPartOfTheAnswer) {
  using boost::json::parse;
  const auto got = parse(R"([{"ok": true, "n": 2.0}, "text", 3])");
  for (const auto* good : {"[]", R"([{"n": 2}])", R"(["*", "text"])"})
    EXPECT_TRUE(matches(parse(good), got)) << good;
  for (const auto* bad :
       {R"([{"ok": false}])", R"([{"x": "*"}])", R"(["*", "*", "*", "*"])", "{}"}) {
    EXPECT_FALSE(matches(parse(bad), got)) << bad;
  }
}

class played_script {
 public:
  explicit played_script(std::string_view text)
      : play_(read_script(text, "s.toml")),
        player(context_, play_.variables_of(5, 0xab), [this](std::string_view json, auto id) {
          emitted.push_back(fmt::format("{}{}", id ? std::to_string(*id) : "", json));
        }) {}
  void begin() {
    player.begin(at(0));
    player.tick(at(0));
  }
  static time_point at(int ms) { return time_point(seconds(1) + milliseconds(ms)); }

  tally counts;
  std::vector<std::string> emitted;

 private:
  const script play_;
  seeded_random random_{1};
  const script_player::shared_context context_{play_, seconds(1), counts, random_};

 public:
  script_player player;
};

TEST(ScriptPlayer, GivesEachClientItsVariables) {
  played_script it(R"(auth = { user = "${user}", key = "${run}" }
variables.user = ["ada-${client}", "bob-${client}"]
steps = [{ wait = 1 }])");
  EXPECT_EQ(it.player.auth(), R"({"key":"000000ab","user":"bob-5"})");
}

TEST(ScriptPlayer, SavesAnswersAndTakesEventsThatCameEarly) {
  played_script it(R"(steps = [
  { emit = "login", ack = [{ ok = true }], save = { id = "/0/id" } },
  { expect = "welcome", args = ["${id}"] },
  { emit = "bye", args = ["${id}"] }])");
  it.begin();
  it.player.receive({false, {}, R"(["welcome", 8])"}, it.at(1));
  it.player.receive({false, {}, R"(["welcome", 9])"}, it.at(2));
  it.player.receive({true, 1, R"([{"ok": true, "id": 9}])"}, it.at(5));
  EXPECT_THAT(it.emitted, ElementsAre(R"(1["login"])", R"(["bye",9])"));
  EXPECT_EQ(it.counts.steps.at(0).summary().max_ms, 5);
  EXPECT_EQ(it.counts.steps.at(1).summary().max_ms, 2);
  EXPECT_EQ(it.player.wake(), time_point::max());
}

TEST(ScriptPlayer, CountsFromTheScheduledTimeIfItIsLate) {
  played_script it(R"(steps = [{ repeat = 2, steps = [
  { wait = 100 }, { repeat = 2, steps = [{ emit = "a", args = ["${round}"], ack = true }] }] }])");
  it.begin();
  EXPECT_EQ(it.player.wake(), it.at(100));
  it.player.tick(it.at(130));
  it.player.receive({true, 1, "[]"}, it.at(140));
  it.player.receive({true, 2, "[]"}, it.at(141));
  EXPECT_EQ(it.counts.latency.summary().max_ms, 40);
  it.player.tick(it.at(241));
  EXPECT_THAT(it.emitted, ElementsAre(R"(1["a",0])", R"(2["a",1])", R"(3["a",0])"));
}

TEST(ScriptPlayer, EndsAtAWrongOrMissingAnswer) {
  const auto* const text = "steps = [{ emit = 'a', ack = ['yes'] }, { emit = 'b' }]";
  played_script wrong(text);
  wrong.begin();
  wrong.player.receive({true, 1, R"(["no"])"}, wrong.at(1));
  EXPECT_THAT(wrong.counts.causes, ElementsAre(Key(R"(line 1: emit a: the ack is ["no"])")));
  played_script silent(text);
  silent.begin();
  silent.player.tick(silent.player.wake());
  EXPECT_EQ(silent.counts.lost, 1U);
  EXPECT_EQ(wrong.emitted.size() + silent.emitted.size(), 2U);
}

}  // namespace
}  // namespace gossamer::bench
