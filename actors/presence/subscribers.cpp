#include "actors/presence/subscribers.hpp"

#include "actors/sending/emit.hpp"
#include "actors/table/server_core.hpp"

#include <type_traits>
#include <utility>

namespace gossamer::detail {

void presence_subscribers::add(const socket_ref& who, std::string_view room,
                               const list_request& ask) {
  const auto [at, is_new] = rooms_[std::string(room)].try_emplace(who.slot, subscriber{who});
  if (is_new) at->second.first = ask(room);
}

void presence_subscribers::remove(const socket_ref& who, std::string_view room) {
  const auto found = rooms_.find(room);
  if (found == rooms_.end()) return;
  found->second.erase(who.slot);
  if (found->second.empty()) rooms_.erase(found);
}

template <class Wants, class Content>
void presence_subscribers::send(std::string_view event, const Content& publication,
                                const Wants& wants) const {
  const auto found = rooms_.find(publication.room);
  if (found == rooms_.end()) return;
  std::vector<socket_ref> receivers;  // a handler of outgoing events may change the rooms
  for (const auto& [slot, one] : found->second) {
    if (wants(one.first)) receivers.push_back(one.who);
  }
  if (receivers.empty()) return;
  std::string json;
  if constexpr (std::is_same_v<Content, presence_change>) {
    json = json_with_updates(publication);
  } else {
    json = json_of(publication);
  }
  nsp_ref encoded_for;
  result<socketio::frame_set> frames = make_error_code(errc::disconnected);
  for (const auto& who : receivers) {
    if (std::exchange(encoded_for, who.in()) != who.in()) {
      frames = encode_event(who.in(), std::nullopt, event, args_view(json, 1));
    }
    const nsp_use in(who);
    auto* const socket = in && frames ? who.nsp->server().find(who) : nullptr;
    if (socket == nullptr) continue;
    lane_event unstored(nullptr, socket->nsp, who.home, *frames, 0);
    (void)send_now(*socket, unstored, false);
  }
}

void presence_subscribers::deliver(const presence_publication& publication,
                                   const list_request& ask) {
  if (std::exchange(last_, publication.number) + 1 != publication.number) {
    for (auto& [room, sockets] : rooms_) {
      const std::uint64_t next = ask(room);
      for (auto& [slot, one] : sockets) one.first = next;
    }
    return;
  }
  const auto has_list = [&](std::uint64_t first) { return first < publication.number; };
  for (const auto& diff : publication.diffs) send("gossamer:presence_diff", diff, has_list);
  for (const auto& list : publication.renewed_lists) send("gossamer:presence", list, has_list);
  for (const auto& list : publication.lists) {
    send("gossamer:presence", list, [&](auto first) { return first == publication.number; });
  }
}

}  // namespace gossamer::detail
