// Exchanges numbered digests of each node's *view*, its set of members, so that a node takes over
// keys only after their earlier owners have released them.
#include "runtime/shards/view_agreement.hpp"

#include "runtime/base/field_codec.hpp"

#include <algorithm>

namespace gossamer::shards {
namespace {

struct view_notice {
  std::uint64_t number = 0;
  std::uint64_t digest = 0;
  std::uint64_t heard_number = 0;  // The receiver's latest view that the sender has heard.
  bool wants_answer = false;
};

template <class Io>
void fields(Io& io, view_notice& notice) {
  io(notice.number, notice.digest, notice.heard_number, notice.wants_answer);
}

}  // namespace

std::uint64_t view_agreement::change(std::uint64_t digest, time_point now) {
  current_ = {current_.number + 1, digest};
  changed_at_ = now;
  return current_.number;
}

void view_agreement::on_released(std::uint64_t number) {
  if (number != current_.number) return;
  announced_ = current_;
  for (const auto& [id, peer_state] : peers_) announce(id, /*wants_answer=*/true);
}

void view_agreement::announce(const node_id& target, bool wants_answer) {
  send_(target, wire::write_fields(view_notice{announced_.number, announced_.digest,
                                               peers_[target].last_view.number, wants_answer}));
}

void view_agreement::set_roster(const cluster::roster& members) {
  roster_ = members;
  std::erase_if(peers_, [&](const auto& peer_entry) {
    const auto* const member = members.find(peer_entry.first);
    return member == nullptr || !member->serves();
  });
  for (const auto& member : members.peers) {
    if (member.serves() && !peers_.contains(member.id)) announce(member.id, /*wants_answer=*/true);
  }
}

void view_agreement::receive(const node_id& peer_id, std::string_view message) {
  const auto notice = wire::read_fields<view_notice>(message);
  const auto peer_entry = peers_.find(peer_id);
  if (!notice || peer_entry == peers_.end()) return;
  peer_entry->second = {{notice->number, notice->digest}, notice->heard_number};
  if (notice->wants_answer) announce(peer_id, /*wants_answer=*/false);
}

void view_agreement::lost(const node_id& peer_id) {
  if (peers_.contains(peer_id)) announce(peer_id, /*wants_answer=*/true);
}

bool view_agreement::is_agreed(time_point now) const {
  if (now >= changed_at_ + timeout) return true;
  if (announced_.number != current_.number || roster_.self == node_id{} ||
      roster_.any(cluster::service_state::unknown)) {
    return false;
  }
  return std::ranges::all_of(peers_, [this](const auto& peer_entry) {
    return peer_entry.second.answered == current_.number &&
           peer_entry.second.last_view.digest == current_.digest;
  });
}

}  // namespace gossamer::shards
