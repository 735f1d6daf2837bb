// Random orders of three servers through their real ports. The simulator checks the same of the
// cores alone, in virtual time; here they go through queues, threads, CAF and sockets.
#include "runtime/base/random.hpp"
#include "runtime/node/node_port.hpp"
#include "tests/unit/links_nodes/test_node.hpp"

#include <gtest/gtest.h>

#include <array>
#include <atomic>
#include <charconv>
#include <map>
#include <mutex>

namespace gossamer::links {
namespace {

using namespace gossamer::discovery;
using namespace gossamer::node;

using cluster::priority;

constexpr std::size_t nodes = 3;
constexpr int orders = 4'000;  // of each node

/// One server. It answers what others ask, and checks what it gets: the orders of each node in
/// their order, each once.
class server final : public cluster::adapter::receiver {
 public:
  explicit server(const cluster_settings& settings)
      : node_(settings),
        port_(std::make_shared<node_port>(node_.lanes(), "app", settings.label, node_.signals)) {
    node_.on_service([this] { node_.node().attach(port_); });
    port_->set_receiver(this);
    port_->socket_changed("/", true);
    port_->room_changed("/", std::nullopt, directory::joiner::members, true);
    port_->room_changed("/", "r", directory::joiner::members, true);
  }
  ~server() {
    port_->set_receiver(nullptr);
    node_.on_service([this] { node_.node().detach(port_); });
    node_.stop();
  }

  [[nodiscard]] test_node& node() { return node_; }
  [[nodiscard]] std::string problem() {
    const std::lock_guard lock(mutex_);
    return problem_;
  }
  [[nodiscard]] int heard() const { return heard_; }
  [[nodiscard]] int open_questions() const { return open_; }

  /// True if all others know this node's interest now.
  bool is_known() {
    std::promise<bool> known;
    port_->when_published([&](const auto& missing) { known.set_value(missing.empty()); });
    return known.get_future().get();
  }

  /// Each other node answers with so many megabytes.
  cluster::request_outcome fetch(std::uint64_t megabytes) {
    const auto outcome = std::make_shared<std::promise<cluster::request_outcome>>();
    expect(port_->ask(cluster::fetch_sockets{{}, "/", {{"r"}, {"-1"}}, megabytes}, seconds(120),
                      [outcome](auto found) { outcome->set_value(std::move(found)); }));
    return outcome->get_future().get();
  }

  void give_orders(std::uint64_t seed) {
    seeded_random random(seed);
    for (int i = 0; i < orders; ++i) {
      // Data in flight stays far below the links' windows, so nothing may be lost.
      while (i - confirmed_ > 500) std::this_thread::sleep_for(milliseconds(1));
      const auto number = std::to_string(i);
      const auto kind = random.below(6);
      if (kind == 0) {
        expect(port_->send(cluster::sockets_join{"/", {{"r"}, {}}, {number}}, priority::control));
      } else if (kind == 1) {
        expect(port_->send(cluster::sockets_leave{"/", {{"r"}, {}}, {number}}, priority::control));
      } else if (kind == 2) {
        ask(cluster::count_sockets{{}, "/", {{"r"}, {number}}});
      } else {
        std::string text("[\"n\",\"" + std::string(random.below(2000), 'x') + "\"]");
        cluster::event_image image{"/", bytes(text), {}, false, true};
        expect(port_->send(cluster::broadcast{image, {{"r"}, {number}}, ""}, priority::data));
      }
      if (i % 100 == 99) ask(cluster::count_sockets{{}, "/", {{"r"}, {"-1"}}}, i);
    }
  }

 private:
  void expect(const error_code& sent) {
    if (sent) report("an order was refused: " + sent.message());
  }
  void ask(cluster::count_sockets what, int confirms = -1) {
    ++open_;
    expect(port_->ask(std::move(what), seconds(60), [this, confirms](const auto& outcome) {
      if (!outcome.complete || outcome.answers.size() != nodes - 1) report("an answer is missing");
      for (const auto& answer : outcome.answers) {
        const auto* const found = std::get_if<cluster::socket_count>(&answer.parts.at(0));
        if (found == nullptr || found->count != 7) report("an answer is wrong");
      }
      if (confirms >= 0) confirmed_ = confirms;
      --open_;
    }));
  }

