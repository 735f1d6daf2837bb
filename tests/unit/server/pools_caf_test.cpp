// Pools, singletons and entities on real threads and links: their stop, their names in the log, and
// what operators see of them.
#include "gateway/program/cli/key_command.hpp"
#include "gateway/program/cli/node_commands.hpp"
#include "gossamer/actors.hpp"
#include "gossamer/cluster.hpp"
#include "gossamer/entities.hpp"
#include "tests/unit/ops/fixture.hpp"

#include <caf/event_based_actor.hpp>
#include <caf/send.hpp>

#include <filesystem>
#include <future>
#include <list>
#include <thread>

namespace gossamer::test {
namespace {

using namespace std::chrono_literals;
using ::testing::ContainsRegex;
using ::testing::FieldsAre;
using ::testing::HasSubstr;

struct purse {
  int visits = 0;
};
BOOST_DESCRIBE_STRUCT(purse, (), (visits))
constexpr event<int(int)> visit_purse{"visit"};

class Pools : public ::testing::Test {  // NOLINT(readability-identifier-naming)
 protected:
  void SetUp() override { ASSERT_NE(::mkdtemp(folder_.data()), nullptr); }
  void TearDown() override {
    nodes_.clear();
    std::filesystem::remove_all(folder_);
  }

  /// A node without a name is in no cluster.
  ops_server& add(const std::string& name) {
    const std::string seed = nodes_.empty() ? "" : nodes_.front().io.cluster().self().address;
    ops_server& node = nodes_.emplace_back([&](options& settings) {
      settings.cluster.control_dir = folder_;
      if (name.empty()) return;
      settings.cluster.name = name;
      settings.cluster.listen = "127.0.0.1:0";
      if (!seed.empty()) settings.cluster.join = {seed};
    });
    node.listen();
    return node;
  }

  /// The clerk obeys a text, and answers a number after that many milliseconds.
  template <caf::spawn_options Options = caf::no_spawn_options>
  std::function<caf::actor()> clerks(server& io) {
    return [this, &io] {
      return io.system().spawn<Options>([this, &io](caf::event_based_actor* self) -> caf::behavior {
        const auto count = std::make_shared<int>(0);  // TSan sees a race on the actor's state.
        return {[count](const std::string& command) {
                  if (command == "throw") throw std::runtime_error("a bad request");
                  if (command == "block") std::this_thread::sleep_for(300ms);
                  return ++*count;
                },
                interleaved(self, [this, &io, count](int time_ms) -> task<int> {
                  ++begun_count_;
                  co_await io.sleep(milliseconds(time_ms));
                  co_return ++*count;
                })};
      });
    };
  }

  template <class Value>
  static std::future<error_code> send(server& io, const caf::actor& target, Value value) {
    const auto done = std::make_shared<std::promise<error_code>>();
    request(io.sockets(), target, 30s, value).then([done](result<int> answer) {
      done->set_value(answer.error());
    });
    return done->get_future();
  }

  static void call(const entity_type<purse>& purses, const std::string& key, int time_ms) {
    std::promise<void> done;
    detail::start(
        purses.call(key, visit_purse, time_ms), [&](const result<int>&) { done.set_value(); },
        [](const std::exception_ptr&) {});
    done.get_future().get();
  }

  static entity_type<purse> host_purses(server& io) {
    const auto purses = io.entities<purse>("purse");
    purses.on(visit_purse, [](purse& state, int time_ms) {
      std::this_thread::sleep_for(milliseconds(time_ms));
      return ++state.visits;
    });
    return purses;
  }

  /// Returns the exit code, stdout and stderr.
  std::tuple<int, std::string, std::string> run(const std::string& command,
                                                std::vector<std::string> words = {}) const {
    words.insert(words.begin(), {"gossamer", command, "--dir", folder_});
    std::vector<char*> arguments;
    arguments.reserve(words.size());
    for (std::string& word : words) arguments.push_back(word.data());
    ::testing::internal::CaptureStdout();
    ::testing::internal::CaptureStderr();
    const auto run_command = command == "key" ? cli::run_key_command : cli::run_node_command;
    const int exit_code = run_command(static_cast<int>(arguments.size()), arguments.data()).value();
    return {exit_code, ::testing::internal::GetCapturedStdout(),
            ::testing::internal::GetCapturedStderr()};
  }

