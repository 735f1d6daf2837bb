#include "tests/simulation/singleton_scenario.hpp"

#include "tests/simulation/handover_scenario.hpp"

#include <fmt/format.h>

namespace gossamer::simulation {

plan draw_singleton_plan(std::uint64_t seed, std::size_t machines, double minutes) {
  plan drawn = draw_handover_plan(seed, machines == 0 ? 4 + seed / 10 % 4 : machines, minutes);
  if (seed % 5 != 4) return drawn;
  return {.seed = seed,
          .machines = drawn.machines,
          .faults_end = drawn.faults_end + seconds(30),
          .script = fault_script::single_crashes,
          .faults = {}};
}

void singleton_scenario::begin(world& w, const plan& p) {
  world_ = &w;
  random_ = seeded_random(p.seed ^ 0x6f6e65U);
  is_rolling_ = p.rolling;
  has_deaths_ = p.script == fault_script::single_crashes;
  faults_end_ = w.now() + p.faults_end;
  options_.membership.seeds = draw_seeds(random_, p.machines);
  if (p.seed % 3 == 0) use_rounds(options_.link);
  draw_votes(options_, p.seed, /*has_folders=*/!(is_rolling_ || has_deaths_) || p.seed % 3 != 0);
  if (!options_.has_votes && !is_rolling_ && !has_deaths_ && p.seed % 2 == 0)
    options_.members_min = p.machines / 2 + 1;
  w.at(w.now() + seconds(3), [this] { work(); });
  if (has_deaths_) w.at(w.now() + seconds(10), [this] { kill_holder(); });
}

// Machine 1 only calls.
std::unique_ptr<node> singleton_scenario::make(environment& env, const boot_info& boot) {
  singleton_node::listener callbacks{
      [this](const auto& host) { on_start(host); },
      [this](std::uint64_t number, bool is_handled) { on_arrival(number, is_handled); },
      [this](const std::string& problem) { wrong(problem); }};
  auto process = std::make_unique<singleton_node>(env, boot, options_, world_->now(),
                                                  boot.machine != 1, std::move(callbacks));
  world_->persist_epoch(boot.machine, process->swim().self().epoch);
  return process;
}

std::vector<singleton_node*> singleton_scenario::all() const {
  std::vector<singleton_node*> nodes;
  for (std::size_t i = 0; i < world_->size(); ++i) {
    if (node* const process = world_->process(i))
      nodes.push_back(static_cast<singleton_node*>(process));
  }
  return nodes;
}

void singleton_scenario::wrong(const std::string& problem) {
  world_->trace("WRONG " + problem);
  violated(*world_, problem);
}

void singleton_scenario::work() {
  if (world_->now() > faults_end_) return;
  world_->at(world_->now() + milliseconds(random_.below(is_rolling_ ? 6 : 60)), [this] { work(); });
  world_->visit(random_.below(world_->size()), [this](node& process) {
    auto& caller = static_cast<singleton_node&>(process);
    if (caller.is_leaving() || !caller.has_joined()) return;
    callers_.push_back(caller.boot().boot);
    caller.call(world_->now(), callers_.size() - 1);
  });
}

// A host that loses power answers nothing, whereas the host of a killed process refuses
// connections. With votes, the host may also be cut off and run on.
void singleton_scenario::kill_holder() {
  if (world_->now() + takeover_time_max > faults_end_) return;
  for (const singleton_node* const host : all()) {
    if (!host->fence()) continue;
    const std::size_t machine = host->boot().machine;
    std::vector<std::size_t> sides(world_->size());
    sides[machine] = random_.below(2);
    world_->net().set_groups(sides);
    const bool runs_on = options_.has_votes && sides[machine] == 1 && random_.below(2) == 0;
    if (!runs_on) world_->crash(machine);
    died_at_ = world_->now();
    world_->at(world_->now() + milliseconds(runs_on ? 16'000 : random_.below(16'000)),
               [this, machine] {
                 world_->net().heal();
                 world_->boot(machine);
               });
  }
  world_->at(world_->now() + seconds(20), [this] { kill_holder(); });
}

void singleton_scenario::on_start(const singleton_node& host) {
  died_at_.reset();
  const bool is_unbroken = is_rolling_ || has_deaths_;
  if (!is_unbroken && !options_.has_votes) return;
  for (const singleton_node* const other : all()) {
    // A process that stands still can end its instance only when it goes on.
    const bool has_overslept = world_->is_paused(other->boot().machine) &&
                               world_->now() >= other->core().votes().kept_until();
    if (other != &host && other->fence() && !has_overslept)
      wrong(fmt::format("n{} starts an instance beside that of n{}", host.boot().machine,
                        other->boot().machine));
  }
  if (std::exchange(last_fence_, *host.fence()) >= *host.fence() && is_unbroken)
    wrong("a fence does not grow");
}

void singleton_scenario::on_arrival(std::uint64_t number, bool is_handled) {
  if (!is_handled) return;
  if (!handled_.insert(number).second) wrong(fmt::format("call {} is handled twice", number));
  if (std::exchange(last_handled_[callers_[number]], number) > number &&
      (is_rolling_ || has_deaths_))
    wrong(fmt::format("call {} is handled after a later one", number));
}

void singleton_scenario::sample(world& w) {
  for (const singleton_node* const process : all())
    w.persist_epoch(process->boot().machine, process->swim().self().epoch);
  // The hosts that stay down could be the majority.
  for (std::size_t i = 0; options_.has_votes && w.now() > faults_end_ && i < w.size(); ++i)
    w.boot(i);
  if (died_at_ && w.now() > *died_at_ + takeover_time_max)
    wrong("no instance runs 15 s after a death");
}

void singleton_scenario::end(world&) {
  const auto nodes = all();
  const bool may_run =
      nodes.size() >= options_.members_min && std::ranges::any_of(nodes, &singleton_node::offers);
  const auto count = std::ranges::count_if(
      nodes, [](const auto* process) { return process->fence().has_value(); });
  if (count != (may_run ? 1 : 0)) wrong(fmt::format("{} instances run at the end", count));
  for (const singleton_node* const process : nodes) {
    if (process->election().holder_of("actors").has_value() != may_run)
      wrong(fmt::format("n{} does not know which instance runs", process->boot().machine));
  }
  if (is_rolling_ && handled_.size() != callers_.size())
    wrong(fmt::format("a roll loses {} of {} calls", callers_.size() - handled_.size(),
                      callers_.size()));
  if ((is_rolling_ || has_deaths_) && handled_.empty()) wrong("no call was handled");
}

}  // namespace gossamer::simulation
