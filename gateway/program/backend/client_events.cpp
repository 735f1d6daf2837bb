// Checks each event of a client on arrival, and queues it in the socket's `event_sequence`. An
// event runs while it holds the sequence's `turn`, and may ask a hook. A whisper goes straight to
// the other members of a room.
#include "gateway/program/backend/client_events.hpp"

#include "gateway/program/backend/admission.hpp"
#include "gateway/program/backend/admission_decision.hpp"
#include "gateway/program/backend/client_state.hpp"
#include "gateway/program/backend/event_sequence.hpp"
#include "gateway/program/backend/json_fields.hpp"
#include "gateway/program/backend/removals.hpp"
#include "gateway/program/backend/room_history.hpp"
#include "gateway/program/backend/whisper.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::backend {
namespace {

using turn = event_sequence::turn;

enum class event_kind : std::uint8_t { join, leave, refresh, history, for_backend, unknown };

struct client_event {
  event_kind kind = event_kind::unknown;
  std::string name;
  args arguments;
  ack answer;
  std::shared_ptr<void> reserved{};  // Holds the event's bytes in the budget while it waits.
  account_id account{};
};

event_kind kind_of(const context& app, std::string_view name) {
  if (name == "gossamer:join") return event_kind::join;
  if (name == "gossamer:leave") return event_kind::leave;
  if (name == "gossamer:refresh") return event_kind::refresh;
  if (name == "gossamer:history") return event_kind::history;
  const bool is_wanted = !name.starts_with("gossamer:") && app.config.has_hook(hook_type::event);
  return is_wanted ? event_kind::for_backend : event_kind::unknown;
}

denial forbidden(const char* reason = "this room is not allowed") {
  return failure{"forbidden", reason};
}

// -- the events of gossamer -----------------------------------------------------------------------

event_sequence& sequence_of(const socket& client) {
  auto& events = state_of(client).events;
  if (events == nullptr) events = std::make_shared<event_sequence>(client);
  return *events;
}

task<hook_reply> ask_join_hook(context& app, const socket& client, const std::string& room) {
  names rooms{room};  // The requested room, and later also the rooms that the hook was shown.
  co_await hold_events(app, client, rooms);
  if (!client.connected()) co_return hook_reply{hook_result::dropped};
  const std::function body = [&] {
    detail::restart_hold(client.ref());
    rooms = client.rooms();
    rooms.push_back(room);
    return join_body(socket_json(client), room);
  };
  const std::function is_outdated = [&](const hook_reply&, const removal_range& range) {
    return app.removals.affect(range, rooms);
  };
  const auto user = state_of(client).allowed.user;
  co_return co_await ask_for_access(app, hook_type::join, client, user, body, is_outdated);
}

task<std::optional<denial>> check_join(context& app, const socket& client,
                                       const std::string& room) {
  const join_rule rule = rule_for(room, state_of(client).allowed, app.config.join_rooms);
  if (rule == join_rule::forbidden) {
    if (is_user_room(room)) co_return forbidden();
    co_return forbidden("a room without a colon must be named in join_rooms or the grant");
  }
  const bool has_bar = is_barred(app, client, room);
  const bool is_removed = has_bar || state_of(client).removed().has(room);
  const bool needs_hook = is_removed || rule == join_rule::up_to_the_hook;
  if (needs_hook && !app.config.has_hook(hook_type::join)) {
    if (has_bar)
      co_return forbidden(
          "the backend has removed this user from the room, and the token has no later iat");
    co_return is_removed ? forbidden("the backend has removed this socket from the room")
                         : forbidden();
  }
  if (counted_rooms(client).size() >= app.config.socket_rooms_max) co_return too_many_rooms();
  if (needs_hook) {
    const hook_reply reply = co_await ask_join_hook(app, client, room);
    if (reply.result != hook_result::ok) co_return reply.as_denial();
    if (detail::state_of_hold(client.ref()) == detail::hold_state::overflowed)
      co_return too_many_held_events();
    send_initial_events(client, reply.events);
  }
  if (client.connected())
    note_access(app, client, "joined", needs_hook ? "hook" : "allowed", {room});
  co_return std::nullopt;
}

args ack_of(const std::optional<denial>& denied) {
  return denied ? error_ack(denied->json) : args(R"({"ok":true})", 1);
}

args refuse_join(context& app, const socket& client, const std::string& room, const denial& error) {
  if (client.connected())
    app.note_refusal("join", client, state_of(client).allowed.user.value_or(""), {room}, error);
  return ack_of(error);
}

// `join_room` and `read_room` release their `turn` object before they wait for a history, so that a
// silent node does not hold up the socket's later events.
task<args> join_room(context& app, const socket& client, const std::string& room,
                     const client_event& event, turn& current_turn) {
  const bool has_history = app.has_history(room);
  const auto start = read_range(app.histories ? event.arguments.raw(1) : "", /*is_start=*/true);
  if (!start && has_history) co_return refuse_join(app, client, room, start.error());
  if (start && (start->last || start->since)) {
    if (const auto error = check_history(app, room, *start))
      co_return refuse_join(app, client, room, *error);
  }
  std::optional<task<names>> joining;
  if (!is_in(client, room)) {
    const auto denied = co_await check_join(app, client, room);
    if (denied) {
      detail::end_hold(client.ref());
      co_return refuse_join(app, client, room, *denied);
    }
    joining = client.join_synced(room);
    // All nodes know the room of a hold, so the ack can go ahead of the held events. Only a history
    // makes the ack wait, and the room's live events would overtake them meanwhile.
    if (!has_history && detail::state_of_hold(client.ref()) != detail::hold_state::none)
      event.answer(ack_of({}));
    detail::end_hold(client.ref());
  }
  std::optional<task<outcome<history_page>>> replaying;
  if (has_history) replaying = replay(app, client, room, *start);
  if (joining) {
    task<names> confirming = std::move(*joining);
    co_await confirming;
  }
  if (!replaying) co_return ack_of({});
  current_turn.reset();
  auto waiting = std::move(*replaying);
  const outcome<history_page> page = co_await waiting;
  if (!page)
    co_return ack_of(page.error().code == "not_a_member"
                         ? forbidden("this socket has left the room")
                         : page.error());
  const auto position = app.histories->of(room).position_of(client).value_or(page->position);
  co_return args(finish_page(object_writer().add("ok", true).add("position", position), *page), 1);
}

task<keyed_semaphore::permit> permit_of(const keyed_semaphore& limit, std::uint64_t key) {
  co_return co_await completion<keyed_semaphore::permit>(
      [&](auto done) { limit.acquire(key, std::move(done)); });
}

task<args> read_room(context& app, const socket& client, const std::string& room,
                     const args& arguments, turn& current_turn) {
  constexpr std::size_t entries_max = 100;
  const auto range = read_range(arguments.raw(1), /*is_start=*/false);
  if (!range) co_return ack_of(range.error());
  if (range->count() > entries_max)
    co_return ack_of(failure{"bad_arguments", "a client reads at most 100 entries at a time"});
  if (const auto error = check_history(app, room, *range)) co_return ack_of(*error);
  const denial no_member = forbidden("this socket is not in the room");
  if (!is_in(client, room)) co_return ack_of(no_member);
  const account_id account = account_of(client, state_of(client).allowed.user);
  const auto reservation = app.read_bytes.reserve(arguments.items().size(), account);
  if (reservation == nullptr) co_return ack_of(failure{"overloaded", "too many reads wait"});
  current_turn.reset();
  const auto key = static_cast<std::uint64_t>(account);
  const auto room_permit =
      co_await permit_of(app.reads_of_room, key ^ std::hash<std::string>()(room));
  const auto account_permit = co_await permit_of(app.reads_of_account, key);
  if (!is_in(client, room)) co_return ack_of(no_member);
  const outcome<history_page> page = co_await read_history(app, room, *range);
  if (!page) co_return ack_of(page.error());
  if (!is_in(client, room)) co_return ack_of(no_member);
  co_return args(
      finish_page(object_writer().add("ok", true).add("entries", raw_json{entries_json(*page)}),
                  *page),
      1);
}

std::optional<denial> leave_room(const socket& client, const std::string& room) {
  (void)sequence_of(client).rooms_to_leave().extract(room);
  if (room == client.id() || is_user_room(room)) return forbidden();
  // If the socket is in a room from which it was removed, the API or the hook has put it back. So
  // the client may join that room again.
  if (is_in(client, room)) state_of(client).removed().allow(room);
  client.leave(room);
  return std::nullopt;
}

task<args> handle(context& app, const socket& client, const client_event& event,
                  turn& current_turn) {
  const auto argument = event.arguments.get<std::string>(0);
  if (event.kind == event_kind::refresh) {
    if (!argument) co_return ack_of(failure{"bad_arguments", "the argument must be a token"});
    const auto denied = co_await refresh(app, client, *argument);
    if (denied && client.connected())
      app.note_refusal("refresh", client, state_of(client).allowed.user.value_or(""), {}, *denied);
    co_return ack_of(denied);
  }
  if (!argument || !is_room_name(*argument)) {
    co_return ack_of(failure{"bad_arguments", "the argument must be a room of 1 to 255 bytes"});
  }
  if (event.kind == event_kind::leave) co_return ack_of(leave_room(client, *argument));
  auto running = event.kind == event_kind::join
                     ? join_room(app, client, *argument, event, current_turn)
                     : read_room(app, client, *argument, event.arguments, current_turn);
  co_return co_await running;
}

void run_own_event(const context_ptr& app, const socket& client, client_event event,
                   turn current_turn) {
  client.post([app, client, event = std::move(event),
               shared_turn = std::make_shared<turn>(std::move(current_turn))]() -> task<> {
    const args answer = co_await handle(*app, client, event, *shared_turn);
    event.answer(answer);
  });
}

// -- the events for the backend -------------------------------------------------------------------

/// `socket_text` shows the socket as it was when `app.removals` was at `position`. The rooms that
/// later removals take are deleted from it before the request is sent.
void run_event_hook(context& app, std::string_view socket_text, std::uint64_t position,
                    const client_event& event, turn current_turn) {
  hook_request request{hook_type::event};
  request.account = event.account;
  request.body = event_body(socket_text, event.name, event.arguments, event.answer.wanted());
  request.revise = [&removals = app.removals, position](std::string& body) {
    if (removals.position() == position) return;
    change_rooms(body, [&](names rooms) { return removals.remaining(position, std::move(rooms)); });
  };
  request.done = [&app, answer = event.answer,
                  current_turn = std::move(current_turn)](const hook_reply& reply) {
    if (answer.wanted()) app.check_for_clients("a hook's reply", packet_kind::ack, reply.ack);
    answer(reply.result == hook_result::ok ? reply.ack : error_ack(reply.as_denial().json));
  };
  app.hooks->send(std::move(request));
}

// -- arrival --------------------------------------------------------------------------------------

bool is_within_rate(rate_table& rates, const socket& client, const client_state& state) {
  const auto& user = state.allowed.user;
  return rates.allows(
      user ? static_cast<std::uint64_t>(user_account(*user)) : connection_key(client),
      clock::now());
}

void refuse_on_arrival(const context& app, const socket& client, std::string_view event,
                       const ack& answer, const failure& error) {
  if (app.io.is_traced())
    app.io.trace({"refusal",
                  state_of(client).allowed.user.value_or(""),
                  client.id(),
                  {},
                  {{"event", event}, {"reason", error.code}, {"detail", error.message}}});
  app.metrics.count_refused_event(error.code);
  answer(error_ack(json_of(error)));
}

/// Sends a whisper to the other members of its room. It overtakes the socket's waiting events, so a
/// waiting leave of that room already forbids it.
std::optional<failure> pass_whisper(context& app, const socket& client, const args& arguments) {
  const client_state& state = state_of(client);
  if (!is_within_rate(app.whisper_rates, client, state))
    return failure{"too_fast", "too many whispers, wait a moment"};
  auto parsed = read_whisper(arguments, state.allowed.user, app.config);
  if (!parsed) return parsed.error();
  if (!is_in(client, parsed->room) ||
      (state.events != nullptr && state.events->rooms_to_leave().contains(parsed->room))) {
    return failure{"forbidden", "this socket is not in the room"};
  }
  if (app.facts.allows_eio3) parsed->delivered = in_ascii(parsed->delivered);
  const auto receivers = client.volatile_().broadcast().to(std::move(parsed->room));
  if (receivers.emit("gossamer:whisper", parsed->delivered) == errc::bad_arguments)
    return failure{"bad_arguments", "the arguments have binary data and the key _placeholder"};
  return std::nullopt;
}

void receive_whisper(context& app, const socket& client, const args& arguments, const ack& answer) {
  if (const auto error = pass_whisper(app, client, arguments))
    return refuse_on_arrival(app, client, "gossamer:whisper", answer, *error);
  if (answer.wanted()) answer(args(R"({"ok":true})", 1));
}

/// Reserves space for an event that must wait. Returns false if the queue or the budget is full.
bool reserve_place(context& app, const socket& client, client_event& event) {
  const auto waiting = sequence_of(client).waiting();
  if (!waiting) return true;
  if (*waiting >= waiting_events_max) return false;
  event.reserved = app.queue_bytes.reserve(event.name.size() + event.arguments.items().size(),
                                           event.account, sequence_of(client).share());
  return event.reserved != nullptr;
}

std::optional<failure> check_arrival(context& app, const socket& client, client_event& event) {
  const bool changes_rooms = event.kind == event_kind::join || event.kind == event_kind::leave;
  rate_table& other_rates = event.kind == event_kind::history ? app.history_rates : app.event_rates;
  if (!is_within_rate(changes_rooms ? app.join_rates : other_rates, client, state_of(client))) {
    return failure{"too_fast", "too many events, wait a moment"};
  }
  if (!event.arguments.attachments().empty()) {
    return failure{"bad_arguments", "binary data is not supported"};
  }
  if (event.kind == event_kind::unknown)
    return failure{"unknown_event", "the hook event is off, or the name begins with gossamer:"};
  if (reserve_place(app, client, event)) return std::nullopt;
  if (event.kind == event_kind::for_backend) {
    app.metrics.count_hook(hook_type::event, hook_result::dropped);
  }
  return failure{"overloaded", "too many events wait"};
}

void receive(const context_ptr& app, const socket& client, client_event event) {
  event.account = account_of(client, state_of(client).allowed.user);
  if (const auto error = check_arrival(*app, client, event)) {
    return refuse_on_arrival(*app, client, event.name, event.answer, *error);
  }
  if (event.kind == event_kind::leave) {
    const auto room = event.arguments.get<std::string>(0);
    if (room && is_room_name(*room)) sequence_of(client).rooms_to_leave().insert(*room);
  }
  sequence_of(client).push(
      [app, client, event = std::move(event), arrival = app->removals.position()](
          const std::string* final_socket, turn current_turn) mutable {
        event.reserved.reset();
        if (event.kind != event_kind::for_backend) {
          if (final_socket == nullptr)
            run_own_event(app, client, std::move(event), std::move(current_turn));
        } else if (final_socket != nullptr) {
          run_event_hook(*app, *final_socket, arrival, event, std::move(current_turn));
        } else {
          run_event_hook(*app, socket_json(client), app->removals.position(), event,
                         std::move(current_turn));
        }
      });
}

// -- the disconnect -------------------------------------------------------------------------------

/// Sends the `disconnect` hook when it is destroyed, so also if the server stops before the user's
/// sockets are counted.
struct pending_disconnect {
  context_ptr app;
  std::shared_ptr<event_sequence> events;
  disconnect_reason reason;
  account_id account;
  std::optional<std::size_t> user_sockets{};

