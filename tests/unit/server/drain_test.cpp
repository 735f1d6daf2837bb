// A server that stops slowly, shares its port, and tells who watches over it.
#include "gateway/ops/service_notice.hpp"
#include "gossamer/cluster.hpp"
#include "runtime/base/unique_fd.hpp"
#include "tests/unit/server/loopback.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <deque>
#include <fcntl.h>
#include <future>
#include <netinet/in.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/un.h>

namespace gossamer::test {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;
using ::testing::StartsWith;

constexpr auto long_time = 60s;  // no test waits for its end

bool is_served(socket_client& client) {
  try {
    return client.echo("still here") == R"(["still here"])";
  } catch (const std::exception&) {  // closed
    return false;
  }
}

TEST(Drain, ClosesClientsOneAfterTheOtherAndServesTheRest) {
  loopback_server server([](options& to) {
    to.lanes = 1;
    to.drain_time = long_time;
    to.ops = ops_options{"127.0.0.1", 0};
  });
  server.io.on("echo", [](socket, std::string text) { return text; });
  server.listen();
  const auto readiness = [&] { return test_client(server.io.ops_address()->port).get("/readyz"); };
  EXPECT_EQ(readiness().body, R"({"status":"ready"})");
  constexpr std::size_t count = 20;
  std::deque<socket_client> clients;
  while (clients.size() < count) clients.emplace_back(server.port);
  test_client idle(server.port);
  EXPECT_EQ(idle.get("/nothing").status, 404U);
  test_client asking(server.port);
  test_client late(server.port);
  EXPECT_TRUE(eventually([&] { return server.io.counts().connections == count + 3; }));
  auto stopped = std::async(std::launch::async, [&] { return server.io.stop({200ms}); });

  // The first one is closed within 3 s, and then another one every 3 s.
  EXPECT_TRUE(eventually([&] { return server.io.counts().sessions() < count; }));
  const auto answer = readiness();
  EXPECT_EQ(answer.status, 503U);
  EXPECT_EQ(answer.body, R"({"status":"not ready","reason":"the server stops"})");
  EXPECT_THROW(test_client(server.port).get("/"), std::exception);
  // Who has connected gets one more answer, and then goes elsewhere.
  for (test_client* const one : {&idle, &asking}) {
    EXPECT_EQ(one->get("/nothing").header("Connection"), "close");
    EXPECT_TRUE(one->ended());
  }
  (void)late.upgrade(websocket_url);
  EXPECT_FALSE(sid_of(late.frame()).empty());
  // It waits for the other clients and for the new one, which leave by themselves.
  EXPECT_EQ(stopped.wait_for(0s), std::future_status::timeout);
  EXPECT_TRUE(std::any_of(clients.begin(), clients.end(), is_served));
  clients.clear();
  late.text("1");
  EXPECT_TRUE(stopped.get().clean);
}

std::uint16_t port_of(int fd) {
  sockaddr_in at{};
  socklen_t size = sizeof at;
  (void)::getsockname(fd, reinterpret_cast<sockaddr*>(&at), &size);
  return ntohs(at.sin_port);
}

int listening_socket() {
  const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in at{};
  at.sin_family = AF_INET;
  at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  EXPECT_EQ(::bind(fd, reinterpret_cast<const sockaddr*>(&at), sizeof at), 0);
  EXPECT_EQ(::listen(fd, 16), 0);
  return fd;
}

TEST(PassedSocket, IsSharedByServers) {
  const unique_fd ours(listening_socket());
  const auto port = port_of(ours.get());
  const auto change = [](options&) {};
  auto first = std::make_unique<loopback_server>(change);
  const loopback_server second(change);
  for (server* io : {&first->io, const_cast<server*>(&second.io)}) {
    const auto bound = io->listen({.fd = ::dup(ours.get())});
    ASSERT_TRUE(bound);
    EXPECT_EQ(bound->port, port);
  }
  EXPECT_EQ(test_client(port).get(polling_url).status, 200U);
  first.reset();
  for (int i = 0; i < 20; ++i) EXPECT_EQ(test_client(port).get(polling_url).status, 200U);
}

TEST(PassedSocket, MustListen) {
  loopback_server server([](options&) {});
  const unique_fd idle(::socket(AF_INET, SOCK_STREAM, 0));
  EXPECT_EQ(server.io.listen({.fd = idle.get()}).error(), boost::system::errc::invalid_argument);
  const unique_fd file(::open("/dev/null", O_RDONLY));
  EXPECT_EQ(server.io.listen({.fd = file.get()}).error(), boost::system::errc::not_a_socket);
  EXPECT_EQ(server.io.listen({.fd = 12'345}).error(), boost::system::errc::bad_file_descriptor);
}

/// A variable of the environment, until the end of the block.
class variable {
 public:
  variable(const char* name, const std::string& value) : name_(name) {
    ::setenv(name, value.c_str(), 1);
  }
  variable(const variable&) = delete;
  variable& operator=(const variable&) = delete;
  ~variable() { ::unsetenv(name_); }

 private:
  const char* const name_;
};

std::string complaint() {
  options how;
  listen_options where;
  try {
    launched(how, where);
  } catch (const std::invalid_argument& wrong) {
    return wrong.what();
  }
  return "no complaint";
}

TEST(Launched, TakesWhatTheEnvironmentSays) {
  const variable name("GOSSAMER_CLUSTER_NAME", "node2");
  const variable seeds("GOSSAMER_CLUSTER_JOIN", "10.0.0.1,10.0.0.2:7000");
  const variable drain("GOSSAMER_DRAIN_TIME", "5000");
  const variable ops("GOSSAMER_OPS_LISTEN", "127.0.0.1:9470");
  const variable notify("NOTIFY_SOCKET", "@x");
  const variable watchdog("WATCHDOG_USEC", "30000000");
  const variable sockets("LISTEN_FDS", "1");
  options how;
  how.cluster.label = "kept";
  listen_options where{.port = 3000};
  {
    const variable other_process("LISTEN_PID", "1");
    launched(how, where);
    EXPECT_FALSE(where.fd);
  }
  const variable pid("LISTEN_PID", std::to_string(::getpid()));
  launched(how, where);
  EXPECT_EQ(where.fd, 3);
  EXPECT_EQ(how.cluster.name, "node2");
  EXPECT_EQ(how.cluster.join, (std::vector<std::string>{"10.0.0.1", "10.0.0.2:7000"}));
  EXPECT_EQ(how.cluster.label, "kept");
  EXPECT_EQ(how.drain_time, 5s);
  EXPECT_EQ(how.ops->port, 9470);
  EXPECT_EQ(how.notify.socket, "@x");
  EXPECT_EQ(how.notify.watchdog, 30s);
}

TEST(Launched, ChangesNothingByItself) {
  EXPECT_EQ(complaint(), "no complaint");
  options how;
  listen_options where{.port = 3000};
  launched(how, where);
  EXPECT_FALSE(where.fd || how.ops || !how.cluster.listen.empty() || !how.notify.socket.empty());
}

TEST(Launched, RaisesTheLimitOfOpenFiles) {
  rlimit limit{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &limit), 0);
  limit.rlim_cur = limit.rlim_max / 2;
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &limit), 0);
  EXPECT_EQ(complaint(), "no complaint");
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &limit), 0);
  EXPECT_EQ(limit.rlim_cur, limit.rlim_max);
}

