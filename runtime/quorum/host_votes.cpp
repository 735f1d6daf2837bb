// Each `update` follows the peers, surveys the side, judges it, lets the leader take its next step,
// and sends what is due.
#include "runtime/quorum/host_votes.hpp"

#include <algorithm>
#include <functional>
#include <ranges>

namespace gossamer::quorum {
namespace {

/// A grant outlasts the lease, because the two clocks may differ in their rates.
duration grant_for(duration lease) {
  return lease + lease / host_votes::lease_intervals;
}

std::uint64_t digest_of(const node_id& id) {
  std::uint64_t mix = id.low ^ (id.high * 0x9e3779b97f4a7c15U);
  mix = (mix ^ mix >> 30U) * 0x94d049bb133111ebU;
  return mix ^ mix >> 31U;
}

std::set<std::string> names_in(const voter_list& list) {
  std::set<std::string> names(list.voters.begin(), list.voters.end());
  names.insert(list.next.begin(), list.next.end());
  return names;
}

}  // namespace

host_votes::host_votes(vote_settings settings, time_point now)
    : settings_(std::move(settings)),
      list_(settings_.saved),
      saved_list_(list_),
      unseen_(names_in(list_.hosts)),
      is_awake_(list_.exists()),
      started_at_(now) {
  if (!settings_.host.empty()) verdict_ = {/*has_votes=*/true, standing::searching};
}

auto host_votes::present_peers() const {
  return peers_ | std::views::values | std::views::filter(&peer::is_present);
}

// -- what happens ---------------------------------------------------------------------------------

void host_votes::set_needed() {
  if (!std::exchange(is_awake_, true)) wake_ = time_point::min();
}

void host_votes::set_leaving() {
  if (std::exchange(is_leaving_, true)) return;
  is_resigning_ = was_majority_;
  wake_ = time_point::min();
}

void host_votes::set_view(const vote_view& view, time_point now) {
  wake_ = time_point::min();
  // The peers take a node with a new id for the next boot, and its old id for ended.
  if (view.self.id != self_.id) {
    has_lapsed_ |= has_lease_;
    peers_.clear();
    ask_side_again();
  }
  if (std::exchange(settings_.host, view.self.host) != view.self.host) {
    saved_list_ = {};
    if (saving_list_) saving_list_.emplace();
    ask_side_again();
  }
  if (view.is_member && !is_member_) joined_at_ = lost_at_ = now;
  if (has_voteless_ && !view.has_voteless) free_until_ = now + lease_time();
  self_ = view.self;
  is_member_ = view.is_member;
  has_voteless_ = view.has_voteless;
  for (auto& [id, entry] : peers_) entry.is_listed = false;
  for (const vote_member& member : view.peers) {
    const auto [place, is_new] = peers_.try_emplace(member.id);
    peer& entry = place->second;
    if (is_new) entry.absent_since = member.down_since.value_or(now);
    // A new member has the time of one grant for its first status. One that returns must speak
    // first, because gossip revives a node again and again that sends but hears nothing.
    if (!member.down_since && (is_new || entry.member.down_since)) {
      entry.has_ended = false;
      entry.is_due = true;
      if (is_new && !is_on_one_host_) entry.granted_until = now + grant_for(lease_time());
    }
    entry.member = member;
    entry.is_listed = true;
  }
}

std::string host_votes::name_beside(const node_id& sender) const {
  const auto place = peers_.find(sender);
  const bool is_shared = place != peers_.end() && place->second.member.host == settings_.host &&
                         place->second.member.address != self_.address;
  return is_shared && settings_.derived_host != settings_.host ? settings_.derived_host : "";
}

void host_votes::set_seeds(std::set<std::string> addresses, bool has_lookup) {
  if (addresses != seeds_ || has_lookup != has_lookup_) wake_ = time_point::min();
  seeds_ = std::move(addresses);
  has_lookup_ = has_lookup;
}

void host_votes::ask_side_again() {
  side_serial_ = state_serial_ = ++serial_;
  for (auto& [id, entry] : peers_) entry.is_due = true;
  wake_ = time_point::min();
}

void host_votes::receive(vote_status status, time_point now) {
  const auto place = peers_.find(status.sender);
  if (place == peers_.end() || !place->second.is_live()) return;
  peer& entry = place->second;
  if (status.serial <= entry.last.serial || status.echo_serial >= serial_ ||
      status.echo_sent_at > static_cast<std::uint64_t>(now.time_since_epoch().count()))
    return;
  const duration lease = std::max<duration>(milliseconds(status.lease_ms),
                                            is_on_one_host_ ? duration() : lease_time());
  entry.granted_until = std::max(entry.granted_until, now + grant_for(lease));
  entry.is_due |= status.wants_answer || (is_on_one_host_ && status.lease_ms != 0);
  // An ordinary beat changes nothing that the next beat of this node would not find in time.
  if (entry.is_due || entry.has_ended || !entry.is_present || status.state != entry.last.state ||
      state_.side != standing::majority || entry.last.echo_serial < state_serial_)
    wake_ = time_point::min();
  if (status.grant_number != entry.last.grant_number && std::exchange(entry.is_backing, false))
    ask_side_again();
  is_awake_ = true;
  entry.has_ended = false;
  for (const node_id& id : status.state.ended) ended(id);
  if (status.state.side == standing::majority && !has_ruled_) unseen_.clear();
  if (!has_voteless_) adopt(status, now);
  status.hosts = {};
  entry.last = std::move(status);
}

// Of two clusters that were founded apart, the one that reaches more of its voters keeps its list,
// and else the younger one.
void host_votes::adopt(const vote_status& status, time_point now) {
  const host_list old_list = list_;
  const vote_state& theirs = status.state;
  list_.promise = std::max(list_.promise, theirs.promise);
  if (theirs.stamp > list_.stamp && !status.hosts.voters.empty()) {
    const bool is_foreign = list_.exists() && theirs.stamp.founded != list_.stamp.founded;
    if (is_foreign && state_.presence > theirs.presence) {
      list_.stamp.founded = theirs.stamp.founded + 1;
    } else {
      if (is_foreign && was_majority_) free_until_ = now + lease_time();
      list_.stamp = theirs.stamp;
      list_.hosts = status.hosts;
    }
  }
  if (list_ != old_list) wake_ = time_point::min();
}

void host_votes::ended(const node_id& peer_id) {
  const auto place = peers_.find(peer_id);
  if (place != peers_.end() && !std::exchange(place->second.has_ended, true))
    wake_ = time_point::min();
}

void host_votes::paused(time_point now) {
  for (auto& [id, entry] : peers_) {
    if (!entry.is_present || is_on_one_host_) continue;
    entry.granted_until = std::max(entry.granted_until, now + pause_intervals * settings_.interval);
  }
  ask_side_again();
}

void host_votes::declare_ended(const std::set<std::string>& hosts,
                               std::uint64_t wall_microseconds) {
  wall_microseconds_ = wall_microseconds;
  std::set<std::string> voters = names_in(list_.hosts);
  for (auto& [id, entry] : peers_) {
    entry.has_ended |= hosts.contains(entry.member.host);
    if (entry.is_present) voters.insert(entry.member.host);
  }
  std::erase_if(voters, [&hosts](const std::string& name) { return hosts.contains(name); });
  voters.insert(settings_.host);
  is_awake_ = true;
  found(voters);
}

std::optional<saved_votes> host_votes::take_unsaved() {
  if (!settings_.has_folder || saving_list_ || list_ == saved_list_) return std::nullopt;
  saving_list_ = list_;
  // If a lookup names only this host, that is a cluster which has been scaled to one.
  const bool is_alone = !has_lookup_ && names_in(list_.hosts) == std::set{settings_.host} &&
                        seeds_.size() == seeds_.count(self_.address);
  return saved_votes{settings_.host, is_alone ? host_list{list_.promise} : list_};
}

void host_votes::saved() {
  saved_list_ = std::exchange(saving_list_, std::nullopt).value_or(saved_list_);
  wake_ = time_point::min();
}

// -- the side -------------------------------------------------------------------------------------

bool host_votes::has_passed(time_point deadline, time_point now) {
  if (now < deadline) wake_ = std::min(wake_, deadline);
  return now >= deadline;
}

duration host_votes::unfenced_time() const {
  return std::max(settings_.hold_time,
                  settings_.hold_time / 2 + grant_for(grant_for(lease_time())));
}

void host_votes::follow_mode(time_point now) {
  if (has_voteless_) {
    // The list would miss the hosts of the voteless members, and be outdated when they have gone.
    list_.stamp = {};
    list_.hosts = {};
    unseen_.clear();
    has_served_voteless_ = true;
  }
  const auto is_own = [this](const std::string& name) { return name == settings_.host; };
  const bool is_on_one_host =
      !is_awake_ || (std::ranges::all_of(names_in(list_.hosts), is_own) &&
                     std::ranges::all_of(peers_, [&](const auto& entry) {
                       return is_own(entry.second.member.host) || !entry.second.may_live();
                     }));
  if (!std::exchange(is_on_one_host_, is_on_one_host) || is_on_one_host) return;
  for (auto& [id, entry] : peers_) {
    if (entry.is_live())
      entry.granted_until = std::max(entry.granted_until, now + grant_for(lease_time()));
  }
}

void host_votes::follow_peers(time_point now) {
  for (auto place = peers_.begin(); place != peers_.end();) {
    peer& entry = place->second;
    const bool has_grant = entry.may_live() && !has_passed(entry.granted_until, now);
    const bool is_present = entry.is_live() && (is_on_one_host_ || has_grant);
    if (std::exchange(entry.is_present, is_present) != is_present) {
      entry.absent_since = now;
      has_side_changed_ = true;
      ask_side_again();
    }
    if (!is_present && !has_grant) {
      entry.grant_number = 0;
    } else if (entry.grant_number == 0) {
      entry.grant_number = ++last_grant_;
    }
    const bool is_over = !entry.is_listed && !has_grant &&
                         (entry.has_ended || has_passed(entry.absent_since + unfenced_time(), now));
    place = is_over ? peers_.erase(place) : std::next(place);
  }
}

host_votes::survey host_votes::survey_side(time_point now) {
  survey side;
  const auto add = [&](const vote_member& member, bool is_leaving, bool is_seasoned,
                       bool is_trusted) {
    present_host& host = side.hosts[member.host];
    host.stays |= !is_leaving;
    host.is_seasoned |= is_seasoned;
    host.is_trusted |= is_trusted;
    host.is_seed |= seeds_.contains(member.address);
  };
  add(self_, is_leaving_, is_member_ && has_passed(joined_at_ + seasoning_time, now),
      has_ruled_ ||
          (settings_.saved.exists() && has_passed(started_at_ + grant_for(lease_time()), now)));
  side.digest = digest_of(self_.id);
  side.is_agreed = is_member_;
  for (const auto& [id, entry] : peers_) {
    if (entry.grant_number != 0) side.digest ^= digest_of(id);
    if (entry.grant_number != 0 && !entry.is_present) side.is_agreed = false;
  }
  side.self = side.hosts[self_.host];
  for (const peer& entry : present_peers()) {
    const vote_state& theirs = entry.last.state;
    add(entry.member, theirs.is_leaving, theirs.is_seasoned, theirs.is_trusted);
    side.is_agreed &= theirs.digest == side.digest && entry.last.echo_serial >= side_serial_;
  }
  for (auto& [id, entry] : peers_) entry.is_backing |= entry.is_present && side.is_agreed;
  const std::set<std::string> voters = names_in(list_.hosts);
  const auto is_missing = [&](const std::string& name) {
    return voters.contains(name) && !side.hosts.contains(name);
  };
  std::erase_if(missing_since_, [&](const auto& entry) { return !is_missing(entry.first); });
  std::erase_if(unseen_, std::not_fn(is_missing));
  for (const std::string& name : voters) {
    if (is_missing(name)) missing_since_.try_emplace(name, now);
  }
  return side;
}

standing host_votes::judge(const survey& side, time_point now) {
  std::map<std::string, time_point> backers;
  for (const auto& [id, entry] : peers_) {
    const time_point until = time_point(duration(entry.last.echo_sent_at)) + lease_time();
    if (entry.is_backing && entry.member.host != settings_.host && now < until)
      backers[entry.member.host] = std::max(backers[entry.member.host], until);
  }
  backed_until_ = time_point::max();
  for (const auto& [name, until] : backers) backed_until_ = std::min(backed_until_, until);
  wake_ = std::min(wake_, backed_until_);
  const auto backs = [&](const std::string& name) {
    return name == settings_.host || backers.contains(name);
  };
  const auto answers = [&](const std::string& name) {
    return backs(name) && side.hosts.contains(name);
  };
  const auto vouches = [&](const std::string& name) {
    return answers(name) && side.hosts.at(name).is_trusted;
  };
  const bool had_lease =
      std::exchange(has_lease_, is_member_ && list_.hosts.share_of(backs) >= share::half);
  // One host has no beats, so its last judgement may be hours old.
  if (has_lease_ || (had_lease && is_on_one_host_)) leased_at_ = now;
  if (had_lease && !has_lease_) {
    has_lapsed_ = true;
    lost_at_ = now;
  }
  if (has_lease_ && side.is_agreed &&
      (list_.hosts.share_of(vouches) == share::majority ||
       std::ranges::all_of(names_in(list_.hosts), answers))) {
    has_lapsed_ = false;
    has_ruled_ = was_majority_ = true;
    free_until_ = {};
    return standing::majority;
  }
  if (side.is_agreed || !has_lease_) was_majority_ = false;
  if (has_lease_ && !has_lapsed_) return side.is_agreed ? standing::tied : standing::keeping;
  const auto is_heard = [&](const std::string& name) {
    return name == settings_.host || std::ranges::any_of(present_peers(), [&](const peer& entry) {
             return entry.member.host == name &&
                    now < time_point(duration(entry.last.echo_sent_at)) + lease_time();
           });
  };
  const bool is_hopeless = is_member_ &&
                           has_passed(lost_at_ + search_intervals * settings_.interval, now) &&
                           (side.is_agreed || list_.hosts.share_of(is_heard) != share::majority);
  return is_hopeless ? standing::outnumbered : standing::searching;
}

std::vector<std::string> host_votes::missing_seeds() const {
  std::set<std::string> seeds = seeds_;
  seeds.erase(self_.address);
  for (const peer& entry : present_peers()) seeds.erase(entry.member.address);
  return {seeds.begin(), seeds.end()};
}

bool host_votes::may_found(const survey& side, time_point now) {
  if (!is_member_ || has_voteless_) return false;
  if (!list_.exists())
    return has_served_voteless_ || seeds_.empty() || 2 * missing_seeds().size() < seeds_.size();
  const auto is_old = [&](const std::string& name) {
    return side.hosts.contains(name) && side.hosts.at(name).is_trusted &&
           std::ranges::contains(list_.hosts.voters, name);
  };
  // A few fixed seeds say nothing about the other hosts.
  const bool names_all = has_lookup_ || seeds_.size() >= std::max(2UZ, list_.hosts.voters.size());
  const bool is_replaced = names_all && !was_majority_ && missing_seeds().empty() &&
                           std::ranges::any_of(side.hosts, [&](const auto& host) {
                             return host.second.is_seed && !is_old(host.first);
                           });
  replaced_since_ = is_replaced ? replaced_since_.value_or(now) : std::optional<time_point>();
  return replaced_since_ && has_passed(*replaced_since_ + settings_.hold_time, now);
}

vote_state host_votes::own_state(const survey& side, time_point now) {
  vote_state state{side.digest, judge(side, now)};
  state.presence =
      list_.hosts.share_of([&side](const std::string& name) { return side.hosts.contains(name); });
  state.promise = list_.promise;
  state.stamp = list_.stamp;
  state.is_saved = !settings_.has_folder || list_ == saved_list_;
  state.is_trusted = has_ruled_ || side.self.is_trusted;
  state.is_seasoned = side.self.is_seasoned;
  state.is_leaving = is_leaving_;
  state.may_found = may_found(side, now);
  state.may_return = !unseen_.empty() && !has_passed(started_at_ + settings_.hold_time, now);
  for (const auto& [id, entry] : peers_) {
    if (entry.has_ended) state.ended.push_back(id);
    state.may_return |= !entry.is_present && !entry.has_ended &&
                        !has_passed(entry.absent_since + settings_.hold_time, now);
  }
  return state;
}

// -- the list -------------------------------------------------------------------------------------

void host_votes::found(const std::set<std::string>& voters) {
  list_.stamp = {std::max(wall_microseconds_, list_.stamp.founded + 1), {0, self_.id.low}};
  list_.hosts = {{voters.begin(), voters.end()}};
  wake_ = time_point::min();
}

void host_votes::lead(const survey& side, time_point now) {
  std::set<std::string> overdue;
  for (const auto& [name, since] : missing_since_) {
    // Another node of the side may have missed the host for a shorter time.
    if (has_passed(since + settings_.hold_time, now) && !verdict_.may_return) overdue.insert(name);
  }
  auto& [promise, stamp, hosts] = list_;
  auto wanted = wanted_voters(hosts.voters, side.hosts, overdue);
  const bool is_final = hosts.next.empty() && wanted == hosts.voters;
  const auto has_list = [&stamp](const peer& entry) { return entry.last.state.stamp == stamp; };
  const bool is_known = std::ranges::all_of(present_peers(), has_list);
  // Nodes of one host that stop together must not each leave the vote to the other.
  const auto may_rely_on_this = [this](const peer& entry) {
    return entry.member.host == self_.host && entry.last.echo_serial < state_serial_;
  };
  is_resigning_ =
      was_majority_ && is_leaving_ && !is_on_one_host_ &&
      (side.hosts.at(self_.host).stays ? std::ranges::any_of(present_peers(), may_rely_on_this)
                                       : !is_final || !is_known);
  if (!is_known) return;
  bool is_unanimous = state_.side == standing::majority && state_.is_saved;
  bool has_founder = state_.may_found;
  for (const peer& entry : present_peers()) {
    const vote_state& theirs = entry.last.state;
    if (entry.member.id < self_.id) return;
    is_unanimous &=
        theirs.side == standing::majority && theirs.is_saved && theirs.promise == promise;
    has_founder |= theirs.may_found;
  }
  if (has_founder && side.is_agreed && state_.side != standing::majority && !has_voteless_)
    return found(side.hosts | std::views::keys | std::ranges::to<std::set>());
  if (is_final || !is_unanimous) return;
  if (promise.node != self_.id.low) {
    promise = {promise.number + 1, self_.id.low};
  } else if (stamp.author != promise) {
    stamp = {stamp.founded, promise};
  } else {
    ++stamp.step;
    hosts =
        hosts.next.empty() ? voter_list{hosts.voters, std::move(wanted)} : voter_list{hosts.next};
  }
  wake_ = time_point::min();
}

// -- turns ----------------------------------------------------------------------------------------

bool host_votes::update(time_point now, std::uint64_t wall_microseconds) {
  if (settings_.host.empty()) return false;
  wall_microseconds_ = wall_microseconds;
  if (now > alert_until_) {
    has_lapsed_ |= has_lease_;
    lost_at_ = now;
    paused(now);
  }
  // This runs for each message of a service, and the copy allocates the names of all voters.
  const auto old_verdict = wake_ <= now ? std::optional(verdict_) : std::nullopt;
  while (wake_ <= now) {
    wake_ = time_point::max();
    follow_mode(now);
    follow_peers(now);
    if (is_awake_) {
      const survey side = survey_side(now);
      if (vote_state state = own_state(side, now); state != state_) {
        state_ = std::move(state);
        state_serial_ = serial_;
        for (auto& [id, entry] : peers_) entry.is_due = true;
      }
      const auto expects_return = [](const peer& entry) { return entry.last.state.may_return; };
      verdict_.may_return =
          state_.may_return || std::ranges::any_of(present_peers(), expects_return);
      lead(side, now);
      if (wake_ > now) send(now);
    }
    if (has_voteless_ || !has_passed(free_until_, now)) {
      verdict_ = {};
      continue;
    }
    verdict_ = {/*has_votes=*/true, state_.side, verdict_.may_return, list_.hosts};
  }
  if (!is_on_one_host_) {
    alert_until_ = beat_at_ + (lease_intervals - beat_intervals) * settings_.interval;
  } else {
    const bool is_alone = !is_awake_ || peers_.empty();
    alert_until_ = is_alone ? time_point::max() : now + pause_intervals * settings_.interval;
  }
  return std::exchange(has_side_changed_, false) || (old_verdict && verdict_ != *old_verdict);
}

void host_votes::send(time_point now) {
  const bool is_beat = !is_on_one_host_ && now >= beat_at_;
  if (is_beat) beat_at_ = now + beat_intervals * settings_.interval;
  if (!is_on_one_host_) wake_ = std::min(wake_, beat_at_);
  const bool is_retry = now >= retry_at_;
  if (is_retry) retry_at_ = now + settings_.interval;
  for (auto& [id, entry] : peers_) {
    if (!entry.is_live()) continue;
    const bool wants_answer = entry.last.echo_serial < state_serial_;
    if (wants_answer) wake_ = std::min(wake_, retry_at_);
    if (!std::exchange(entry.is_due, false) && !is_beat && !(is_retry && wants_answer)) continue;
    outbox_.emplace_back(
        id, vote_status{
                self_.id, serial_, static_cast<std::uint64_t>(now.time_since_epoch().count()),
                entry.last.serial, entry.last.sent_at, entry.grant_number,
                static_cast<std::uint32_t>(is_on_one_host_ ? 0 : lease_time() / milliseconds(1)),
                wants_answer, state_,
                entry.last.state.stamp < list_.stamp ? list_.hosts : voter_list()});
  }
  ++serial_;
}

time_point host_votes::wake() const {
  if (settings_.host.empty()) return time_point::max();
  return alert_until_ == time_point::max() ? wake_
                                           : std::min(wake_, alert_until_ - settings_.interval);
}

time_point host_votes::kept_until() const {
  return verdict_.has_votes && verdict_.may_keep() ? std::min(backed_until_, alert_until_)
                                                   : time_point::max();
}

bool host_votes::is_silent(const node_id& peer_id) const {
  const auto place = peers_.find(peer_id);
  return verdict_.has_votes && place != peers_.end() && !place->second.is_present;
}

vote_report host_votes::report(time_point now) const {
  vote_report result{verdict_};
  if (!verdict_.has_votes) return result;
  // A client that a sleeping node admitted would be closed when the node begins to ask for a lease.
  if (!is_awake_) return {.votes = {}, .is_cut_off = true};
  result.missing = list_.exists()
                       ? missing_since_ | std::views::keys | std::ranges::to<std::vector>()
                       : missing_seeds();
  std::set<std::string> unfenced;
  // Another node may have missed a voter for a shorter time than this one, or know more of it.
  if (!was_majority_ || verdict_.may_return)
    unfenced.insert(result.missing.begin(), result.missing.end());
  for (const auto& [id, entry] : peers_) {
    if (!entry.is_present && !entry.has_ended && now < entry.absent_since + unfenced_time())
      unfenced.insert(entry.member.host);
  }
  result.unfenced.assign(unfenced.begin(), unfenced.end());
  result.is_cut_off = !has_lease_ && (!leased_at_ || now >= *leased_at_ + settings_.hold_time / 2);
  return result;
}

}  // namespace gossamer::quorum
