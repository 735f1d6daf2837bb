// Frames between actors of two nodes that arrive damaged: cut off, changed, or for somebody else.
#include "actors/remote/remote_actors.hpp"
#include "runtime/lanes/actor_runtime_caf.hpp"
#include "runtime/links/basp/node_identity_caf.hpp"
#include "tests/unit/server/loopback.hpp"

#include <caf/event_based_actor.hpp>
#include <caf/scoped_actor.hpp>
#include <caf/typed_event_based_actor.hpp>
#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <random>
#include <string>
#include <vector>

namespace gossamer::test {
namespace {

/// A node with no network: its frames go where `tell` puts them.
struct lone_node {
  lone_node(node_id self, std::function<void(std::string)> tell) : id(self) {
    actors->open(id,
                 {.send = [tell = std::move(tell)](const node_id&, const bytes& frame, auto, bool) {
                   tell(std::string(frame.view()));
                   return error_code();
                 }});
  }
  ~lone_node() {
    on_service([this] { actors->close(); });
    actors.reset();
    EXPECT_TRUE(runtime.stop(testing::patience).clean());
  }
  lone_node(const lone_node&) = delete;
  lone_node& operator=(const lone_node&) = delete;

  void on_service(const std::function<void()>& what) {
    testing::on_lane(runtime.lanes().service(), what);
  }
  [[nodiscard]] caf::actor find(const std::string& name) const {
    const auto matches = actors->find(name, 1, nullptr);
    return matches.empty() ? caf::actor() : matches.front();
  }
  void receive(const node_id& from, std::string frame) {
    if (hears_release_8 && frame.starts_with('\4')) frame.back() = 8;
    (void)runtime.lanes().service().post([this, from, frame = std::move(frame)] {
      heard.push_back(frame);
      actors->receive(from, frame);
    });
  }

  const node_id id;
  actor_runtime runtime{lane_options{.lanes = 1}, [](auto& config) { links::configure(config); }};
  std::shared_ptr<detail::remote_actors> actors =
      detail::make_remote_actors(runtime.system(), runtime.lanes());
  std::vector<std::string> heard;
  bool hears_release_8 = false;
};

struct two_lone_nodes {
  two_lone_nodes() = default;
  two_lone_nodes(const two_lone_nodes&) = delete;
  two_lone_nodes& operator=(const two_lone_nodes&) = delete;
  ~two_lone_nodes() { part(); }

  void meet() {
    a.on_service([this] { a.actors->met(b.id); });
    b.on_service([this] { b.actors->met(a.id); });
  }
  void part() {
    a.on_service([this] { a.actors->gone(b.id); });
    b.on_service([this] { b.actors->gone(a.id); });
    a.on_service([] {});  // it drops the last frames of `b`
  }
  /// An actor of `b` asks one of `a`.
  std::string converse() {
    const auto echo = a.runtime.system().spawn([](caf::event_based_actor*) -> caf::behavior {
      return {[](const std::string& text) { return text + " heard"; }};
    });
    a.actors->add("echo", echo);
    using doubler = caf::typed_actor<caf::replies_to<int>::with<int>>;
    const doubler typed = a.runtime.system().spawn(
        []() -> doubler::behavior_type { return {[](int number) { return 2 * number; }}; });
    a.actors->add("typed", caf::actor_cast<caf::actor>(typed));
    caf::actor far;
    if (!eventually([&] { return static_cast<bool>(far = b.find("echo")); })) return "nobody";
    std::string got;
    caf::scoped_actor self(b.runtime.system());
    self->request(far, testing::patience, std::string("hello"))
        .receive([&](const std::string& answer) { got = answer; },
                 [&](const caf::error& why) { got = b.runtime.system().render(why); });
    self->request(far * far, testing::patience, std::string("twice"))
        .receive([](const std::string& answer) { EXPECT_EQ(answer, "twice heard heard"); },
                 [](const caf::error& why) { ADD_FAILURE() << to_string(why); });
    self->monitor(far);
    self->send_exit(far, caf::make_error(caf::sec::runtime_error, "a reason", 7));
    self->receive([](const caf::down_msg&) {});
    return got;
  }

  lone_node a{{1, 1}, [this](std::string frame) { b.receive({1, 1}, std::move(frame)); }};
  lone_node b{{2, 2}, [this](std::string frame) { a.receive({2, 2}, std::move(frame)); }};
};

std::string damaged(std::string frame, std::mt19937& random) {
  const auto any = [&](std::size_t below) { return below == 0 ? 0 : random() % below; };
  switch (any(4)) {
    case 0: frame.resize(any(frame.size())); break;
    case 1: frame.insert(any(frame.size()), any(20), static_cast<char>(random())); break;
    default:
      for (std::size_t left = 1 + any(4); left != 0 && !frame.empty(); --left) {
        frame[any(frame.size())] = static_cast<char>(random());
      }
  }
  return frame;
}

// Release 0.8 refuses to send some frames to a node whose hello lacks this byte.
TEST(ActorHello, EndsWithTheRelease) {
  two_lone_nodes both;
  both.meet();
  EXPECT_EQ(both.converse(), "hello heard");
  std::vector<std::string> frames;
  both.a.on_service([&] { frames = both.a.heard; });
  const auto hello = std::ranges::find(frames, '\4', [](const auto& frame) { return frame[0]; });
  ASSERT_NE(hello, frames.end());
  EXPECT_EQ(hello->back(), 9);
}

TEST(ActorHello, OfRelease8GetsEnvelopesWithoutSizes) {
  two_lone_nodes both;
  both.a.hears_release_8 = both.b.hears_release_8 = true;
  both.meet();
  EXPECT_EQ(both.converse(), "hello heard");
  both.a.on_service([&] {
    for (const std::string& frame : both.a.heard) EXPECT_LE(frame[0], 13);
  });
}

TEST(DamagedLetters, HarmNobody) {
  two_lone_nodes both;
  both.meet();
  EXPECT_EQ(both.converse(), "hello heard");
  std::vector<std::string> to_a;
  std::vector<std::string> to_b;
  both.a.on_service([&] { to_a = both.a.heard; });
  both.b.on_service([&] { to_b = both.b.heard; });
  ASSERT_FALSE(to_a.empty());
  ASSERT_FALSE(to_b.empty());
  // The frame for a room's actors has three names between the sizes and the envelope.
  const auto envelope = std::ranges::find(to_a, '\16', [](const auto& frame) { return frame[0]; });
  ASSERT_NE(envelope, to_a.end());
  to_a.push_back(std::string(*envelope).replace(2 + (*envelope)[1], 1, "\14\1s\1/\1r"));
  std::mt19937 random(1);
  for (int i = 0; i < 5'000; ++i) {
    both.a.receive(both.b.id, damaged(to_a[random() % to_a.size()], random));
    both.b.receive(both.a.id, damaged(to_b[random() % to_b.size()], random));
  }
  both.part();
  both.meet();
  EXPECT_EQ(both.converse(), "hello heard");
}

}  // namespace
}  // namespace gossamer::test
