#include "tests/simulation/votes/vote_world.hpp"

#include <format>
#include <ranges>

namespace gossamer::simulation {
namespace {

using std::chrono::microseconds;

constexpr duration never = duration::max();
constexpr duration hold_time = seconds(60);

/// A host's name is also its address.
std::string name_of(std::size_t host) {
  return {static_cast<char>('a' + host)};
}

std::set<std::string> names_of(host_set targets) {
  std::set<std::string> names;
  for (std::size_t host = 0; host < hosts_max; ++host) {
    if (targets[host]) names.insert(name_of(host));
  }
  return names;
}

}  // namespace

duration vote_world::draw(duration low, duration high) {
  return low + (high - low) / 1000 * static_cast<int>(random_() % 1001);
}

time_point vote_world::clock_of(const node& subject, duration at) const {
  return time_point(seconds(1000) + at * machines_[subject.host].clock_percent / 100);
}

std::vector<vote_world::node*> vote_world::nodes_on(host_set targets, bool is_whole) {
  std::vector<node*> found;
  for (node& subject : nodes_) {
    if (!subject.is_running || !targets[subject.host]) continue;
    found.push_back(&subject);
    targets[subject.host] = is_whole;
  }
  return found;
}

host_set vote_world::running() const {
  host_set found;
  for (const node& subject : nodes_)
    found[subject.host] = found[subject.host] || subject.is_running;
  return found;
}

// -- faults ---------------------------------------------------------------------------------------

void vote_world::boot(std::size_t host, bool has_vote) {
  machine& home = machines_[host];
  const auto siblings = nodes_on(hosts(host, 1));
  if (plan_.is_rough && siblings.empty()) home.clock_percent = random_() % 2 == 0 ? 92 : 100;
  std::size_t port = 0;
  while (std::ranges::contains(siblings, port, &node::port)) ++port;
  const bool is_sole_seed = plan_.seeds == hosts(host, 1) && siblings.empty();
  const bool has_members = std::ranges::any_of(nodes_on(~home.blocked), &node::is_member);
  const duration wait = has_members ? draw(milliseconds(20), milliseconds(300)) : seconds(1);
  const time_point now(seconds(1000) + now_ * home.clock_percent / 100);
  nodes_.push_back(
      {nodes_.size(), host, port, node_id{random_(), nodes_.size() + 1}, has_vote,
       quorum::host_votes({has_vote ? name_of(host) : "", home.disk, plan_.has_folders}, now),
       home.disk.exists(), now_ + (is_sole_seed ? duration() : wait)});
  nodes_.back().votes.set_needed();
  for (node& subject : nodes_) subject.members.resize(nodes_.size());
}

void vote_world::start(host_set targets, bool has_vote) {
  if (plan_.has_platform) plan_.seeds |= targets;
  for (std::size_t host = 0; host < hosts_max; ++host) {
    if (!targets[host]) continue;
    used_count_ = std::max(used_count_, host + 1);
    const std::size_t wanted_count = plan_.has_siblings && host % 2 == 0 ? 2 : 1;
    while (nodes_on(hosts(host, 1)).size() < wanted_count) boot(host, has_vote);
  }
  // Seeds that have all forgotten the list cannot tell their start from the cluster's first one.
  host_set knowing;
  for (const node* subject : nodes_on(plan_.seeds)) {
    if (subject->is_proven) knowing.set(subject->host);
  }
  are_apart_ |= founded_ != 0 && !plan_.has_folders && 2 * knowing.count() < plan_.seeds.count();
  // Voters that have all restarted do not wait for the hosts that did not vote yet.
  are_apart_ |=
      std::ranges::none_of(nodes_on(used()),
                           [this](const node* subject) {
                             return subject->has_ruled &&
                                    std::ranges::contains(last_voters_, name_of(subject->host));
                           }) &&
      std::ranges::any_of(nodes_on(used()), &node::is_owner);
  remove({});
}

host_set vote_world::add(std::size_t count) {
  const host_set added = hosts(used_count_, count);
  start(added);
  return added;
}

void vote_world::add_node(host_set targets) {
  for (const node* subject : nodes_on(targets, /*is_whole=*/false)) boot(subject->host, true);
  remove({});
}

void vote_world::remove(host_set targets) {
  if (plan_.has_platform) plan_.seeds &= ~targets;
  for (node* subject : nodes_on(used()))
    subject->votes.set_seeds(names_of(plan_.seeds), plan_.has_platform);
  review_members();
}

void vote_world::stop(host_set targets, bool is_whole) {
  for (node* subject : nodes_on(targets, is_whole)) {
    subject->votes.set_leaving();
    subject->exit_at = std::min(subject->exit_at, now_ + seconds(20));
    subject->wake = now_;
  }
}

void vote_world::crash(host_set targets, bool is_whole) {
  for (node* subject : nodes_on(targets, is_whole)) subject->is_running = false;
  review_members();
}

void vote_world::freeze(host_set targets, bool is_whole) {
  for (node* subject : nodes_on(targets, is_whole)) subject->is_frozen = true;
  review_members();
}

void vote_world::block(host_set senders, host_set receivers, bool is_refused) {
  for (std::size_t host = 0; host < hosts_max; ++host) {
    if (senders[host]) machines_[host].blocked |= receivers & ~hosts(host, 1);
  }
  is_refused_ = is_refused;
  review_members();
}

void vote_world::cut(host_set side, bool is_refused) {
  block(side, ~side, is_refused);
  block(~side, side, is_refused);
}

void vote_world::heal() {
  for (machine& home : machines_) home.blocked.reset();
  for (node& subject : nodes_) subject.is_frozen = false;
  review_members();
}

void vote_world::declare_ended(std::size_t host) {
  node& subject = *nodes_on(hosts(host, 1)).at(0);
  const auto missing = subject.votes.report(clock_of(subject, now_)).missing;
  subject.votes.declare_ended({missing.begin(), missing.end()}, 1 + now_ / microseconds(1));
  subject.wake = now_;
}

// -- membership -----------------------------------------------------------------------------------

bool vote_world::has_path(const node& sender, const node& receiver) const {
  const host_set& blocked = machines_[sender.host].blocked;
  return !blocked[receiver.host] || std::ranges::any_of(nodes_, [&](const node& relay) {
    return relay.is_running && !relay.is_frozen && !blocked[relay.host] &&
           !machines_[relay.host].blocked[receiver.host];
  });
}

bool vote_world::can_talk(const node& first, const node& second) const {
  return first.is_running && second.is_running && !first.is_frozen && !second.is_frozen &&
         has_path(first, second) && has_path(second, first);
}

/// Decides what each node will believe next of each other node, and when.
void vote_world::review_members() {
  for (node* subject : nodes_on(used())) {
    subject->wake = now_;
    for (const node& peer : nodes_) {
      acquaintance& entry = subject->members[peer.index];
      const auto replaces = [&](const node& other) {
        return other.host == peer.host && other.port == peer.port && can_talk(*subject, other);
      };
      const auto [next, delay] = [&]() -> std::pair<opinion, duration> {
        if (&peer == subject || subject->is_frozen) return {entry.now, {}};
        if (can_talk(*subject, peer)) return {opinion::up, draw(milliseconds(5), seconds(1))};
        if (entry.now == opinion::unknown || entry.now == opinion::gone) return {entry.now, {}};
        if ((peer.has_left && has_path(peer, *subject)) || std::ranges::any_of(nodes_, replaces))
          return {opinion::gone, draw({}, milliseconds(5))};
        if (!peer.is_running && peer.host == subject->host && entry.now != opinion::ended)
          return {opinion::ended, draw({}, milliseconds(200))};
        if (entry.now != opinion::up) return {opinion::unknown, entry.since + hold_time - now_};
        return {opinion::down, is_refused_ ? draw({}, seconds(1)) : draw(seconds(5), seconds(9))};
      }();
      if (std::exchange(entry.next, next) != next) entry.due = now_ + delay;
      if (next == entry.now) entry.due = never;
    }
  }
}

void vote_world::believe(node& subject, const node& peer, opinion belief) {
  subject.members[peer.index] = {belief, belief, now_};
  if (belief >= opinion::ended) subject.votes.ended(peer.id);
  subject.is_view_stale = true;
  subject.wake = now_;
}

/// A node has joined when it has links with the members, and has heard of those that are absent.
void vote_world::join(node& subject) {
  subject.is_member = subject.is_view_stale = true;
  subject.join_at = never;
  for (node& peer : nodes_) {
    const bool is_sought = plan_.seeds == hosts(subject.host, 1) && peer.host != subject.host;
    if (&peer == &subject || !can_talk(subject, peer) || is_sought) continue;
    for (const node& other : nodes_) {
      const acquaintance& rumour = peer.members[other.index];
      if (&other != &subject && subject.members[other.index].now == opinion::unknown &&
          (rumour.now == opinion::up || rumour.now == opinion::down))
        subject.members[other.index] = {rumour.now, rumour.now, rumour.since};
    }
    believe(subject, peer, opinion::up);
    believe(peer, subject, opinion::up);
  }
}

void vote_world::show_view(node& subject) {
  const std::string own_name = name_of(subject.host);
  quorum::vote_view view{{subject.id, subject.has_vote ? own_name : "", own_name},
                         subject.is_member};
  for (const node& peer : nodes_) {
    const acquaintance& entry = subject.members[peer.index];
    if (entry.now == opinion::unknown || entry.now == opinion::gone) continue;
    view.has_voteless |= !peer.has_vote;
    if (!peer.has_vote) continue;
    view.peers.push_back({peer.id, name_of(peer.host), name_of(peer.host)});
    if (entry.now != opinion::up) view.peers.back().down_since = clock_of(subject, entry.since);
  }
  subject.votes.set_view(view, clock_of(subject, now_));
}

// -- turns ----------------------------------------------------------------------------------------

void vote_world::run(duration time) {
  for (const duration end = now_ + time; now_ < end && failure_.empty();) step(end);
}

bool vote_world::run_steps(std::size_t count) {
  const duration end = now_ + seconds(40);
  for (step_count_ = 0; step_count_ < count && now_ < end && failure_.empty();) step(end);
  return step_count_ >= count;
}

void vote_world::step(duration end) {
  node* next = nullptr;
  for (node& subject : nodes_) {
    if (!subject.is_running || subject.is_frozen || subject.wake >= end) continue;
    next = &subject;
    end = subject.wake;
  }
  if (statuses_.empty() || statuses_.begin()->first > end) {
    now_ = std::max(now_, end);
    if (next != nullptr) turn(*next);
    return;
  }
  auto arrival = statuses_.extract(statuses_.begin());
  auto& [index, status] = arrival.mapped();
  now_ = arrival.key();
  if (!has_path(nodes_[status.sender.low - 1], nodes_[index])) return;
  nodes_[index].unread.push_back(std::move(status));
  nodes_[index].wake = now_;
}

void vote_world::turn(node& subject) {
  const time_point now = clock_of(subject, now_);
  if (now_ >= subject.join_at) join(subject);
  for (const node& peer : nodes_) {
    const acquaintance& entry = subject.members[peer.index];
    if (now_ >= entry.due) believe(subject, peer, entry.next);
  }
  if (std::exchange(subject.is_view_stale, false)) {
    show_view(subject);
    review_members();
  }
  for (auto& status : std::exchange(subject.unread, {})) subject.votes.receive(status, now);
  if (now_ >= subject.saved_at) {
    machines_[subject.host].disk = subject.saving.list;
    subject.saved_at = never;
    subject.votes.saved();
  }
  const bool has_changed = subject.votes.update(now, 1 + now_ / microseconds(1));
  for (auto& [target, status] : subject.votes.take_statuses()) {
    follow_list(subject, status.state);
    subject.state = status.state;
    const auto fate = plan_.is_rough ? random_() % 50 : 2;
    const duration slowest = fate == 1 ? seconds(15) : milliseconds(plan_.is_rough ? 200 : 2);
    if (fate != 0)
      statuses_.emplace(now_ + draw(milliseconds(1), slowest), std::pair(target.low - 1, status));
  }
  if (auto unsaved = subject.votes.take_unsaved()) {
    subject.saving = std::move(*unsaved);
    subject.saved_at = now_ + draw(milliseconds(1), milliseconds(plan_.is_rough ? 900 : 5));
  }
  subject.wake = std::min({subject.join_at, subject.saved_at, subject.exit_at});
  for (const acquaintance& entry : subject.members)
    subject.wake = std::min(subject.wake, entry.due);
  if (const time_point wake = subject.votes.wake(); wake != time_point::max()) {
    expect(wake > now, "a node is never idle");
    const duration wait = (wake - now) * 100 / machines_[subject.host].clock_percent;
    subject.wake = std::min(subject.wake, now_ + wait + microseconds(1));
  }
  if (subject.verdict != subject.votes.result()) {
    subject.has_lapsed |= subject.is_owner && !subject.votes.result().may_keep();
    subject.verdict = subject.votes.result();
    changes_.push_back({now_, subject.index, subject.verdict});
  }
  expect(!std::exchange(subject.is_dispossessed, false) || !subject.verdict.may_keep(),
         "a node has not noticed a takeover");
  if (has_changed || now_ >= checked_at_ + seconds(1)) check_owners();
  if (subject.exit_at != never && (now_ >= subject.exit_at || !subject.votes.is_resigning())) {
    subject.is_running = false;
    subject.has_left = true;
    review_members();
  }
}

// -- checks ---------------------------------------------------------------------------------------

void vote_world::follow_list(const node& subject, const quorum::vote_state& state) {
  step_count_ +=
      state.stamp != subject.state.stamp || state.promise != subject.state.promise ? 1 : 0;
  const auto& voters = subject.votes.result().list.voters;
  if (state.stamp == subject.state.stamp || voters.empty()) return;
  if (state.stamp.founded > founded_ || are_apart_) {
    founded_ = state.stamp.founded;
    last_voters_ = voters;
  } else if (state.stamp.author.node == subject.id.low && voters != subject.verdict.list.voters) {
    expect(subject.verdict.list.voters == last_voters_ || voters == last_voters_,
           "a list has two successors");
    last_voters_ = voters;
  }
}

bool vote_world::has_on_side(const node& subject, const node& peer) {
  return &subject == &peer ||
         (subject.members[peer.index].now == opinion::up && !subject.votes.is_silent(peer.id));
}

bool vote_world::keeps(const node& subject) const {
  return subject.verdict.has_votes && subject.verdict.may_keep() &&
         clock_of(subject, now_) < subject.votes.kept_until();
}

void vote_world::check_owners() {
  checked_at_ = now_;
  const auto living = nodes_on(used());
  for (node* subject : living) {
    const auto hands_over = [&](const node* peer) {
      return peer->is_owner && keeps(*peer) && has_on_side(*subject, *peer);
    };
    const quorum::verdict& votes = subject->verdict;
    subject->has_ruled |= votes.has_votes && votes.may_take();
    subject->is_proven |= subject->has_ruled;
    subject->is_owner = votes.has_votes && votes.may_keep() &&
                        (subject->is_owner || votes.may_take() ||
                         (votes.is_agreed() && std::ranges::any_of(living, hands_over)));
  }
  are_apart_ = are_apart_ && !std::ranges::all_of(living, [&](const node* subject) {
                 return subject->is_owner && std::ranges::all_of(living, [&](const node* peer) {
                          return has_on_side(*subject, *peer) && subject->verdict == peer->verdict;
                        });
               });
  for (const node* taker : living) {
    if (are_apart_ || taker->is_frozen || !keeps(*taker) || !taker->verdict.may_take()) continue;
    for (node* absent : living) {
      // A node whose view has just changed decides anew before it acts.
      if (taker->is_view_stale || has_on_side(*taker, *absent) || !absent->is_owner) continue;
      expect(!keeps(*absent), std::format("{} takes over from {}", taker->index, absent->index));
      absent->is_dispossessed = true;
    }
    // A removal is complete only when the whole side has confirmed it.
    const auto is_lost = [&](const node& peer) {
      return has_on_side(*taker, peer) && !can_talk(*taker, peer);
    };
    if (std::ranges::any_of(nodes_, is_lost)) continue;
    for (const node* absent : living) {
      if (!absent->is_proven || absent->is_frozen || absent->wake <= now_ ||
          can_talk(*taker, *absent))
        continue;
      const auto unfenced = taker->votes.report(clock_of(*taker, now_)).unfenced;
      // A new process cannot name a host that did not vote yet, but must know that one may serve.
      const bool is_reported =
          std::ranges::contains(taker->verdict.list.voters, name_of(absent->host))
              ? std::ranges::contains(unfenced, name_of(absent->host))
              : !unfenced.empty();
      if (!is_reported && !absent->votes.report(clock_of(*absent, now_)).is_cut_off)
        expect(false, std::format("{} takes {} for fenced", taker->index, absent->index));
    }
  }
}

void vote_world::expect(bool is_true, std::string_view failure) {
  if (!is_true && failure_.empty())
    failure_ = std::format("at {} ms: {}", now_ / milliseconds(1), failure);
}

void vote_world::expect_possible_majorities() {
  for (const node* subject : nodes_on(used())) {
    host_set proven;
    for (const node* peer : nodes_on(used())) {
      if (peer->is_proven && can_talk(*subject, *peer)) proven.set(peer->host);
    }
    const auto counts = [names = names_of(proven)](auto& name) { return names.contains(name); };
    if (subject->verdict.list.share_of(counts) == quorum::share::majority)
      expect(subject->verdict.may_take(), std::format("{} has no majority yet", subject->index));
  }
}

void vote_world::expect_majority(host_set targets) {
  for (const node* subject : nodes_on(targets)) {
    expect(subject->verdict.has_votes && subject->verdict.may_take(),
           std::format("{} has no majority", subject->index));
  }
}

void vote_world::expect_no_majority(host_set targets) {
  for (const node* subject : nodes_on(targets))
    expect(!subject->verdict.may_take(), std::format("{} has a majority", subject->index));
}

void vote_world::expect_no_lapse(host_set targets) {
  for (const node& subject : nodes_) {
    expect(!targets[subject.host] || !subject.has_lapsed,
           std::format("{} has lost its lease", subject.index));
  }
}

void vote_world::expect_voters(host_set voters) {
  const quorum::voter_list wanted{names_of(voters) | std::ranges::to<std::vector>()};
  for (const node* subject : nodes_on(voters))
    expect(subject->verdict.list == wanted, std::format("{} has other voters", subject->index));
}

std::string vote_world::failure() const {
  if (failure_.empty()) return {};
  constexpr std::array sides{"searching", "outnumbered", "keeping", "tied", "majority"};
  const auto joined = [](auto& names) {
    return names | std::views::join | std::ranges::to<std::string>();
  };
  std::string text = failure_;
  for (const auto& [at, index, votes] : changes_) {
    text += std::format("\n{:>7} {}{} {} {}>{}", at / milliseconds(1), name_of(nodes_[index].host),
                        index, votes.has_votes ? sides.at(std::to_underlying(votes.side)) : "free",
                        joined(votes.list.voters), joined(votes.list.next));
  }
  return text;
}

}  // namespace gossamer::simulation
