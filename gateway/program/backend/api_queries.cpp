// Asks the cluster for what an API request wants to know. Each answer says whether it is
// `complete`, and names the nodes that are `missing` (silent) or `gone` (ended).
#include "gateway/program/backend/api_queries.hpp"

#include "gateway/program/backend/json_fields.hpp"
#include "gateway/program/backend/removals.hpp"
#include "gossamer/cluster.hpp"
#include "runtime/base/room_pattern.hpp"

#include <algorithm>
#include <stdexcept>
#include <utility>

namespace gossamer::backend {
namespace {

template <class Found>
std::string with_completeness(object_writer& writer, const Found& summary) {
  return writer.add("complete", summary.complete)
      .add("missing", summary.missing)
      .add("gone", summary.gone)
      .finish();
}

std::string list_of(const std::vector<std::string>& json_texts) {
  std::string text = "[";
  for (const auto& json : json_texts) {
    if (text.size() > 1) text += ',';
    text += json;
  }
  return text += ']';
}

std::string answer_of(const broadcast_answers& summary) {
  std::vector<std::string> responses;
  responses.reserve(summary.responses.size());
  for (const auto& response : summary.responses) responses.push_back(array_of(response));
  return with_completeness(object_writer().add("responses", raw_json{list_of(responses)}), summary);
}

std::string answer_of(const counted_sockets& summary) {
  return with_completeness(object_writer().add("count", summary.sockets), summary);
}

std::string answer_of(const found_sockets& summary) {
  std::vector<std::pair<std::string, const remote_socket*>> by_id;
  by_id.reserve(summary.size());
  for (const auto& remote : summary) by_id.emplace_back(remote.id(), &remote);
  std::ranges::sort(by_id);
  std::vector<std::string> socket_texts;
  socket_texts.reserve(by_id.size());
  for (const auto& [id, remote] : by_id) {
    const auto profile = from_json<boost::json::object>(remote->data_json());
    socket_texts.push_back(
        socket_json(id, profile ? *profile : boost::json::object(), remote->rooms()));
  }
  return with_completeness(object_writer()
                               .add("count", summary.size() + summary.omitted)
                               .add("sockets", raw_json{list_of(socket_texts)}),
                           summary);
}

std::string presence_of(const context& app, const std::string& room) {
  if (!matches_room(app.config.presence_rooms, room)) {
    throw http::error(400, "bad_request", "room: is not among presence_rooms");
  }
  std::string list = json_of(app.presence_lists->list(room));
  const auto missing = app.io.cluster().status().missing;
  if (missing.empty()) return list;
  list.back() = ',';  // The members of the second object continue the first.
  return list + object_writer().add("complete", false).add("missing", missing).finish().substr(1);
}

broadcast_operator asked_sockets(const context& app, const command& instruction) {
  return selection_of(app.io, instruction).timeout(instruction.timeout);
}

task<std::string> answer_ask(context& app, const command& instruction) {
  if (instruction.selects_nobody()) co_return answer_of(broadcast_answers());
  const broadcast_operator selected = asked_sockets(app, instruction);
  const broadcast_answers summary =
      co_await selected.emit_with_ack(instruction.event, instruction.arguments);
  co_return answer_of(summary);
}

task<std::string> answer_count(context& app, const command& instruction) {
  if (instruction.selects_nobody()) co_return answer_of(counted_sockets());
  const broadcast_operator selected = asked_sockets(app, instruction);
  const counted_sockets summary = co_await selected.count_sockets();
  co_return answer_of(summary);
}

task<std::string> answer_sockets(context& app, const command& instruction) {
  if (instruction.selects_nobody()) co_return answer_of(found_sockets({}));
  const broadcast_operator selected = asked_sockets(app, instruction);
  const fetch_options fetching{.limit = instruction.limit, .with_handshakes = false};
  const found_sockets summary = co_await selected.fetch_sockets(fetching);
  co_return answer_of(summary);
}

task<std::string> answer_presence(context& app, const command& instruction) {
  co_return presence_of(app, instruction.room);
}

/// One selection that reaches each node and lane that the commands change.
command concerned_by(const context& app, std::span<const command> commands) {
  command combined;
  for (const command& instruction : commands) {
    if (instruction.op == route::emit || instruction.selects_nobody()) continue;
    combined.to.insert(combined.to.end(), instruction.to.begin(), instruction.to.end());
    combined.all = combined.all || instruction.all ||
                   (instruction.op != route::join && announces_removals(app)) ||
                   combined.to.size() > rooms_in_list_max;
  }
  if (combined.all) combined.to.clear();
  return combined;
}

// A node that refuses connections only seems to have ended, because a firewall refuses too.
task<std::string> answer_of(const context& app, std::span<const command> commands,
                            applied_commands summary) {
  names unfenced;
  if (removes_access(commands)) unfenced = co_await unfenced_nodes(app);
  for (const std::string& name : unfenced) {
    std::erase(summary.gone, name);
    summary.complete = false;
    if (!std::ranges::contains(summary.missing, name)) summary.missing.push_back(name);
  }
  co_return with_completeness(object_writer().add("ok", true), summary);
}

}  // namespace

bool removes_access(std::span<const command> commands) {
  return std::ranges::any_of(commands, [](const command& instruction) {
    if (instruction.until == 0) return false;
    return instruction.op == route::revoke ||
           ((instruction.op == route::leave || instruction.op == route::disconnect) &&
            !instruction.selects_nobody());
  });
}

task<names> unfenced_nodes(const context& app) {
  co_return co_await completion<names>(
      [&app](auto done) { app.facts.find_unfenced(std::move(done)); });
}

task<std::string> answer_when_applied(context& app, std::span<const command> commands) {
  applied_commands summary;
  if (const command concerned = concerned_by(app, commands); !concerned.selects_nobody()) {
    const broadcast_operator selected = selection_of(app.io, concerned);
    const bool joins = std::ranges::contains(commands, route::join, &command::op);
    auto confirming = joins ? selected.when_published() : selected.when_applied();
    summary = co_await confirming;
  }
  co_return co_await answer_of(app, commands, std::move(summary));
}

task<std::string> answer_when_revoked(context& app, std::span<const command> commands,
                                      const names& unconfirmed) {
  // The revocation has already waited in vain for the unconfirmed nodes, so this wait is shorter.
  const seconds timeout(unconfirmed.empty() ? 5 : 1);
  applied_commands summary = co_await app.io.sockets().all().timeout(timeout).when_applied();
  for (const auto& name : unconfirmed) {
    if (std::ranges::contains(summary.gone, name)) continue;
    summary.complete = false;
    if (!std::ranges::contains(summary.missing, name)) summary.missing.push_back(name);
  }
  co_return co_await answer_of(app, commands, std::move(summary));
}

broadcast_operator selection_of(server& io, const command& instruction) {
  broadcast_operator selected = io.sockets().all().to(instruction.to);
  return instruction.except.empty() ? selected : selected.except(instruction.except);
}

task<std::string> answer_query(context& app, const command& instruction) {
  // The switch has no default, so the compiler warns of a new route that it lacks.
  switch (instruction.op) {
    case route::ask: return answer_ask(app, instruction);
    case route::sockets: return answer_sockets(app, instruction);
    case route::count: return answer_count(app, instruction);
    case route::presence: return answer_presence(app, instruction);
    case route::emit:
    case route::join:
    case route::leave:
    case route::disconnect:
    case route::batch:
    case route::revoke:
    case route::publish:
    case route::history:
    case route::forget: break;
  }
  throw std::logic_error("the route is no query");
}

}  // namespace gossamer::backend
