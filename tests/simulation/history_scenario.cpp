#include "tests/simulation/history_scenario.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <initializer_list>
#include <utility>

namespace gossamer::simulation {
namespace {

// The rooms, by their index: busy ones, large ones, quiet ones, and ones that stay empty. The large
// ones share a shard with every fourth of the others, which then takes several pages.
constexpr std::size_t busy_rooms_end = 3;
constexpr std::size_t large_rooms_end = 9;
constexpr std::size_t quiet_rooms_end = 36;
constexpr std::size_t empty_rooms_end = 40;

bool is_large_room(std::size_t index) {
  return index >= busy_rooms_end && index < large_rooms_end;
}

std::vector<std::string> history_rooms() {
  std::vector<std::string> rooms;
  for (std::size_t i = 0; rooms.size() < empty_rooms_end; ++i) {
    std::string name = fmt::format("r{}", i);
    const bool shares = is_large_room(rooms.size()) || rooms.size() % 4 == 0;
    if (!shares || shards::shard_of(name) == 1) rooms.push_back(std::move(name));
  }
  return rooms;
}

bool has_fault(const plan& p, std::initializer_list<fault_kind> kinds) {
  return std::ranges::find_first_of(p.faults, kinds, {}, &fault::kind) != p.faults.end();
}

}  // namespace

plan draw_history_plan(std::uint64_t seed, std::size_t machines, double minutes) {
  if (machines == 0) machines = 3 + static_cast<std::size_t>(seed / 10 % 4);
  if (seed % 5 == 3) return draw_plan(seed, machines, minutes);
  if (seed % 5 == 4) return draw_churn(seed, machines, minutes);
  plan p = draw_roll(seed, machines, minutes);
  if (seed % 5 == 0) return p;
  p.rolling = false;
  p.script = seed % 5 == 1 ? fault_script::single_crashes : fault_script::single_partition;
  std::erase_if(p.faults, [](const fault& f) { return f.kind != fault_kind::delay; });
  // A node that is cut off alone may need over a minute to give up all others.
  if (p.script == fault_script::single_partition) p.faults_end = seconds(130);
  return p;
}

history_promises history_scenario::draw_promises() {
  using enum fault_kind;
  history_promises made;
  made.limits.copies = random_.below(3) == 0 ? 1 + 2 * random_.below(2) : 2;
  const std::uint64_t bound = random_.below(10);
  made.trims = bound < 2;
  made.evicts = bound >= 7;
  made.limits.size = made.trims ? 1 + random_.below(12) : 10'000;
  if (bound == 7) made.limits.age = (2 + random_.below(20)) * room_history::wall_second;
  if (bound > 7) made.limits.bytes_max = 10'000 + random_.below(150'000);
  if (bound % 2 == 0) made.limits.fetch_bytes = 200;
  const bool crashes = plan_.script == fault_script::single_crashes;
  made.is_lossless = plan_.rolling || (crashes && made.limits.copies > 1);
  made.keeps_processes = !crashes && !has_fault(plan_, {crash, restart, leave, roll, mass_restart,
                                                        reinstall, wrong_clock});
  made.has_true_clocks = !has_fault(plan_, {clock_step, reinstall, wrong_clock});
  made.has_true_clocks &=
      plan_.script != fault_script::single_partition || made.evicts || plan_.seed % 3 == 0;
  made.evicts |= has_fault(plan_, {wrong_clock});
  world_->trace(fmt::format("copies={} size={} age={} bytes_max={}", made.limits.copies,
                            made.limits.size, made.limits.age, made.limits.bytes_max));
  return made;
}

void history_scenario::begin(world& w, const plan& p) {
  world_ = &w;
  plan_ = p;
  random_ = seeded_random(p.seed ^ 0x68697374U);
  faults_end_ = w.now() + p.faults_end;
  seen_.emplace(w, draw_promises(), [this](const std::string& what) {
    world_->trace("WRONG " + what);
    violated(*world_, what);
  });
  has_forgets_ = random_.below(2) == 0;
  const bool is_orderly = p.rolling || p.script != fault_script::none;
  auto& seeds = options_.membership.seeds = draw_seeds(random_, p.machines);
  // A node whose seeds are all down begins a cluster of its own, which is a partition.
  while (is_orderly && seeds.size() < p.machines) seeds.push_back(world::address_of(seeds.size()));
  if (!is_orderly && random_.below(2) == 0) options_.link.unreachable_after = seconds(6);
  if (p.seed % 3 == 0) use_rounds(options_.link);
  if (p.script == fault_script::single_crashes && p.machines > 4) options_.nodes_per_host = 2;
  rooms_ = history_rooms();
  for (std::size_t i = 0; i < readers_.size(); ++i) readers_[i].number = i;
  after(seconds(3), [this, is_orderly] {
    when([this, is_orderly] { return !is_orderly || is_restored(); }, [this] { begin_load(); });
  });
}

