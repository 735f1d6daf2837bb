// The examples of docs/entities.md.
#include "tests/unit/api/site.hpp"

#include <gossamer/entities.hpp>
#include <map>

namespace gossamer::api {
namespace of_entities {

// example: server::entities, entity_type::on, entity_type::call
struct counter {
  int value = 0;
};
BOOST_DESCRIBE_STRUCT(counter, (), (value))
constexpr gossamer::event<int(int)> add{"add"};

gossamer::entity_type<counter> serve_counters(gossamer::server& io) {
  auto counters = io.entities<counter>("counter");
  counters.on(add, [](counter& state, int amount) { return state.value += amount; });
  io.on("vote", [counters](std::string key) -> gossamer::task<gossamer::outcome<int>> {
    const gossamer::result<int> sum = co_await counters.call(key, add, 1);
    if (!sum) co_return gossamer::failure(sum.error());
    co_return *sum;
  });
  return counters;
}
// end

using ApiEntities = site;

TEST_F(ApiEntities, Calls) {
  const auto counters = serve_counters(io);
  // example: entity::key, entity::stop
  static constexpr gossamer::event<std::string()> finish{"finish"};
  counters.on(finish, [](const counter& state, gossamer::entity& self) {
    self.stop();  // Without a store, the entity's state ends here.
    return self.key() + " has " + std::to_string(state.value);
  });
  // end
  io.on("finish", [counters](std::string key) -> task<std::string> {
    co_return (co_await counters.call(key, finish)).value();
  });
  client ada(io);
  EXPECT_EQ(ada.ask(R"(["vote","tea"])"), "[1]");
  EXPECT_EQ(ada.ask(R"(["vote","tea"])"), "[2]");
  // example: entity_type::count
  const std::size_t local_count = counters.count();
  // end
  EXPECT_EQ(local_count, 1U);
  EXPECT_EQ(ada.ask(R"(["finish","tea"])"), R"(["tea has 2"])");
  EXPECT_EQ(ada.ask(R"(["vote","tea"])"), "[1]");
  stop();
}

struct row {
  counter state;
  std::uint64_t fence = 0;
};

TEST_F(ApiEntities, Store) {
  guarded<std::map<std::string, row>> table;
  // example: entity_options::load, entity_options::save
  gossamer::entity_options<counter> options;
  options.load = [&](const std::string& key, std::uint64_t fence) {
    return table.with([&](auto& rows) {  // one transaction
      rows[key].fence = std::max(rows[key].fence, fence);
      return rows[key].state;
    });
  };
  options.save = [&](const std::string& key, const counter& state, std::uint64_t fence) {
    return table.with([&](auto& rows) {
      if (rows[key].fence > fence) return false;  // A later owner has loaded the row.
      rows[key].state = state;
      return true;
    });
  };
  // end
  // example: entity_options::saves_before_answer, entity_options::idle_after
  // example: entity_options::timeout, entity_options::calls_max
  // example: entity_options::call_bytes_max, entity_options::entities_max
  options.saves_before_answer = false;  // faster, but a crash loses answered calls
  options.idle_after = 30s;
  options.timeout = 20s;
  options.calls_max = 50'000;
  options.call_bytes_max = 16 << 20;
  options.entities_max = 100'000;
  const auto counters = io.entities<counter>("counter", options);
  // end
  counters.on(add, [](counter& state, int amount) { return state.value += amount; });
  io.on("vote",
        [counters]() -> task<int> { co_return (co_await counters.call("tea", add, 5)).value(); });
  client ada(io);
  EXPECT_EQ(ada.ask(R"(["vote"])"), "[5]");
  stop();
  EXPECT_EQ(table.with([](auto& rows) { return rows["tea"].state.value; }), 5);
}

}  // namespace of_entities
}  // namespace gossamer::api