  // The step only builds a text and queues it, so only a lack of memory throws.
  // NOLINTNEXTLINE(bugprone-exception-escape)
  ~pending_disconnect() {
    events->push([app = app, reason = reason, count = user_sockets, account = account](
                     const std::string* final_socket, const turn&) {
      app->hooks->send({.type = hook_type::disconnect,
                        .body = disconnect_body(*final_socket, reason, count),
                        .done = [](const auto&) {},
                        .account = account});
    });
  }
};

task<> report_disconnect(const context_ptr& app, const socket& client, disconnect_reason reason) {
  client_state& state = state_of(client);
  auto events = std::move(state.events);  // A session that is kept for recovery needs no queue.
  if (!app->config.has_hook(hook_type::disconnect)) co_return;
  pending_disconnect hook{app, std::move(events), reason, account_of(client, state.allowed.user)};
  if (!state.allowed.user) co_return;
  const counted_sockets summary =
      co_await app->io.to(room_of_user(*state.allowed.user)).count_sockets();
  if (summary.complete) hook.user_sockets = summary.sockets;
}

}  // namespace

void serve_client_events(const context_ptr& app) {
  auto main_nsp = app->io.sockets();
  main_nsp.on_any([app](const socket& client, std::string_view name, args arguments, ack answer) {
    if (name == "gossamer:whisper") return receive_whisper(*app, client, arguments, answer);
    receive(app, client,
            {kind_of(*app, name), std::string(name), std::move(arguments), std::move(answer)});
  });
  main_nsp.on_disconnecting([app](const socket& client, disconnect_reason) {
    if (state_of(client).events == nullptr && !app->config.has_hook(hook_type::disconnect)) return;
    sequence_of(client).close(socket_json(client));
  });
  main_nsp.on_disconnect([app](const socket& client, disconnect_reason reason) {
    return report_disconnect(app, client, reason);
  });
}

}  // namespace gossamer::backend