TEST(Launched, NamesTheVariableThatIsWrong) {
  {
    const variable wrong("GOSSAMER_CLUSTER_LISTEN", "here");
    EXPECT_THAT(complaint(), StartsWith("GOSSAMER_CLUSTER_LISTEN = 'here': must be an IP address"));
  }
  {
    const variable wrong("GOSSAMER_CLUSTER_SECRET", "short");
    EXPECT_EQ(complaint(), "GOSSAMER_CLUSTER_SECRET: must be at least 16 bytes, or empty");
  }
  {
    const variable wrong("GOSSAMER_OPS_LISTEN", "9464");
    EXPECT_THAT(complaint(), StartsWith("GOSSAMER_OPS_LISTEN = '9464': must be an address"));
  }
  {
    const variable wrong("LISTEN_FDS", "2");
    EXPECT_THAT(complaint(), StartsWith("LISTEN_FDS = '2': must be 1"));
  }
  const variable wrong("WATCHDOG_USEC", "soon");
  EXPECT_EQ(complaint(), "WATCHDOG_USEC = 'soon': must be a number");
}

class Notices : public ::testing::Test {
 protected:
  Notices() {
    sockaddr_un at{};
    at.sun_family = AF_UNIX;
    name_.copy(at.sun_path + 1, name_.size());  // an abstract name
    const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + 1 + name_.size());
    EXPECT_EQ(::bind(manager_.get(), reinterpret_cast<const sockaddr*>(&at), size), 0);
  }

  /// Reads up to the first notice with this text. Empty if none comes.
  std::string next_with(std::string_view text) {
    std::string found;
    EXPECT_TRUE(eventually([&] {
      std::array<char, 4096> data{};
      const auto got = ::recv(manager_.get(), data.data(), data.size(), MSG_DONTWAIT);
      const std::string_view one(data.data(), static_cast<std::size_t>(std::max<ssize_t>(got, 0)));
      if (one.find(text) != std::string_view::npos) found = one;
      return !found.empty();
    })) << text;
    return found;
  }

  const unique_fd manager_{::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
  const std::string name_ = "gossamer-notices-" + std::to_string(::getpid());
  loopback_server server_{[this](options& to) {
    to.notify.socket = "@" + name_;
    to.notify.watchdog = long_time;
  }};
};

