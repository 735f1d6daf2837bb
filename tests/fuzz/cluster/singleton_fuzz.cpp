// The input is statuses of another node, separated by the byte 0xff. When that node has gone, this
// one must run the singleton.
#include "runtime/base/check.hpp"
#include "runtime/shards/singleton_election.hpp"

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer chooses the name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace gossamer;
  const node_id other{1, 2};
  time_point now{};
  bool is_running = false;
  shards::singleton_election node(seconds(1));
  const auto tick = [&] {
    const auto orders = node.tick(now += seconds(2), 1);
    GOSSAMER_CHECK(orders.starts.empty() || !std::exchange(is_running, true));
    GOSSAMER_CHECK(orders.stops.empty() || std::exchange(is_running, false));
    if (!orders.stops.empty()) node.on_ended("a");
  };
  GOSSAMER_CHECK(node.offer("a"));
  node.set_roster({{1, 1}, true, {{other, cluster::service_state::present}}});
  for (std::string_view left(reinterpret_cast<const char*>(data), size); !left.empty();) {
    const std::string_view part = left.substr(0, left.find('\xff'));
    left.remove_prefix(std::min(left.size(), part.size() + 1));
    const auto status = wire::read_fields<shards::singleton_status>(part);
    if (!status) continue;
    GOSSAMER_CHECK(
        wire::read_fields<shards::singleton_status>(wire::write_fields(*status).view()) == status);
    node.receive(other, *status);
    tick();
  }
  node.set_roster({{1, 1}, true});
  for (int i = 0; i < 5; ++i) tick();
  GOSSAMER_CHECK(is_running && node.holder_of("a"));
  return 0;
}
