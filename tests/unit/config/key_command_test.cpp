// `gossamer key` and `gossamer trace --key`, against control sockets in a folder of the test.
#include "gateway/program/cli/key_command.hpp"

#include "gateway/control/inventory.hpp"
#include "gateway/program/cli/control_client.hpp"
#include "gateway/program/cli/trace_command.hpp"
#include "gateway/server/server_inside.hpp"
#include "gossamer/server.hpp"
#include "runtime/base/unique_fd.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <filesystem>
#include <list>
#include <sys/socket.h>
#include <sys/un.h>
#include <thread>

namespace gossamer::cli {
namespace {

using ::testing::FieldsAre;
using ::testing::HasSubstr;

class worker_server final : public server {
 public:
  using server::inside;
  using server::server;
};

class KeyCommand : public ::testing::Test {  // NOLINT(readability-identifier-naming)
 protected:
  void SetUp() override { ASSERT_NE(::mkdtemp(folder_.data()), nullptr); }
  void TearDown() override {
    workers_.clear();
    std::filesystem::remove_all(folder_);
  }

  /// Starts a server whose socket has the name of a cluster's node. With rules, it holds every key
  /// that begins with `game`.
  server& start_worker(const std::string& name, const std::string& identity,
                       bool has_rules = true) {
    options settings;
    settings.log = logger::none();
    settings.cluster.control_dir = folder_ + "/" + name;
    const auto inside = workers_.emplace_back(settings).inside();
    inside.application->identity = identity;
    if (has_rules) {
      inside.application->find_key = [name, lanes = inside.lanes](const std::string& key,
                                                                  const auto& done) {
        (void)lanes->at(std::size_t{0}).post([name, key, done](lane&) {
          done(key.starts_with("game") ? name : "");
        });
      };
    }
    inside.open();
    for (const auto& entry : std::filesystem::directory_iterator(settings.cluster.control_dir))
      std::filesystem::create_symlink(entry, settings.cluster.control_dir + ".sock");
    return workers_.back();
  }

