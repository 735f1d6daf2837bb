#include "tests/simulation/scale.hpp"

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <malloc.h>
#include <stdexcept>

namespace gossamer::simulation {

namespace {

/// After this time the rooms that were left are gone from all nodes, and the links are idle. It is
/// a multiple of the interval of their heartbeats.
constexpr seconds quiet_after{9};
static_assert(scale_node::linger < quiet_after);

wired_options scale_options() {
  wired_options options;
  options.membership.seeds = {world::address_of(0), world::address_of(1)};
  options.membership.greeting = options.link.heartbeat_interval;
  options.is_audited = false;
  options.timing.needs_prompt_counts = false;
  return options;
}

double heap_in_use() {
  const auto info = ::mallinfo2();
  return static_cast<double>(info.uordblks + info.hblkhd);
}

}  // namespace

scale_cluster::scale_cluster(std::size_t node_count, std::size_t user_count,
                             std::size_t present_count)
    : world_(1, node_count, [this](environment& outer, const boot_info& its_boot) {
        const auto make = [this](environment& env, const boot_info& boot) {
          return std::make_unique<scale_node>(env, boot, scale_options(), world_.now(),
                                              world_.size(), tally_);
        };
        return std::make_unique<metered_node>(outer, its_boot, make);
      }) {
  if (node_count < 2) throw std::runtime_error("a cluster needs at least two nodes");
  // The nodes start one after the other, so that their timers are not in step.
  for (std::size_t i = 0; i < node_count; ++i) {
    world_.boot(i);
    world_.run_for(milliseconds(37));
  }
  world_.run_for(quiet_after);
  for (std::size_t i = 0; i < node_count; ++i) {
    if (node_of(i).peers().size() + 1 != node_count)
      throw std::runtime_error("the cluster has not formed");
  }
  tally_ = {};
  const double heap_before = heap_in_use();
  populate([user_count](scale_node& n) { n.add_users(user_count); });
  populate([present_count](scale_node& n) { n.add_members(present_count); });
  (void)complete_within(quiet_after);
  heap_.resident_bytes = (heap_in_use() - heap_before) / static_cast<double>(node_count);
  constexpr seconds idle_time{9};
  idle_ = complete_within(idle_time) * (1.0 / idle_time.count());
}

void scale_cluster::populate(const std::function<void(scale_node&)>& how) {
  for (std::size_t i = 0; i < world_.size(); ++i) {
    act(i, how);
    world_.run_for(milliseconds(10));
  }
  (void)complete_within(seconds(1));
}

metered_node& scale_cluster::meter_of(std::size_t machine) {
  return static_cast<metered_node&>(*world_.process(machine));
}

scale_node& scale_cluster::node_of(std::size_t machine) {
  return static_cast<scale_node&>(meter_of(machine).inner());
}

void scale_cluster::act(std::size_t machine, const std::function<void(scale_node&)>& what) {
  scale_node& one = node_of(machine);
  world_.visit(machine,
               [&](node&) { meter_of(machine).turn([&] { one.act(world_.now(), what); }); });
}

std::size_t scale_cluster::other_than(std::size_t machine) {
  return (machine + 1 + world_.random().below(world_.size() - 1)) % world_.size();
}

void scale_cluster::schedule(std::size_t rate, seconds length,
                             const std::function<void(std::size_t)>& what) {
  for (std::size_t i = 0; i < rate * length.count() * world_.size(); ++i) {
    const duration after(world_.random().below(duration(length).count()));
    world_.at(world_.now() + after, [what, machine = i % world_.size()] { what(machine); });
  }
}

node_cost scale_cluster::spent() {
  const traffic& moved = world_.moved();
  node_cost all{.writes = static_cast<double>(moved.link_messages + moved.datagrams),
                .sent_bytes = static_cast<double>(moved.link_bytes + moved.datagram_bytes)};
  for (std::size_t i = 0; i < world_.size(); ++i) {
    for (const node_id& peer : node_of(i).peers()) {
      all.messages += static_cast<double>(node_of(i).exchange().outgoing(peer)->end());
    }
    all.cpu_microseconds +=
        std::chrono::duration<double, std::micro>(meter_of(i).cpu_time()).count();
  }
  return all * (1 / static_cast<double>(world_.size()));
}

node_cost scale_cluster::complete_within(seconds time) {
  const node_cost before = spent();
  world_.run_for(time);
  if (tally_.awaited_count != 0 || tally_.failure_count != 0) {
    throw std::runtime_error(fmt::format("{} nodes: {} missing results, {} failures", world_.size(),
                                         tally_.awaited_count, tally_.failure_count));
  }
  return spent() - before;
}

void scale_cluster::apply(const scale_load& load, seconds length) {
  schedule(load.connects, length, [this](std::size_t at) { act(at, &scale_node::connect); });
  schedule(load.moves, length, [this](std::size_t at) {
    std::optional<session_id> pid;
    act(at, [&pid](scale_node& n) { pid = n.drop_client(); });
    act(other_than(at), [&pid](scale_node& n) { n.recover(pid.value()); });
  });
  schedule(load.presence_joins, length,
           [this](std::size_t at) { act(at, &scale_node::change_presence); });
  schedule(load.notifications, length, [this](std::size_t at) {
    act(at, [to = other_than(at)](scale_node& n) { n.notify_user_of(to); });
  });
  world_.run_for(length);
}

node_cost scale_cluster::run(const scale_load& load, seconds length) {
  tally_ = {};
  apply(load, seconds(1));
  const node_cost before = spent();
  apply(load, length);
  const node_cost all = spent() - before;
  (void)complete_within(quiet_after);
  return all * (1 / static_cast<double>(length.count()));
}

node_heap scale_cluster::heap() && {
  const double before = heap_in_use();
  for (std::size_t i = 0; i < world_.size(); ++i) meter_of(i).destroy_inner();
  heap_.all_bytes = (before - heap_in_use()) / static_cast<double>(world_.size());
  return heap_;
}

// -- the tables -----------------------------------------------------------------------------------

namespace {

constexpr std::size_t resident_count = 1000;
constexpr std::size_t resident_present_count = 50;

struct named_load {
  const char* name;
  scale_load rates;
};
constexpr std::array<named_load, 6> scale_loads{{
    {"notify", {.notifications = 100}},
    {"connect", {.connects = 5}},
    {"move", {.moves = 1}},
    {"presence", {.presence_joins = 2}},
    {"mixed", {5, 1, 2, 100}},
    {"storm", {.connects = 200}},
}};

std::string cost_cells(const char* name, std::size_t node_count, const node_cost& c) {
  return fmt::format("| {} | {} | {:.0f} | {:.0f} | {:.1f} | {:.2f} |", name, node_count,
                     c.messages, c.writes, c.sent_bytes / 1000, c.cpu_microseconds / 1000);
}

std::string load_row(scale_cluster& nodes, const named_load& load) {
  const scale_load& r = load.rates;
  // A small cluster needs longer for enough operations.
  const seconds length(3 * std::max<std::size_t>(1, 21 / nodes.sim().size()));
  const node_cost all = nodes.run(r, length);
  const auto rate = static_cast<double>(r.connects + r.moves + r.presence_joins + r.notifications);
  const node_cost each = (all - nodes.idle()) * (1 / rate);
  const duration wait = nodes.longest_wait();
  return fmt::format(
      "{} {:.1f} | {:.0f} | {:.1f} | {} |\n", cost_cells(load.name, nodes.sim().size(), all),
      each.writes, each.sent_bytes, each.cpu_microseconds,
      wait == duration{} ? "" : std::to_string(std::chrono::ceil<milliseconds>(wait).count()));
}

}  // namespace

std::string measure_scale(const std::vector<std::size_t>& node_counts) {
  std::string idle_rows;
  std::array<std::string, scale_loads.size()> load_rows;
  std::string heap_rows;
  for (const std::size_t count : node_counts) {
    scale_cluster nodes(count, resident_count, resident_present_count);
    idle_rows += cost_cells("idle", count, nodes.idle()) + " | | | |\n";
    for (std::size_t i = 0; i < scale_loads.size(); ++i)
      load_rows[i] += load_row(nodes, scale_loads[i]);
    const node_heap heap = std::move(nodes).heap();
    const double users_bytes = scale_cluster(count, resident_count, 0).heap().resident_bytes;
    heap_rows += fmt::format("| {} | {:.2f} | {:.2f} | {:.2f} |\n", count, users_bytes / 1e6,
                             (heap.resident_bytes - users_bytes) / 1e6, heap.all_bytes / 1e6);
  }
  return fmt::format(
      "| load | nodes | messages/s | writes/s | kB/s | CPU ms/s "
      "| writes/op | bytes/op | CPU us/op | longest wait, ms |\n"
      "|---|--:|--:|--:|--:|--:|--:|--:|--:|--:|\n{}{}\n"
      "| nodes | users, MB | presence, MB | after all loads, MB |\n"
      "|--:|--:|--:|--:|\n{}",
      idle_rows, fmt::join(load_rows, ""), heap_rows);
}

}  // namespace gossamer::simulation
