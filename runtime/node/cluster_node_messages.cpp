// What a node does for the ports of its servers.
#include "runtime/node/cluster_node.hpp"

#include <fmt/format.h>
#include <utility>

namespace gossamer::links {

using cluster::link_event;
using cluster::priority;

std::vector<node_id> cluster_node::others() const {
  std::vector<node_id> ids;
  for (const auto* m : swim_->live()) ids.push_back(m->record.id);
  return ids;
}

void cluster_node::publish_interest() {
  constexpr milliseconds interval{10};
  constexpr int publications_max = 10;
  if (!interest_changed_) return;
  if (home_.now() >= publishing_since_ + interval) {
    publishing_since_ = home_.now();
    publications_since_ = 0;
  }
  if (++publications_since_ > publications_max) return;  // the directory's timer does it
  interest_changed_ = false;
  carry_out(directory_->flush(home_.now()));
}

std::vector<node_id> cluster_node::interested(std::span<const directory::room_key> rooms) {
  if (std::exchange(interest_changed_, false)) carry_out(directory_->flush(home_.now()));
  std::vector<node_id> ids;
  directory_->targets(rooms, ids);
  return ids;
}

bool cluster_node::send(std::span<const node_id> to, const cluster::message& m, priority how) {
  const auto failed = touch_exchange().send(to, m, how, home_.now());
  for (const auto& [id, why] : failed) {
    const bool is_ours = why == cluster::errc::too_large || why == cluster::errc::malformed;
    if (is_ours && brake_.lets("size", home_.now())) {
      home_.log().warn("cluster: a message was not sent to other nodes: {}", why.message());
    }
  }
  return failed.empty();
}

error_code cluster_node::send(const node_id& to, const cluster::message& m, priority how) {
  return touch_exchange().send(to, m, how, home_.now());
}

void cluster_node::decline(const cluster::receipt& of, const cluster::message& what) {
  const auto no = denial_of(what);
  if (no) send({&of.from, 1}, *no, priority::control);
  handled(of);
}

void cluster_node::expect(std::span<const node_id> who,
                          std::span<const directory::room_key> rooms) {
  carry_out(directory_->expect(home_.now(), who, rooms));
}

bool cluster_node::ask(std::span<const node_id> of, cluster::message question, duration timeout,
                       cluster::port::outcome_handler done) {
  const auto asked = touch_exchange().request(of, std::move(question), timeout, home_.now());
  if (asked) questions_.emplace(*asked, std::move(done));
  return asked.has_value();
}

bool cluster_node::ask(std::span<const node_id> of, cluster::broadcast_ack question,
                       cluster::port::acks_handler done) {
  const auto asked = touch_exchange().request_acks(of, false, std::move(question), home_.now());
  if (asked) ack_questions_.emplace(*asked, std::move(done));
  return asked.has_value();
}

cluster::lane_set cluster_node::assign(const cluster::receipt& of, cluster::lane_set to,
                                       priority how) {
  return touch_exchange().assign(of.from, of.place, to, how, home_.now());
}

void cluster_node::handled(const cluster::receipt& of, cluster::lane_set by) {
  touch_exchange().consumed(of.from, of.place, home_.now(), by);
}

void cluster_node::change_interest(const directory::room_key& room, directory::joiner who,
                                   bool joined) {
  interest_changed_ = true;
  const time_point now = home_.now();
  carry_out(joined ? directory_->join(now, room, who) : directory_->leave(now, room, who));
}

void cluster_node::when_published(cluster::port::published_handler done) {
  constexpr seconds patience{1};
  interest_changed_ = false;
  carry_out(directory_->flush(home_.now(), true));
  publications_.push_back({directory_->head(), home_.now() + patience, std::move(done)});
}

void cluster_node::finish_publications() {
  while (!publications_.empty()) {
    const auto& first = publications_.front();
    const bool confirmed = directory_->everybody_has(first.head);
    if (!confirmed && home_.now() < first.until) return;
    std::vector<std::string> missing;
    for (const auto* m : swim_->live()) {
      if (!directory_->has(m->record.id, first.head)) missing.push_back(m->record.name);
    }
    const auto done = std::move(publications_.front().done);
    publications_.pop_front();
    done(std::move(missing));
  }
}

void cluster_node::change_count(std::uint64_t key, std::int32_t by) {
  carry_out(directory_->adjust(home_.now(), key, by));
}

void cluster_node::remember_dropped(const std::string& name, std::uint64_t more) {
  constexpr std::size_t names_max = 1024;
  if (more == 0) return;
  if (dropped_before_.size() >= names_max) dropped_before_.erase(dropped_before_.begin());
  dropped_before_[name] += more;
}

void cluster_node::report(const cluster::link_notice& n) {
  const auto* const m = swim_->find(n.peer);
  const bool is_last = n.what == link_event::unconfirmed || n.what == link_event::unsent;
  if (is_last && m != nullptr && exchange_->outgoing(n.peer) == nullptr) {
    remember_dropped(m->record.name, n.count);  // its link no longer counts them
  }
  // Nobody waits for the last messages between nodes that part.
  const bool is_parting =
      has_left_ || self().leaving ||
      (m != nullptr && (m->record.leaving || m->state == membership::status::left));
  if (is_parting) return;
  const std::string name = m == nullptr ? n.peer.text() : m->record.name;
  const auto& log = home_.log();
  // While a peer is overloaded, these would come several times a second.
  if (!brake_.lets(fmt::format("{} {}", text_of(n.what), name), home_.now())) return;
  switch (n.what) {
    case link_event::degraded:
      return log.warn("cluster: the queue to {} is full, and events for it are dropped", name);
    case link_event::relieved: return log.info("cluster: the queue to {} has space again", name);
    case link_event::lost:
    case link_event::unconfirmed:
    case link_event::unsent:
      return log.info("cluster: the link to {} broke, and may have lost {} message{}", name,
                      n.count, n.count == 1 ? "" : "s");
    case link_event::dropped:
      return log.warn("cluster: {} events did not reach all clients of {}: a handler holds a lane",
                      n.count, name);
    case link_event::missed:
    case link_event::restarted: return;  // the sender reports them
  }
}

}  // namespace gossamer::links
