#include "tests/simulation/copies_scenario.hpp"

#include "tests/simulation/entity_ledger.hpp"

#include <fmt/format.h>

namespace gossamer::simulation {
namespace {

constexpr std::size_t copies_machine_count = 6;

enum class host_fault : std::uint8_t { death, stops, broken_link, lone_start, pause, partition };

std::size_t count_marks(std::string_view value, std::string_view text) {
  const std::string mark = mark_of(text);
  const std::size_t first = value.find(mark);
  return first == std::string_view::npos                         ? 0
         : value.find(mark, first + 1) == std::string_view::npos ? 1
                                                                 : 2;
}

}  // namespace

plan draw_copies_plan(std::uint64_t seed, double minutes) {
  plan p = draw_roll(seed, copies_machine_count, minutes);
  p.rolling = false;
  std::erase_if(p.faults, [](const fault& f) { return f.kind != fault_kind::delay; });
  return p;
}

void copies_scenario::begin(world& w, const plan& p) {
  world_ = &w;
  random_ = seeded_random(p.seed ^ 0x636f7079U);
  faults_end_ = w.now() + p.faults_end;
  draw_votes(options_, p.seed, /*has_folders=*/p.seed % 5 != 0);
  how_ = {p.seed % 3 == 0 ? 3U : 2U, p.seed % (options_.has_votes ? 8 : 2) == 0, host_count_};
  how_.wrong = [this](const std::string& what) {
    world_->trace("WRONG " + what);
    violated(*world_, what);
  };
  how_.fired = [this](const std::string& timer) {
    if (cancelled_.contains(timer)) how_.wrong("the cancelled timer " + timer + " fires");
  };
  options_.nodes_per_host = options_.has_votes && p.seed % 2 == 1 ? 1 : 2;
  options_.members_min = how_.needs_quorum ? 4 : 1;
  for (std::size_t i = 0; i < w.size(); ++i)
    options_.membership.seeds.push_back(world::address_of(i));
  after(seconds(8), [this] { work(); });
}

std::unique_ptr<node> copies_scenario::make(environment& env, const boot_info& boot) {
  auto made = std::make_unique<copies_node>(env, boot, options_, world_->now(), how_);
  world_->persist_epoch(boot.machine, made->swim().self().epoch);
  return made;
}

void copies_scenario::after(duration pause, std::function<void()> what) {
  world_->at(world_->now() + pause, std::move(what));
}

// -- faults ---------------------------------------------------------------------------------------

bool copies_scenario::is_whole() const {
  for (std::size_t i = 0; i < world_->size(); ++i) {
    const auto* const who = static_cast<copies_node*>(world_->process(i));
    if (who == nullptr || who->is_leaving() || world_->is_paused(i)) return false;
    if (!who->is_host() && who->peers().size() + 1 != copies_machine_count) return false;
    if (!who->is_host()) continue;
    const auto& copies = who->copies();
    const auto count = std::ranges::count_if(copies.roster().peers, &cluster::roster::peer::serves);
    if (static_cast<std::size_t>(count) + 1 != host_count_ || !copies.start().is_over() ||
        copies.underreplicated_count() != 0)
      return false;
  }
  return true;
}

void copies_scenario::sample(world& w) {
  if (is_faulty_ || call_count_ < 20) return;
  for (std::size_t i = 0; i < w.size(); ++i) w.boot(i);
  if (!is_whole() || w.now() > faults_end_) return;
  is_faulty_ = true;
  lone_.reset();
  after(milliseconds(random_.below(1000)), [this] { begin_fault(); });
}

void copies_scenario::recover() {
  world_->trace("the fault ends");
  world_->net().heal();
  is_faulty_ = false;
}

// The partitions end before the hold does.
void copies_scenario::shift_partition(std::size_t count) {
  if (count == 0 || world_->now() > faults_end_) return recover();
  const std::uint64_t pattern = random_.next();
  std::vector<std::size_t> sides(copies_machine_count);
  for (std::size_t i = 0; i < sides.size(); ++i)
    sides[i] = pattern >> (i / options_.nodes_per_host) & 1U;
  world_->trace(fmt::format("the sides are {}", fmt::join(sides, "")));
  world_->net().set_groups(sides);
  after(milliseconds(18'000 - random_.below(1 + random_.below(18'000))),
        [this, count] { shift_partition(count - 1); });
}

