// Authenticates the requests of the HTTP API, and runs their commands on the cluster. A bar revokes
// one room for a user's earlier tokens, and a publish adds an entry to a room's history.
#include "gateway/program/backend/api.hpp"

#include "gateway/program/backend/api_history.hpp"
#include "gateway/program/backend/api_queries.hpp"
#include "gateway/program/backend/client_state.hpp"
#include "gateway/program/backend/crypto.hpp"
#include "gateway/program/backend/idempotency.hpp"
#include "gateway/program/backend/removals.hpp"
#include "gossamer/ascii.hpp"
#include "gossamer/cluster.hpp"
#include "runtime/base/log_alias.hpp"
#include "runtime/base/plain_text.hpp"

#include <boost/json/parse.hpp>

#include <algorithm>
#include <deque>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <set>
#include <utility>

namespace gossamer::backend {
namespace {

constexpr std::size_t idempotency_key_bytes_max = 255;

error_code send_command(context& app, const command& instruction) {
  const broadcast_operator selected = selection_of(app.io, instruction);
  switch (instruction.op) {
    case route::join: return selected.sockets_join(instruction.rooms);
    case route::leave: return selected.sockets_leave(instruction.rooms);
    case route::disconnect:
      return instruction.reconnect ? selected.close_connections()
                                   : selected.disconnect_sockets(true);
    default:
      return (instruction.is_volatile ? selected.volatile_() : selected)
          .emit(instruction.event, instruction.arguments);
  }
}

/// Logs the request itself, because it may select nobody, or only sessions that are away. The node
/// of each connected socket also logs that socket's removal.
void note_command(context& app, const command& instruction) {
  if (instruction.op == route::emit) return;
  const std::string action = !instruction.until
                                 ? fmt::format("{}_requested", row_of(instruction.op).name)
                             : *instruction.until < wall_seconds() ? "unbarred"
                                                                   : "barred";
  if (instruction.all) app.access.add({action, "api", "", instruction.rooms, "to all"});
  for (const std::string& target : instruction.to) {
    if (is_user_room(target)) {
      app.access.add({action, "api", std::string(user_of_room(target)), instruction.rooms});
    } else {
      app.access.add({action, "api", "", instruction.rooms,
                      "to " + (app.facts.allows_eio3 ? log_alias(target) : target)});
    }
  }
}

/// Returns the rooms and users that a refused body names, as far as they can be read.
names names_in(const std::string& body) {
  error_code ignored;
  const boost::json::value document = boost::json::parse(body, ignored);
  names targets;
  const auto add = [&targets](const boost::json::value& target) {
    if (target.is_string()) targets.emplace_back(target.get_string());
  };
  for (const char* const field : {"/to", "/room", "/rooms", "/user"}) {
    const boost::json::value* const member_json = document.find_pointer(field, ignored);
    if (member_json == nullptr) continue;
    if (member_json->is_array()) {
      std::ranges::for_each(member_json->get_array(), add);
    } else {
      add(*member_json);
    }
  }
  return targets;
}

void trace_request(const context& app, std::string_view label, const std::string& body,
                   unsigned status) {
  const route_row* const row = find_route(label);
  if (row == nullptr) return;
  const auto commands = read_commands(row->op, body);
  if (!commands)
    return app.io.trace(
        {"api",
         {},
         {},
         names_in(body),
         {{"route", label}, {"status", status}, {"reason", commands.error().message}}});
  for (const command& instruction : *commands) {
    trace_note note{"api",
                    instruction.user,
                    {},
                    instruction.to,
                    {{"route", row_of(instruction.op).name}, {"status", status}}};
    note.rooms.insert(note.rooms.end(), instruction.rooms.begin(), instruction.rooms.end());
    if (!instruction.room.empty()) note.rooms.push_back(instruction.room);
    if (!instruction.event.empty()) note.details["event"] = instruction.event;
    app.io.trace(note);
  }
}

/// Logs and sends one command. After an error, the command may have reached some of its sockets.
error_code execute(context& app, const command& instruction) {
  note_command(app, instruction);
  if (instruction.selects_nobody() || instruction.until == 0) return {};
  error_code announce_error;
  if (instruction.op == route::leave)
    announce_error =
        announce(app, {instruction.all, instruction.to, instruction.except, instruction.rooms});
  if (instruction.op == route::disconnect)
    announce_error = announce(app, {instruction.all, instruction.to, instruction.except});
  const error_code error = send_command(app, instruction);
  return error ? error : announce_error;
}

/// Works like the function above, and begins the command's changes of bars.
error_code execute(context& app, const command& instruction, bar_changes& bars) {
  if (instruction.op == route::join) bars.lift(instruction);
  const error_code error = execute(app, instruction);
  if (instruction.op == route::leave) bars.set(instruction);
  return instruction.is_volatile && error != errc::server_stopped ? error_code() : error;
}

http::error unavailable(const std::string& reason) {
  return {503, "unavailable", reason};
}

http::error error_of_revoke(const failure& error) {
  if (error.code != "too_many_revocations") return unavailable(error.message);
  return {507, error.code, "revocations_max is reached: the user is disconnected, but not revoked"};
}

/// Disconnects a user and revokes the user's tokens. Returns the nodes that have not confirmed the
/// revocation. The disconnect goes first, so that clients see it, and not the close that follows
/// the revocation at each node.
task<http::reply<names>> revoke(context& app, const command& instruction) {
  using span = std::chrono::duration<double>;
  const std::optional<double> until = instruction.until;
  error_code error;
  if (until != 0)
    error = execute(app, {.op = route::disconnect, .to = {room_of_user(instruction.user)}});
  auto revoking =
      until ? app.revoked.revoke(instruction.user, std::chrono::sys_time<span>(span(*until)))
            : app.revoked.revoke(instruction.user);
  const outcome<names> unconfirmed = co_await revoking;
  app.access.add({until && *until < wall_seconds() ? "unbanned" : "banned",
                  "api",
                  instruction.user,
                  {},
                  unconfirmed ? "" : unconfirmed.error().message});
  if (error) co_return unavailable("it may be partly applied: " + error.message());
  if (unconfirmed) co_return *unconfirmed;
  co_return error_of_revoke(unconfirmed.error());
}

http::error error_of_bar(const failure& error) {
  if (error.code != "too_many_revocations") return unavailable(error.message);
  return {507, error.code,
          "room_revocations_max is reached: the users have left, but their tokens "
          "may still give the rooms"};
}

/// Runs the commands of a request in order. Publishes and bars take other paths through the cluster
/// than the other commands, so it waits wherever their order matters. Returns the nodes that have
/// not confirmed a revocation or a change of a bar.
task<http::reply<names>> run_commands(context& app, route op, std::span<const command> rest,
                                      batch_publishes& publishes, bar_changes& bars) {
  if (op == route::revoke) co_return co_await revoke(app, rest.front());
  while (!rest.empty()) {
    error_code error;
    auto unsent = rest.begin();
    while (unsent != rest.end() && !error && unsent->op != route::publish &&
           !bars.must_precede(*unsent))
      error = execute(app, *unsent++, bars);
    const std::span others(rest.begin(), unsent);
    const std::optional<failure> bar_error = co_await bars.finish();
    if (bar_error) co_return error_of_bar(*bar_error);
    if (error) co_return unavailable("it may be partly delivered: " + error.message());
    rest = rest.subspan(others.size());
    if (rest.empty()) break;
    (void)co_await answer_when_applied(app, others);
    for (; !rest.empty() && rest.front().op == route::publish; rest = rest.subspan(1))
      publishes.begin(rest.front());
    const auto publish_error = co_await publishes.finish();
    if (publish_error) co_return *publish_error;
  }
  co_return bars.unconfirmed();
}

task<http::reply<names>> find_positions(const std::vector<command>& commands,
                                        batch_publishes& publishes) {
  for (const command& instruction : commands) {
    if (instruction.op == route::publish) publishes.begin(instruction, /*is_repeat=*/true);
  }
  const auto publish_error = co_await publishes.finish();
  if (publish_error) co_return *publish_error;
  co_return names();
}

/// Throws unless this node has joined its cluster, because it would answer only for itself. The
/// wait is short: a caller who has given up may repeat the request at another node, and the first
/// request must not run after the caller's later ones.
task<> require_cluster(context& app) {
  constexpr std::chrono::milliseconds poll_interval{20};
  const time_point until = clock::now() + std::chrono::milliseconds(500);
  while (app.io.cluster().status().is_joining) {
    co_await app.io.sleep(poll_interval);
    if (clock::now() >= until)
      throw unavailable("this node is still joining, and has done nothing");
  }
  if (app.io.cluster().status().lacks_members) {
    throw unavailable("this node reaches too few members of its cluster, and has done nothing");
  }
}

/// Errors: throws http::error for a key of a wrong size.
std::optional<std::string> idempotency_key_of(const http::routed_request& request) {
  auto key = request.header("idempotency-key");
  if (key && (key->empty() || key->size() > idempotency_key_bytes_max))
    throw http::error(400, "bad_request", "Idempotency-Key: must have 1 to 255 bytes");
  return key;
}

/// Returns true if the request may run, and false if it repeats one that has run. Throws otherwise.
bool is_granted(const result<claim_result>& claimed) {
  if (!claimed) throw unavailable("the node that remembers this Idempotency-Key does not answer");
  if (*claimed == claim_result::key_reused) {
    throw http::error(422, "key_reused", "this Idempotency-Key belongs to another request");
  }
  if (*claimed == claim_result::in_progress) {
    throw http::error(409, "in_progress", "a request with this Idempotency-Key is running");
  }
  return *claimed == claim_result::granted;
}

/// Returns the warnings of the first events that the newest clients refuse, or an empty text.
/// Entries of a history come first, because they also close later readers.
std::string check_events(context& app, route op, const std::vector<command>& commands) {
  constexpr std::size_t warnings_max = 10;
  std::deque<std::string> warnings;
  for (const command& instruction : commands) {
    const bool is_entry = instruction.op == route::publish;
    const packet_kind kind = is_entry ? packet_kind::history_entry
                             : instruction.op == route::ask || instruction.is_volatile
                                 ? packet_kind::plain_event
                                 : packet_kind::stored_event;
    std::string warning = app.check_for_clients(
        row_of(instruction.op).name, kind, instruction.arguments, instruction.event,
        instruction.to.empty() ? instruction.room : instruction.to.front());
    if (warning.empty()) continue;
    if (op == route::batch)
      warning = fmt::format("commands[{}]: {}", &instruction - commands.data(), warning);
    warnings.insert(is_entry ? warnings.begin() : warnings.end(), std::move(warning));
    warnings.resize(std::min(warnings.size(), warnings_max));
  }
  return fmt::format("{}", fmt::join(warnings, ". "));
}

class api {
 public:
  api(context_ptr app, const std::vector<std::string>& keys)
      : app_(std::move(app)), repeats_(app_->io) {
    for (const auto& key : keys) keys_.push_back(sha256(key));
  }

