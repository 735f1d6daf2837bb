// The links of the world: ordered streams between two machines.
#include "tests/simulation/world.hpp"

#include <algorithm>

namespace gossamer::simulation {

namespace {

std::uint64_t direction_of(std::size_t from, std::size_t to) {
  return (static_cast<std::uint64_t>(from) << 32U) | to;
}

}  // namespace

world::stream& world::stream_of(std::size_t from, std::size_t to) {
  return streams_[direction_of(from, to)];
}

duration world::link_delay_max(std::size_t from, std::size_t to) const {
  const auto found = streams_.find(direction_of(from, to));
  return found == streams_.end() ? duration{} : found->second.delay_max;
}

void world::post_link(std::size_t from, const address& to, std::string bytes) {
  ++traffic_.link_messages;
  traffic_.link_bytes += bytes.size() + 40;
  const std::size_t target = machine_at(to);
  if (target == machines_.size() || target == from) return;
  stream& s = stream_of(from, target);
  if (s.dead) return;
  if (s.queue.size() >= link_queue_max) {
    break_link(from, target, true);
    return;
  }
  if (s.queue.empty()) s.head_since = s.filled_at = now_;
  s.queue.push_back(std::move(bytes));
  if (!s.busy) pump(from, target);
}

/// Sends waiting messages one by one, until one is lost. That one is sent again later.
void world::pump(std::size_t from, std::size_t to) {
  stream& s = stream_of(from, to);
  s.busy = false;
  while (!s.queue.empty()) {
    // A machine without a process refuses connections at once.
    const bool refused = network_.rejects(from, to) || (network_.connects(from, to) && !is_up(to));
    if (refused || now_ - s.head_since > link_patience) {
      break_link(from, to, true);
      if (refused) lose(from, to, parcel_kind::link_refused);
      return;
    }
    // Both the segment and its acknowledgement can be lost.
    const bool through = network_.connects(from, to) && !network_.chance(network_.now.loss) &&
                         !network_.chance(network_.now.loss);
    if (!through) {
      if (s.attempts == 0) s.stalled_boot = boot_of(to);
      const auto backoff = milliseconds(200) * (1 << std::min<std::size_t>(s.attempts++, 4));
      s.busy = true;
      at(now_ + backoff, [this, from, to, generation = s.generation] {
        if (stream_of(from, to).generation == generation) pump(from, to);
      });
      return;
    }
    s.attempts = 0;
    const duration slow = is_up(to) ? network_.latency() : duration{};
    s.last_arrival = std::max(s.last_arrival, now_ + slow);
    s.delay_max = std::max(s.delay_max, s.last_arrival - s.filled_at);
    at(s.last_arrival,
       [this, from, to, generation = s.generation, bytes = std::move(s.queue.front())]() mutable {
         if (stream_of(from, to).generation == generation) {
           find_dead(to, from);
           end_dial(to, from);
           arrive(to, {from, parcel_kind::over_link, std::move(bytes)});
         }
       });
    s.queue.pop_front();
    s.head_since = now_;
  }
}

/// Both directions break together, and each running end gets `link_lost`.
void world::break_link(std::size_t from, std::size_t to, bool tell_sender) {
  reset(from, to);
  reset(to, from);
  if (tell_sender) lose(from, to);
  lose(to, from);
}

/// Loses everything that is on its way.
void world::reset(std::size_t from, std::size_t to) {
  stream& s = stream_of(from, to);
  const std::uint64_t generation = s.generation + 1;
  s = stream{};
  s.generation = generation;
}

void world::half_open(std::size_t knows, std::size_t other, duration at_most) {
  reset(knows, other);
  reset(other, knows);
  lose(knows, other);
  stream& s = stream_of(other, knows);
  s.dead = true;
  at(now_ + at_most, [this, knows, other, generation = s.generation] {
    if (stream_of(other, knows).generation == generation) find_dead(other, knows);
  });
}

void world::forget_link(std::size_t a, std::size_t b, duration at_most) {
  for (const auto& [from, to] : {std::pair(a, b), std::pair(b, a)}) {
    reset(from, to);
    stream_of(from, to).dead = true;
  }
  at(now_ + at_most, [this, a, b, generation = stream_of(a, b).generation] {
    if (stream_of(a, b).generation == generation) break_link(a, b, true);
  });
}

/// If the connection of `from` has ended without its knowledge, `from` learns it before anything
/// else arrives.
void world::find_dead(std::size_t from, std::size_t to) {
  if (!stream_of(from, to).dead) return;
  reset(from, to);
  arrive(from, {to, parcel_kind::link_lost, {}});
}

/// A connection from a new boot serves both directions, so the answers do not wait for the retries
/// that were meant for the earlier boot.
void world::end_dial(std::size_t from, std::size_t to) {
  stream& s = stream_of(from, to);
  if (!s.busy || s.stalled_boot == boot_of(to)) return;
  ++s.generation;
  s.attempts = 0;
  s.head_since = now_;
  pump(from, to);
}

void world::cross(std::size_t loser, std::size_t winner) {
  reset(loser, winner);
  lose(loser, winner);
}

void world::break_links_of(std::size_t index) {
  std::vector<std::size_t> peers;
  for (const auto& [key, s] : streams_) {
    if (key >> 32U == index) peers.push_back(key & 0xffffffffU);
    if ((key & 0xffffffffU) == index) peers.push_back(key >> 32U);
  }
  std::sort(peers.begin(), peers.end());
  peers.erase(std::unique(peers.begin(), peers.end()), peers.end());
  for (const std::size_t peer : peers) break_link(index, peer, false);
}

/// Happens at the same time, but not within the call that broke the link.
void world::lose(std::size_t at_machine, std::size_t peer, parcel_kind how) {
  at(now_, [this, at_machine, peer, how, boot = boot_of(at_machine)] {
    if (boot_of(at_machine) == boot) arrive(at_machine, {peer, how, {}});
  });
}

bool world::has_stalled_link() const {
  return std::ranges::any_of(streams_, [](const auto& one) {
    return !one.second.queue.empty() && (one.second.attempts != 0 || one.second.dead);
  });
}

}  // namespace gossamer::simulation
