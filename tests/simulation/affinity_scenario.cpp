#include "tests/simulation/affinity_scenario.hpp"

#include <algorithm>
#include <fmt/format.h>

namespace gossamer::simulation {
namespace {

/// Returns true if the fault may keep running nodes from hearing each other for long.
bool may_split_cluster(const fault& event) {
  switch (event.kind) {
    case fault_kind::crash:
    case fault_kind::restart:
    case fault_kind::leave:
    case fault_kind::roll:
    case fault_kind::duplication:
    case fault_kind::reordering:
    case fault_kind::junk:
    case fault_kind::clock_step:
    case fault_kind::crossed_links: return false;
    case fault_kind::delay:
    case fault_kind::slow: return event.amount > milliseconds(60);
    case fault_kind::pause:
    case fault_kind::half_open_link:
    case fault_kind::forgotten_link: return event.lasts > milliseconds(1500);
    default: return true;
  }
}

}  // namespace

void affinity_scenario::begin(world& machines, const plan& faults) {
  world_ = &machines;
  plan_ = faults;
  random_ = seeded_random(plan_.seed ^ 0x6b6579U);
  ledger_.emplace(machines, [this](const std::string& message) { violated(*world_, message); });
  ledger_->objection = std::bind_front(&affinity_scenario::objection, this);
  draw_votes(options_, plan_.seed, /*has_folders=*/true);
  if (plan_.seed % 3 == 0) options_.members_min = plan_.machines / 2 + 1;
  if (!plan_.rolling && random_.below(2) == 0) options_.link.unreachable_after = seconds(6);
  options_.is_audited = false;
  majority_at_.resize(plan_.machines);
  for (std::size_t machine = 0; machine < plan_.machines; ++machine) {
    options_.membership.seeds.push_back(world::address_of(machine));
    workers_.emplace_back(machines, machine, *ledger_,
                          std::bind_front(&affinity_scenario::offer, this));
    if (plan_.seed % 2 == 1)
      machines.step_clock(machine, static_cast<std::int64_t>(random_.below(300'000'000)));
  }
  watch();
  work();
}

std::unique_ptr<node> affinity_scenario::make(environment& env, const boot_info& boot) {
  affinity_worker& worker = workers_[boot.machine];
  auto child = std::make_unique<affinity_node>(env, boot, options_, world_->now(), worker);
  world_->persist_epoch(boot.machine, child->swim().self().epoch);
  worker.attach(*child, has_store());
  unsettled_at_ = world_->now();
  find_minority();  // The new node may complete a majority before the next watch.
  return child;
}

std::vector<std::size_t> affinity_scenario::live_machines() const {
  std::vector<std::size_t> machines;
  for (std::size_t machine = 0; machine < workers_.size(); ++machine) {
    if (workers_[machine].child() != nullptr) machines.push_back(machine);
  }
  return machines;
}

// -- the load -------------------------------------------------------------------------------------

void affinity_scenario::offer(const node_id& taker, const std::string& key) {
  for (affinity_worker& worker : workers_) {
    if (worker.child() != nullptr && worker.child()->self() == taker)
      worker.locate(key, affinity::lookup_mode::claim);
  }
}

// New names come into use all the time, so that the sides of a partition race for free keys too.
void affinity_scenario::work() {
  if (world_->elapsed() > plan_.faults_end + seconds(3)) return;
  world_->at(world_->now() + milliseconds(random_.below(30)), [this] { work(); });
  const auto first_number = static_cast<std::uint64_t>(world_->elapsed() / milliseconds(500));
  const std::uint64_t number = first_number + random_.below(30);
  const std::string key = fmt::format("k{}", number);
  const std::uint64_t action = random_.below(10);
  for (affinity_worker& worker : workers_) {
    if (!worker.is_running() || random_.below(3) == 0) continue;
    if (action == 0) {
      worker.use(key);
    } else if (action == 1) {
      worker.hand_over(key);
    } else if (action < 6) {
      if (number % 2 == 0) worker.release(key);
    } else if (number % 3 == 0 && random_.below(4) == 0) {
      worker.locate(key, affinity::lookup_mode::make);
    } else {
      worker.locate(key, action < 8 ? affinity::lookup_mode::claim : affinity::lookup_mode::spread);
    }
  }
}

void affinity_scenario::disturb() {
  const std::size_t machine = random_.below(workers_.size());
  if (!workers_[machine].is_serving()) return;
  unsettled_at_ = world_->now();
  if (random_.below(2) == 0) return world_->pause(machine, milliseconds(random_.below(1500)));
  workers_[machine].restart_child(milliseconds(20 + random_.below(400)));
}

// Each key is asked for several times, as by the players of one game.
void affinity_scenario::settled(world&) {
  const auto machines = live_machines();
  for (std::size_t i = 0; i < spread_key_count && !machines.empty(); ++i) {
    world_->at(world_->now() + milliseconds(random_.below(1000)), [this, i, front = machines[0]] {
      for (std::uint64_t count = 1 + random_.below(6); count > 0; --count)
        workers_[front].locate(fmt::format("spread{}", i), affinity::lookup_mode::spread);
    });
  }
}

// -- the checks -----------------------------------------------------------------------------------

std::string affinity_scenario::objection(std::size_t taker, std::size_t holder,
                                         const std::string& key) {
  affinity_node* const rival = workers_[holder].child();
  if (!workers_[taker].child()->roster().votes.has_votes || rival == nullptr ||
      ledger_->whole_at() < workers_[holder].childless_at())
    return "";
  // A child that restarts forgets its votes, and may have been the only one to know of this key.
  const time_point voted_at = ledger_->keys().at(key).partial_vote_at;
  if (std::ranges::any_of(workers_, [&](const affinity_worker& voter) {
        return voter.child() != nullptr && voter.childless_at() > voted_at;
      }))
    return "";
  const auto remembers = [&](const affinity_worker& voter) {
    return &voter != &workers_[holder] && voter.childless_at() < ledger_->whole_at();
  };
  if (std::ranges::none_of(workers_, remembers)) return "";
  if (rival->table().holder_of(key) == rival->self() &&
      world_->now() < rival->core().pause_deadline())
    return "which serves it";
  const bool is_used = ledger_->keys().at(key).holders.at(holder).is_used;
  return is_used && !has_store() ? "which has its only state" : "";
}

bool affinity_scenario::may_all_take() const {
  return std::ranges::all_of(live_machines(), [this](std::size_t machine) {
    return workers_[machine].child()->roster().votes.may_take();
  });
}

void affinity_scenario::watch() {
  const time_point now = world_->now();
  world_->at(now + watch_interval, [this] { watch(); });
  const bool may_split = has_splitting_fault();
  if (may_split || !are_rosters_complete() || world_->has_stalled_link()) unsettled_at_ = now;
  const bool is_settled = now > unsettled_at_ + seconds(2);
  ledger_->set_whole(is_settled || (ledger_->is_whole() && !may_split));
  find_minority();
  for (const std::size_t machine : live_machines()) {
    world_->persist_epoch(machine, workers_[machine].child()->swim().self().epoch);
    workers_[machine].check_lookups();
  }
  if (is_settled && now >= compared_at_ + seconds(1)) compare_tables();
  if (world_->elapsed() < plan_.faults_end && (now > unsettled_at_ || may_split) &&
      random_.below(30) == 0)
    disturb();
}

bool affinity_scenario::has_splitting_fault() const {
  return std::ranges::any_of(plan_.faults, [elapsed = world_->elapsed()](const fault& event) {
    return may_split_cluster(event) && elapsed + watch_interval >= event.begins &&
           elapsed <= event.begins + event.lasts;
  });
}

bool affinity_scenario::are_rosters_complete() const {
  const auto machines = live_machines();
  return !machines.empty() && std::ranges::all_of(machines, [&](std::size_t machine) {
    const cluster::roster& members = workers_[machine].child()->roster();
    const auto is_listed = [&](std::size_t other) {
      const auto* const peer = members.find(workers_[other].child()->self());
      return other == machine || (peer != nullptr && peer->serves());
    };
    return workers_[machine].is_serving() && members.has_joined &&
           members.peers.size() + 1 == machines.size() && std::ranges::all_of(machines, is_listed);
  });
}

// The network decides here, and not the roster. A path through other nodes counts.
void affinity_scenario::find_minority() {
  const auto machines = live_machines();
  const network& net = world_->net();
  ledger_->minority.clear();
  for (std::size_t machine = 0; machine < workers_.size(); ++machine) {
    std::vector<std::size_t> side{machine};
    for (std::size_t i = 0; i < side.size() && side.size() < options_.members_min; ++i) {
      for (const std::size_t other : machines) {
        if (net.reaches(other, side[i]) && std::ranges::count(side, other) == 0)
          side.push_back(other);
      }
    }
    if (side.size() >= options_.members_min || !workers_[machine].is_running())
      majority_at_[machine] = world_->now();
    if (world_->now() > majority_at_[machine] + options_.link.silence_max + seconds(2))
      ledger_->minority.insert(machine);
  }
}

void affinity_scenario::compare_tables() {
  compared_at_ = world_->now();
  if (!may_all_take()) return;
  const auto machines = live_machines();
  for (const auto& [key, history] : ledger_->keys()) {
    if (world_->now() < history.changed_at + seconds(1)) continue;
    // An absent node's outdated claim keeps a lapsed key waiting until the hold ends.
    if (!history.lapsed.empty() && workers_[machines[0]].child()->roster().votes.may_return)
      continue;
    std::optional<node_id> holder;
    for (const std::size_t machine : machines) {
      if (!workers_[machine].keys().contains(key)) continue;
      if (holder) ledger_->fail(machine, "stays a second holder of " + key);
      holder = workers_[machine].child()->self();
    }
    for (const std::size_t machine : machines) {
      ++ledger_->totals.comparisons;
      if (workers_[machine].child()->table().holder_of(key) != holder)
        ledger_->fail(machine, "is wrong about the holder of " + key);
    }
  }
}

void affinity_scenario::check_spread() {
  // A node may catch up on the keys that it has not taken earlier.
  constexpr std::size_t deviation_max = 20;
  const auto machines = live_machines();
  std::size_t total = 0;
  for (const std::size_t machine : machines) {
    const auto count = static_cast<std::size_t>(
        std::ranges::count_if(workers_[machine].keys(),
                              [](const auto& entry) { return entry.first.starts_with("spread"); }));
    const std::size_t share = spread_key_count / machines.size();
    if (count > share + deviation_max || count + deviation_max < share)
      ledger_->fail(machine, fmt::format("has {} new keys instead of about {}", count, share));
    total += count;
  }
  if (total != spread_key_count) violated(*world_, fmt::format("{} new keys are held", total));
}

void affinity_scenario::end(world&) {
  if (live_machines().size() >= options_.members_min && may_all_take()) check_spread();
  if (!live_machines().empty() && world_->now() > compared_at_ + seconds(2))
    violated(*world_, "the cluster has not settled");
  for (affinity_worker& worker : workers_) worker.detach();
}

}  // namespace gossamer::simulation