  [[nodiscard]] bool is_authorized(const http::request& request) const {
    constexpr std::string_view scheme = "bearer ";
    const std::string header = request.headers.joined("authorization").value_or("");
    return lower_case(header.substr(0, scheme.size())) == scheme &&
           is_among(sha256(stripped(std::string_view(header).substr(scheme.size()))), keys_);
  }

  task<> answer(route op, const http::routed_request& request, http::responder& response) const {
    const auto commands = read_commands(op, request.body());
    if (!commands) throw http::error(commands.error());
    check_history_commands(*app_, op, *commands);
    co_await require_cluster(*app_);
    if (!std::ranges::all_of(*commands, reaches_other_nodes) &&
        app_->io.cluster().members().size() > 1)
      throw http::error(
          failure{"bad_request", "event has over 4096 bytes, or args is nested over 512 deep"});
    const route_kind kind = row_of(op).kind;
    const auto key = kind == route_kind::query ? std::nullopt : idempotency_key_of(request);
    bar_changes bars(*app_);
    auto answering = kind == route_kind::query ? answer_query(*app_, commands->front())
                     : kind == route_kind::history
                         ? answer_history_route(*app_, commands->front(), key, response)
                         : answer_change(op, *commands, key, request, response, bars);
    std::string json = co_await answering;
    if (bars.lacks_bars()) json.insert(json.size() - 1, R"(,"barred":false)");
    names warnings{bars.warning(), check_events(*app_, op, *commands)};
    std::erase(warnings, "");
    if (!warnings.empty())
      json.insert(json.size() - 1,
                  R"(,"warning":)" + to_json(fmt::format("{}", fmt::join(warnings, ". "))));
    response.json(json);
  }