  void receive(const cluster::receipt& of, cluster::message&& what) override {
    const auto* const which = selection_of(what);
    std::string number;
    if (const auto* m = std::get_if<cluster::sockets_join>(&what)) {
      number = m->rooms.at(0);
    } else if (const auto* n = std::get_if<cluster::sockets_leave>(&what)) {
      number = n->rooms.at(0);
    } else if (which != nullptr) {
      number = which->except.at(0);
    }
    int value = -1;
    std::from_chars(number.data(), number.data() + number.size(), value);
    if (value >= 0) {
      auto& last = last_.try_emplace(of.from, -1).first->second;
      if (value != last + 1) report(number + " follows " + std::to_string(last));
      last = value;
      ++heard_;
    }
    if (const auto* asked = std::get_if<cluster::count_sockets>(&what)) {
      port_->send_to(of.from, cluster::socket_count{asked->request, 7});
    }
    if (const auto* asked = std::get_if<cluster::fetch_sockets>(&what)) {
      seeded_random random(1);
      const cluster::found_socket large{
          socket_id(random, node_tag{}, lane_index{}), {}, bytes(std::string(1'000'000, '1')), {}};
      for (std::uint32_t part = 0; part < asked->limit; ++part) {
        port_->send_to(of.from, cluster::sockets_found{
                                    asked->request, part, part + 1 == asked->limit, {large}});
      }
    }
    // Some are handled on another lane, and later.
    const bool is_data = std::holds_alternative<cluster::broadcast>(what);
    const auto how = is_data ? priority::data : priority::control;
    const auto lanes = port_->assign(of, 1, how);
    if (lanes == 0) return report("an event was dropped");
    (void)node_.lanes().at(std::size_t{0}).post([port = port_, of, lanes] {
      port->handled(of, lanes);
    });
  }
  void missed(const gap&) override { report("there is a gap"); }
  std::size_t room_size(std::string_view, std::string_view) override { return 7; }

  void report(const std::string& what) {
    const std::lock_guard lock(mutex_);
    if (problem_.empty()) problem_ = what;
  }

  test_node node_;
  const std::shared_ptr<node_port> port_;
  std::map<node_id, int> last_;  // only on the service lane
  std::atomic<int> heard_{0};
  std::atomic<int> open_{0};
  std::atomic<int> confirmed_{0};
  std::mutex mutex_;
  std::string problem_;
};

void start_servers(std::vector<std::unique_ptr<server>>& all, std::size_t count) {
  for (std::size_t i = 0; i < count; ++i) {
    auto settings = test_settings(std::string(1, static_cast<char>('a' + i)));
    settings.timing = membership::default_profile();  // busy threads must not look dead
    if (i != 0) settings.join = {*parse_seed_source(all[0]->node().at().text())};
    all.push_back(std::make_unique<server>(settings));
  }
  for (const auto& one : all) {
    ASSERT_TRUE(eventually([&] { return one->node().linked().size() == count; }));
  }
  for (const auto& one : all) ASSERT_TRUE(eventually([&] { return one->is_known(); }));
}

TEST(PortLoad, RefusesAnAnswerThatWouldOverflowTheLink) {
  std::vector<std::unique_ptr<server>> all;
  ASSERT_NO_FATAL_FAILURE(start_servers(all, 2));
  EXPECT_EQ(all[0]->fetch(20).answers.at(0).parts.size(), 20U);
  const auto outcome = all[0]->fetch(250);
  EXPECT_EQ(outcome.missing.size(), 1U);
  EXPECT_FALSE(outcome.timed_out);
  EXPECT_EQ(all[0]->problem(), "");
}

TEST(PortLoad, KeepsTheOrderAndLosesNothing) {
  std::vector<std::unique_ptr<server>> all;
  ASSERT_NO_FATAL_FAILURE(start_servers(all, nodes));
  std::vector<std::thread> drivers;
  for (std::size_t i = 0; i < nodes; ++i) {
    drivers.emplace_back([&, i] { all[i]->give_orders(i + 1); });
  }
  for (auto& each : drivers) each.join();
  for (const auto& one : all) {
    EXPECT_TRUE(eventually([&] {
      return one->heard() == (nodes - 1) * orders && one->open_questions() == 0;
    })) << one->heard();
    EXPECT_EQ(one->problem(), "");
  }
}

}  // namespace
}  // namespace gossamer::links
