#include "tests/simulation/presence_scenario.hpp"

#include <algorithm>
#include <fmt/format.h>

namespace gossamer::simulation {

void presence_scenario::begin(world& w, const plan& p) {
  world_ = &w;
  random_ = seeded_random(p.seed ^ 0x7072U);
  is_rolling_ = p.rolling;
  info_bytes_ = p.seed % 4 == 1 ? 20'000 : 0;  // so that all users take several updates
  faults_end_ = w.now() + p.faults_end;
  options_.membership.seeds = draw_seeds(random_, p.machines);
  if (!is_rolling_ && random_.below(2) == 0) options_.link.unreachable_after = seconds(6);
  if (p.seed % 3 == 0) use_rounds(options_.link);
  for (int i = 0; i < 40; ++i) {
    clients_.push_back(
        {{fmt::format("r{}", random_.below(3)), fmt::format("u{}", random_.below(12))}});
    changed_at_[clients_.back().key] = w.now();
  }
  w.at(w.now() + seconds(3), [this] { work(); });
}

std::unique_ptr<node> presence_scenario::make(environment& env, const boot_info& boot) {
  presence_node::listener heard;
  heard.wrong = [this](const auto& who, const auto& what) { wrong(who, what); };
  heard.closes = [this](const presence_node& who) {
    for (auto& one : clients_) {
      if (!has_ended_ && one.machine == who.boot().machine) goes(one);
    }
  };
  heard.published = [this](const presence_node& who) {
    if (!is_rolling_ || !is_steady() || !who.has_subscribers() ||
        who.listed().size() == changed_at_.size())
      return;
    wrong(who,
          fmt::format("lists {} of {} users in a roll", who.listed().size(), changed_at_.size()));
  };
  auto made = std::make_unique<presence_node>(env, boot, options_, world_->now(), std::move(heard));
  world_->persist_epoch(boot.machine, made->swim().self().epoch);
  return made;
}

presence_node* presence_scenario::running(std::size_t machine) const {
  return static_cast<presence_node*>(world_->process(machine));
}

std::vector<presence_node*> presence_scenario::all() const {
  std::vector<presence_node*> found;
  for (std::size_t i = 0; i < world_->size(); ++i) {
    if (presence_node* who = running(i)) found.push_back(who);
  }
  return found;
}

void presence_scenario::wrong(const presence_node& who, const std::string& what) {
  if (has_ended_) return;
  world_->trace("WRONG " + what);
  violated(*world_, fmt::format("n{} {}", who.boot().machine, what));
}

// -- the load -------------------------------------------------------------------------------------

std::string presence_scenario::some_info() {
  return std::to_string(random_.below(1000)) + std::string(info_bytes_, '0');
}

void presence_scenario::work() {
  if (has_ended_) return;
  world_->at(world_->now() + milliseconds(1 + random_.below(60)), [this] { work(); });
  for (auto& one : clients_) {
    if (!one.machine && one.returns_at <= world_->now()) connect(one);
  }
  const auto has_come = [](const client& one) { return one.machine.has_value(); };
  if (!all_came_at_ && std::ranges::all_of(clients_, has_come) &&
      (!is_rolling_ || is_membership_settled())) {
    all_came_at_ = world_->now();
  }
  if (is_steady() && random_.below(4) == 0) disturb(clients_[random_.below(clients_.size())]);
  if (world_->now() < faults_end_ || !is_membership_settled() || world_->has_stalled_link())
    return settled_at_.reset();
  if (!settled_at_) settled_at_ = world_->now();
  compare_lists();
}

void presence_scenario::connect(client& who) {
  const std::size_t machine = random_.below(world_->size());
  world_->visit(machine, [&](node&) {
    if (!running(machine)->takes_clients()) return;
    who.machine = machine;
    changed_at_[who.key] = world_->now();
    running(machine)->connect(world_->now(), who.key, some_info());
  });
}

void presence_scenario::disturb(client& who) {
  if (!who.machine) return;
  world_->visit(*who.machine, [&](node& n) {
    auto& host = static_cast<presence_node&>(n);
    changed_at_[who.key] = world_->now();
    if (random_.below(3) == 0) return host.set_info(world_->now(), who.key, some_info());
    goes(who);
    host.disconnect(world_->now(), who.key);
  });
}

void presence_scenario::goes(client& who) {
  who.machine.reset();
  who.returns_at = world_->now() + milliseconds(random_.below(is_rolling_ ? 1'500 : 15'000));
  changed_at_[who.key] = world_->now();
}

void presence_scenario::sample(world& w) {
  for (const presence_node* who : all())
    w.persist_epoch(who->boot().machine, who->swim().self().epoch);
}

// -- the checks -----------------------------------------------------------------------------------

bool presence_scenario::is_membership_settled() const {
  const auto nodes = all();
  return std::ranges::all_of(nodes, [&](const presence_node* who) {
    const auto is_known = [who](const presence_node* other) {
      return other == who || who->lives(other->self());
    };
    return !world_->is_paused(who->boot().machine) && who->takes_clients() &&
           who->peers().size() + 1 == nodes.size() && std::ranges::all_of(nodes, is_known);
  });
}

void presence_scenario::compare_lists() {
  const auto nodes = all();
  for (const auto& [key, at] : changed_at_) {
    if (world_->now() < std::max(at, *settled_at_) + presence_node::linger + exact_within) continue;
    const bool is_there = std::ranges::any_of(
        clients_, [&key = key](const client& one) { return one.machine && one.key == key; });
    for (const presence_node* who : nodes) {
      ++comparisons_;
      const auto found = who->listed().find(key);
      const auto first = nodes.front()->listed().find(key);
      const std::string name = key.user + " in " + key.room;
      if ((found != who->listed().end()) != is_there) {
        wrong(*who, (is_there ? "misses " : "has the ghost ") + name);
      } else if (is_there && first != nodes.front()->listed().end() &&
                 found->second != first->second) {
        wrong(*who, "has another info of " + name);
      }
    }
  }
}

void presence_scenario::end(world& w) {
  if (!all().empty() && comparisons_ == 0) violated(w, "no list was ever compared");
  has_ended_ = true;
}

}  // namespace gossamer::simulation