 private:
  task<std::string> answer_change(route op, const std::vector<command>& commands,
                                  const std::optional<std::string>& key,
                                  const http::routed_request& request, http::responder& response,
                                  bar_changes& bars) const {
    batch_publishes publishes(*app_, key);
    // A removal may miss the sockets behind a seed that this node has never reached.
    const names unreached =
        removes_access(commands) ? app_->io.cluster().status().unreached_seeds : names();
    http::reply<names> unconfirmed = names();
    if (key) {
      const auto id = identify(*key, row_of(op).name, request.body());
      const auto claimed = co_await repeats_.claim(id);
      if (is_granted(claimed)) {
        unconfirmed = co_await run_commands(*app_, op, commands, publishes, bars);
        co_await repeats_.settle(id, unconfirmed.has_value());
      } else {
        response.header("Idempotent-Replayed", "true");
        unconfirmed = co_await find_positions(commands, publishes);
      }
    } else {
      unconfirmed = co_await run_commands(*app_, op, commands, publishes, bars);
    }
    if (!unconfirmed) throw unconfirmed.error();
    if (op == route::emit) co_return R"({"ok":true})";
    unconfirmed->insert(unconfirmed->end(), unreached.begin(), unreached.end());
    auto answering = op == route::revoke || !unconfirmed->empty()
                         ? answer_when_revoked(*app_, commands, *unconfirmed)
                         : answer_when_applied(*app_, commands);
    std::string json = co_await answering;
    publishes.add_to(json);
    co_return json;
  }

