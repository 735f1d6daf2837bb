#include "tests/simulation/wired_node.hpp"

#include "runtime/base/check.hpp"
#include "runtime/base/wire.hpp"
#include "runtime/node/node_metadata.hpp"

#include <algorithm>
#include <cstring>
#include <optional>

namespace gossamer::simulation {

using membership::channel;
using membership::member_record;

namespace {

constexpr char batch_mark = 'c';
constexpr char packet_mark = 'm';
constexpr std::size_t header_bytes = 41;
constexpr duration late_after = milliseconds(850);

/// The number of the batch's first message, or 0 for a hello.
std::uint64_t sequence_of(const cluster::batch_parts& batch) {
  constexpr std::size_t offset = 10;  // The version, the byte order and the session come first.
  std::uint64_t sequence = 0;
  const std::string_view head = batch.front().view();
  if (!cluster::is_hello(head)) std::memcpy(&sequence, head.data() + offset, sizeof sequence);
  return sequence;
}

void put_id(std::string& out, const node_id& id) {
  wire::put_fixed(out, id.high, 8);
  wire::put_fixed(out, id.low, 8);
}

node_id take_id(wire::reader& in) {
  const std::uint64_t high = in.fixed(8);
  return {high, in.fixed(8)};
}

gossamer::node::core_settings core_settings_of(const environment& env, const boot_info& boot,
                                               const wired_options& options) {
  gossamer::node::core_settings s{settings_of(env, boot, options.membership), options.timing, {}};
  s.messages.link = options.link;
  const std::size_t host = boot.machine / options.nodes_per_host;
  s.membership.metadata += gossamer::node::domain_metadata("", std::to_string(host));
  if (options.has_votes) s.votes.host = std::to_string(host);
  s.votes.has_folder = options.has_votes && options.folders != nullptr;
  if (s.votes.has_folder) s.votes.saved = (*options.folders)[host];
  s.members_min = options.members_min;
  return s;
}

}  // namespace

wired_node::wired_node(environment& env, const boot_info& boot, const wired_options& options,
                       time_point now)
    : env_(env),
      boot_(boot),
      options_(options),
      now_(now),
      written_at_(now),
      envelope_(options.membership.seals, options.membership.label, membership_node::key(1),
                cipher_, env.random()),
      core_(*this, *this, core_settings_of(env, boot, options), env.random(), now) {}

bool wired_node::lives(const node_id& id) const {
  const membership::member* m = swim().find(id);
  return m != nullptr && m->is_live();
}

std::vector<node_id> wired_node::peers() const {
  std::vector<node_id> ids;
  for (const auto* m : swim().live()) ids.push_back(m->record.id);
  return ids;
}

bool wired_node::murmured(const node_id& peer, time_point since) const {
  const auto at = murmurs_.find(peer);
  return at != murmurs_.end() && at->second >= since;
}

std::vector<node_id> wired_node::publish(std::span<const directory::room_key> rooms,
                                         const cluster::message& m, cluster::priority how) {
  GOSSAMER_CHECK(!core_.is_joining());
  cluster::message counted = m;
  return core_.publish(now_, rooms, counted, how).value();
}

// -- events ---------------------------------------------------------------------------------------

void wired_node::start(time_point now) {
  begin_turn(now);
  core_.start(now);
  settle();
}

void wired_node::datagram(time_point now, const address& from, std::string_view bytes) {
  begin_turn(now);
  const auto packet = envelope_.open(bytes);
  if (packet) core_.receive_packet(now, from, *packet, channel::datagram);
  settle();
}

void wired_node::link_message(time_point now, const address& from, std::string_view bytes) {
  if (closing_.contains(from)) return;
  begin_turn(now);
  if (connected_.insert(from).second) core_.link_opened(now, from);
  if (bytes.at(0) == packet_mark) {
    core_.receive_packet(now, from, bytes.substr(1), channel::link);
  } else {
    wire::reader in(bytes.substr(1));
    const node_id source = take_id(in);
    const node_id target = take_id(in);
    written_at_ = time_point(duration(static_cast<duration::rep>(in.fixed(8))));
    std::string batch(bytes.substr(header_bytes));
    if (chance_of_1000(options_.damaged_of_1000)) damage_a_directory_frame(batch);
    core_.receive_batch(now, source, target, batch);
    if (options_.membership.greeting > duration{}) core_.link_alive(now, from);
  }
  settle();
}

void wired_node::link_lost(time_point now, const address& peer) {
  begin_turn(now);
  closing_.erase(peer);
  connected_.erase(peer);
  core_.link_broken(now, peer);
  settle();
}

void wired_node::link_refused(time_point now, const address& peer) {
  begin_turn(now);
  if (const auto* const m = swim().holder(peer)) options_.refusers->insert(m->record.id);
  core_.link_refused(now, peer);
  settle();
}

void wired_node::tick(time_point now) {
  begin_turn(now);
  core_.tick(now, env_.wall_microseconds());
  on_tick();
  settle();
}

void wired_node::unwell(time_point now, bool is_unwell) {
  if (std::exchange(unwell_, is_unwell) == is_unwell) return;
  begin_turn(now);
  core_.set_unwell(now, is_unwell);
  settle();
}

void wired_node::leave(time_point now) {
  begin_turn(now);
  core_.leave(now);
  settle();
}

// -- effects --------------------------------------------------------------------------------------

void wired_node::transmit(const membership::actions& todo) {
  for (const auto& d : todo.datagrams) env_.send_datagram(d.destination, envelope_.seal(d.payload));
  for (const auto& r : todo.reliables) send_link(r.destination, packet_mark + r.payload);
  for (const auto& n : todo.notices) stopped_ |= n.kind == membership::notice_kind::left_cluster;
}

/// An unwell node cuts its links.
void wired_node::transmit(const member_record& to, const cluster::batch_parts& batch) {
  if (unwell_ || chance_of_1000(options_.lost_of_1000)) return;
  std::string out(1, batch_mark);
  put_id(out, self());
  put_id(out, to.id);
  const duration written =
      (options_.is_audited ? oldest_frame_from(to.id, sequence_of(batch)) : now_)
          .time_since_epoch();
  wire::put_fixed(out, static_cast<std::uint64_t>(written.count()), 8);
  for (const bytes& part : batch) out += part.view();
  if (chance_of_1000(options_.doubled_of_1000)) send_link(to.endpoint, out);
  send_link(to.endpoint, std::move(out));
}

void wired_node::send_link(const address& to, std::string bytes) {
  if (!closing_.contains(to)) env_.send_link(to, std::move(bytes));
}

void wired_node::close_link(const member_record& to, error_code why) {
  if (why && why != cluster::errc::out_of_order) on_unreadable(why);
  if (connected_.contains(to.endpoint) && closing_.insert(to.endpoint).second)
    env_.close_link(to.endpoint);
}

void wired_node::save(const quorum::saved_votes& content) {
  (*options_.folders)[boot_.machine / options_.nodes_per_host] = content.list;
  core_.votes().saved();
}

void wired_node::on_directory(const directory::actions& done) {
  for (const directory::send& s : done.sends) {
    if (!options_.is_audited) break;
    murmurs_[s.to] = now_;
    if (const auto* out = exchange().outgoing(s.to)) written_[s.to].emplace_back(out->end(), now_);
  }
  // A join also waits while a broken link keeps the directory from sending it.
  const std::uint64_t join = directory().last_join();
  if (std::exchange(last_join_, join) != join && options_.is_audited) {
    for (const auto& [id, reader] : directory().peers()) {
      if (join < reader.deferred_from || join > reader.deferred_through)
        unconfirmed_joins_[id].emplace_back(join, now_);
    }
  }
  for (auto& [id, joins] : unconfirmed_joins_) {
    const directory::peer* const known = directory().find(id);
    while (!joins.empty() && (known == nullptr || joins.front().first <= known->confirmed)) {
      if (now_ - joins.front().second >= late_after) late_at_[id] = now_;
      joins.pop_front();
    }
  }
  for (const directory::notice& n : done.notices) on_peer(n);
}

time_point wired_node::oldest_frame_from(const node_id& peer, std::uint64_t sequence) {
  auto& written = written_[peer];
  const auto* const out = exchange().outgoing(peer);
  const std::uint64_t confirmed = out == nullptr ? 0 : out->confirmed();
  while (!written.empty() && written.front().first <= confirmed) written.pop_front();
  const auto first =
      std::ranges::find_if(written, [sequence](const auto& one) { return one.first > sequence; });
  return first == written.end() ? now_ : first->second;
}

bool wired_node::was_late_for(const node_id& peer) const {
  if (late_at_.contains(peer) && now_ - late_at_.at(peer) < seconds(1)) return true;
  const auto open = unconfirmed_joins_.find(peer);
  return open != unconfirmed_joins_.end() && !open->second.empty() &&
         now_ - open->second.front().second >= late_after;
}

bool wired_node::chance_of_1000(std::uint32_t share) {
  return share != 0 && now_ < options_.faults_until && env_.random().below(1000) < share;
}

void wired_node::damage_a_directory_frame(std::string& batch) {
  const auto read = cluster::decode(batch);
  if (!read) return;  // a hello
  for (const cluster::numbered_message& m : read->messages) {
    const auto* const frame = std::get_if<cluster::layer_message>(&m.content);
    if (frame == nullptr) continue;
    const std::string_view payload = frame->payload.view();
    char& hit = batch.at(batch.rfind(payload) + env_.random().below(payload.size()));
    hit = static_cast<char>(hit ^ (1U << env_.random().below(8)));
    return;
  }
}

}  // namespace gossamer::simulation
