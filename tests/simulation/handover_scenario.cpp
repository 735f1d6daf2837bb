#include "tests/simulation/handover_scenario.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <iterator>

namespace gossamer::simulation {

namespace {

constexpr std::size_t clients_count = 24;
constexpr std::size_t client_rooms_count = 12;
constexpr std::size_t entity_keys_count = 40;
/// The first nodes are still joining then.
constexpr duration load_begins = seconds(3);
/// About as long as a transfer takes.
constexpr duration burst_time = milliseconds(8);
/// The load is heavier for so long after a change of members.
constexpr duration busy_time = milliseconds(200);

bool sets_a_clock(const fault& f) {
  return f.kind == fault_kind::clock_step || f.kind == fault_kind::reinstall ||
         f.kind == fault_kind::wrong_clock;
}

bool hosts_entities(const handover_node* process) {
  return process->entities().is_host;
}

}  // namespace

plan draw_handover_plan(std::uint64_t seed, std::size_t machines, double minutes) {
  if (machines == 0) machines = 3 + static_cast<std::size_t>(seed / 10 % 4);
  if (seed % 5 == 3) return draw_plan(seed, machines, minutes);
  return (seed % 5 < 2 ? draw_roll : draw_churn)(seed, machines, minutes);
}

plan draw_entity_plan(std::uint64_t seed, std::size_t machines, double minutes) {
  constexpr std::array kinds{fault_kind::isolation, fault_kind::rejection, fault_kind::pause,
                             fault_kind::crash};
  plan drawn = draw_handover_plan(seed, machines, minutes);
  if (seed % 10 != 6) return drawn;
  const fault outage{kinds[seed / 20 % kinds.size()],
                     milliseconds(8000 + seed * 397 % 3000),
                     seconds(20),
                     seed / 10 % drawn.machines,
                     0,
                     0,
                     {},
                     0,
                     /*pattern=*/1};
  return {.seed = seed,
          .machines = drawn.machines,
          .faults_end = outage.begins + outage.lasts,
          .script = fault_script::single_partition,
          .faults = {outage}};
}

handover_scenario::handover_scenario(bool has_callers)
    : has_callers_(has_callers),
      clients_([this](const std::string& what) { wrong(what); }),
      calls_([this](const std::string& what) { wrong(what); }) {}

void handover_scenario::begin(world& w, const plan& p) {
  world_ = &w;
  random_ = seeded_random(p.seed ^ 0x686fU);
  is_rolling_ = p.rolling;
  has_large_entity_ = p.seed % 7 == 3;
  if (p.seed % 3 == 0) use_rounds(options_.wired.link);
  options_.wired.membership.seeds = draw_seeds(random_, p.machines);
  if (random_.below(2) == 0) options_.wired.membership.greeting = milliseconds(500);
  draw_votes(options_.wired, p.seed, /*has_folders=*/!is_rolling_ || p.seed % 3 != 0);
  if (has_votes()) calls_.expect_votes();
  faults_end_ = p.faults_end;
  if (is_rolling_) {
    clients_.expect_no_loss();
    calls_.expect_no_loss();
  } else if (p.script == fault_script::single_partition) {
    if (has_votes() && !p.faults.empty()) outage_ = p.faults.front();
  } else {
    if (random_.below(2) == 0) options_.calls = {.calls_max = 8, .timeout = milliseconds(500)};
    if (random_.below(2) == 0) options_.wired.link.unreachable_after = seconds(6);
    if (random_.below(3) == 0) options_.wired.link.hold_time = seconds(8);
  }
  if (std::ranges::any_of(p.faults, sets_a_clock)) {
    calls_.distrust_clocks();  // A store would refuse the terms of a clock that is behind.
  } else if (p.seed % 2 == 0) {
    store_.saves_before_answer = random_.below(2) == 0;
    options_.store = &store_;
  }
  load_until_ = w.now() + p.faults_end + seconds(is_rolling_ ? 1 : 10);
  w.at(w.now() + load_begins, [this] { work(); });
}

std::unique_ptr<node> handover_scenario::make(environment& env, const boot_info& boot) {
  handover_node::listener heard;
  heard.member = [this](const auto& who, const auto& n) { heard_member(who, n); };
  heard.link = [this](const auto& who, const auto& n) { heard_link(who, n); };
  heard.serves = [this](const auto& who) { serves(who); };
  heard.leaves = [this] { leaves(); };
  heard.ends = [this](const auto& who) { ends(who); };
  heard.wrong = [this](const auto& who, const std::string& what) {
    wrong(fmt::format("n{} {}", who.boot().machine, what));
  };
  auto made = std::make_unique<handover_node>(env, boot, options_, world_->now(), clients_, calls_,
                                              std::move(heard));
  made->entities().is_host = !has_callers_ || boot.machine != 1;
  world_->persist_epoch(boot.machine, made->swim().self().epoch);
  return made;
}

void handover_scenario::wrong(const std::string& what) {
  if (has_ended_) return;  // the world destroys its nodes
  world_->trace("WRONG " + what);
  violated(*world_, what);
}

handover_node* handover_scenario::running(std::size_t machine) const {
  return static_cast<handover_node*>(world_->process(machine));
}

std::vector<handover_node*> handover_scenario::all() const {
  std::vector<handover_node*> found;
  for (std::size_t i = 0; i < world_->size(); ++i) {
    if (handover_node* who = running(i)) found.push_back(who);
  }
  return found;
}

// -- the load -------------------------------------------------------------------------------------

void handover_scenario::act(std::size_t machine, const action& what) {
  world_->visit(machine, [&](node& n) { static_cast<handover_node&>(n).act(world_->now(), what); });
}

void handover_scenario::act_soon(duration at_most, action what) {
  const auto after = random_.below(static_cast<std::uint64_t>(at_most.count()) + 1);
  world_->at(world_->now() + duration(static_cast<duration::rep>(after)),
             [this, what = std::move(what)] { act(random_.below(world_->size()), what); });
}

void handover_scenario::work() {
  if (world_->now() >= load_until_) return;
  const std::uint64_t pause_ms = world_->now() < changed_at_ + busy_time ? 8 : 100;
  world_->at(world_->now() + milliseconds(1 + random_.below(pause_ms)), [this] { work(); });
  const std::string room = fmt::format("r{}", random_.below(client_rooms_count));
  broadcast(room, {});
  const auto key = random_.below(entity_keys_count);
  call(key == 0 && has_large_entity_ ? entity_load::large_key : fmt::format("k{}", key),
       1 + random_.below(3));
  if (clients_.clients().size() >= clients_count) return move_a_client();
  act_soon({}, [room](handover_node& n) {
    if (n.takes_clients()) n.sessions().connect(room);
  });
  if (!clients_.clients().empty()) move_a_client();
}

void handover_scenario::broadcast(const std::string& room, duration within) {
  act_soon(within, [room](handover_node& n) {
    if (n.is_open() && n.has_joined()) n.sessions().broadcast(room);
  });
}

void handover_scenario::call(const std::string& key, std::size_t count) {
  act_soon({}, [this, key, count](handover_node& n) {
    const duration elapsed = world_->elapsed();
    calls_.set_service_due(outage_ && n.boot().machine != outage_->machine &&
                           elapsed > outage_->begins + takeover_time_max &&
                           elapsed < faults_end_ - seconds(1));
    for (std::size_t i = 0; i < count && n.entities().takes_calls(); ++i) n.entities().call(key);
    calls_.set_service_due(false);
  });
}

void handover_scenario::move_a_client() {
  const auto& clients = clients_.clients();
  const auto drawn = static_cast<std::ptrdiff_t>(random_.below(clients.size()));
  const auto [pid, one] = *std::next(clients.begin(), drawn);
  if (one.claims_count != 0) return;
  if (one.is_connected) {
    return act(one.machine, [&pid = pid](handover_node& n) { n.sessions().disconnect(pid); });
  }
  come_back(pid);
  if (random_.below(4) == 0) come_back(pid);
  for (int i = 0; i < 5; ++i) broadcast(one.room, burst_time);
}

void handover_scenario::come_back(const session_id& pid) {
  act_soon(milliseconds(2), [this, pid](handover_node& n) {
    const auto found = clients_.clients().find(pid);
    if (found == clients_.clients().end() || found->second.is_connected) return;
    if (!n.takes_clients()) return;
    world_->trace(fmt::format("{} comes to n{}", pid.text(), n.boot().machine));
    n.sessions().claim(pid);
  });
}

void handover_scenario::sample(world& w) {
  for (std::size_t i = 0; i < w.size(); ++i) {
    act(i, [](handover_node& n) { n.sessions().expire(); });
    // The hosts that stay down could be the majority.
    if (has_votes() && w.elapsed() > faults_end_) w.boot(i);
  }
}

// -- what the nodes say ---------------------------------------------------------------------------

void handover_scenario::heard_member(const handover_node& who, const membership::notice& n) {
  using kind = membership::notice_kind;
  const std::size_t machine = who.boot().machine;
  world_->trace(fmt::format("n{} says {} {}#{:04x}", machine, text_of(n.kind), n.subject.name,
                            n.subject.id.low & 0xffffU));
  if (n.kind == kind::up || n.subject.leaving) changed_at_ = world_->now();
  if (n.kind == kind::renewed) {
    world_->persist_epoch(machine, n.subject.epoch);
    if (!has_votes()) calls_.split("a node has a new id");
  }
  if (has_votes()) return;
  if (n.kind != kind::down && n.kind != kind::left && n.kind != kind::replaced) return;
  if (n.kind != kind::down) known_ends_.emplace(who.self(), n.subject.id);
  for (const handover_node* other : all()) {
    if (other->self() == n.subject.id && other->is_open()) calls_.split("a node is taken for dead");
  }
}

void handover_scenario::heard_link(const handover_node& who, const cluster::link_notice& n) {
  using cluster::link_event;
  world_->trace(fmt::format("n{} link to {:04x}: event {}, {}", who.boot().machine,
                            n.peer.low & 0xffffU, static_cast<int>(n.kind), text(n.cause)));
  if (n.kind == link_event::hold_ended) known_ends_.emplace(who.self(), n.peer);
  const bool is_lost = n.kind == link_event::reset || n.kind == link_event::missed ||
                       n.kind == link_event::discarded;
  if (is_lost && !is_rolling_) calls_.lose_state("messages are lost");
}

/// Without votes, a node cannot ask for the shards of one that membership has not shown it.
void handover_scenario::serves(const handover_node& who) {
  const cluster::roster& asked = who.entities().roster();
  for (const handover_node* other : all()) {
    const bool is_apart = other != &who && asked.find(other->self()) == nullptr;
    if (!is_apart || !other->is_open() || !other->entities().has_shards()) continue;
    const std::size_t machine = other->boot().machine;
    // A node that stands still serves nothing after its lease, but could not save before.
    const bool has_overslept = world_->now() >= other->core().votes().kept_until();
    for (std::size_t i = 0; has_overslept && i < shards::shard_count; ++i)
      calls_.serves(static_cast<shards::shard_index>(i), machine, 0);
    const bool may_lose = options_.store != nullptr ? has_overslept && !store_.saves_before_answer
                                                    : std::min(world_->elapsed(), faults_end_) >=
                                                          options_.wired.link.hold_time;
    if (!has_votes() || may_lose)
      calls_.split(fmt::format("n{} serves without n{}", who.boot().machine, machine));
  }
}

/// A plan does not wait for restarted nodes to be ready, as a real roll does. If it stops the last
/// node that is ready, nobody can take over.
void handover_scenario::leaves() {
  const auto takes_over = [](const auto* process) {
    return process->takes_clients() && hosts_entities(process);
  };
  if (!is_rolling_ || std::ranges::any_of(all(), takes_over)) return;
  world_->trace("no ready node is left, so this is no roll any more");
  is_rolling_ = false;
  clients_.allow_loss();
  calls_.allow_loss();
}

void handover_scenario::ends(const handover_node& who) {
  if (is_rolling_) {
    left_.insert(who.self());
  } else {
    calls_.lose_state("a node has ended");
  }
}

// -- when faults and load are over ----------------------------------------------------------------

/// A node may have loaded the entity behind a partition and ended there. The others cannot know
/// that if they have never met it, and still expect it back during its hold.
bool handover_scenario::may_be_stale(const std::string& key) const {
  const auto row = store_.rows.find(key);
  if (row == store_.rows.end() || is_rolling_ || has_votes()) return false;
  const node_id& last = row->second.fenced_by;
  const auto nodes = all();
  const auto knows_end = [&](const auto* who) { return known_ends_.contains({who->self(), last}); };
  return std::ranges::count(nodes, last, &handover_node::self) == 0 &&
         !std::ranges::all_of(nodes, knows_end);
}

void handover_scenario::check_stored(const handover_node& who) {
  for (const auto& [key, one] : who.entities().served()) {
    const entity_store::row& row = store_.rows.at(key);
    const auto saved = std::span(one.calls).first(one.calls.size() - one.copy.unsaved_calls);
    if ((one.copy.fence == row.fence && std::ranges::equal(saved, row.calls)) || may_be_stale(key))
      continue;
    wrong(fmt::format("n{} serves a stale state of {}", who.boot().machine, key));
  }
}

void handover_scenario::settled(world&) {
  const auto nodes = all();
  if (std::ranges::none_of(nodes, hosts_entities)) return;
  for (const auto& [pid, one] : std::map(clients_.clients())) {
    if (one.is_connected || one.claims_count != 0) continue;
    act(nodes[random_.below(nodes.size())]->boot().machine,
        [&pid = pid](handover_node& n) { n.sessions().claim(pid); });
  }
  // A calm cluster answers each call, whatever it has been through.
  calls_.expect_done();
  for (const handover_node* who : nodes) {
    if (options_.store != nullptr) check_stored(*who);
    for (std::size_t i = 0; i < 4; ++i) {
      const auto key = fmt::format("k{}", random_.below(entity_keys_count));
      if (may_be_stale(key)) continue;
      act(who->boot().machine, [&](handover_node& n) { n.entities().call(key); });
    }
  }
}

void handover_scenario::end(world&) {
  std::multiset<std::uint64_t> kept;
  for (const auto& [key, row] : store_.rows) kept.insert(row.calls.begin(), row.calls.end());
  std::set<node_id> whole = left_;
  for (const handover_node* who : all()) {
    const std::size_t machine = who->boot().machine;
    if (!who->is_idle()) wrong(fmt::format("n{} has open transfers or fetches", machine));
    if (!who->entities().is_idle()) wrong(fmt::format("n{} has open calls or claims", machine));
    for (const auto& [key, one] : who->entities().served())
      kept.insert(one.unsaved().begin(), one.unsaved().end());
    whole.insert(who->self());
  }
  clients_.audit_calm([&](const node_id& origin) { return !whole.contains(origin); });
  if (std::ranges::any_of(all(), hosts_entities)) calls_.audit_calm(kept);
  if (is_rolling_ && (sessions().fetched == 0 || entities().kept == 0)) wrong("nothing has moved");
  has_ended_ = true;
}

}  // namespace gossamer::simulation
