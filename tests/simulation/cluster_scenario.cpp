#include "tests/simulation/cluster_scenario.hpp"

#include <algorithm>
#include <array>
#include <fmt/format.h>

namespace gossamer::simulation {

namespace {

constexpr std::size_t last_rooms_max = 60;
constexpr duration published_within = seconds(1);
constexpr duration between_last_words = milliseconds(150);

/// Limits so small that every kind of backlog, split and resync happens.
directory::settings tight_directory(random_source& random) {
  directory::settings s;
  s.window = 8 + random.below(100);
  s.in_flight = 4 + random.below(20);
  s.ops_per_update = 1 + random.below(8);
  s.parts_in_flight = 1 + random.below(4);
  s.part_bytes = 20 + random.below(200);
  return s;
}

/// Links that are often full.
void tighten(cluster::link_settings& link, random_source& random) {
  link.window_bytes = 1000 + random.below(3000);
  link.queue_bytes_max = 1000 + random.below(4000);
  link.headroom_bytes = 20'000;
  link.unreachable_after = seconds(6 + random.below(10));
  link.batch_bytes = 200 + random.below(500);
}

}  // namespace

plan draw_cluster_plan(std::uint64_t seed, std::size_t machines, double minutes) {
  if (seed % 4 != 2) return draw_plan(seed, machines, minutes);
  return draw_churn(seed, machines != 0 ? machines : 3 + seed % 5, minutes);
}

void cluster_scenario::begin(world& w, const plan& p) {
  world_ = &w;
  audit_.emplace(w, ledger_);
  seeded_random random(p.seed ^ 0x636cU);
  wired_options& wired = options_.wired;
  for (std::size_t i = 0; i < std::min<std::size_t>(3, p.machines); ++i) {
    wired.membership.seeds.push_back(world::address_of(i));
  }
  wired.faults_until = w.now() + p.faults_end;
  options_.load_until = w.now() + p.faults_end + seconds(20);
  if (p.seed == 0) return;
  vary(random);
  if (p.seed % 3 == 0) use_rounds(wired.link);
  if (p.seed % 8 == 6 || p.seed % 16 == 4) {
    for (const fault& f : p.faults) join_during(f);
  }
  if (p.links_only) {
    wired.link = {};
    deaths_are_wrong_ = true;
  }
}

/// Just after the fault has begun, its machine joins a new room, and all others broadcast to it.
/// The random load seldom hits this moment.
void cluster_scenario::join_during(const fault& f) {
  const std::uint64_t room = room_load::keys().room("/", f.text()).hash;
  for (std::size_t i = 0; i < world_->size(); ++i) {
    const bool joins = i == f.machine;
    world_->at(world_->now() + f.begins + milliseconds(joins ? 10 : 100), [this, i, room, joins] {
      world_->visit(i, [&](node&) { running(i)->use_room(world_->now(), room, joins); });
    });
  }
}

void cluster_scenario::vary(random_source& random) {
  wired_options& wired = options_.wired;
  if (random.below(2) == 0) wired.membership.greeting = milliseconds(500);
  if (random.below(2) == 0) wired.timing = tight_directory(random);
  if (random.below(2) == 0) tighten(wired.link, random);
  if (random.below(4) == 0) wired.damaged_of_1000 = 6;
  if (random.below(2) == 0) wired.lost_of_1000 = 1 + static_cast<std::uint32_t>(random.below(10));
  if (random.below(3) == 0) wired.doubled_of_1000 = 10;
  if (random.below(3) == 0) options_.work_max = milliseconds(10 + random.below(400));
  // These draws are unused. The seeds that planted_test.cpp names depend on them.
  if (random.below(3) == 0) (void)random.next();
  (void)random.below(3);
  own_windows_ = random.below(2) == 0;
  few_tags_ = random.below(4) == 0;
  if (random.below(3) == 0) wired.link.hold_time = seconds(3 + random.below(12));
}

std::unique_ptr<node> cluster_scenario::make(environment& env, const boot_info& boot) {
  cluster_options options = options_;
  if (own_windows_) options.wired.link.window_bytes = 1000 + boot.machine * 700;
  options.wired.timing.needs_prompt_counts = boot.boot % 2 == 0;
  if (few_tags_) options.wired.membership.tag = node_tag{static_cast<std::uint32_t>(boot.boot % 3)};
  cluster_node::listener heard;
  heard.member = [this](const auto& who, const auto& n) { heard_member(who, n); };
  heard.link = [this](const auto& who, const auto& n) { heard_link(who, n); };
  heard.peer = [this](const auto& who, const auto& n) { heard_peer(who, n); };
  heard.routed = [this](const auto& who, auto room, const auto& to) { routed(who, room, to); };
  heard.summoned = [this](const auto& who, const node_id& by, std::uint64_t room) {
    summoned(who, by, room);
  };
  heard.wrong = [this](const auto& who, const std::string& what) { wrong(who, what); };
  auto made =
      std::make_unique<cluster_node>(env, boot, options, world_->now(), ledger_, std::move(heard));
  world_->persist_epoch(boot.machine, made->swim().self().epoch);
  return made;
}

void cluster_scenario::wrong(const cluster_node& who, const std::string& what) {
  world_->trace(fmt::format("n{} WRONG {}", who.boot().machine, what));
  violated(*world_, fmt::format("n{}: {}", who.boot().machine, what));
}

cluster_node* cluster_scenario::running(std::size_t machine) const {
  return static_cast<cluster_node*>(world_->process(machine));
}

const cluster_node* cluster_scenario::running(const node_id& id) const {
  for (const cluster_node* who : all()) {
    if (who->self() == id) return who;
  }
  return nullptr;
}

std::vector<cluster_node*> cluster_scenario::all() const {
  std::vector<cluster_node*> found;
  for (std::size_t i = 0; i < world_->size(); ++i) {
    if (cluster_node* who = running(i)) found.push_back(who);
  }
  return found;
}

// -- at any time ----------------------------------------------------------------------------------

void cluster_scenario::heard_member(const cluster_node& who, const membership::notice& n) {
  const std::size_t machine = who.boot().machine;
  world_->trace(fmt::format("n{} says {} {}#{:04x}", machine, text_of(n.kind), n.subject.name,
                            n.subject.id.low & 0xffffU));
  audit_->member_changed(who, n);
  if (n.kind == membership::notice_kind::renewed) world_->persist_epoch(machine, n.subject.epoch);
  if (n.kind == membership::notice_kind::down && deaths_are_wrong_) {
    wrong(who, "takes a node for dead because of its link");
  }
  if (n.kind != membership::notice_kind::up) return;
  for (const auto* m : who.swim().live()) {
    if (m->record.endpoint == n.subject.endpoint && m->record.id != n.subject.id) {
      violated(*world_, fmt::format("n{}: two boots of one address alive", machine));
    }
  }
}

void cluster_scenario::heard_link(const cluster_node& who, const cluster::link_notice& n) {
  const std::size_t machine = who.boot().machine;
  world_->trace(fmt::format("n{} link to {:04x}: event {}, {}", machine, n.peer.low & 0xffffU,
                            static_cast<int>(n.kind), text(n.cause)));
  if (const auto what = audit_->noticed(who, n); !what.empty()) wrong(who, what);
  if (n.kind != cluster::link_event::gap) return;
  ++gaps_[machine];
  // The hold of a node that has crashed may end at any time.
  const bool is_needless = calm_ && running(n.peer) != nullptr;
  if (is_needless) wrong(who, fmt::format("has a needless gap: {}", text(n.cause)));
}

void cluster_scenario::heard_peer(const cluster_node& who, const directory::notice& n) {
  world_->trace(fmt::format("n{} directory: {} {:04x}", who.boot().machine, text_of(n.kind),
                            n.peer_id.low & 0xffffU));
  const bool is_unfiltered = !who.directory().filters_for(n.peer_id);
  const bool has_chosen =
      std::exchange(unfiltered_[{who.self(), n.peer_id}], is_unfiltered) != is_unfiltered;
  filter_changes_ += has_chosen ? 1 : 0;
  const bool step_back = (n.kind == directory::notice_kind::lost_sync && !has_chosen) ||
                         n.kind == directory::notice_kind::mismatch;
  if (calm_ && step_back) wrong(who, fmt::format("{} in a calm cluster", text_of(n.kind)));
  if (n.kind == directory::notice_kind::synced) check_synced(who, n.peer_id);
}

/// When a table becomes trusted, it has everything that its owner had a second before it wrote the
/// last frame that was read.
void cluster_scenario::check_synced(const cluster_node& who, const node_id& about) {
  if (options_.wired.damaged_of_1000 > 0) return;
  const cluster_node* other = running(about);
  if (other == nullptr) return;
  for (const auto& [hash, room] : other->rooms().rooms()) {
    const bool old = room.at + published_within < who.written_at();
    if (old && other->directory().published(hash) && !who.directory().said(about, hash)) {
      wrong(who, fmt::format("trusts the table of n{} as of {:.3f}, which lacks a room of {:.3f}",
                             other->boot().machine, world_->at_seconds(who.written_at()),
                             world_->at_seconds(room.at)));
    }
  }
}

/// A join that all nodes have acknowledged is known to each of them as long as it lasts.
void cluster_scenario::routed(const cluster_node& who, std::optional<std::uint64_t> room,
                              const std::vector<node_id>& to) {
  for (const cluster_node* other : all()) {
    if (other == &who || std::ranges::count(to, other->self()) != 0) continue;
    audit_->skipped(who, *other, room);
    if (!room || options_.wired.damaged_of_1000 > 0) continue;
    const auto joined = other->rooms().rooms().find(*room);
    if (joined == other->rooms().rooms().end()) continue;
    if (joined->second.known_to.contains(who.self()) && who.lives(other->self())) {
      wrong(who, fmt::format("forgot that n{} is in a room", other->boot().machine));
    }
  }
}

/// Checks that the node that requested the join sent its broadcasts to this node too.
void cluster_scenario::summoned(const cluster_node& who, const node_id& by, std::uint64_t room) {
  const cluster_node* other = running(by);
  if (other != nullptr && other->passed_over(room, who.self())) {
    wrong(who, fmt::format("missed a broadcast of n{} to a room that it was asked to join",
                           other->boot().machine));
  }
}

void cluster_scenario::sample(world& w) {
  for (const cluster_node* who : all()) {
    if (w.is_paused(who->boot().machine)) continue;
    who->audit(w.now());
    audit_->sample(*who);
  }
}

// -- when faults and load are over ----------------------------------------------------------------

void cluster_scenario::settled(world&) {
  for (const cluster_node* who : all()) {
    check_view(*who);
    check_own(*who);
    check_counts(*who);
    for (const cluster_node* other : all()) {
      if (who == other) continue;
      check_pair(*who, *other);
      check_hello(*who, *other);
    }
  }
  begin_last_words();
  calm_ = true;
}

void cluster_scenario::check_view(const cluster_node& who) {
  const auto nodes = all();
  if (who.peers().size() + 1 != nodes.size()) wrong(who, "believes in members that do not run");
  for (const cluster_node* other : nodes) {
    if (other == &who) continue;
    const bool known = who.lives(other->self()) && who.exchange().is_up(other->self());
    if (!known) wrong(who, fmt::format("misses n{}", other->boot().machine));
  }
}

/// The load ended long enough ago, so a node has published exactly the rooms where it has members.
void cluster_scenario::check_own(const cluster_node& who) {
  const auto& own = who.directory();
  for (const auto& [hash, room] : who.rooms().rooms()) {
    if (!own.published(hash)) wrong(who, "has members in a room that it did not publish");
  }
  if (own.local_rooms() != who.rooms().rooms().size()) {
    wrong(who, "publishes rooms without members");
  }
}

void cluster_scenario::check_pair(const cluster_node& reader, const cluster_node& writer) {
  const auto& table = reader.directory();
  const node_id id = writer.directory().self();
  const std::string other = fmt::format("n{}", writer.boot().machine);
  if (!table.synced(id)) wrong(reader, "is not synced with " + other);
  if (table.root_of(id) != writer.directory().root()) {
    wrong(reader, "and " + other + " have different digests");
  }
  const auto& rooms = writer.rooms().rooms();
  for (const auto& [hash, room] : rooms) {
    if (!table.said(id, hash)) wrong(reader, "lacks a room of " + other);
  }
  for (const auto& [hash, room] : reader.rooms().rooms()) {
    if (table.said(id, hash) && !rooms.contains(hash)) {
      wrong(reader, "believes that " + other + " is in a room");
    }
  }
  std::vector<node_id> found;
  for (const directory::room_key& own : writer.rooms().own_rooms()) {
    table.targets({&own, 1}, found);
    if (std::find(found.begin(), found.end(), id) == found.end()) {
      wrong(reader, "does not find a socket of " + other + " by its id");
    }
  }
}

void cluster_scenario::check_hello(const cluster_node& who, const cluster_node& other) {
  const auto* out = who.exchange().outgoing(other.self());
  if (out == nullptr) return;
  const std::string name = fmt::format("n{}", other.boot().machine);
  if (out->window_bytes() != other.options().link.window_bytes) {
    wrong(who, "does not know the window of " + name);
  }
}

void cluster_scenario::check_counts(const cluster_node& who) {
  std::uint64_t sockets = 0;
  for (const cluster_node* other : all()) {
    if (other != &who) sockets += other->rooms().sockets();
  }
  const auto counted = who.directory().count_elsewhere(room_load::socket_count());
  if (counted != sockets) wrong(who, fmt::format("counts {} sockets of {}", counted, sockets));
}

/// Every node broadcasts to some of the rooms. Some broadcasts to an empty room make it filter
/// first.
void cluster_scenario::begin_last_words() {
  for (const cluster_node* who : all()) {
    for (const auto& [hash, room] : who->rooms().rooms()) last_rooms_.insert(hash);
  }
  // These are hashes, so any choice is as good as random.
  while (last_rooms_.size() > last_rooms_max) last_rooms_.erase(last_rooms_.begin());
  time_point when = world_->now();
  std::vector<std::uint64_t> rooms(4, room_load::keys().room("/", "empty").hash);
  rooms.insert(rooms.end(), last_rooms_.begin(), last_rooms_.end());
  for (const std::uint64_t room : rooms) {
    when += between_last_words;
    world_->at(when, [this, room] {
      for (std::size_t i = 0; i < world_->size(); ++i) {
        world_->visit(i, [this, room](node& n) {
          static_cast<cluster_node&>(n).say_last(world_->now(), room);
        });
      }
    });
  }
}

void cluster_scenario::end(world&) {
  for (cluster_node* from : all()) {
    check_last_words(*from);
    from->talk().audit_calm(world_->now());
    broadcasts_heard_ += from->talk().broadcasts_heard();
  }
}

void cluster_scenario::check_last_words(const cluster_node& who) {
  const auto nodes = static_cast<std::uint32_t>(all().size());
  for (const std::uint64_t room : last_rooms_) {
    const std::uint32_t expected = who.rooms().rooms().contains(room) ? nodes - 1 : 0;
    const auto heard = who.last_words().find(room);
    const std::uint32_t count = heard == who.last_words().end() ? 0 : heard->second;
    if (count != expected) {
      wrong(who, fmt::format("heard {} last broadcasts to a room, not {}", count, expected));
    }
  }
}

}  // namespace gossamer::simulation