duration history_scenario::settle_time() const {
  return seconds(plan_.rolling || plan_.script != fault_script::none ? 15 : 50);
}

std::unique_ptr<node> history_scenario::make(environment& env, const boot_info& boot) {
  const auto on_end = [this, machine = boot.machine] {
    for (auto& one : readers_) {
      if (!has_ended_ && one.machine == machine) goes(one);
    }
  };
  auto made = std::make_unique<history_node>(env, boot, options_, world_->now(), *seen_, on_end);
  world_->persist_epoch(boot.machine, made->swim().self().epoch);
  return made;
}

void history_scenario::sample(world& w) {
  for (const history_node* who : all())
    w.persist_epoch(who->boot().machine, who->swim().self().epoch);
}

std::vector<history_node*> history_scenario::all() const {
  std::vector<history_node*> found;
  for (std::size_t i = 0; i < world_->size(); ++i) {
    if (node* const who = world_->process(i)) found.push_back(static_cast<history_node*>(who));
  }
  return found;
}

void history_scenario::visit_any(const std::function<void(history_node&)>& what) {
  world_->visit(random_.below(world_->size()), [&what](node& n) {
    if (auto& who = static_cast<history_node&>(n); who.takes_clients()) what(who);
  });
}

void history_scenario::after(duration pause, std::function<void()> what) {
  world_->at(world_->now() + pause, std::move(what));
}

void history_scenario::when(const std::function<bool()>& is_due,
                            const std::function<void()>& what) {
  if (is_due()) return what();
  after(milliseconds(5), [this, is_due, what] { when(is_due, what); });
}

bool history_scenario::is_restored(std::size_t cluster_count) const {
  const auto nodes = all();
  const bool has_enough = nodes.size() >= seen_->promised().limits.copies && cluster_count == 1;
  std::size_t served = 0;
  for (const history_node* who : nodes) {
    const auto& copies = who->logs().copies();
    if (!who->takes_clients() || copies.served_count() == 0 ||
        (has_enough && copies.underreplicated_count() != 0))
      return false;
    served += copies.served_count();
  }
  return served == cluster_count * room_history::shard_count;
}

// -- the load -------------------------------------------------------------------------------------

void history_scenario::begin_load() {
  for (std::size_t room = busy_rooms_end; room < large_rooms_end; ++room) {
    for (int i = 0; i < 6; ++i) visit_any([&](history_node& at) { publish(at, room); });
  }
  work();
  if (plan_.script == fault_script::single_crashes && plan_.seed % 4 == 0) return break_link();
  if (plan_.script == fault_script::single_partition && !seen_->promised().has_true_clocks)
    set_clocks();
  if (plan_.script == fault_script::single_crashes) after(seconds(1), [this] { crash_one(); });
  if (plan_.script == fault_script::single_partition) after(seconds(3), [this] { split(); });
}

void history_scenario::work() {
  const bool is_splitting = !sides_.empty() && !has_split_;
  after(milliseconds(1 + random_.below(is_splitting ? 400 : 60)), [this] { work(); });
  for (auto& one : readers_) {
    if (!one.machine && one.returns_at <= world_->now())
      visit_any([&](history_node& at) { connect(at, one); });
  }
  if (world_->now() > faults_end_ + seconds(3)) return;
  if (random_.below(3) == 0) disturb(readers_[random_.below(readers_.size())]);
  const std::size_t room = some_room();
  if (!publishes_ || room >= quiet_rooms_end) return;
  const bool is_burst = room < busy_rooms_end && random_.below(10) == 0;
  for (int i = is_burst ? 8 : 1; i > 0; --i)
    visit_any([&](history_node& at) { publish(at, room); });
}

std::size_t history_scenario::some_room() {
  return random_.below(random_.below(2) == 0 ? busy_rooms_end : rooms_.size());
}

