// The CPU time of a call that changes a state of 1 kB, without and with a copy.
//
//     entity_bench [REPETITIONS]
//
// Three nodes are in this process, with one lane each. One of them calls 4,096 entities in turn.
#include "two_nodes.hpp"
#include <algorithm>
#include <atomic>
#include <fmt/format.h>
#include <gossamer/cluster.hpp>
#include <gossamer/entities.hpp>
#include <list>
#include <vector>

struct profile {
  int visits = 0;
  std::string text = std::string(1000, 'x');
};
BOOST_DESCRIBE_STRUCT(profile, (), (visits, text))

namespace {

using namespace std::chrono_literals;
using profiles = gossamer::entity_type<profile>;
constexpr gossamer::event<int()> visit{"visit"};
constexpr int keys = 4096;

gossamer::task<> call_all(const profiles& type, std::atomic<int>& left, std::atomic<int>& callers) {
  for (int number = left--; number > 0; number = left--) {
    const std::string key = std::to_string(number % keys);
    (void)(co_await type.call(key, visit)).value();
  }
  --callers;
}

double cpu_us_per_call(const profiles& type, int open_calls) {
  const int calls = open_calls == 1 ? 4 * keys : 32 * keys;
  std::atomic<int> left = calls;
  std::atomic<int> callers = open_calls;
  const double before = cpu_seconds();
  for (int i = 0; i < open_calls; ++i)
    run_detached(call_all(type, left, callers), nullptr, [](const auto&) { std::abort(); });
  wait_until([&] { return callers == 0; }, 10ms);
  return (cpu_seconds() - before) * 1e6 / calls;
}

}  // namespace

int main(int argc, char** argv) {
  const int repetitions = argc > 1 ? std::max(1, std::atoi(argv[1])) : 5;
  std::list<gossamer::server> nodes;
  std::vector<profiles> types;
  for (const char* name : {"a", "b", "c"}) {
    auto& io =
        nodes.emplace_back(node(name, nodes.empty() ? "" : nodes.front().cluster().self().address));
    for (const std::size_t copies : {1, 2}) {
      types.push_back(io.entities<profile>(std::to_string(copies), {.copies = copies}));
      types.back().on(visit, [](profile& state) { return ++state.visits; });
    }
    (void)io.cluster().join();
  }
  wait_until(
      [&] {
        for (const std::size_t i : {0, 1}) (void)cpu_us_per_call(types[i], 64);
        return std::ranges::all_of(types,
                                   [](const profiles& one) { return one.count() > keys / 5; });
      },
      1ms);
  for (const int open_calls : {1, 64}) {
    std::vector<std::pair<double, double>> pairs(static_cast<std::size_t>(repetitions));
    for (auto& one : pairs)
      one = {cpu_us_per_call(types[0], open_calls), cpu_us_per_call(types[1], open_calls)};
    std::ranges::sort(pairs, {}, [](const auto& one) { return one.second / one.first; });
    const auto [plain, copied] = pairs[pairs.size() / 2];
    fmt::print("{:2} open calls: {:.1f} us without a copy, {:.1f} us with one, ratio {:.2f}\n",
               open_calls, plain, copied, copied / plain);
  }
}
