// A server with recovery, and clients that disconnect and return.
#pragma once

#include "actors/recovery/recovery.hpp"
#include "tests/unit/actors/fake_clients.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

namespace gossamer::test {

using strings = std::vector<std::string>;

inline detail::socketio_options with_recovery(connection_state_recovery_options how = {}) {
  detail::socketio_options all;
  all.connection_state_recovery = how;
  return all;
}

inline std::string field(const std::string& packet, const std::string& name) {
  const auto key = "\"" + name + "\":\"";
  const auto at = packet.find(key);
  if (at == std::string::npos) return {};
  const auto from = at + key.size();
  return packet.substr(from, packet.find('"', from) - from);
}

// The last argument of `42["name",...,"offset"]`.
inline std::string offset_of_packet(const std::string& packet) {
  const auto end = packet.rfind('"');
  const auto begin = packet.rfind('"', end - 1);
  return packet.substr(begin + 1, end - begin - 1);
}
inline std::string without_offset(const std::string& packet) {
  return packet.substr(0, packet.rfind(",\"")) + "]";
}

struct visitor {
  std::string pid;
  std::string sid;
  std::string offset;
  void connected(const std::string& packet) {
    pid = field(packet, "pid");
    sid = field(packet, "sid");
  }
  [[nodiscard]] std::string ticket() const {
    return R"(0{"pid":")" + pid + R"(","offset":")" + offset + "\"}";
  }
};

inline visitor enters(fake_client& client) {
  client.says("0");
  visitor made;
  made.connected(client.received().back());
  return made;
}

class ConnectionRecovery : public testing::Test {
 protected:
  void run(connection_state_recovery_options how = {}, lane_drive drive = lane_drive::stepped) {
    made = std::make_unique<world>(2, with_recovery(how), drive);
    made->of("/").on_connection([this](socket s) {
      if (s.recovered()) {
        ++recovered;
        rooms = s.rooms();
        data = s.data();
      }
      if (s.recovered()) return;
      (void)s.join("room");
      s.data()["name"] = "anna";
    });
    made->start();
  }
  void emit(const std::string& text) {
    ASSERT_FALSE(made->of("/").to("room").emit("news", text));
    made->settle();
  }
  // A client that received one event and then disconnected.
  visitor dropped(std::size_t lane, disconnect_reason why = disconnect_reason::transport_close) {
    auto& client = made->open(lane);
    auto who = enters(client);
    emit("first");
    who.offset = offset_of_packet(client.received().back());
    client.drops(why);
    made->settle();
    return who;
  }
  strings returns(std::size_t lane, const visitor& who) {
    auto& client = made->open(lane);
    client.says(who.ticket());
    const auto is_answer = [](const std::string& one) {
      return one.starts_with("40") || one.starts_with("44");
    };
    while (std::ranges::none_of(client.received(), is_answer)) made->settle();
    made->settle();
    return client.received();
  }
  const detail::recovery_counts& counts() { return made->core().recovering->counts(); }

  int recovered = 0;
  strings rooms;
  boost::json::object data;
  std::unique_ptr<world> made;  // It ends first, because its threads write the other members.
};

}  // namespace gossamer::test
