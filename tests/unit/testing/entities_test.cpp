// Timers, coroutines, hooks and copies of entities. tests/cluster/documents.mjs kills nodes.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <deque>
#include <gossamer/entities.hpp>
#include <gossamer/guarded.hpp>
#include <gossamer/http.hpp>
#include <gossamer/testing.hpp>
#include <map>

namespace gossamer::testing::stateful {
/// A number that counts how often it is written as JSON.
struct watched_number {
  int value = 0;
  static inline int write_count = 0;
};
}  // namespace gossamer::testing::stateful

template <>
struct gossamer::json_codec<gossamer::testing::stateful::watched_number> {
  using number = testing::stateful::watched_number;
  static std::string expects() { return "integer"; }
  static bool read(json_reader& reader, number& output) {
    return json_codec<int>::read(reader, output.value);
  }
  static void write(json_writer& writer, const number& input) {
    ++number::write_count;
    json_codec<int>::write(writer, input.value);
  }
};

namespace gossamer::testing {
namespace stateful {

using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

struct notes {
  std::string text;
};
BOOST_DESCRIBE_STRUCT(notes, (), (text))
using keys = std::vector<std::string>;
constexpr gossamer::event<std::string(std::string)> note{"note"};
constexpr gossamer::event<std::string()> show{"show"};
constexpr gossamer::event<std::string(std::string name, int ms)> plan{"plan"};
constexpr gossamer::event<std::string(int ms)> pause{"pause"};
constexpr gossamer::event<std::string(keys)> pass_on{"pass on"};
constexpr gossamer::event<std::string()> halt{"halt"};

std::string text_in(const result<std::string>& got) {
  return got ? *got : failure(got.error()).code;
}

struct notes_node {
  notes_node(const world& in, const options& how, const entity_options<notes>& limits,
             keys& journal)
      : io(in, how), all(io.entities<notes>("notes", limits)) {
    all.on(show, [](const notes& state) { return state.text; });
    all.on(note, [&journal](notes& state, const std::string& more) {
      journal.push_back(more);
      return state.text += more;
    });
    // A positive time fires once, a negative one repeats, and 0 cancels.
    all.on(plan, [](const notes&, entity& self, const std::string& name, int ms) {
      const auto left = self.time_left(name);
      if (ms > 0) self.after(name, ms * 1ms, note, name);
      if (ms < 0) self.every(name, -ms * 1ms, note, name);
      if (ms == 0) self.cancel(name);
      return left ? std::to_string(left->count()) : "none";
    });
    all.on(halt, [](const notes& state, entity& self) { return self.stop(), state.text; });
    all.on(pause, [this](notes& state, int ms) -> task<std::string> {
      state.text += "(";
      co_await io.sleep(ms * 1ms);
      co_return state.text += ")";
    });
    all.on(pass_on, [this](const notes&, keys rest) -> task<std::string> {
      if (rest.empty()) co_return "end";
      co_await io.sleep(20ms);
      const keys later(rest.begin() + 1, rest.end());
      const auto got = co_await all.call(rest.front(), pass_on, later);
      co_return got ? *got : failure(got.error()).message;
    });
  }
  server io;
  entity_type<notes> all;
};

class notes_test : public ::testing::TestWithParam<std::size_t> {
 public:
  notes_node& add_node() {
    options how;
    how.lanes = 2;
    how.cluster.name = "n" + std::to_string(++started);
    how.cluster.listen = "memory";
    nodes.emplace_back(time, how, limits, journal);
    time.advance(100ms);
    return nodes.back();
  }
  template <class Event, class... Ts>
  std::shared_ptr<std::string> begin(const std::string& key, const Event& what,
                                     const Ts&... values) {
    auto got = std::make_shared<std::string>("waits");
    gossamer::detail::start(
        nodes.back().all.call(key, what, values...),
        [got](const result<std::string>& answer) { *got = text_in(answer); }, [](const auto&) {});
    time.run();
    return got;
  }
  template <class Event, class... Ts>
  std::string ask(const std::string& key, const Event& what, const Ts&... values) {
    const auto got = begin(key, what, values...);
    EXPECT_TRUE(time.run_until([&] { return *got != "waits"; }));
    return *got;
  }
  void erase(const std::string& key) {
    nodes.back().io.http().del("/:key",
                               [all = nodes.back().all](const http::param<"key", std::string>& id) {
                                 return all.erase(*id);
                               });
    EXPECT_EQ(nodes.back().io.request("DELETE", "/" + key).status, 204U);
  }
  void use_store() {
    limits.load_with_timers = [this](const std::string& key, std::uint64_t, std::string& timers) {
      const auto row = rows.with([&](auto& all) { return all[key]; });
      timers = row.second.text;
      return row.first;
    };
    limits.save_with_timers = [this](const std::string& key, const notes& state, std::uint64_t,
                                     const stored_timers& timers) {
      return rows.with([&](auto& all) { return all[key] = {state, timers}, true; });
    };
  }