void history_scenario::publish(history_node& at, std::size_t room) {
  history_ledger::write made{rooms_[room], random_.below(3) == 0};
  made.forgets =
      has_forgets_ && room % 3 == 2 && random_.below(room < busy_rooms_end ? 50 : 5) == 0;
  if (!sides_.empty()) made.side = sides_[at.boot().machine];
  if (is_one_sided_ && made.side != room % 2) return;
  room_history::request what{.room = made.room};
  what.new_entry.id = seen_->called(made);
  what.new_entry.digest = made.is_keyed ? what.new_entry.id : 0;
  if (!made.forgets)
    what.new_entry.content =
        bytes(fmt::format("{:<{}}", what.new_entry.id, is_large_room(room) ? 5000 : 8));
  send(at, what);
  if (!made.is_keyed || plan_.script == fault_script::single_partition) return;
  after(milliseconds(random_.below(random_.below(2) == 0 ? 5 : 3000)),
        [this, what] { visit_any([&](history_node& other) { send(other, what); }); });
}

void history_scenario::send(history_node& at, const room_history::request& what) {
  at.call(world_->now(), what,
          [this, id = what.new_entry.id](const auto& answer) { seen_->answered(id, answer); });
}

void history_scenario::connect(history_node& at, history_reader& who) {
  room_history::reader_state from;
  const char* how = "its state";
  if (who.room.empty() || random_.below(4) == 0) {
    who.room = rooms_[some_room()];
    if (random_.below(2) == 0) from.last = random_.below(20);
    who.state = {};
    who.got = {world_->now(), from.last};
    how = from.last ? "last" : "no start";
  } else if (who.got.at && random_.below(2) == 0) {
    who.state = {};
    from.since = who.got.at;
    how = "since";
  }
  who.machine = at.boot().machine;
  who.lane = random_.below(model_lanes::count);
  who.got.live_since.reset();
  world_->trace(fmt::format("{}: reader {} joins on n{}/{} with {}", who.room, who.number,
                            *who.machine, who.lane, how));
  at.add(world_->now(), who, from);
}

void history_scenario::disturb(history_reader& who) {
  if (random_.below(4) == 0) who.slow_until = world_->now() + milliseconds(random_.below(3000));
  if (!who.machine || who.number % 3 == 0) return;
  world_->visit(*who.machine, [&](node& n) {
    static_cast<history_node&>(n).remove(world_->now(), who);
    goes(who);
  });
  if (!who.machine && random_.below(3) == 0) visit_any([&](history_node& at) { connect(at, who); });
}

void history_scenario::goes(history_reader& who) {
  who.machine.reset();
  who.returns_at = world_->now() + milliseconds(random_.below(2000));
}

// -- faults that wait for the copies --------------------------------------------------------------

// The link stays broken until the faults end, and no call may fail.
void history_scenario::break_link() {
  world_->net().block_links(0, 1, true);
}

