#include "gateway/program/backend/api_queries.hpp"

#include "gateway/program/backend/json_fields.hpp"
#include "gateway/program/backend/removals.hpp"
#include "gossamer/cluster.hpp"
#include "runtime/base/room_pattern.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::backend {
namespace {

template <class Found>
std::string with_completeness(object_writer& out, const Found& found) {
  return out.add("complete", found.complete)
      .add("missing", found.missing)
      .add("gone", found.gone)
      .finish();
}

std::string list_of(const std::vector<std::string>& json_texts) {
  std::string text = "[";
  for (const auto& one : json_texts) {
    if (text.size() > 1) text += ',';
    text += one;
  }
  return text += ']';
}

std::string answer_of(const broadcast_answers& found) {
  std::vector<std::string> responses;
  responses.reserve(found.responses.size());
  for (const auto& one : found.responses) responses.push_back(array_of(one));
  return with_completeness(object_writer().add("responses", raw_json{list_of(responses)}), found);
}

std::string answer_of(const counted_sockets& found) {
  return with_completeness(object_writer().add("count", found.sockets), found);
}

std::string answer_of(const found_sockets& found) {
  std::vector<std::pair<std::string, const remote_socket*>> by_id;
  by_id.reserve(found.size());
  for (const auto& one : found) by_id.emplace_back(one.id(), &one);
  std::ranges::sort(by_id);
  std::vector<std::string> shown;
  shown.reserve(by_id.size());
  for (const auto& [id, one] : by_id) {
    const auto profile = from_json<boost::json::object>(one->data_json());
    shown.push_back(socket_json(id, profile ? *profile : boost::json::object(), one->rooms()));
  }
  return with_completeness(object_writer()
                               .add("count", found.size() + found.omitted)
                               .add("sockets", raw_json{list_of(shown)}),
                           found);
}

std::string presence_of(const context& app, const std::string& room) {
  if (!matches_room(app.how.presence_rooms, room)) {
    throw http::error(400, "bad_request", "room: is not among presence_rooms");
  }
  std::string list = json_of(app.online->list(room));
  const auto missing = app.io.cluster().status().missing;
  if (missing.empty()) return list;
  list.back() = ',';  // The members of both objects become one.
  return list + object_writer().add("complete", false).add("missing", missing).finish().substr(1);
}

std::string answer_for_nobody(route op) {
  if (op == route::ask) return answer_of(broadcast_answers());
  return op == route::count ? answer_of(counted_sockets()) : answer_of(found_sockets({}));
}

/// One selection that reaches each node and lane that the commands change.
command concerned_by(const context& app, std::span<const command> sent) {
  command all;
  for (const command& one : sent) {
    if (one.op == route::emit || one.selects_nobody()) continue;
    all.to.insert(all.to.end(), one.to.begin(), one.to.end());
    all.all = all.all || one.all || (one.op != route::join && announces_removals(app)) ||
              all.to.size() > rooms_in_list_max;
  }
  if (all.all) all.to.clear();
  return all;
}

}  // namespace

task<std::string> answer_when_applied(context& app, std::span<const command> sent) {
  applied_commands found;
  if (const command concerned = concerned_by(app, sent); !concerned.selects_nobody()) {
    const broadcast_operator selected = selection_of(app.io, concerned);
    const bool joins = std::ranges::count(sent, route::join, &command::op) != 0;
    auto confirming = joins ? selected.when_published() : selected.when_applied();
    found = co_await confirming;
  }
  co_return with_completeness(object_writer().add("ok", true), found);
}

task<std::string> answer_when_revoked(context& app, const names& unconfirmed) {
  // Those nodes have had their time.
  const seconds timeout(unconfirmed.empty() ? 5 : 1);
  auto confirming = app.io.sockets().all().timeout(timeout).when_applied();
  applied_commands found = co_await confirming;
  for (const auto& name : unconfirmed) {
    if (std::ranges::count(found.gone, name) != 0) continue;
    found.complete = false;
    if (std::ranges::count(found.missing, name) == 0) found.missing.push_back(name);
  }
  co_return with_completeness(object_writer().add("ok", true), found);
}

broadcast_operator selection_of(server& io, const command& of) {
  broadcast_operator selected = io.sockets().all().to(of.to);
  return of.except.empty() ? selected : selected.except(of.except);
}

task<std::string> answer_query(context& app, const command& asked) {
  if (asked.op == route::presence) co_return presence_of(app, asked.room);
  if (asked.selects_nobody()) co_return answer_for_nobody(asked.op);
  const broadcast_operator selected = selection_of(app.io, asked).timeout(asked.timeout);
  if (asked.op == route::ask) {
    const broadcast_answers found = co_await selected.emit_with_ack(asked.event, asked.arguments);
    co_return answer_of(found);
  }
  if (asked.op == route::count) {
    const counted_sockets found = co_await selected.count_sockets();
    co_return answer_of(found);
  }
  const fetch_options how{.limit = asked.limit, .with_handshakes = false};
  const found_sockets found = co_await selected.fetch_sockets(how);
  co_return answer_of(found);
}

}  // namespace gossamer::backend