  guarded<std::map<std::string, std::pair<notes, stored_timers>>> rows;
  entity_options<notes> limits{.copies = GetParam()};
  keys journal;
  int started = 0;
  world time;
  std::deque<notes_node> nodes;
};
using Entity = notes_test;
INSTANTIATE_TEST_SUITE_P(WithCopies, Entity, ::testing::Values(1, 2));

TEST_P(Entity, ReplacesRepeatsAndCancelsTimers) {
  limits.idle_after = 200ms;
  add_node();
  EXPECT_EQ(ask("k", plan, "a", 500), "none");
  EXPECT_EQ(ask("k", plan, "a", 2500), "500");
  ask("k", plan, "b", -1000);
  time.advance(3100ms);
  EXPECT_EQ(ask("k", show), "bbab");
  EXPECT_EQ(ask("k", plan, "b", 0), "900");
  time.advance(2s);
  EXPECT_EQ(journal.size(), 4U);
  EXPECT_EQ(nodes.back().all.count(), 0U);
}

TEST_P(Entity, FiresEachTimerOnceAcrossARoll) {
  add_node();
  add_node();
  for (int i = 1; i <= 100; ++i) ask(std::to_string(i), plan, "t", 5 * i);
  for (const std::size_t copies : {GetParam(), 3 - GetParam(), GetParam()}) {
    limits.copies = copies;
    add_node();
    nodes.pop_front();
  }
  time.advance(1s);
  EXPECT_EQ(journal.size(), 100U);
  for (int i = 1; i <= 100; ++i) EXPECT_EQ(ask(std::to_string(i), show), "t");
}

TEST_P(Entity, StaysGoneAfterEraseOrStop) {
  add_node();
  add_node();
  for (const char* key : {"erased", "stopped"}) {
    ask(key, note, "x");
    ask(key, plan, "t", 50);
  }
  erase("erased");
  ask("stopped", halt);
  add_node();
  nodes.pop_front();
  nodes.pop_front();
  EXPECT_EQ(nodes.back().all.count(), 0U);
  EXPECT_EQ(ask("erased", note, "y"), "y");
  EXPECT_EQ(ask("stopped", note, "z"), "z");
  EXPECT_THAT(journal, ElementsAre("x", "x", "y", "z"));
}

TEST_P(Entity, StaysGoneAfterItHasEndedOnANodeWithOtherCopies) {
  add_node();
  add_node();
  for (int i = 0; i < 40; ++i) ask(std::to_string(i), note, "x");
  limits.copies = 3 - GetParam();
  ASSERT_GT(add_node().all.count(), 0U);
  for (int i = 0; i < 40; ++i) ASSERT_EQ(ask(std::to_string(i), halt), "x");
  EXPECT_TRUE(nodes.back().io.stop().clean);
  nodes.pop_back();
  for (int i = 0; i < 40; ++i) EXPECT_EQ(ask(std::to_string(i), show), "") << i;
}

TEST_P(Entity, KeepsTheChangesOfALoneNodeThroughNodesWithOtherCopies) {
  add_node();
  for (const char* letter : {"a", "b", "c"}) {
    for (int i = 0; i < 120; ++i) ask(std::to_string(i % 40), note, letter);
    limits.copies = 3 - limits.copies;
    add_node();
    EXPECT_TRUE(nodes.front().io.stop().clean);
    nodes.pop_front();
  }
  for (int i = 0; i < 40; ++i) EXPECT_EQ(ask(std::to_string(i), show), "aaabbbccc") << i;
}

struct meter {
  watched_number reading;
};
BOOST_DESCRIBE_STRUCT(meter, (), (reading))

TEST(LoneEntity, IsEncodedOnceUntilASecondNodeHostsItsType) {
  static constexpr gossamer::event<int()> raise{"raise"};
  const auto host = [](const entity_type<meter>& meters) {
    meters.on(raise, [](meter& state) { return ++state.reading.value; });
  };
  world time;
  options settings;
  settings.cluster.listen = "memory";
  server first(time, settings);
  server second(time, settings);
  const auto meters = first.entities<meter>("meter");
  const auto called_meters = second.entities<meter>("meter");
  host(meters);
  second.http().post("/", [called_meters] { return called_meters.call("k", raise); });
  time.advance(100ms);
  watched_number::write_count = 0;
  for (int i = 1; i <= 20; ++i) ASSERT_EQ(second.request("POST", "/").body, std::to_string(i));
  EXPECT_EQ(watched_number::write_count, 1);

  host(called_meters);
  time.advance(100ms);
  watched_number::write_count = 0;
  for (int i = 21; i <= 40; ++i) ASSERT_EQ(second.request("POST", "/").body, std::to_string(i));
  EXPECT_EQ(watched_number::write_count, 20);
}

TEST_P(Entity, TakesOneCallAtATime) {
  add_node();
  ask("k", plan, "t", 50);
  const auto first = begin("k", pause, 100);
  const auto second = begin("k", note, "a");
  const auto third = begin("k", pause, 100);
  EXPECT_EQ(ask("other", note, "b"), "b");
  time.advance(150ms);
  EXPECT_EQ(*first + " " + *second + " " + *third, "() ()ta waits");
  time.advance(100ms);
  EXPECT_EQ(*third, "()ta()");
}

TEST_P(Entity, DiscardsTheChangesOfAHandlerThatTimesOut) {
  limits.timeout = 1s;
  add_node();
  ask("k", note, "a");
  const auto slow = begin("k", pause, 2000);
  time.advance(1100ms);
  EXPECT_EQ(*slow, "outcome_unknown");
  EXPECT_EQ(ask("k", note, "b"), "ab");
  time.advance(1s);
  EXPECT_EQ(ask("k", show), "ab");
}

TEST_P(Entity, MovesAfterItsHandlerWithinABound) {
  limits.move_timeout = 500ms;
  add_node();
  std::vector<std::shared_ptr<std::string>> next;
  for (int i = 0; i < 80; ++i) {
    begin(std::to_string(i), pause, i % 2 == 0 ? 300 : 3000);
    begin(std::to_string(i), note, "a");
    next.push_back(begin(std::to_string(i), note, "b"));
  }
  add_node();
  time.advance(900ms);
  const std::size_t moved = nodes.back().all.count();
  time.advance(3s);
  EXPECT_EQ(nodes.back().all.count(), moved);
  std::map<std::string, int> slow;
  for (std::size_t i = 0; i < next.size(); i += 2) {
    EXPECT_EQ(*next[i], "()ab");
    ++slow[*next[i + 1]];
  }
  EXPECT_THAT(slow, ElementsAre(::testing::Key("()ab"), ::testing::Key("ab")));
}

TEST_P(Entity, GetsAnswersOfOthersWhileBothMove) {
  add_node();
  std::vector<std::shared_ptr<std::string>> all;
  for (int i = 0; i < 300; ++i) {
    const std::string key = std::to_string(i);
    all.push_back(begin(key, pass_on, keys{key + "b", key + "c"}));
  }
  add_node();
  time.advance(1s);
  for (const auto& one : all) EXPECT_EQ(*one, "end");
}

TEST_P(Entity, HasMoreTimeInAMoveWhileItAwaitsAnother) {
  limits.move_timeout = 500ms;
  add_node();
  std::vector<std::shared_ptr<std::string>> all;
  for (int i = 0; i < 6; ++i) {
    begin("slow" + std::to_string(i), pause, 700);
    all.push_back(begin(std::to_string(i), pass_on, keys{"slow" + std::to_string(i)}));
  }
  add_node();
  time.advance(1s);
  for (const auto& one : all) EXPECT_EQ(*one, "end");
}

TEST_P(Entity, NamesACycleOfCalls) {
  add_node();
  add_node();
  const auto own = begin("s", pass_on, keys{"s"});
  const auto chain = begin("a", pass_on, keys{"b", "c", "a"});
  const auto there = begin("x", pass_on, keys{"y"});
  const auto back = begin("y", pass_on, keys{"x"});
  const auto bystander = begin("z", pass_on, keys{"x"});
  time.advance(200ms);
  EXPECT_THAT(*own, HasSubstr(R"-(: notes("s") -> notes("s"))-"));
  EXPECT_THAT(*chain, HasSubstr(R"-(: notes("a") -> notes("b") -> notes("c") -> notes("a"))-"));
  EXPECT_THAT(*there + *back, HasSubstr(R"-(notes("x") -> notes("y"))-"));
  EXPECT_THAT(*there + *back, ::testing::Not(HasSubstr("waits")));
  EXPECT_EQ(*bystander, "end");
}

TEST_P(Entity, RunsItsHooksOnEachNode) {
  for (int i = 0; i < 2; ++i) {
    const auto& all = add_node().all;
    all.on_start([this](const notes&, entity_start why) { journal.push_back("+" + to_json(why)); });
    all.on_stop([this](const notes& state, const entity&, entity_stop why) {
      journal.push_back(state.text + to_json(why));
    });
  }
  std::string key;
  while (nodes.front().all.count() == 0 && key.size() < 100) {
    journal.clear();
    ask(key += "k", note, "a");
  }
  nodes.pop_front();
  time.run();
  erase(key);
  EXPECT_THAT(journal,
              ElementsAre(R"(+"created")", "a", R"(a"moved")", R"(+"moved")", R"(a"erased")"));
}

TEST_P(Entity, ThatCannotStartGives503InARoute) {
  auto& [io, all] = add_node();
  all.on_start([](notes&, entity_start) { throw std::runtime_error("no database"); });
  io.http().get("/", [type = all] { return type.call("k", show); });
  io.http().get("/failure", []() -> outcome<int> { return failure(errc::entity_unavailable); });
  EXPECT_THAT(io.request("GET", "/").body, HasSubstr("entity_unavailable"));
  EXPECT_EQ(io.request("GET", "/").status, 503U);
  EXPECT_EQ(io.request("GET", "/failure").status, 503U);
}

TEST_P(Entity, IsCreatedAgainAfterItsStartHasFailed) {
  add_node().all.on_start([this](notes& state, entity_start why) {
    journal.push_back(state.text += to_json(why));
    if (journal.size() == 1) throw std::runtime_error("no database");
  });
  EXPECT_EQ(ask("k", show), "entity_unavailable");
  EXPECT_EQ(ask("k", show), R"("created")");
  erase("k");
  EXPECT_EQ(nodes.back().all.count(), 0U);
}

TEST_P(Entity, SkipsTheCallsThatHaveTimedOut) {
  limits.timeout = 1s;
  add_node();
  for (int i = 0; i < 20; ++i) begin("k", pause, 400);
  time.advance(1500ms);
  EXPECT_EQ(*begin("k", show), "()()()");
}

TEST_P(Entity, KeepsACallThatWaitedBehindItsStop) {
  add_node();
  begin("k", pause, 50);
  begin("k", halt);
  const auto later = begin("k", note, "a");
  time.advance(100ms);
  EXPECT_EQ(ask("k", show), *later);
}

TEST_P(Entity, FiresOtherTimersBesideOneThatHangs) {
  limits.timeout = 1s;
  add_node().all.on_start([](notes&, entity& self, entity_start why) {
    if (why == entity_start::created) self.after("hangs", 10ms, pause, 60'000);
  });
  ask("k", plan, "t", 500);
  time.advance(1100ms);
  EXPECT_THAT(journal, ElementsAre("t"));
  EXPECT_TRUE(nodes.back().io.stop().clean);
}

using StoredEntity = notes_test;
INSTANTIATE_TEST_SUITE_P(WithCopies, StoredEntity, ::testing::Values(1, 2));

TEST_P(StoredEntity, FiresItsTimerAfterAllNodesRestart) {
  use_store();
  limits.due_keys = [this](std::int64_t until_ms) {
    const auto due = rows.with([](auto& all) { return all["k"].second.due_ms; });
    return due && *due <= until_ms ? keys{"k"} : keys();
  };
  add_node();
  ask("k", plan, "t", 1500);
  nodes.clear();
  add_node();
  time.advance(2100ms);
  EXPECT_TRUE(time.run_until(
      [&] { return rows.with([](auto& all) { return all["k"].first.text == "t"; }); }));
  ask("k", plan, "u", 1000);
  erase("k");
  EXPECT_EQ(rows.with([](auto& all) { return all["k"].first.text + all["k"].second.text; }), "");
}

TEST_P(StoredEntity, SavesAnsweredCallsAlthoughATimerKeepsItRunning) {
  use_store();
  limits.saves_before_answer = false;
  limits.idle_after = 1s;
  add_node();
  const auto stored = [&] { return rows.with([](auto& all) { return all["k"].first.text; }); };
  ask("k", note, "a");
  ask("k", plan, "t", -300);
  time.advance(500ms);
  EXPECT_EQ(stored(), "");
  for (std::string before; before.size() < 10; before = stored()) {
    ASSERT_TRUE(time.run_until([&] { return time.advance(100ms), stored() != before; }));
    EXPECT_THAT(stored(), ::testing::StartsWith("attt"));
  }
  EXPECT_EQ(nodes.back().all.count(), 1U);
}

TEST_P(StoredEntity, RefusesATimerThatItsStoreWouldLose) {
  limits.load = [](const std::string&, std::uint64_t) { return notes(); };
  limits.save = [](const std::string&, const notes&, std::uint64_t) { return true; };
  add_node();
  EXPECT_EQ(ask("k", plan, "t", 100), "request_failed");
  limits.needs_quorum = true;
  EXPECT_THROW((void)nodes.back().io.entities<notes>("both", limits), std::invalid_argument);
}

}  // namespace stateful
}  // namespace gossamer::testing
