// Connects the parts that make a node's links. An *attempt* runs one handshake, the *table* decides
// which connections to open and keep, and the *carrier* moves the frames of open links.
#include "runtime/links/node_links.hpp"

#include "runtime/base/aligned_time.hpp"
#include "runtime/net/ip_socket.hpp"

#include <algorithm>
#include <cerrno>
#include <utility>

namespace gossamer::links {

using membership::address;

namespace {

constexpr duration look_interval = milliseconds(250);
constexpr duration idle_look_interval = seconds(1);
/// Heartbeats alone do not add up to this many bytes between two looks.
constexpr std::uint64_t more_than_heartbeats = 4096;
constexpr std::uint64_t congestion_bytes = 64U << 10U;

}  // namespace

node_links::node_links(lane& home, link_events& owner, const address& own_address,
                       const carrier_factory& make_carrier, identity_source self)
    : home_(home),
      owner_(owner),
      own_address_(own_address),
      self_(std::move(self)),
      carrier_(make_carrier(*this)),
      table_(own_address, carrier_->transport()) {}

node_links::~node_links() = default;

result<address> node_links::listen(const address& endpoint) {
  auto opened = net::link_listener::open(home_, endpoint, *this);
  if (!opened) return opened.error();
  listener_ = std::move(*opened);
  return listener_->local();
}

void node_links::listen_when_free(const address& endpoint, std::function<bool()> may_listen) {
  second_attempts_.emplace(home_, [this, endpoint, may_listen = std::move(may_listen)] {
    if (cut_ || !may_listen()) return false;
    auto opened = net::link_listener::open(home_, endpoint, *this);
    if (opened) second_listener_ = std::move(*opened);
    return second_listener_ != nullptr;
  });
}

void node_links::set_own_address(const address& endpoint) {
  own_address_ = endpoint;
  table_.set_own_address(endpoint);
}

void node_links::set_member(const address& endpoint, bool is_member) {
  table_.set_member(endpoint, is_member, home_.now());
  if (!is_member) waiting_.erase(endpoint);
  home_.mark_dirty(*this);
}

void node_links::cut(bool is_cut) {
  if (std::exchange(cut_, is_cut) == is_cut) return;
  update_listeners();
  if (is_cut) {
    waiting_.clear();
    end_attempts();
    // The carrier may report a close at once, which removes the link from `links_`.
    std::vector<link_number> numbers;
    numbers.reserve(links_.size());
    for (const auto& [number, each_link] : links_) numbers.push_back(number);
    for (const link_number link_id : numbers) carrier_->close(link_id);
  }
  home_.mark_dirty(*this);
}

void node_links::update_listeners() {
  for (net::link_listener* const listener : {listener_.get(), second_listener_.get()}) {
    if (listener == nullptr) continue;
    if (cut_) {
      listener->pause();
    } else {
      listener->resume();
    }
  }
}

// -- sending --------------------------------------------------------------------------------------

void node_links::close(const address& endpoint) {
  if (const auto number = table_.find(endpoint)) carrier_->close(*number);
}

node_links::link_map::iterator node_links::find_open_link(const address& endpoint) {
  const auto number = table_.find(endpoint);
  const auto link_entry = number ? links_.find(*number) : links_.end();
  return link_entry != links_.end() && link_entry->second.open ? link_entry : links_.end();
}

bool node_links::time_out(const address& endpoint) {
  const auto link_entry = find_open_link(endpoint);
  if (link_entry == links_.end()) return false;
  ++counters_.timed_out;
  link_entry->second.has_timed_out = true;
  carrier_->close(link_entry->first);
  return true;
}

void node_links::close_revoked() {
  const link_keys keys = self_().keys;
  std::vector<link_number> revoked;
  for (const auto& [number, each_link] : links_) {
    if (keys.find(each_link.key) == nullptr) revoked.push_back(number);
  }
  for (const link_number link_id : revoked) carrier_->close(link_id);
  // Unfinished handshakes still use the former keys, so they end too.
  end_attempts();
}

void node_links::end_attempts() {
  while (!attempts_.empty()) {
    const link_attempt& first = *attempts_.front();
    if (first.end() == link_end::dialler) table_.failed(first.address(), home_.now());
    end(attempts_.begin());
  }
}

void node_links::send_packet(const address& destination, std::string_view packet) {
  if (cut_) return;
  outbox& pending = waiting_[destination];
  if (pending.packets.size() == packets_waiting_max && !table_.find(destination)) {
    ++counters_.packets_dropped;
    return;
  }
  pending.packets.emplace_back(packet);
  home_.mark_dirty(*this);
}

void node_links::send_batch(const address& endpoint, const node_id& sender, const node_id& target,
                            std::span<const bytes> batch) {
  if (cut_ || find_open_link(endpoint) == links_.end()) return;
  auto& frames = waiting_[endpoint].batches;
  if (frames.empty() || frames.back().size_bytes() >= frame_bytes_wanted) frames.emplace_back();
  frames.back().add_batch(sender, target, batch);
  home_.mark_dirty(*this);
}

/// Runs at the end of a turn: sends what waits for open links, and dials or closes as the table
/// says.
void node_links::flush() {
  ended_.clear();
  for (auto entry = waiting_.begin(); entry != waiting_.end();) {
    if (const auto link_entry = find_open_link(entry->first); link_entry != links_.end()) {
      send(link_entry->first, entry->second);
      entry = waiting_.erase(entry);
    } else {
      table_.want(entry->first, home_.now());
      ++entry;
    }
  }
  execute(table_.take(home_.now()));
  const time_point next = std::min(
      {table_.wake(), close_silent(home_.now()), links_.empty() ? time_point::max() : look_at_});
  if (next != time_point::max() && (next != armed_for_ || !armed())) {
    armed_for_ = next;
    home_.arm(*this, next);
  }
}

/// Tells the owner which links have moved bytes since the last call. Returns true if a link is
/// busy.
bool node_links::look_at_traffic() {
  bool is_busy = false;
  for (auto& [number, each_link] : links_) {
    const link_traffic totals = carrier_->traffic(number);
    // The owner knows when a batch has arrived, so it only needs to hear of an unfinished one.
    const bool incoming =
        totals.received != std::exchange(each_link.traffic.received, totals.received) &&
        !each_link.has_got_batch;
    each_link.has_got_batch = false;
    const std::uint64_t before = std::exchange(each_link.traffic.delivered, totals.delivered);
    const bool outgoing = totals.delivered >= before + more_than_heartbeats;
    // Congestion excuses a silent peer: TCP's acknowledgements wait behind this node's data, and
    // the peer can send nothing new without them. A paused peer does not pass for congested,
    // because either little data waits for it, or it takes none of that data.
    const bool is_congested = outgoing && totals.undelivered >= congestion_bytes;
    if (each_link.open && (incoming || outgoing))
      owner_.on_transfer(each_link.endpoint, incoming || is_congested, outgoing);
    is_busy |= incoming || outgoing || totals.undelivered >= more_than_heartbeats;
  }
  return is_busy;
}

time_point node_links::close_silent(time_point now) {
  time_point next = time_point::max();
  std::vector<link_number> silent;
  for (auto& [number, each_link] : links_) {
    if (each_link.open) continue;
    if (now >= each_link.open_by) {
      silent.push_back(number);
      // The link is closed again if the carrier has not ended it by then.
      each_link.open_by = now + tls_handshake::timeout;
    }
    next = std::min(next, each_link.open_by);
  }
  for (const link_number link_id : silent) carrier_->close(link_id);
  return next;
}

void node_links::on_timer(time_point now) {
  if (now >= look_at_)
    look_at_ = look_at_traffic() ? now + look_interval : next_multiple(now, idle_look_interval);
  home_.mark_dirty(*this);
}

void node_links::send(link_number number, outbox& pending) {
  if (pending.batches.empty()) pending.batches.emplace_back();
  for (const std::string& packet : pending.packets) pending.batches.front().add_packet(packet);
  for (frame_writer& writer : pending.batches) {
    std::string frame = writer.take(lanes_turn_);
    ++counters_.frames_sent;
    counters_.sent_bytes += frame.size();
    carrier_->send(number, std::move(frame));
  }
}

void node_links::execute(const link_table::link_commands& commands) {
  for (const link_number link_id : commands.close) carrier_->close(link_id);
  for (const address& endpoint : commands.give_up) {
    const auto position =
        std::find_if(attempts_.begin(), attempts_.end(), [&](const auto& candidate) {
          return candidate->end() == link_end::dialler && candidate->address() == endpoint;
        });
    if (position != attempts_.end()) end(position);
  }
  for (const address& endpoint : commands.dial) dial(endpoint);
}

// -- connections ----------------------------------------------------------------------------------

std::unique_ptr<link_attempt> node_links::begin_attempt() {
  return std::make_unique<link_attempt>(home_, static_cast<link_attempt::owner&>(*this), self_());
}

void node_links::dial(const address& destination) {
  if (cut_) return table_.failed(destination, home_.now());
  ++counters_.dialled;
  attempts_.push_back(begin_attempt());
  const auto* const member = unlinked_member_at(destination);
  if (member != nullptr && end_evidence_.follows_from_drop(*member)) attempts_.back()->await_drop();
  // Behind a port mapping or NAT, the advertised address belongs to another machine.
  attempts_.back()->dial(destination, owner_.route_to(destination),
                         net::is_own_address(own_address_) ? own_address_ : listener_->local());
}

void node_links::on_incoming(unique_fd connection, const address& source) {
  ++counters_.accepted;
  evict();
  attempts_.push_back(begin_attempt());
  attempts_.back()->take(std::move(connection), source);
}

/// Ends the oldest unauthenticated incoming handshake if there are too many. So a flood of
/// strangers cannot keep out members, which finish their handshakes soon.
void node_links::evict() {
  if (attempts_.size() < attempts_max) return;
  const auto oldest = std::find_if(attempts_.begin(), attempts_.end(), [](const auto& candidate) {
    return candidate->end() == link_end::acceptor && !candidate->greeted();
  });
  if (oldest == attempts_.end()) return;
  ++counters_.crowded_out;
  end(oldest);
}

node_links::attempt_list::iterator node_links::find(const link_attempt& attempt) {
  return std::find_if(attempts_.begin(), attempts_.end(),
                      [&](const auto& candidate) { return candidate.get() == &attempt; });
}

void node_links::end(attempt_list::iterator position) {
  (*position)->abandon();
  // The attempt may be the caller of this function, so it is destroyed later.
  ended_.splice(ended_.end(), attempts_, position);
  home_.mark_dirty(*this);
}

const membership::member_record* node_links::unlinked_member_at(const address& endpoint) {
  return find_open_link(endpoint) == links_.end() ? owner_.member_at(endpoint) : nullptr;
}

void node_links::on_failed(link_attempt& attempt, error_code code, std::string_view reason) {
  if (attempt.has_only_identified()) return on_identified(attempt);
  const bool is_dial = attempt.end() == link_end::dialler;
  const auto* const member = is_dial ? unlinked_member_at(attempt.address()) : nullptr;
  if (member != nullptr && attempt.was_dropped() && end_evidence_.follows_from_drop(*member)) {
    code = error_code(ECONNREFUSED, boost::system::system_category());
    reason = "cannot be reached: a proxy closes the connection";
  }
  const bool is_vacated = code == boost::system::errc::connection_refused ||
                          (member != nullptr && code == errc::other_cluster);
  ++counters_.failures[code];
  // Some refusals are normal: two nodes may dial each other at once. The owner reports an old peer.
  const bool is_usual = code == errc::other_key || attempt.refusal() == link_refusal::same_node ||
                        attempt.refusal() == link_refusal::duplicate || attempt.has_outdated_peer();
  log_failure(attempt, code, reason, is_usual);
  if (is_dial) {
    drop_packets(attempt.address());
    table_.failed(attempt.address(), home_.now());
    if (!is_usual) owner_.on_dial_failed(attempt.address(), code, reason);
    if (is_vacated) owner_.on_vacated(attempt.address());
  }
  end(find(attempt));
  if (attempt.has_outdated_peer()) owner_.on_outdated(attempt.peer());
}

void node_links::log_failure(const link_attempt& attempt, error_code code, std::string_view reason,
                             bool is_usual) {
  auto level = is_usual ? log_level::debug : log_level::info;
  // A misconfigured peer never becomes a member, so this is the only warning about it.
  const bool is_misconfigured = code == errc::secret_differs || code == errc::other_cluster;
  if (is_misconfigured && log_limiter_.allows(code.message(), home_.now())) level = log_level::warn;
  home_.log().write(level, "peer {} {}", attempt.address().text(), reason);
}

void node_links::on_identified(link_attempt& attempt) {
  end(find(attempt));
  if (attempt.end() == link_end::acceptor) return;
  table_.identified(attempt.address(), attempt.peer(), home_.now());
  if (attempt.refusal() == link_refusal::same_node) waiting_.erase(attempt.address());
  follow_answer(attempt);
}

/// Passes the packets that wait for a dialled address to the node that has answered there, and
/// tells the owner who that is.
void node_links::follow_answer(const link_attempt& attempt) {
  const address& dialled = attempt.address();
  const peer_info& peer = attempt.peer();
  if (attempt.is_indirect() && !table_.find(dialled)) {
    if (const auto pending = waiting_.extract(dialled)) {
      for (const std::string& packet : pending.mapped().packets) send_packet(peer.endpoint, packet);
    }
  }
  const auto* const member = unlinked_member_at(dialled);
  if (member != nullptr && end_evidence::follows_from_answer(*member, peer))
    owner_.on_vacated(dialled);
  owner_.on_dial_answered(dialled, peer.endpoint);
}

/// Drops the packets that waited for a failed dial. The membership protocol sends them again.
void node_links::drop_packets(const address& endpoint) {
  if (find_open_link(endpoint) != links_.end()) return;  // The peer has opened a link meanwhile.
  const auto dropped = waiting_.extract(endpoint);
  if (!dropped.empty()) counters_.packets_dropped += dropped.mapped().packets.size();
}

void node_links::on_greeted(link_attempt& attempt) {
  judge(find(attempt));
}

void node_links::judge(attempt_list::iterator position) {
  link_attempt& attempt = **position;
  const bool dialled = attempt.end() == link_end::dialler;
  const auto decision = table_.judge(
      attempt.peer(), dialled ? std::optional(attempt.address()) : std::nullopt, home_.now());
  home_.mark_dirty(*this);
  switch (decision.action) {
    case link_table::judgement::kind::open: return open(position, decision.number);
    case link_table::judgement::kind::wait: return;  // `on_closed` judges the attempt again.
    case link_table::judgement::kind::refuse: return refuse(position, decision.reason);
  }
}

void node_links::refuse(attempt_list::iterator position, link_refusal reason) {
  link_attempt& attempt = **position;
  if (attempt.end() == link_end::dialler) return on_failed(attempt, errc::refused, text_of(reason));
  attempt.refuse(reason);
  if (!attempt.has_only_identified()) ++counters_.failures[errc::refused];
  end(position);
}

void node_links::open(attempt_list::iterator position, link_number number) {
  link_attempt& attempt = **position;
  const peer_info& peer = attempt.peer();
  if (attempt.end() == link_end::acceptor && !attempt.accept()) {
    table_.closed(number, home_.now());
    return end(position);
  }
  end_evidence_.met(peer);
  if (attempt.end() == link_end::dialler) follow_answer(attempt);
  auto opened = attempt.release();
  links_.emplace(number, link{peer.endpoint, peer.name, opened.tls->key(),
                              home_.now() + tls_handshake::timeout, peer.id});
  carrier_->open(number, opened.connection.release(), std::move(opened.tls), attempt.end(),
                 peer.transport);
  end(position);
}

// -- the carrier ----------------------------------------------------------------------------------

void node_links::on_open(link_number link_id) {
  link& opened = links_.at(link_id);
  opened.open = true;
  ++counters_.opened;
  home_.log().debug("link open peer={} at={}", opened.name, opened.endpoint.text());
  owner_.on_opened(opened.endpoint);
  home_.mark_dirty(*this);
}

void node_links::on_frame(link_number link_id, std::string_view frame) {
  const auto link_entry = links_.find(link_id);
  if (link_entry == links_.end()) return;
  const address source = link_entry->second.endpoint;
  const auto decoded = read_frame(frame);
  if (!decoded) {
    ++counters_.bad_frames;
    home_.log().warn("peer {} sent a message that is {}", source.text(), decoded.error().message());
    return carrier_->close(link_id);
  }
  link_entry->second.has_got_batch |= std::ranges::any_of(decoded->parts, &frame_part::is_batch);
  if (decoded->lanes_turn) owner_.on_alive(source);
  for (const frame_part& part : decoded->parts) {
    if (part.is_batch) {
      owner_.on_batch(part.sender, part.target, part.content);
    } else {
      owner_.on_packet(source, part.content);
    }
  }
}

void node_links::on_closed(link_number link_id) {
  const auto link_entry = links_.extract(link_id);
  if (link_entry.empty()) return;
  const link& ended = link_entry.mapped();
  ++counters_.broken;
  if (ended.open && !ended.has_timed_out) end_evidence_.closed_promptly(ended.id);
  home_.log().debug("link closed peer={} at={}", ended.name, ended.endpoint.text());
  table_.closed(link_id, home_.now());
  waiting_.erase(ended.endpoint);
  owner_.on_broken(ended.endpoint);
  // Authenticated attempts may have waited for this link to close, so they are judged again.
  std::vector<link_attempt*> greeted;
  for (const auto& attempt : attempts_) {
    if (attempt->greeted()) greeted.push_back(attempt.get());
  }
  for (link_attempt* const attempt : greeted) {
    if (const auto position = find(*attempt); position != attempts_.end()) judge(position);
  }
  home_.mark_dirty(*this);
}

std::vector<link_view> node_links::view() const {
  std::vector<link_view> views;
  for (const auto& [number, each_link] : links_) {
    views.push_back(
        {each_link.endpoint, each_link.name, each_link.open, carrier_->unsent_bytes(number)});
  }
  return views;
}

}  // namespace gossamer::links
