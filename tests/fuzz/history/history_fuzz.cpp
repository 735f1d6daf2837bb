// The input is parts that the byte 0xff separates. Each goes to all decoders, and what they accept
// goes to a node and a store.
#include "runtime/base/check.hpp"
#include "runtime/history/database/stored_feeds.hpp"
#include "runtime/history/memory/history_node.hpp"

#include <algorithm>

namespace gossamer::room_history {
namespace {

struct checking_host final : history_node::driver {
  void send(const node_id&, bytes encoded) override {
    GOSSAMER_CHECK(decode(encoded.view()).has_value());
  }
  void deliver(push news) override { GOSSAMER_CHECK(news.slice.is_consistent()); }
  void on_interrupted(shard_index) override {}
  void on_progress_report(const progress&) override {}
  void on_other_limits(const shared_limits&) override {}
};

struct checking_lanes final : stored_feeds::driver {
  void send(const node_id&, bytes) override {}
  std::vector<node_id> nodes_with(const std::string&) override { return {}; }
  void deliver(std::uint64_t lanes, const stored_push& news) override {
    GOSSAMER_CHECK(lanes == 1 && news.room == "r");
  }
  void on_compared(std::uint64_t, const std::string&, const position&) override {}
};

void as_shard_data(memory_logs& store, const bytes& part, bool merges) {
  const auto data = decode_shard_data(part.view());
  if (!data) return;
  merges ? store.merge(0, part) : store.apply(0, part);
  for (const auto& one : data->rooms) (void)store.append(0, one.room, {.content = part}, false);
  (void)store.sweep();
  (void)store.page(0, "");
}

void fuzz(std::string_view left) {
  const log_limits limits{.size = 2, .age = 50, .bytes_max = 2000};
  const node_id other{1, 2};
  checking_host host;
  std::optional<history_node> node;
  seeded_random random(1);
  memory_logs store(limits, random);
  checking_lanes lanes;
  stored_feeds feeds(lanes);
  feeds.set_roster({{1, 1}, true, {{other, cluster::service_state::present}}});
  feeds.watch("r", 0, {});
  for (wall_time now = 1; !left.empty(); now += 7) {
    const std::string_view part = left.substr(0, left.find('\xff'));
    left.remove_prefix(std::min(left.size(), part.size() + 1));
    const auto read = read_position(part, "room");
    if (const auto* const at = std::get_if<position>(&read))
      GOSSAMER_CHECK(text_of(*at, "room") == part);
    (void)decode_event(part);
    feeds.receive(other, part);
    feeds.audit();
    store.set_time(time_point(std::chrono::microseconds(now)), now);
    as_shard_data(store, bytes(part), now % 2 == 0);
    GOSSAMER_CHECK(store.counts().size_bytes <= limits.bytes_max);
    if (!decode(part)) continue;
    if (!node)
      node.emplace(host, limits, 1)
          .set_roster({{1, 1}, true, {{other, cluster::service_state::present}}});
    node->receive(other, part);
    (void)node->tick();
  }
}

}  // namespace
}  // namespace gossamer::room_history

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer chooses the name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  gossamer::room_history::fuzz({reinterpret_cast<const char*>(data), size});
  return 0;
}
