// Counts the connections, sessions and handshakes of each client address, so that one client cannot
// use up the server. A `sessions_max_` of 0 turns the first two limits off.
#include "gateway/http/address_limits.hpp"

#include <algorithm>

namespace gossamer::http {
namespace {

// The wait for a client whose address has too many sessions. It is a guess, because nobody knows
// when one of those sessions will end.
constexpr seconds retry_when_full{5};

}  // namespace

address_limits::address_limits(const settings& config)
    : sessions_max_(config.sessions_max),
      handshakes_(config.handshakes_per_second_max),
      seed_(config.seed),
      rates_(handshakes_.is_on() ? rates_max / 4 : 0) {}

// SplitMix64's mixing is a bijection, so different prefixes have different keys.
std::uint64_t address_limits::key_of(const peer_address& address) const {
  const auto bytes = address.bytes();
  // An IPv4 address gets an IPv6 multicast prefix, which no IPv6 client can have.
  std::uint64_t key = bytes.size() == 4 ? 0xffff'ffffU : 0;
  for (const auto byte : bytes.first(std::min<std::size_t>(bytes.size(), 8)))
    key = key << 8U | byte;
  key ^= seed_;
  key = (key ^ key >> 30U) * 0xbf58'476d'1ce4'e5b9U;
  key = (key ^ key >> 27U) * 0x94d0'49bb'1331'11ebU;
  return key ^ key >> 31U;
}

bool address_limits::open_connection(const peer_address& address, bool is_new) {
  if (sessions_max_ == 0 || address.bytes().empty()) return true;
  const std::lock_guard lock(mutex_);
  if (++open_[key_of(address)].connections <= connections_max() || !is_new) return true;
  ++refusal_counts_.connections_refused;
  return false;
}

void address_limits::close_connection(const peer_address& address) {
  subtract(address, &counts::connections);
}

std::optional<seconds> address_limits::open_session(const peer_address& address, time_point now) {
  if (address.bytes().empty()) return std::nullopt;
  const auto key = key_of(address);
  const std::lock_guard lock(mutex_);
  const auto entry = open_.find(key);
  if (entry != open_.end() && entry->second.sessions >= sessions_max_) {
    ++refusal_counts_.sessions_refused;
    return retry_when_full;
  }
  if (handshakes_.is_on() && !spends_handshake(key, now)) {
    ++refusal_counts_.handshakes_refused;
    return seconds(1);
  }
  if (sessions_max_ != 0) ++open_[key].sessions;
  return std::nullopt;
}

void address_limits::close_session(const peer_address& address) {
  subtract(address, &counts::sessions);
}

// Counts a handshake against the address's rate. Returns false if the rate is used up.
bool address_limits::spends_handshake(std::uint64_t key, time_point now) {
  auto& row = rates_[key % rates_.size()];
  auto entry = std::find_if(row.begin(), row.end(),
                            [key](const rate& candidate) { return candidate.key == key; });
  if (entry == row.end()) {
    entry = std::min_element(row.begin(), row.end(),
                             [](const rate& a, const rate& b) { return a.state < b.state; });
    *entry = {key, now};
  }
  if (now < handshakes_.allows_at(entry->state)) return false;
  entry->state = handshakes_.spend(entry->state, now);
  return true;
}

void address_limits::subtract(const peer_address& address, std::uint32_t counts::* counter) {
  if (sessions_max_ == 0 || address.bytes().empty()) return;
  const std::lock_guard lock(mutex_);
  const auto entry = open_.find(key_of(address));
  if (entry == open_.end()) return;
  --(entry->second.*counter);
  if (entry->second.connections == 0 && entry->second.sessions == 0) open_.erase(entry);
}

address_limits::stats address_limits::current_stats() const {
  const std::lock_guard lock(mutex_);
  auto snapshot = refusal_counts_;
  snapshot.addresses = open_.size();
  snapshot.rates = rates_.size() * 4;
  return snapshot;
}

}  // namespace gossamer::http
