#include "runtime/links/node_links.hpp"

#include "runtime/links/legacy/link_cipher.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::links {

using membership::address;

namespace {

constexpr duration look_interval = milliseconds(250);
constexpr std::uint64_t more_than_heartbeats = 4096;  // bytes
constexpr std::uint64_t congestion_bytes = 64U << 10U;

}  // namespace

node_links::node_links(lane& home, link_events& owner, const address& own,
                       const carrier_factory& make_carrier, identity_source self)
    : home_(home),
      owner_(owner),
      own_(own),
      self_(std::move(self)),
      carrier_(make_carrier(*this)),
      table_(own, carrier_->transport()) {}

node_links::~node_links() = default;

result<address> node_links::listen(const address& at) {
  auto opened = net::link_listener::open(home_, at, *this);
  if (!opened) return opened.error();
  listener_ = std::move(*opened);
  return listener_->local();
}

void node_links::listen_when_free(const address& at, std::function<bool()> may) {
  second_attempts_.emplace(home_, [this, at, may = std::move(may)] {
    if (!may()) return false;
    auto opened = net::link_listener::open(home_, at, *this);
    if (opened) second_listener_ = std::move(*opened);
    return second_listener_ != nullptr;
  });
}

void node_links::set_member(const address& at, bool is_member) {
  table_.set_member(at, is_member, home_.now());
  if (!is_member) waiting_.erase(at);
  home_.mark_dirty(*this);
}

void node_links::cut(bool is_cut) {
  if (std::exchange(cut_, is_cut) == is_cut) return;
  if (is_cut) {
    waiting_.clear();
    while (!attempts_.empty()) end(attempts_.begin());
    for (const auto& [number, one] : links_) carrier_->close(number);
  }
  home_.mark_dirty(*this);
}

// -- sending --------------------------------------------------------------------------------------

void node_links::close(const address& at) {
  if (const auto number = table_.find(at)) carrier_->close(*number);
}

node_links::link_map::iterator node_links::open_link(const address& at) {
  const auto number = table_.find(at);
  const auto found = number ? links_.find(*number) : links_.end();
  return found != links_.end() && found->second.open ? found : links_.end();
}

bool node_links::time_out(const address& at) {
  const auto found = open_link(at);
  if (found == links_.end()) return false;
  ++counters_.timed_out;
  carrier_->close(found->first);
  return true;
}

void node_links::close_revoked() {
  const link_keys keys = self_().keys;
  std::vector<link_number> revoked;
  for (const auto& [number, one] : links_) {
    if (keys.find(one.key) == nullptr) revoked.push_back(number);
  }
  for (const link_number each : revoked) carrier_->close(each);
  // Their handshakes have the former keys.
  while (!attempts_.empty()) {
    const link_attempt& first = *attempts_.front();
    if (first.end() == link_end::dialler) table_.failed(first.address(), home_.now());
    end(attempts_.begin());
  }
}

void node_links::send_packet(const address& to, std::string_view packet) {
  if (cut_) return;
  outbox& out = waiting_[to];
  if (out.packets.size() == packets_waiting_max && !table_.find(to)) {
    ++counters_.packets_dropped;
    return;
  }
  out.packets.emplace_back(packet);
  home_.mark_dirty(*this);
}

void node_links::send_batch(const address& at, const node_id& from, const node_id& to,
                            std::span<const bytes> batch) {
  if (cut_ || open_link(at) == links_.end()) return;
  auto& frames = waiting_[at].batches;
  if (frames.empty() || frames.back().size_bytes() >= frame_bytes_wanted) frames.emplace_back();
  frames.back().add_batch(from, to, batch);
  home_.mark_dirty(*this);
}

void node_links::flush() {
  ended_.clear();
  for (auto at = waiting_.begin(); at != waiting_.end();) {
    if (const auto found = open_link(at->first); found != links_.end()) {
      send(found->first, found->second, at->second);
      at = waiting_.erase(at);
    } else {
      table_.want(at->first, home_.now());
      ++at;
    }
  }
  execute(table_.take(home_.now()));
  const time_point next = std::min(
      {table_.wake(), close_silent(home_.now()), links_.empty() ? time_point::max() : look_at_});
  if (next != time_point::max() && (next != armed_for_ || !armed())) {
    home_.arm(*this, armed_for_ = next);
  }
}