void history_scenario::set_clocks() {
  constexpr std::int64_t error_max = 300'000'000;
  for (std::size_t i = 0; i < world_->size(); ++i) {
    world_->correct_clock(i);
    world_->step_clock(i, static_cast<std::int64_t>(random_.below(2 * error_max)) - error_max);
  }
  if (world_->now() < faults_end_)
    after(milliseconds(random_.below(20'000)), [this] { set_clocks(); });
}

// Many crashes come while shards move, because nodes have just booted or one is leaving.
void history_scenario::crash_one() {
  if (world_->now() + seconds(1) > faults_end_) return;
  const auto nodes = all();
  const auto some_machine = [&] { return nodes[random_.below(nodes.size())]->boot().machine; };
  const std::size_t victim = some_machine();
  const std::size_t per_host = options_.nodes_per_host;
  if (nodes.size() > 2 * per_host && random_.below(4) == 0) {
    world_->leave(some_machine());
  } else if (nodes.size() <= per_host || random_.below(2) == 0) {
    for (std::size_t i = 0; i < world_->size(); ++i) world_->boot(i);
  }
  const milliseconds pause(random_.below(random_.below(2) == 0 ? 30 : 600));
  after(pause, [this, victim, is_alone = nodes.size() <= per_host] {
    for (std::size_t room = 0; room < busy_rooms_end; ++room)
      visit_any([&](history_node& at) { publish(at, room); });
    after(std::chrono::microseconds(random_.below(3000)), [this, victim, is_alone] {
      for (std::size_t i = 0; i < world_->size() && !is_alone; ++i) {
        if (i / options_.nodes_per_host == victim / options_.nodes_per_host) world_->crash(i);
      }
      when([this] { return is_restored(); },
           [this] { after(milliseconds(random_.below(3) * 700), [this] { crash_one(); }); });
    });
  });
}

// If both sides publish, they pause while the sides change, so that each write has a known branch.
void history_scenario::split() {
  publishes_ = is_one_sided_ = plan_.seed % 2 == 0;
  split_at_ = world_->now();
  sides_ = {0, 1};
  while (sides_.size() < world_->size()) sides_.push_back(random_.below(2));
  after(seconds(1), [this] { world_->net().set_groups(sides_); });
  const auto heal = [this] {
    world_->trace("the partition ends");
    seen_->healed_at = world_->now();
    world_->net().set_groups({});
    faults_end_ = std::min(faults_end_, world_->now() + seconds(12));
  };
  when([this] { return is_restored(2); },
       [this, heal] {
         publishes_ = has_split_ = true;
         seen_->apart_at = world_->now();
         after(seconds(4), [this] { publishes_ = is_one_sided_; });
         after(seconds(5), heal);
       });
}

// -- the checks -----------------------------------------------------------------------------------

void history_scenario::read_all(logs_by_room& into) {
  for (const std::string& room : rooms_) {
    const auto done = [this, &into, room](room_history::reply answer) {
      const history_promises& promised = seen_->promised();
      const bool may_lack =
          !promised.is_lossless && (!promised.keeps_processes || promised.trims || promised.evicts);
      if (answer.status == room_history::reply_status::ok ||
          (may_lack && answer.status == room_history::reply_status::entries_removed))
        into[room] = std::move(answer.slice);
    };
    world_->visit(all().front()->boot().machine, [&](node& n) {
      static_cast<history_node&>(n).call(
          world_->now(), {.op = room_history::operation::read_last, .room = room, .count = 10'000},
          done);
    });
  }
}

void history_scenario::settled(world& w) {
  if (all().empty()) return;
  if (!sides_.empty() && !has_split_)
    violated(w, "the sides of the partition have not served all shards");
  if (!is_restored()) return violated(w, "not all shards are served with all copies");
  read_all(final_);
  after(seconds(1), [this] {
    check_logs();
    if (all().size() > 1 && seen_->promised().limits.copies > 1)
      world_->crash(all()[random_.below(all().size())]->boot().machine);
    read_all(after_crash_);
  });
}

void history_scenario::check_logs() {
  if (final_.size() != rooms_.size()) return seen_->wrong("not all rooms can be read");
  const history_promises& promised = seen_->promised();
  const bool has_known_branches =
      plan_.script == fault_script::single_partition && !promised.trims && !promised.evicts;
  if (promised.is_lossless && seen_->delivered_count() < 100) seen_->wrong("the load has not run");
  std::size_t lost = 0;
  std::size_t copies_due = 0;
  for (const auto& [room, log] : final_) {
    lost += seen_->check_log(room, log);
    if (has_known_branches) seen_->check_branches(room, log, split_at_);
    if (log.head.end != 0) copies_due += std::min(promised.limits.copies, all().size());
  }
  for (const auto& one : readers_) seen_->check_end(one, final_[one.room].head);
  std::size_t counted = 0;
  std::size_t copies = 0;
  for (const history_node* who : all()) {
    counted += who->logs().counts().lost;
    copies += who->logs().counts().rooms;
  }
  if (!promised.evicts && copies != copies_due)
    seen_->wrong(fmt::format("the rooms have {} copies, not {}", copies, copies_due));
  if (((promised.is_lossless || has_known_branches) && lost + counted != 0) ||
      (promised.keeps_processes && lost != 0))
    seen_->wrong(fmt::format("{} answered entries are lost, and {} are counted", lost, counted));
}

void history_scenario::end(world& w) {
  has_ended_ = true;
  if (after_crash_.size() != final_.size()) return violated(w, "no answer after the last crash");
  const auto id = &room_history::entry::id;
  for (const auto& [room, log] : final_) {
    if (!seen_->promised().evicts &&
        !std::ranges::equal(log.entries, after_crash_[room].entries, {}, id, id))
      violated(w, room + ": its copies differ");
  }
}

}  // namespace gossamer::simulation