void copies_scenario::begin_fault() {
  const bool has_votes = options_.has_votes;
  ++fault_count_;
  if (has_votes && random_.below(3) == 0) return shift_partition(3);
  auto kind = static_cast<host_fault>(random_.below(has_votes || how_.needs_quorum ? 6 : 5));
  const std::size_t one = random_.below(copies_machine_count);
  const std::size_t host = one / options_.nodes_per_host;
  const std::size_t sibling = one ^ (options_.nodes_per_host - 1);
  const std::size_t other =
      (one + 1 + random_.below(copies_machine_count - 1)) % copies_machine_count;
  const bool is_short = kind == host_fault::stops || (kind == host_fault::death && !has_votes);
  const milliseconds lasts(random_.below(is_short ? 6'000 : 25'000));
  std::vector<std::size_t> sides(copies_machine_count);
  sides[one] = 1;
  if (has_votes) sides[sibling] = 1;  // The votes trust that a host is never split.
  const quorum::voter_list& list = static_cast<copies_node*>(world_->process(one))->votes().list;
  const quorum::share rest =
      list.share_of([host](const std::string& name) { return name != std::to_string(host); });
  // They also trust that a sole voter does not restart in a partition.
  if (has_votes && kind == host_fault::lone_start && rest == quorum::share::minority)
    kind = host_fault::partition;
  if (rest == quorum::share::majority && kind != host_fault::stops)
    outage_ = {host, world_->now() + takeover_time_max, world_->now() + lasts - seconds(1)};
  world_->trace(fmt::format("fault {} of n{} and n{}", static_cast<int>(kind), one, other));
  switch (kind) {
    case host_fault::death:
      world_->crash(one);
      world_->crash(sibling);
      break;
    case host_fault::stops:
      for (std::size_t i = 0; i < world_->size(); ++i) {
        if (i != one % host_count_ && random_.below(4) != 0)
          after(lasts * random_.below(100) / 100, [this, i] { world_->leave(i); });
      }
      break;
    case host_fault::broken_link: world_->net().block_links(one, other, true); break;
    case host_fault::lone_start:
      if (!has_votes) lone_ = one;
      world_->crash(one);
      world_->net().set_groups(sides);
      world_->boot(one);
      break;
    case host_fault::pause: world_->pause(one, lasts); break;
    case host_fault::partition:
      if (!has_votes) sides[random_.below(2) == 0 ? sibling : other] = 1;
      world_->net().set_groups(sides);
  }
  after(lasts, [this] { recover(); });
}

// -- the load and its checks ----------------------------------------------------------------------

void copies_scenario::work() {
  if (world_->now() > faults_end_) return;
  after(milliseconds(random_.below(40)), [this] { work(); });
  const std::string key = std::to_string(random_.below(20 + call_count_ / 50));
  auto& timers = keys_[key].timers;
  const std::uint64_t kind = random_.below(4);
  std::string request = fmt::format("{} {}", kind == 0 ? "set" : "add", ++call_count_);
  if (kind == 1) request = "read";
  if (kind == 2 && !timers.empty()) {
    request = "cancel " + timers.back();
    timers.pop_back();
  }
  const std::size_t machine = random_.below(copies_machine_count);
  if (machine != lone_) call(machine, key, request);
}

void copies_scenario::call(std::size_t machine, const std::string& key,
                           const std::string& request) {
  key_record& of = keys_[key];
  const bool is_due = machine / options_.nodes_per_host != outage_.host &&
                      world_->now() > outage_.served_at && world_->now() < outage_.until;
  const auto done = [this, &of, key, request, is_due, due = of.answered.size()](
                        entities::call_status status, std::string_view value) {
    world_->trace(fmt::format("key {} (shard {}): {} ends with {}", key, shards::shard_of(key),
                              request, static_cast<int>(status)));
    if (is_refusal(status)) of.refused.push_back(request);
    if (is_due && status != entities::call_status::done)
      how_.wrong(fmt::format("key {} is not served 15 s after a fault", key));
    if (status != entities::call_status::done) return;
    for (const std::string& mark : std::span(of.answered).first(due)) {
      if (count_marks(value, mark) != 1)
        how_.wrong(fmt::format("key {}: {} does not find {} once", key, request, mark));
    }
    of.value = value;
    if (request != "read") of.answered.push_back(request);
    const std::string timer = request.substr(request.find(' ') + 1);
    if (request.starts_with("set")) of.timers.push_back(timer);
    if (count_marks(value, "cancelled " + timer) != 0) cancelled_.insert(timer);
  };
  world_->visit(machine, [&](node& n) {
    if (auto& at = static_cast<copies_node&>(n); !at.is_leaving())
      at.call(world_->now(), key, request, done);
  });
}

void copies_scenario::settled(world&) {
  if (!is_whole()) how_.wrong("not all shards are served with all copies");
  for (auto& [key, of] : keys_) {
    of.value.reset();
    call(0, key, "read");
  }
}

void copies_scenario::end(world&) {
  if (fault_count_ == 0) how_.wrong("no fault has happened");
  for (const auto& [key, of] : keys_) {
    if (!of.value) return how_.wrong(fmt::format("key {} cannot be read", key));
    for (const std::string& mark : of.refused) {
      if (count_marks(*of.value, mark) != 0)
        how_.wrong(fmt::format("key {} has the refused {}", key, mark));
    }
    for (const std::string& mark : of.answered) {
      const std::string timer = mark.substr(mark.find(' '));
      if (mark.starts_with("set") &&
          count_marks(*of.value, "fired" + timer) + count_marks(*of.value, "cancelled" + timer) !=
              1)
        how_.wrong(fmt::format("key {}: the timer{} has not ended once", key, timer));
    }
  }
}

}  // namespace gossamer::simulation
