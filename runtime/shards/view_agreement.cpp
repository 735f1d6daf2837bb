#include "runtime/shards/view_agreement.hpp"

#include "runtime/base/field_codec.hpp"

#include <algorithm>

namespace gossamer::shards {
namespace {

struct view_notice {
  std::uint64_t number = 0;
  std::uint64_t digest = 0;
  std::uint64_t heard = 0;  // the receiver's number
  bool asks = false;
};

template <class Io>
void fields(Io& io, view_notice& m) {
  io(m.number, m.digest, m.heard, m.asks);
}

}  // namespace

std::uint64_t view_agreement::change(std::uint64_t digest, time_point now) {
  current_ = {current_.number + 1, digest};
  changed_at_ = now;
  return current_.number;
}

void view_agreement::released(std::uint64_t number) {
  if (number != current_.number) return;
  announced_ = current_;
  for (const auto& [id, one] : peers_) announce(id, true);
}

void view_agreement::announce(const node_id& to, bool asks) {
  send_(to, wire::write_fields(
                view_notice{announced_.number, announced_.digest, peers_[to].its.number, asks}));
}

void view_agreement::set_roster(const cluster::roster& now) {
  roster_ = now;
  std::erase_if(peers_, [&](const auto& one) {
    const auto* const is = now.find(one.first);
    return is == nullptr || !is->serves();
  });
  for (const auto& one : now.peers) {
    if (one.serves() && !peers_.contains(one.id)) announce(one.id, true);
  }
}

void view_agreement::receive(const node_id& from, std::string_view message) {
  const auto m = wire::read_fields<view_notice>(message);
  const auto found = peers_.find(from);
  if (!m || found == peers_.end()) return;
  found->second = {{m->number, m->digest}, m->heard};
  if (m->asks) announce(from, false);
}

void view_agreement::lost(const node_id& who) {
  if (peers_.contains(who)) announce(who, true);
}

bool view_agreement::is_agreed(time_point now) const {
  if (now >= changed_at_ + timeout) return true;
  if (announced_.number != current_.number || roster_.self == node_id{} ||
      roster_.any(cluster::service_state::unknown)) {
    return false;
  }
  return std::ranges::all_of(peers_, [this](const auto& one) {
    return one.second.answered == current_.number && one.second.its.digest == current_.digest;
  });
}

}  // namespace gossamer::shards