void node_links::look_at_traffic() {
  for (auto& [number, one] : links_) {
    const link_traffic now = carrier_->traffic(number);
    const bool incoming = now.received != std::exchange(one.traffic.received, now.received);
    const std::uint64_t before = std::exchange(one.traffic.delivered, now.delivered);
    const bool outgoing = now.delivered >= before + more_than_heartbeats;
    // On a congested path, TCP's acknowledgements wait behind this node's data, and the peer can
    // send nothing new without them. A paused peer has no backlog, or takes nothing of it.
    const bool is_congested = outgoing && now.undelivered >= congestion_bytes;
    if (one.open && (incoming || outgoing))
      owner_.on_transfer(one.at, incoming || is_congested, outgoing);
  }
}

time_point node_links::close_silent(time_point now) {
  time_point next = time_point::max();
  std::vector<link_number> silent;
  for (auto& [number, each] : links_) {
    if (each.open) continue;
    if (now >= each.open_by) {
      silent.push_back(number);
      each.open_by = now + handshake::timeout;  // if the carrier does not end it
    }
    next = std::min(next, each.open_by);
  }
  for (const link_number each : silent) carrier_->close(each);
  return next;
}

void node_links::on_timer(time_point now) {
  if (now >= look_at_) {
    look_at_ = now + look_interval;
    look_at_traffic();
  }
  home_.mark_dirty(*this);
}

void node_links::send(link_number number, link& to, outbox& what) {
  if (what.batches.empty()) what.batches.emplace_back();
  for (const std::string& packet : what.packets) what.batches.front().add_packet(packet);
  for (frame_writer& each : what.batches) {
    std::string frame = each.take(lanes_turn_);
    if (to.legacy != nullptr) to.legacy->sealer.seal(std::exchange(frame, {}), frame);
    carrier_->send(number, std::move(frame));
  }
}

void node_links::execute(const link_table::link_commands& what) {
  for (const link_number each : what.close) carrier_->close(each);
  for (const address& each : what.give_up) {
    const auto at = std::find_if(attempts_.begin(), attempts_.end(), [&](const auto& one) {
      return one->end() == link_end::dialler && one->address() == each;
    });
    if (at != attempts_.end()) end(at);
  }
  for (const address& each : what.dial) dial(each);
}

// -- connections ----------------------------------------------------------------------------------

std::unique_ptr<link_attempt> node_links::begin_attempt() {
  return std::make_unique<link_attempt>(home_, static_cast<link_attempt::owner&>(*this), self_());
}

void node_links::dial(const address& to) {
  if (cut_) return table_.failed(to, home_.now());
  ++counters_.dialled;
  attempts_.push_back(begin_attempt());
  attempts_.back()->dial(to, own_);
}

void node_links::on_incoming(unique_fd connection, const address& from) {
  if (cut_) return;
  ++counters_.accepted;
  evict();
  attempts_.push_back(begin_attempt());
  attempts_.back()->take(std::move(connection), from);
}

/// A flood of strangers must not keep members out, and members finish their handshake soon.
void node_links::evict() {
  if (attempts_.size() < attempts_max) return;
  const auto oldest = std::find_if(attempts_.begin(), attempts_.end(), [](const auto& one) {
    return one->end() == link_end::acceptor && !one->greeted();
  });
  if (oldest == attempts_.end()) return;
  ++counters_.crowded_out;
  end(oldest);
}

node_links::attempt_list::iterator node_links::find(const link_attempt& which) {
  return std::find_if(attempts_.begin(), attempts_.end(),
                      [&](const auto& one) { return one.get() == &which; });
}

void node_links::end(attempt_list::iterator at) {
  (*at)->abandon();
  ended_.splice(ended_.end(), attempts_, at);  // it may be calling
  home_.mark_dirty(*this);
}

void node_links::on_failed(link_attempt& which, error_code code, std::string_view why) {
  ++counters_.failed[code];
  // A node may find its own address among its seeds, and two nodes may dial each other at once.
  const auto says = [&](link_refusal one) {
    return why.find(text_of(one)) != std::string_view::npos;
  };
  const bool is_usual =
      code == errc::other_key || says(link_refusal::same_node) || says(link_refusal::duplicate);
  auto level = is_usual ? log_level::debug : log_level::info;
  // Such a node never becomes a member, so no other warning follows.
  const bool is_misconfigured =
      code == errc::legacy_off || code == errc::secret_differs || code == errc::other_cluster;
  if (is_misconfigured && log_limiter_.lets(code.message(), home_.now())) level = log_level::warn;
  home_.log().write(level, "peer {} {}", which.address().text(), why);
  if (which.end() == link_end::dialler) {
    drop_packets(which.address());
    table_.failed(which.address(), home_.now());
    if (code == boost::system::errc::connection_refused) owner_.on_refused(which.address());
  }
  end(find(which));
}

