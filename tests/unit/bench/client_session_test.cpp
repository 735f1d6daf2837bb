#include "gateway/program/bench/client_session.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fmt/format.h>
#include <utility>

namespace gossamer::bench {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class recorded_session final : private client_session::driver {
 public:
  explicit recorded_session(transport over, std::string_view nsp = "/", std::string auth = "")
      : session(*this, over, nsp, std::move(auth)) {
    session.start();
  }
  std::vector<std::string> calls() { return std::exchange(calls_, {}); }

 private:
  void poll() override { calls_.emplace_back("poll"); }
  void post(std::string_view text) override { calls_.push_back(fmt::format("post {}", text)); }
  void open_websocket() override { calls_.emplace_back("open"); }
  void send_frame(std::string_view text) override {
    calls_.push_back(fmt::format("frame {}", text));
  }
  void close_polling() override { calls_.emplace_back("close polling"); }
  void on_ready() override { calls_.emplace_back("ready"); }
  void on_packet(const packet& got) override {
    calls_.push_back(
        fmt::format("{} {} {}", got.is_ack ? "ack" : "event", got.id.value_or(0), got.json));
  }
  void on_left() override { calls_.emplace_back("left"); }
  void on_failed(std::string_view why) override { calls_.emplace_back(why); }

  std::vector<std::string> calls_;

 public:
  client_session session;
};

constexpr std::string_view handshake = R"(0{"sid":"s","upgrades":["websocket"],"maxPayload":20})";

TEST(ClientSession, UpgradesWhenBothRequestsHaveEnded) {
  recorded_session it(transport::upgrade, "/chat", R"({"a":1})");
  it.session.on_poll_response(handshake);
  EXPECT_THAT(it.calls(), ElementsAre("poll", R"(post 40/chat,{"a":1})", "open", "poll"));
  it.session.on_websocket_open();
  it.session.on_frame("3probe");
  it.session.on_poll_response(
      "40/chat,{}\x1e"
      "2\x1e"
      "6");
  EXPECT_THAT(it.calls(), ElementsAre("frame 2probe"));
  it.session.on_post_response();
  EXPECT_THAT(it.calls(), ElementsAre("close polling", "frame 5", "frame 3", "ready"));
  it.session.emit("[1]", 7);
  it.session.stop();
  EXPECT_THAT(it.calls(), ElementsAre("frame 42/chat,7[1]", "frame 41/chat,"));
}

TEST(ClientSession, KeepsEachPostWithinTheServersLimit) {
  recorded_session it(transport::polling);
  it.session.on_poll_response(handshake);
  (void)it.calls();
  for (const auto* json : {"[11111]", "[22222]", "[33333]", "[444444444444444444444]"})
    it.session.emit(json);
  for (int i = 0; i < 4; ++i) it.session.on_post_response();
  EXPECT_THAT(it.calls(), ElementsAre("post 42[11111]\x1e"
                                      "42[22222]",
                                      "post 42[33333]", "post 42[444444444444444444444]"));
}

TEST(ClientSession, StaysOnPollingIfNoUpgradeIsOffered) {
  recorded_session it(transport::upgrade);
  it.session.on_poll_response(R"(0{"sid":"s","upgrades":[]})");
  it.session.on_poll_response("40{}");
  EXPECT_THAT(it.calls(), ElementsAre("poll", "post 40", "poll", "ready", "poll"));
}

TEST(ClientSession, ReadsOnlyItsNamespace) {
  recorded_session it(transport::websocket);
  for (const auto text :
       {handshake, {"40{}"}, {"42/other,[1]"}, {"425[2]"}, {"461-3[3]"}, {"41"}, {"42[4]"}}) {
    it.session.on_frame(text);
  }
  EXPECT_THAT(it.calls(), ElementsAre("open", "frame 40", "ready", "event 5 [2]", "ack 3 [3]",
                                      HasSubstr("has disconnected")));
}

TEST(ClientSession, SaysWhatIsWrongOnce) {
  for (const auto* page : {"<html>", "", "0{}", R"(0{"sid":"a\r\nb"})"}) {
    recorded_session it(transport::polling);
    it.session.on_poll_response(page);
    EXPECT_THAT(it.calls(), ElementsAre("poll", HasSubstr("no Engine.IO handshake"))) << page;
  }
}

TEST(ClientSession, FailsIfEventsPileUp) {
  recorded_session it(transport::polling);
  it.session.on_poll_response(handshake);
  (void)it.calls();
  const std::string large(client_session::waiting_bytes_max, '1');
  it.session.emit(large);
  EXPECT_THAT(it.calls(), IsEmpty());
  it.session.emit(large);
  EXPECT_THAT(it.calls(), ElementsAre(HasSubstr("does not take the events")));
}

}  // namespace
}  // namespace gossamer::bench
