// Runs the servers and clients of a test on one thread, in virtual time.
#include "gateway/testing/environment.hpp"
#include "gateway/testing/include/gossamer/testing.hpp"
#include "gateway/testing/wire.hpp"
#include "gossamer/cluster.hpp"

#include <algorithm>
#include <ctime>
#include <optional>
#include <ranges>
#include <thread>
#include <utility>

namespace gossamer::testing {
namespace detail {
namespace {

// If the lanes are still busy after this much work at one virtual time, it is taken to be endless.
// A call of an entity on another node takes five turns.
constexpr std::size_t turns_max = 500'000;
constexpr std::clock_t cpu_time_max = 60 * CLOCKS_PER_SEC;

struct running_mark {
  explicit running_mark(bool& is_running) : flag(is_running) { flag = true; }
  running_mark(const running_mark&) = delete;
  running_mark& operator=(const running_mark&) = delete;
  ~running_mark() { flag = false; }
  bool& flag;
};

}  // namespace

void fail(const std::string& message) {
  throw std::logic_error("gossamer::testing: " + message);
}

lane_options environment::lanes(std::size_t count) {
  lane_options options;
  options.lanes = std::max<std::size_t>(1, count);
  options.drive = lane_drive::stepped;
  options.time = clock_;
  options.seed = last_seed_ += 1'000'003;
  options.while_waiting = [weak = weak_from_this()](const lane_group& waiting) {
    const auto self = weak.lock();
    return self != nullptr && self->run_nodes_for(waiting);
  };
  return options;
}

void environment::remove(const void* server) {
  std::erase_if(servers_, [&](const server_entry& entry) { return entry.server == server; });
  const auto leads_to_server = [&](const auto& entry) { return entry->leads_to(server); };
  for (const auto& client_wire : wires_ | std::views::filter(leads_to_server)) client_wire->end();
  std::erase_if(wires_, leads_to_server);
}

// Returns each group of lanes that may run once, although servers on one actor system share a
// group.
std::vector<lane_group*> environment::groups() const {
  std::vector<lane_group*> lane_groups;
  for (const auto& entry : servers_) {
    auto* const lanes = entry.lanes();
    if (lanes != nullptr && !network_->is_frozen(*lanes) &&
        !std::ranges::contains(lane_groups, lanes))
      lane_groups.push_back(lanes);
  }
  return lane_groups;
}

// Runs one turn of all lanes and connections. Returns false if there was nothing to do.
bool environment::step() {
  bool is_busy = false;
  for (auto* const lanes : groups()) is_busy = lanes->poll(duration::zero()) || is_busy;
  for (const auto& client_wire : std::vector(wires_))
    is_busy = client_wire->read_frames() || is_busy;
  return is_busy;
}

// Runs all nodes while the stopping node with the lanes `waiting` waits for them, because there is
// only one thread. Returns true if a node has sent something. If the nodes stay silent for a while,
// the stopping node must be waiting for a timer, so virtual time passes as real time would.
bool environment::run_nodes_for(const lane_group& waiting) {
  constexpr int idle_waits_max = 50;  // Each wait takes about 1 ms of real time.
  constexpr std::size_t turns_per_wait = 2'000;
  const auto nodes = network_->lanes();
  if (std::ranges::find(nodes, &waiting) == nodes.end()) return false;
  const auto sent = network_->sent();
  network_->catch_up();
  bool is_busy = true;
  for (std::size_t turn = 0; is_busy && turn < turns_per_wait; ++turn) {
    is_busy = false;
    for (auto* const lanes : network_->lanes()) is_busy = lanes->poll(duration::zero()) || is_busy;
  }
  if (network_->sent() != sent) {
    idle_waits_ = 0;
    return true;
  }
  if (network_->has_had_peers() && ++idle_waits_ > idle_waits_max)
    clock_->advance_to(now() + milliseconds(1));
  return false;
}

// The world is at rest when nothing is left to do, and the nodes' periodic work has sent nothing.
void environment::run() {
  if (running_) return;  // A handler has called this, and the outer call will do the work.
  const running_mark mark(running_);
  idle_waits_ = 0;
  std::optional<std::uint64_t> sent_before;
  const std::clock_t cpu_time_end = std::clock() + cpu_time_max;
  for (std::size_t turn = 0; turn < turns_max && std::clock() < cpu_time_end; ++turn) {
    if (step()) continue;
    if (std::exchange(sent_before, network_->sent()) == network_->sent()) return;
    network_->catch_up();
  }
  fail("does not come to rest: something is due again and again at the same time");
}

// Jumps from one due timer to the next, so that each timer fires at its own time.
void environment::advance(duration interval) {
  const auto until = clock_->now() + interval;
  run();
  for (;;) {
    std::optional<time_point> next;
    for (auto* const lanes : groups()) {
      const auto due = lanes->next_due();
      if (due && (!next || *due < *next)) next = due;
    }
    if (!next || *next > until) break;
    clock_->advance_to(*next);
    run();
  }
  clock_->advance_to(until);
  run();
}

}  // namespace detail

world::world() : environment_(std::make_shared<detail::environment>()) {}

void world::run() {
  environment_->run();
}

void world::advance(duration interval) {
  environment_->advance(interval);
}

time_point world::now() const {
  return environment_->now();
}

void world::partition(const std::vector<std::reference_wrapper<server>>& side) {
  std::vector<std::string> names;
  for (server& node : side) {
    names.push_back(node.cluster().self().name);
    if (node.time().environment_ != environment_ || !environment_->network().has_node(names.back()))
      detail::fail("only the running nodes of this world can be partitioned");
  }
  environment_->network().partition(names);
}

void world::heal() {
  environment_->network().heal();
  run();
}

bool world::run_until(const std::function<bool()>& condition, milliseconds timeout) {
  const auto until = clock::now() + timeout;
  for (;;) {
    run();
    if (condition()) return true;
    if (clock::now() >= until) return false;
    std::this_thread::sleep_for(milliseconds(1));
  }
}

}  // namespace gossamer::testing
