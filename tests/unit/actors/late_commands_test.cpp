// Commands of other nodes that arrive after a partition.
#include "actors/sending/socket_commands.hpp"
#include "gossamer/handler.hpp"
#include "tests/unit/actors/direct_nodes.hpp"

#include <gtest/gtest.h>

namespace gossamer {
namespace {

/// A client of node `a` in the room `user`. Node `b` issues its commands at `issued_at`.
class late_commands : public ::testing::Test {
 public:
  late_commands() {
    all.on_connection([](socket s) { s.join("user"); });
    all.on("leave", [](socket s, std::string room) { s.leave(room); });
    all.on_disconnect([this](socket, disconnect_reason why) { ends.push_back(why); });
    for (const auto& node : nodes.nodes) node->start();
    client = &nodes[0].open(0);
    client->joins();
    issued_at = nodes[0].lanes().now();
    nodes[0].advance(detail::command_late_after * 2);
  }
  void deliver(cluster::message command) {
    nodes.settle();
    EXPECT_FALSE(nodes.ports[1]->send(std::move(command), cluster::priority::control));
    nodes.settle();
  }
  void join_late() { deliver(cluster::sockets_join{"/", {{"user"}, {}}, {"x", "y"}, issued_at}); }
  [[nodiscard]] std::string sizes() const {
    return std::to_string(all.room_size("x")) + std::to_string(all.room_size("y"));
  }

  std::vector<disconnect_reason> ends;
  test::direct_cluster nodes{2};
  nsp all = nodes[0].of("/");
  test::fake_client* client = nullptr;
  time_point issued_at;
};
using LateCommands = late_commands;

TEST_F(LateCommands, JoinOnlyTheSocketsThatWereThere) {
  nodes[0].open(1).joins();
  join_late();
  EXPECT_EQ(sizes(), "11");
}

TEST_F(LateCommands, JoinNoRoomThatALaterCommandHasTaken) {
  (void)all.to("user").sockets_leave("x");
  (void)all.except("user").sockets_leave("y");
  join_late();
  EXPECT_EQ(sizes(), "01");
}

TEST_F(LateCommands, JoinNoRoomThatWasEmptiedLater) {
  (void)all.to("x").sockets_leave("x");
  join_late();
  EXPECT_EQ(sizes(), "01");
}

TEST_F(LateCommands, JoinNoRoomThatTheSocketHasLeftLater) {
  client->says(R"(2["leave","y"])");
  join_late();
  EXPECT_EQ(sizes(), "10");
}

TEST_F(LateCommands, KeepTheOrderOfOneNode) {
  deliver(cluster::sockets_leave{"/", {{"user"}, {}}, {"x"}, issued_at});
  join_late();
  EXPECT_EQ(sizes(), "11");
}

TEST_F(LateCommands, CloseTheTransportIfALaterCommandIsForgotten) {
  (void)all.to("other").sockets_leave(std::string(detail::removal_log::bytes_max, 'z'));
  join_late();
  EXPECT_EQ(ends, std::vector{disconnect_reason::forced_close});
}

TEST_F(LateCommands, CloseTheTransportIfALaterLeaveIsForgotten) {
  for (std::size_t i = 0; i <= detail::left_rooms::rooms_max; ++i) {
    client->says(R"(2["leave",")" + std::to_string(i) + R"("])");
  }
  join_late();
  EXPECT_EQ(ends, std::vector{disconnect_reason::forced_close});
}

TEST_F(LateCommands, CloseTheTransportOfANewerSocketThatLosesARoom) {
  nodes[0].open(1).joins();
  deliver(cluster::sockets_leave{"/", {{"user"}, {}}, {"user"}, issued_at});
  EXPECT_EQ(all.room_size("user"), 0U);
  EXPECT_EQ(ends, std::vector{disconnect_reason::forced_close});
  EXPECT_FALSE(client->closed());
}

TEST_F(LateCommands, DisconnectOnlyTheTransportOfANewerSocket) {
  nodes[0].open(1).joins();
  deliver(cluster::sockets_disconnect{"/", {{"user"}, {}}, false, issued_at});
  EXPECT_EQ(ends, (std::vector{disconnect_reason::server_namespace_disconnect,
                               disconnect_reason::forced_close}));
}

}  // namespace
}  // namespace gossamer