TEST_F(Notices, SayThatAServerIsReadyAndThatItStops) {
  server_.listen();
  EXPECT_EQ(next_with("\n"), "READY=1\nWATCHDOG=1\nX_GOSSAMER=0 0 0\nSTATUS=0 clients, 0 rooms\n");
  const socket_client one(server_.port);
  EXPECT_THAT(next_with("X_GOSSAMER=1 "), StartsWith("WATCHDOG=1\n"));
  (void)server_.io.stop({200ms});
  EXPECT_THAT(next_with("STOPPING=1"), HasSubstr("not ready: the server stops"));
}

TEST_F(Notices, SayAgainWhatAFullSocketHasLost) {
  int waiting = 0;
  while (waiting < 100'000 && ops::notice_sender("@" + name_).send("of another process")) ++waiting;
  server_.listen();
  for (char byte = 0; waiting > 0; --waiting) ASSERT_EQ(::recv(manager_.get(), &byte, 1, 0), 1);
  EXPECT_THAT(next_with("\n"), StartsWith("READY=1\n"));
}

class NoticeSender : public ::testing::Test {
 protected:
  ~NoticeSender() override { (void)::unlink(path_.c_str()); }

  void start_manager() {
    manager_ = unique_fd(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    sockaddr_un address{AF_UNIX, {}};
    path_.copy(address.sun_path, sizeof address.sun_path - 1);
    (void)::unlink(path_.c_str());
    ASSERT_EQ(::bind(manager_.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address),
              0);
  }
  [[nodiscard]] char received() const {
    char byte = 0;
    (void)::recv(manager_.get(), &byte, 1, 0);
    return byte;
  }

  const std::string path_ = ::testing::TempDir() + "notices-" + std::to_string(::getpid());
  unique_fd manager_;
};

TEST_F(NoticeSender, NeedsNeitherTheFileNorANewDescriptor) {
  start_manager();
  ops::notice_sender sender(path_);
  ASSERT_EQ(::unlink(path_.c_str()), 0);
  rlimit limit{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &limit), 0);
  const rlimit no_descriptors{0, limit.rlim_max};
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &no_descriptors), 0);
  const bool is_sent = sender.send("a");
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &limit), 0);
  EXPECT_TRUE(is_sent);
  EXPECT_EQ(received(), 'a');
}

TEST_F(NoticeSender, FindsAManagerThatStartsLaterOrAgain) {
  ops::notice_sender sender(path_);
  EXPECT_FALSE(sender.send("a"));
  for (int start = 0; start < 2; ++start) {
    start_manager();
    EXPECT_TRUE(sender.send("b"));
    EXPECT_EQ(received(), 'b');
  }
}

}  // namespace
}  // namespace gossamer::test
