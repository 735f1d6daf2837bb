#include "runtime/node/port_backlogs.hpp"

#include "runtime/cluster/message_routing.hpp"
#include "runtime/cluster/pending_requests.hpp"

#include <utility>

namespace gossamer::node {

port_backlogs::port_backlogs(lane& service, link_function link_to, send_function send)
    : service_(service), link_to_(std::move(link_to)), send_(std::move(send)) {}

void port_backlogs::set_deadline(const node_id& from, cluster::request_id request,
                                 time_point until) {
  backlogs_[from].deadlines.add(request, until);
}

void port_backlogs::queue_for_session(const node_id& to, cluster::message&& what) {
  has_waiting_ = true;
  backlogs_[to].sessions.push(std::move(what));
}

std::size_t port_backlogs::session_bytes(const node_id& to) const {
  const std::lock_guard lock(mutex_);
  const auto found = session_bytes_.find(to);
  return found == session_bytes_.end() ? 0 : found->second;
}

void port_backlogs::refuse(const node_id& to, const cluster::message& answer) {
  const auto instead = refusal_of(answer, "the answer is too large");
  if (instead) send_(to, *instead);
}

void port_backlogs::queue_answer(const node_id& to, cluster::message&& answer) {
  if (link_to_(to) == nullptr) return;
  peer_backlog& rest = backlogs_[to];
  if (rest.answers.size_bytes() >= cluster::request_limits{}.bytes_max) return refuse(to, answer);
  rest.answers.push(std::move(answer));
  send_backlog(to, rest);
}

void port_backlogs::send_backlog(const node_id& to, peer_backlog& rest) {
  const auto is_empty = [&] { return rest.answers.size_bytes() + rest.sessions.size_bytes() == 0; };
  if (is_empty()) return;
  const auto* const link = link_to_(to);
  if (link == nullptr) return drop(to);
  (void)rest.answers.drain(*link, [&](const cluster::message& next) {
    if (rest.deadlines.is_too_late(next, service_.now())) return;
    if (!send_(to, next)) refuse(to, next);
  });
  const auto send = [&](const cluster::message& next) { send_(to, next); };
  count_as_sent(to, rest.sessions.drain(*link, send));
  has_waiting_ |= !is_empty();
}

void port_backlogs::send_all() {
  if (!std::exchange(has_waiting_, false)) return;
  for (auto at = backlogs_.begin(); at != backlogs_.end();) {
    auto& [to, rest] = *at++;
    send_backlog(node_id(to), rest);
  }
}

void port_backlogs::drop(const node_id& to) {
  if (const auto rest = backlogs_.extract(to))
    count_as_sent(to, rest.mapped().sessions.size_bytes());
}

void port_backlogs::count_as_sent(const node_id& to, std::size_t size_bytes) {
  const std::lock_guard lock(mutex_);
  if ((session_bytes_[to] -= size_bytes) == 0) session_bytes_.erase(to);
}

void port_backlogs::count_as_waiting(const node_id& to, std::size_t size_bytes) {
  const std::lock_guard lock(mutex_);
  session_bytes_[to] += size_bytes;
}

}  // namespace gossamer::node
