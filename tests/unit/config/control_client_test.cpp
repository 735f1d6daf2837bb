// What commands send to a control socket, and what they make of a node that answers badly.
#include "gateway/program/cli/control_client.hpp"

#include "runtime/base/unique_fd.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <cstdlib>
#include <filesystem>
#include <future>
#include <sys/socket.h>
#include <sys/un.h>

namespace gossamer::cli {
namespace {

class ControlClient : public ::testing::Test {  // NOLINT(readability-identifier-naming)
 protected:
  void SetUp() override { ASSERT_NE(::mkdtemp(request_.folder.data()), nullptr); }
  void TearDown() override { std::filesystem::remove_all(request_.folder); }

  [[nodiscard]] unique_fd listener_at(const std::string& name) const {
    unique_fd listener(::socket(AF_UNIX, SOCK_STREAM, 0));
    sockaddr_un address{AF_UNIX, {}};
    (request_.folder + "/" + name).copy(address.sun_path, sizeof address.sun_path - 1);
    const timeval timeout{30, 0};
    (void)::setsockopt(listener.get(), SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
    EXPECT_EQ(::bind(listener.get(), reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
    EXPECT_EQ(::listen(listener.get(), 8), 0);
    return listener;
  }

  /// Reads one request, sends `answer` and closes the connection. Returns the request.
  [[nodiscard]] std::future<std::string> node_at(const std::string& name,
                                                 std::string answer) const {
    return std::async(std::launch::async, [this, answer, listener = listener_at(name)] {
      const unique_fd client(::accept(listener.get(), nullptr, nullptr));
      std::string received;
      std::array<char, 4096> part{};
      while (!received.ends_with(request_.body)) {
        const auto size = ::recv(client.get(), part.data(), part.size(), 0);
        if (size <= 0) break;
        received.append(part.data(), static_cast<std::size_t>(size));
      }
      (void)::send(client.get(), answer.data(), answer.size(), MSG_NOSIGNAL);
      return received;
    });
  }

  node_request request_{.node = "",
                        .folder = ::testing::TempDir() + "control_XXXXXX",
                        .method = "POST",
                        .target = "/keys/use?json=1",
                        .body = std::string("any\0\xff bytes", 11),
                        .timeout_seconds = 30};
};

TEST_F(ControlClient, SendsAnyBytesToTheSocketAndNotToAProxy) {
  ::setenv("http_proxy", "socks5://127.0.0.1:1", 1);
  auto node = node_at("a.sock", "HTTP/1.1 409 Conflict\r\nContent-Length: 3\r\n\r\nno\n");
  const auto answer = ask(request_);
  EXPECT_THAT(node.get(), ::testing::AllOf(::testing::StartsWith("POST /keys/use?json=1 HTTP/1.1"),
                                           ::testing::EndsWith("\r\n\r\n" + request_.body)));
  ::unsetenv("http_proxy");
  EXPECT_THAT(answer, ::testing::Optional(::testing::FieldsAre(409, "no\n", ::getpid(),
                                                               request_.folder + "/a.sock")));
}

TEST_F(ControlClient, AsksTheNextNodeAfterHalfAnAnswer) {
  const auto first = node_at("a.sock", "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nwh");
  const auto second = node_at("b.sock", "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nwhole");
  EXPECT_EQ(ask(request_).value().body, "whole");
}

TEST_F(ControlClient, SaysThatAFrozenNodeMayStillAct) {
  const unique_fd frozen_node = listener_at("a.sock");
  request_.timeout_seconds = 1;
  request_.is_repeatable = false;
  EXPECT_EQ(ask(request_).value().body, "the node has not answered, but may still do it\n");
}

TEST_F(ControlClient, RemovesOnlyTheSocketOfAKilledSingleServer) {
  for (const char* name : {"1.single", "a.sock"}) (void)listener_at(name);
  request_.allows_single = true;
  request_.is_repeatable = false;
  EXPECT_FALSE(ask(request_));
  EXPECT_FALSE(std::filesystem::exists(request_.folder + "/1.single"));
  EXPECT_TRUE(std::filesystem::exists(request_.folder + "/a.sock"));
}

}  // namespace
}  // namespace gossamer::cli