  std::string folder_ = ::testing::TempDir() + "pools-XXXXXX";
  std::atomic<int> begun_count_{0};
  std::list<ops_server> nodes_;
};

TEST_F(Pools, AStopWaitsForPromisedAnswers) {
  server& front = add("front").io;
  for (const bool is_singleton : {false, true}) {
    const std::string name = is_singleton ? "keeper" : "pool";
    server& back = add(name).io;
    if (is_singleton) {
      back.cluster().singleton(name, clerks(back));
    } else {
      back.cluster().register_actor(name, supervise(back.system(), clerks(back), {.count = 4}));
    }
    const caf::actor target =
        is_singleton ? front.cluster().singleton(name) : front.cluster().any_of(name);
    ASSERT_TRUE(eventually([&] { return !send(front, target, "who").get(); }));
    begun_count_ = 0;
    std::vector<std::future<error_code>> answers(100);
    for (auto& answer : answers) answer = send(front, target, 1000);
    ASSERT_TRUE(eventually([&] { return begun_count_ == 100; }));
    EXPECT_TRUE(back.stop().clean);
    for (auto& answer : answers) ASSERT_EQ(answer.get(), error_code()) << name;
  }
}

TEST_F(Pools, AnswerEachGoodRequestOfManyThreadsWhileOthersThrow) {
  server& io = add("").io;
  for (const auto& factory : {clerks(io), clerks<caf::detached>(io)}) {
    const caf::actor pool = supervise(io.system(), factory, {.count = 3, .delay_max = 10ms});
    std::vector<std::jthread> senders(3);
    for (std::jthread& sender : senders) {
      sender = std::jthread([&] {
        std::vector<std::future<error_code>> answers(600);
        for (std::size_t i = 0; i < answers.size(); ++i)
          answers[i] = send(io, pool, i % 50 == 0 ? "throw" : "who");
        for (std::size_t i = 0; i < answers.size(); ++i)
          ASSERT_EQ(answers[i].get(), i % 50 == 0 ? errc::request_failed : error_code()) << i;
      });
    }
    senders.clear();
    std::vector<std::future<error_code>> answers(300);
    for (auto& answer : answers) answer = send(io, pool, 1);
    for (auto& answer : answers) ASSERT_EQ(answer.get(), error_code());
  }
  EXPECT_TRUE(io.stop().clean);
}

TEST_F(Pools, TheLogNamesWhatIsSlow) {
  ops_server& node = add("");
  server& io = node.io;
  const auto line_about = [&](const std::string& name, const caf::actor& target) {
    EXPECT_FALSE(send(io, target, "block").get());
    return node.log.wait_for("actor '" + name + "'");
  };
  const std::string on_lane =
      "(blocked|blocks) lane . .* ms, in a message that begins with std::string";
  EXPECT_THAT(line_about("pricer", supervise(io.system(), clerks(io), {.name = "pricer"})),
              ContainsRegex(on_lane));
  EXPECT_THAT(line_about("keeper", io.cluster().singleton("keeper", clerks(io))),
              ContainsRegex(on_lane));
  io.cluster().register_actor("teller", clerks(io)());
  EXPECT_THAT(line_about("teller", io.cluster().any_of("teller")), ContainsRegex(on_lane));
  EXPECT_THAT(
      line_about("miner", supervise(io.system(), clerks<caf::detached>(io), {.name = "miner"})),
      ContainsRegex(
          "blocked its own thread for [0-9]+ ms, in a message that begins with std::string"));
  call(host_purses(io), "ada\n", 300);
  EXPECT_THAT(node.log.wait_for("handler 'visit' blocked"),
              HasSubstr(R"(, in the entity "purse/ada\n")"));
}

TEST_F(Pools, AreListedWithTheirBacklogsAndRestarts) {
  server& front = add("front").io;
  ops_server& back = add("back");
  back.io.cluster().singleton("keeper", clerks(back.io));
  const caf::actor pool = supervise(back.io.system(), clerks(back.io),
                                    {.name = "pricer", .delay_min = 1h, .delay_max = 1h});
  EXPECT_EQ(send(back.io, pool, "throw").get(), errc::request_failed);
  for (int i = 0; i < 3; ++i) caf::anon_send(pool, "who");
  call(host_purses(back.io), "ada", 0);
  back.expect({{R"(gossamer_actor_restarts_total{kind="pool",name="pricer"})", 1},
               {R"(gossamer_actor_instances{kind="pool",name="pricer"})", 0},
               {R"(gossamer_actor_backlog{kind="pool",name="pricer"})", 3},
               {R"(gossamer_actor_instances{kind="singleton",name="keeper"})", 1},
               {R"(gossamer_actor_instances{kind="entity",name="purse"})", 1},
               {R"(gossamer_actor_backlog{kind="entity",name="purse"})", 0}});
  ASSERT_TRUE(
      eventually([&] { return !send(front, front.cluster().singleton("keeper"), 0).get(); }));

  EXPECT_THAT(run("actors", {"--node=front"}),
              FieldsAre(0,
                        "KIND       NAME    NODE  RUNNING  BACKLOG  RESTARTS\n"
                        "entity     purse   back  1        0        0\n"
                        "pool       pricer  back  0        3        1\n"
                        "singleton  keeper  back  1        0        0\n",
                        ""));
  EXPECT_THAT(std::get<1>(run("actors", {"--node=back", "--json"})),
              HasSubstr(R"({"kind":"pool","name":"pricer","node":"back","running":0,"backlog":3,)"
                        R"("restarts":1})"));
  EXPECT_THAT(run("key", {"--node=front", "purse/ada"}), FieldsAre(0, "back\n", ""));
  EXPECT_THAT(
      run("key", {"--node=front", "purse/a/b"}),
      FieldsAre(1, "", HasSubstr("purse/a/b is not in memory; its next call runs on back")));
  EXPECT_THAT(run("key", {"--node=front", "wallet/ada"}),
              FieldsAre(1, "", HasSubstr("no node serves wallet/ada")));
  EXPECT_THAT(std::get<1>(run("actors")), HasSubstr("purse   back  1 "));  // No lookup made one.
}

TEST_F(Pools, AreListedOnAServerWithoutACluster) {
  server& io = add("").io;
  call(host_purses(io), "ada", 0);
  const std::string name = std::to_string(::getpid());
  EXPECT_THAT(run("actors"), FieldsAre(0, HasSubstr("entity  purse  " + name), ""));
  EXPECT_THAT(run("key", {"purse/ada"}), FieldsAre(0, name + "\n", ""));
}

}  // namespace
}  // namespace gossamer::test