/// Membership sends its packets again.
void node_links::drop_packets(const address& at) {
  if (open_link(at) != links_.end()) return;  // the peer has dialled
  const auto dropped = waiting_.extract(at);
  if (!dropped.empty()) counters_.packets_dropped += dropped.mapped().packets.size();
}

void node_links::on_greeted(link_attempt& which) {
  judge(find(which));
}

void node_links::judge(attempt_list::iterator at) {
  link_attempt& one = **at;
  const bool dialled = one.end() == link_end::dialler;
  const auto found =
      table_.judge(one.peer(), dialled ? std::optional(one.address()) : std::nullopt, home_.now());
  home_.mark_dirty(*this);
  switch (found.what) {
    case link_table::judgement::kind::open: return open(at, found.number);
    case link_table::judgement::kind::wait: return;  // on_closed asks again
    case link_table::judgement::kind::refuse: return refuse(at, found.why);
  }
}

void node_links::refuse(attempt_list::iterator at, link_refusal why) {
  link_attempt& one = **at;
  if (one.end() == link_end::dialler) return on_failed(one, errc::refused, text_of(why));
  one.refuse(why);
  ++counters_.failed[errc::refused];
  end(at);
}

void node_links::open(attempt_list::iterator at, link_number number) {
  link_attempt& one = **at;
  const peer_info& peer = one.peer();
  if (one.end() == link_end::acceptor && !one.accept()) {
    table_.closed(number, home_.now());
    return end(at);
  }
  auto opened = one.release();
  link_security& security = opened.security;
  links_.emplace(number, link{peer.at, peer.name, security.key, std::move(security.legacy),
                              home_.now() + handshake::timeout});
  carrier_->open(number, opened.connection.release(), std::move(security.tls), one.end(),
                 peer.transport);
  end(at);
}

// -- the carrier ----------------------------------------------------------------------------------

void node_links::on_open(link_number which) {
  link& opened = links_.at(which);
  opened.open = true;
  ++counters_.opened;
  home_.log().debug("link open peer={} at={}", opened.name, opened.at.text());
  owner_.on_opened(opened.at);
  home_.mark_dirty(*this);
}

void node_links::on_frame(link_number which, std::string_view frame) {
  const auto found = links_.find(which);
  if (found == links_.end()) return;
  const address from = found->second.at;
  result<std::string> unsealed{std::string()};
  if (const auto& legacy = found->second.legacy) {
    unsealed = legacy->opener.open(frame);
    if (unsealed) frame = *unsealed;
  }
  const auto read = unsealed ? read_frame(frame) : result<link_frame>(unsealed.error());
  if (!read) {
    ++counters_.bad_frames;
    home_.log().warn("peer {} sent a message that is {}", from.text(), read.error().message());
    return carrier_->close(which);
  }
  if (read->lanes_turn) owner_.on_alive(from);
  for (const frame_part& part : read->parts) {
    if (part.is_batch) {
      owner_.on_batch(part.from, part.to, part.content);
    } else {
      owner_.on_packet(from, part.content);
    }
  }
}

void node_links::on_closed(link_number which) {
  const auto found = links_.extract(which);
  if (found.empty()) return;
  const link& ended = found.mapped();
  ++counters_.broken;
  home_.log().debug("link closed peer={} at={}", ended.name, ended.at.text());
  table_.closed(which, home_.now());
  waiting_.erase(ended.at);
  owner_.on_broken(ended.at);
  // Some attempts may have waited for this.
  std::vector<link_attempt*> greeted;
  for (const auto& each : attempts_) {
    if (each->greeted()) greeted.push_back(each.get());
  }
  for (link_attempt* const each : greeted) {
    if (const auto at = find(*each); at != attempts_.end()) judge(at);
  }
  home_.mark_dirty(*this);
}

std::vector<link_view> node_links::view() const {
  std::vector<link_view> all;
  for (const auto& [number, one] : links_) {
    all.push_back({one.at, one.name, one.open, carrier_->unsent_bytes(number),
                   one.legacy != nullptr, one.key});
  }
  return all;
}

}  // namespace gossamer::links