  /// Returns a socket at which nobody answers, as at that of a frozen process.
  unique_fd listen_at(const std::string& name, int flags = SOCK_NONBLOCK) const {
    unique_fd listener(::socket(AF_UNIX, SOCK_STREAM | flags, 0));
    sockaddr_un address{AF_UNIX, {}};
    (folder_ + "/" + name).copy(address.sun_path, sizeof address.sun_path - 1);
    EXPECT_EQ(::bind(listener.get(), reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
    EXPECT_EQ(::listen(listener.get(), 8), 0);
    return listener;
  }

  static int count_connections(const unique_fd& listener) {
    int count = 0;
    while (unique_fd(::accept(listener.get(), nullptr, nullptr))) ++count;
    return count;
  }

  static std::jthread answer_once(const unique_fd& listener, std::string_view answer) {
    const timeval timeout{30, 0};
    (void)::setsockopt(listener.get(), SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
    return std::jthread([&listener, answer] {
      const unique_fd client(::accept(listener.get(), nullptr, nullptr));
      std::array<char, 4096> request{};
      EXPECT_GT(::recv(client.get(), request.data(), request.size(), 0), 0);
      (void)::send(client.get(), answer.data(), answer.size(), MSG_NOSIGNAL);
    });
  }

  /// Returns the exit code, stdout and stderr.
  std::tuple<int, std::string, std::string> run(const std::string& command,
                                                std::vector<std::string> words) const {
    words.insert(words.begin(), {"gossamer", command, "--dir", folder_});
    std::vector<char*> arguments;
    arguments.reserve(words.size());
    for (std::string& word : words) arguments.push_back(word.data());
    ::testing::internal::CaptureStdout();
    ::testing::internal::CaptureStderr();
    int exit_code = 2;
    try {
      const auto run_command = command == "key" ? run_key_command : run_trace_command;
      exit_code = run_command(static_cast<int>(arguments.size()), arguments.data()).value();
    } catch (const std::invalid_argument& error) {
      (void)std::fputs(error.what(), stderr);
    }
    return {exit_code, ::testing::internal::GetCapturedStdout(),
            ::testing::internal::GetCapturedStderr()};
  }

  std::string folder_ = ::testing::TempDir() + "key-XXXXXX";
  std::list<worker_server> workers_;
};

TEST_F(KeyCommand, NamesTheHolder) {
  start_worker("b", "games");
  EXPECT_THAT(run("key", {"game:7"}), FieldsAre(0, "b\n", ""));
  EXPECT_THAT(run("key", {"game /?%\"é\n\x7f", "--json"}),
              FieldsAre(0,
                        R"({"key":"game /?%\"é\n\u007f","holder":"b"})"
                        "\n",
                        ""));
}

TEST_F(KeyCommand, SaysWhyThereIsNoHolder) {
  EXPECT_THAT(run("key", {"game"}), FieldsAre(1, "", HasSubstr("no node answers")));
  start_worker("b", "games");
  EXPECT_THAT(run("key", {"--", "-x\x1b"}),
              FieldsAre(1, "", "gossamer: no worker holds the key \"-x\\u001b\"\n"));
  start_worker("c", "shop", /*has_rules=*/false);
  EXPECT_THAT(run("key", {"--node=c", "game"}),
              FieldsAre(1, "", HasSubstr("the application has no affinity rules")));
  start_worker("d", "", /*has_rules=*/false);
  EXPECT_THAT(run("key", {"--node=d", "game"}), FieldsAre(1, "", HasSubstr("no Node application")));
  EXPECT_THAT(run("key", {"game"}), FieldsAre(2, "", HasSubstr("several applications")));
}

TEST_F(KeyCommand, RefusesWhatCannotBeAKey) {
  start_worker("b", "games");
  for (const std::string& key : {std::string(), std::string(1025, 'x'), std::string("\xff")})
    EXPECT_THAT(run("key", {key}), FieldsAre(2, "", HasSubstr("1 to 256 characters")));
}

TEST_F(KeyCommand, PassesOverAFrozenWorkerAfterOneProbe) {
  const unique_fd frozen_worker = listen_at("a.sock");
  start_worker("b", "games");
  EXPECT_THAT(run("key", {"game"}), FieldsAre(0, "b\n", ""));
  EXPECT_EQ(count_connections(frozen_worker), 1);
}

TEST_F(KeyCommand, OffersAFrozenSingleServerAfterOneProbe) {
  const unique_fd frozen_server = listen_at("a.single");
  start_worker("b", "games");
  EXPECT_THAT(run("key", {"game"}), FieldsAre(2, "", HasSubstr("pid: a b")));
  EXPECT_EQ(count_connections(frozen_server), 1);
}

TEST_F(KeyCommand, TraceShowsOnlyTheLinesOfItsKey) {
  const server& worker = start_worker("b", "games");
  node_request request{.node = "", .folder = folder_, .method = "POST", .target = "/trace"};
  request.body = to_json(tracing::trace_filter{"1", "", "", "", false, "game 7"});
  ASSERT_EQ(ask(request).value().status, 200);
  worker.trace({.kind = "key", .details = {{"key", "game 70"}, {"change", "taken"}}});
  worker.trace({.kind = "join", .rooms = {"game 7"}});
  worker.trace({.kind = "move", .user = "ada", .details = {{"key", "game 7"}, {"holder", "c"}}});
  std::string lines;
  const time_point deadline = clock::now() + seconds(30);
  while (lines.find("holder") == std::string::npos && clock::now() < deadline)
    lines += ask(request).value().body;
  EXPECT_THAT(lines, HasSubstr(R"("kind":"move","user":"ada","key":"game 7","holder":"c")"));
  EXPECT_EQ(std::ranges::count(lines, '\n'), 2) << "only `start` comes before it: " << lines;

  const unique_fd listener = listen_at("a.sock", /*flags=*/0);
  const std::string answer = "HTTP/1.1 200 OK\r\n\r\n" + lines;
  const std::jthread node = answer_once(listener, answer);
  EXPECT_THAT(run("trace", {"--node=a", "--key=game 7", "--duration=100ms"}),
              FieldsAre(0, HasSubstr(" move user=ada key=\"game 7\" holder=c\n"), ""));
}

TEST(TraceFilter, CarriesItsKeyToOtherNodes) {
  const tracing::trace_filter filter{"1", "", "", "", false, "game"};
  EXPECT_EQ(wire::read_fields<tracing::trace_filter>(wire::write_fields(filter).view()).value().key,
            "game");
}

TEST(TraceFilter, NeedsNoKeyInJson) {
  EXPECT_TRUE(from_json<tracing::trace_filter>(
                  R"({"id":"1","user":"ada","room":"","socket":"","shows_payloads":false})")
                  .value()
                  .is_valid());
}

}  // namespace
}  // namespace gossamer::cli
