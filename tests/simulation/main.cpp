// The simulator as a program: runs seeds, prints what failed, and measures the figures of
// docs/internals/membership.md and README.md.
#include "tests/simulation/affinity_scenario.hpp"
#include "tests/simulation/cluster_scenario.hpp"
#include "tests/simulation/copies_scenario.hpp"
#include "tests/simulation/figures.hpp"
#include "tests/simulation/handover_scenario.hpp"
#include "tests/simulation/history_scenario.hpp"
#include "tests/simulation/membership_scenario.hpp"
#include "tests/simulation/presence_scenario.hpp"
#include "tests/simulation/scale.hpp"
#include "tests/simulation/singleton_scenario.hpp"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdio>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <mutex>
#include <stdexcept>
#include <string>
#include <thread>

namespace {

using namespace gossamer::simulation;

struct options {
  std::uint64_t seed = 1;
  std::uint64_t count = 1;
  std::size_t nodes = 0;
  double minutes = 1;
  unsigned budget_s = 0;
  bool trace = false;
  bool keeps_plans = false;
  bool has_callers = false;
  std::string figures;
  bool quick = false;
  unsigned threads = 1;
  std::string of = "node";
};

scenario_factory factory_of(const options& o) {
  if (o.of == "handover")
    return [&o] { return std::make_unique<handover_scenario>(o.has_callers); };
  if (o.of == "singleton") return [] { return std::make_unique<singleton_scenario>(); };
  if (o.of == "affinity") return [] { return std::make_unique<affinity_scenario>(); };
  if (o.of == "copies") return [&o] { return std::make_unique<copies_scenario>(o.has_callers); };
  if (o.of == "history") return [] { return std::make_unique<history_scenario>(); };
  if (o.of == "presence") return [] { return std::make_unique<presence_scenario>(); };
  if (o.of == "membership") return [] { return std::make_unique<membership_scenario>(); };
  return [] { return std::make_unique<cluster_scenario>(); };
}

plan plan_of(const options& o, std::uint64_t seed) {
  if (o.of == "membership") return draw_plan(seed, o.nodes, o.minutes);
  if (o.of == "handover") return draw_entity_plan(seed, o.nodes, o.minutes);
  if (o.of == "singleton") return draw_singleton_plan(seed, o.nodes, o.minutes);
  if (o.of == "copies") return draw_copies_plan(seed, o.minutes);
  if (o.of == "history") return draw_history_plan(seed, o.nodes, o.minutes);
  return (o.of == "node" ? draw_cluster_plan : draw_handover_plan)(seed, o.nodes, o.minutes);
}

/// Runs all seeds on a few threads, and prints failures as they occur. True if all pass.
bool run_all(const options& o) {
  std::atomic<std::uint64_t> next = 0;
  std::atomic<std::uint64_t> failed = 0;
  std::mutex printing;
  const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(o.budget_s);
  const scenario_factory make = factory_of(o);
  const auto work = [&] {
    while (o.budget_s == 0 || std::chrono::steady_clock::now() < until) {
      const std::uint64_t i = next++;
      if (i >= o.count) return;
      const plan p = plan_of(o, o.seed + i);
      outcome got = run(p, make, o.trace);
      if (!got.ok()) {
        ++failed;
        std::fputs(
            fmt::format("seed {} failed: {}\n", p.seed, fmt::join(got.violations, "; ")).c_str(),
            stderr);
        if (failed <= 5 && !o.keeps_plans) got = minimise(p, make);
      }
      const std::scoped_lock lock(printing);
      if (!got.ok() || o.trace) std::fputs(report(got).c_str(), stdout);
    }
  };
  const unsigned count =
      o.threads != 0 ? o.threads : std::max(1U, std::thread::hardware_concurrency());
  std::vector<std::thread> threads;
  for (unsigned t = 0; t < count; ++t) threads.emplace_back(work);
  for (std::thread& t : threads) t.join();
  fmt::print("{} of {} seeds failed\n", failed.load(), std::min(next.load(), o.count));
  return failed == 0;
}

int print_scale(const options& o) {
  std::vector<std::size_t> node_counts{3, 30, 100};
  if (o.quick) node_counts.pop_back();
  if (o.nodes != 0) node_counts = {o.nodes};
  try {
    std::fputs(measure_scale(node_counts).c_str(), stdout);
    return 0;
  } catch (const std::runtime_error& failure) {
    std::fprintf(stderr, "%s\n", failure.what());
    return 1;
  }
}

}  // namespace

int main(int argc, char** argv) {
  options o;
  CLI::App app{"Simulates clusters under faults; every run follows from its seed."};
  app.add_option("--seed", o.seed, "the first seed");
  app.add_option("--count", o.count, "how many seeds");
  app.add_option("--budget", o.budget_s, "seconds after which no further seed begins; 0: no limit");
  app.add_option(
      "--nodes", o.nodes,
      "machines in each run; 0: 3 to 15 (handover, presence, history, affinity: 3 to 6), drawn");
  app.add_option("--minutes", o.minutes, "virtual minutes with faults");
  app.add_option("--threads", o.threads, "runs at the same time; 0: as many as there are cores");
  app.add_option("--of", o.of,
                 "what runs on each machine: a whole node under a load, its membership only, a "
                 "node that hands over sessions and entities, or one with presence, room history, "
                 "copied entities, the keys of affinity or a singleton")
      ->check(CLI::IsMember({"node", "membership", "handover", "presence", "history", "copies",
                             "affinity", "singleton"}));
  app.add_flag("--callers", o.has_callers,
               "with handover or copies: some nodes only call the entities");
  app.add_flag("--no-reduce", o.keeps_plans, "print failures without making them smaller");
  app.add_flag("--trace", o.trace, "print the transcript of every run");
  app.add_option("--figures", o.figures,
                 "measure and print a table of docs/internals/membership.md: crash, kill, join, "
                 "false, traffic, "
                 "pause, heal or all; or those of README.md: scale");
  app.add_flag("--quick", o.quick, "with --figures: fewer trials");
  CLI11_PARSE(app, argc, argv);
  if (o.figures == "scale") return print_scale(o);
  if (!o.figures.empty()) {
    std::fputs(measure(o.figures, o.quick).c_str(), stdout);
    return 0;
  }
  return run_all(o) ? 0 : 1;
}