  const context_ptr app_;
  const idempotency_keys repeats_;
  std::vector<digest> keys_;
};

std::string_view route_label(std::string_view path) {
  const route_row* const row = find_route(path.substr(path.empty() ? 0 : 1));
  return row == nullptr ? "other" : row->name;
}

std::string route_names() {
  std::string list;
  for (const route_row& row : route_table) list.append(list.empty() ? "" : ", ").append(row.name);
  return list;
}

void add_routes(http::application& routes, const std::shared_ptr<const api>& service) {
  routes.read_body_if(
      [service](const http::request& head) { return service->is_authorized(head); });
  routes.use([service](const http::routed_request& request, http::responder& response,
                       const http::route_next& pass_on) {
    if (service->is_authorized(request.raw())) return pass_on();
    response.header("WWW-Authenticate", "Bearer");
    pass_on(http::error(401, "unauthorized",
                        "the API key is wrong, or not given as Authorization: Bearer KEY"));
  });
  for (const route_row& row : route_table) {
    routes.route("/" + std::string(row.name))
        .post(
            [service, op = row.op](const http::routed_request& request, http::responder& response) {
              return service->answer(op, request, response);
            })
        .any([](http::responder& response, const http::route_next& pass_on) {
          response.header("Allow", "POST");
          pass_on(http::error(405, "use POST"));
        });
  }
}

}  // namespace

void run_as_api_command(context& app, const admin_command& request) {
  const route op = request.action == admin_action::join    ? route::join
                   : request.action == admin_action::leave ? route::leave
                                                           : route::disconnect;
  boost::json::object body;
  if (request.target.empty()) {
    body["all"] = true;
  } else {
    body["to"].emplace_array().emplace_back(request.target);
  }
  if (op != route::disconnect) body["rooms"].emplace_array().emplace_back(request.room);
  const auto commands = read_commands(op, to_json(body));
  const auto bars = std::make_shared<bar_changes>(app);
  const error_code error = commands ? execute(app, commands->front(), *bars) : error_code();
  // The Admin UI takes no answer, so only the access log tells of a bar that does not fit.
  (void)app.io.after(milliseconds(0), [bars]() -> task<> { (void)co_await bars->finish(); });
  app.metrics.count_api(row_of(op).name, !commands ? 400 : error ? 503 : 200);
  if (!commands || error)
    throw std::runtime_error(error ? error.message() : commands.error().message);
}

void serve_api(const context_ptr& app, const std::vector<std::string>& keys) {
  http::application routes({.strict_slashes = true, .body_bytes_max = app->facts.body_bytes_max});
  routes.use([app](const http::routed_request& request, http::responder& response,
                   const http::route_next& pass_on) -> task<> {
    const std::string_view label = route_label(request.path());
    co_await pass_on;
    app->metrics.count_api(label, response.current().status);
    app->facts.log.debug("api route={} status={}", label, response.current().status);
    if (app->io.is_traced() && response.current().status != 401)
      trace_request(*app, label, request.body(), response.current().status);
  });
  // Its entities make the hosts vote, which a node without the API needs for its fence too.
  const auto service = std::make_shared<const api>(app, keys);
  if (!keys.empty()) add_routes(routes, service);
  routes.on_not_found([is_on = !keys.empty()](const http::route_next& pass_on) {
    pass_on(http::error(404,
                        is_on ? "the routes are " + route_names() : "the API is off: set api_key"));
  });
  app->io.http().use("/api/v1", routes);
}

}  // namespace gossamer::backend
