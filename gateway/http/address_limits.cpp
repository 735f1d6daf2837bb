#include "gateway/http/address_limits.hpp"

#include <algorithm>

namespace gossamer::http {
namespace {

// Nobody knows when another session will end.
constexpr seconds retry_when_full{5};

}  // namespace

address_limits::address_limits(const settings& how)
    : sessions_max_(how.sessions_max),
      handshakes_(how.handshakes_per_second_max),
      seed_(how.seed),
      rates_(handshakes_.is_on() ? rates_max / 4 : 0) {}

// SplitMix64's mixing is a bijection, so different prefixes have different keys.
std::uint64_t address_limits::key_of(const peer_address& address) const {
  const auto bytes = address.bytes();
  std::uint64_t key = bytes.size() == 4 ? 0xffff'ffffU : 0;  // no client has a multicast prefix
  for (const auto byte : bytes.first(std::min<std::size_t>(bytes.size(), 8)))
    key = key << 8U | byte;
  key ^= seed_;
  key = (key ^ key >> 30U) * 0xbf58'476d'1ce4'e5b9U;
  key = (key ^ key >> 27U) * 0x94d0'49bb'1331'11ebU;
  return key ^ key >> 31U;
}

bool address_limits::open_connection(const peer_address& from, bool is_new) {
  if (sessions_max_ == 0 || from.bytes().empty()) return true;
  const std::lock_guard lock(mutex_);
  if (++open_[key_of(from)].connections <= connections_max() || !is_new) return true;
  ++refused_.connections_refused;
  return false;
}

void address_limits::close_connection(const peer_address& from) {
  subtract(from, &counts::connections);
}

std::optional<seconds> address_limits::open_session(const peer_address& from, time_point now) {
  if (from.bytes().empty()) return std::nullopt;
  const auto key = key_of(from);
  const std::lock_guard lock(mutex_);
  const auto found = open_.find(key);
  if (found != open_.end() && found->second.sessions >= sessions_max_) {
    ++refused_.sessions_refused;
    return retry_when_full;
  }
  if (handshakes_.is_on() && !spends_handshake(key, now)) {
    ++refused_.handshakes_refused;
    return seconds(1);
  }
  if (sessions_max_ != 0) ++open_[key].sessions;
  return std::nullopt;
}

void address_limits::close_session(const peer_address& from) {
  subtract(from, &counts::sessions);
}

bool address_limits::spends_handshake(std::uint64_t key, time_point now) {
  auto& row = rates_[key % rates_.size()];
  auto own =
      std::find_if(row.begin(), row.end(), [key](const rate& one) { return one.key == key; });
  if (own == row.end()) {
    own = std::min_element(row.begin(), row.end(),
                           [](const rate& a, const rate& b) { return a.state < b.state; });
    *own = {key, now};
  }
  if (now < handshakes_.allows_at(own->state)) return false;
  own->state = handshakes_.spend(own->state, now);
  return true;
}

void address_limits::subtract(const peer_address& from, std::uint32_t counts::*what) {
  if (sessions_max_ == 0 || from.bytes().empty()) return;
  const std::lock_guard lock(mutex_);
  const auto found = open_.find(key_of(from));
  if (found == open_.end()) return;
  --(found->second.*what);
  if (found->second.connections == 0 && found->second.sessions == 0) open_.erase(found);
}

address_limits::stats address_limits::now() const {
  const std::lock_guard lock(mutex_);
  auto all = refused_;
  all.addresses = open_.size();
  all.rates = rates_.size() * 4;
  return all;
}

}  // namespace gossamer::http
