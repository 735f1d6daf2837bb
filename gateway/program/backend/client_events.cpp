#include "gateway/program/backend/client_events.hpp"

#include "gateway/program/backend/admission.hpp"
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
  std::shared_ptr<void> reserved{};  // while it waits
  account_id account{};
};

event_kind kind_of(const context& app, std::string_view name) {
  if (name == "gossamer:join") return event_kind::join;
  if (name == "gossamer:leave") return event_kind::leave;
  if (name == "gossamer:refresh") return event_kind::refresh;
  if (name == "gossamer:history") return event_kind::history;
  const bool is_wanted = !name.starts_with("gossamer:") && app.how.has_hook(hook_type::event);
  return is_wanted ? event_kind::for_backend : event_kind::unknown;
}

denial forbidden(const char* why = "this room is not allowed") {
  return failure{"forbidden", why};
}

// -- the events of gossamer -----------------------------------------------------------------------

event_sequence& sequence_of(const socket& who) {
  auto& events = state_of(who).events;
  if (events == nullptr) events = std::make_shared<event_sequence>(who);
  return *events;
}

task<hook_reply> ask_join_hook(context& app, const socket& who, const std::string& room) {
  names rooms;  // those that the hook was shown, and the new one
  const std::function body = [&] {
    rooms = who.rooms();
    rooms.push_back(room);
    return join_body(socket_json(who), room);
  };
  const std::function is_outdated = [&](const hook_reply&, const removal_range& range) {
    return app.removals.affect(range, rooms);
  };
  const auto user = state_of(who).allowed.user;
  co_return co_await ask_for_access(app, hook_type::join, who, user, body, is_outdated);
}

task<std::optional<denial>> check_join(context& app, const socket& who, const std::string& room) {
  const join_rule rule = rule_for(room, state_of(who).allowed, app.how.join_rooms);
  if (rule == join_rule::forbidden) {
    if (is_user_room(room)) co_return forbidden();
    co_return forbidden("a room without a colon must be named in join_rooms or the grant");
  }
  const bool has_bar = is_barred(app, who, room);
  const bool is_removed = has_bar || state_of(who).removed().has(room);
  const bool needs_hook = is_removed || rule == join_rule::up_to_the_hook;
  if (needs_hook && !app.how.has_hook(hook_type::join)) {
    if (has_bar)
      co_return forbidden(
          "the backend has removed this user from the room, and the token has no later iat");
    co_return is_removed ? forbidden("the backend has removed this socket from the room")
                         : forbidden();
  }
  if (counted_rooms(who).size() >= app.how.socket_rooms_max) co_return too_many_rooms();
  if (needs_hook) {
    const hook_reply reply = co_await ask_join_hook(app, who, room);
    if (reply.result != hook_result::ok) co_return reply.as_denial();
    send_initial_events(who, reply.events);
  }
  if (who.connected()) note_access(app, who, "joined", needs_hook ? "hook" : "allowed", {room});
  co_return std::nullopt;
}

args ack_of(const std::optional<denial>& denied) {
  return denied ? error_ack(denied->json) : args(R"({"ok":true})", 1);
}

args refuse_join(context& app, const socket& who, const std::string& room, const denial& why) {
  if (who.connected())
    app.note_refusal("join", who, state_of(who).allowed.user.value_or(""), {room}, why);
  return ack_of(why);
}

// The next two end their turn before they wait for a history, whose nodes may be silent.
task<args> join_room(context& app, const socket& who, const std::string& room,
                     std::string_view start_json, turn& current) {
  const bool has_history = app.has_history(room);
  const auto start = read_range(app.past ? start_json : "", true);
  if (!start && has_history) co_return refuse_join(app, who, room, start.error());
  if (start && (start->last || start->since)) {
    if (const auto wrong = check_history(app, room, *start))
      co_return refuse_join(app, who, room, *wrong);
  }
  std::optional<task<names>> joining;
  if (!is_in(who, room)) {
    const auto denied = co_await check_join(app, who, room);
    if (denied) co_return refuse_join(app, who, room, *denied);
    joining = who.join_synced(room);
  }
  std::optional<task<outcome<history_page>>> replaying;
  if (has_history) replaying = replay(app, who, room, *start);
  if (joining) {
    task<names> confirming = std::move(*joining);
    co_await confirming;
  }
  if (!replaying) co_return ack_of({});
  current.reset();
  auto waiting = std::move(*replaying);
  const outcome<history_page> page = co_await waiting;
  if (!page)
    co_return ack_of(page.error().code == "not_a_member"
                         ? forbidden("this socket has left the room")
                         : page.error());
  const auto position = app.past->of(room).position_of(who).value_or(page->position);
  co_return args(finish_page(object_writer().add("ok", true).add("position", position), *page), 1);
}

task<keyed_semaphore::permit> permit_of(const keyed_semaphore& limit, std::uint64_t key) {
  co_return co_await completion<keyed_semaphore::permit>(
      [&](auto done) { limit.acquire(key, std::move(done)); });
}

task<args> read_room(context& app, const socket& who, const std::string& room, const args& sent,
                     turn& current) {
  constexpr std::size_t entries_max = 100;
  const auto range = read_range(sent.raw(1), false);
  if (!range) co_return ack_of(range.error());
  if (range->count() > entries_max)
    co_return ack_of(failure{"bad_arguments", "a client reads at most 100 entries at a time"});
  if (const auto wrong = check_history(app, room, *range)) co_return ack_of(*wrong);
  const denial no_member = forbidden("this socket is not in the room");
  if (!is_in(who, room)) co_return ack_of(no_member);
  const account_id account = account_of(who, state_of(who).allowed.user);
  const auto place = app.read_bytes.reserve(sent.items().size(), account);
  if (place == nullptr) co_return ack_of(failure{"overloaded", "too many reads wait"});
  current.reset();
  const auto key = static_cast<std::uint64_t>(account);
  auto awaiting_room = permit_of(app.reads_of_room, key ^ std::hash<std::string>()(room));
  const auto of_room = co_await awaiting_room;
  auto awaiting_account = permit_of(app.reads_of_account, key);
  const auto of_account = co_await awaiting_account;
  if (!is_in(who, room)) co_return ack_of(no_member);
  auto reading = read_history(app, room, *range);
  const outcome<history_page> page = co_await reading;
  if (!page) co_return ack_of(page.error());
  if (!is_in(who, room)) co_return ack_of(no_member);
  co_return args(
      finish_page(object_writer().add("ok", true).add("entries", raw_json{entries_json(*page)}),
                  *page),
      1);
}

std::optional<denial> leave_room(const socket& who, const std::string& room) {
  (void)sequence_of(who).rooms_to_leave().extract(room);
  if (room == who.id() || is_user_room(room)) return forbidden();
  // Since its removal, the API or the hook must have put the socket back.
  if (is_in(who, room)) state_of(who).removed().allow(room);
  who.leave(room);
  return std::nullopt;
}

task<args> handle(context& app, const socket& who, const client_event& event, turn& current) {
  const auto given = event.arguments.get<std::string>(0);
  if (event.kind == event_kind::refresh) {
    if (!given) co_return ack_of(failure{"bad_arguments", "the argument must be a token"});
    auto refreshing = refresh(app, who, *given);
    const auto denied = co_await refreshing;
    if (denied && who.connected())
      app.note_refusal("refresh", who, state_of(who).allowed.user.value_or(""), {}, *denied);
    co_return ack_of(denied);
  }
  if (!given || !is_room_name(*given)) {
    co_return ack_of(failure{"bad_arguments", "the argument must be a room of 1 to 255 bytes"});
  }
  if (event.kind == event_kind::leave) co_return ack_of(leave_room(who, *given));
  auto running = event.kind == event_kind::join
                     ? join_room(app, who, *given, event.arguments.raw(1), current)
                     : read_room(app, who, *given, event.arguments, current);
  co_return co_await running;
}

void run_own_event(const context_ptr& app, const socket& who, client_event event, turn current) {
  who.post([app, who, event = std::move(event),
            held = std::make_shared<turn>(std::move(current))]() -> task<> {
    const args answer = co_await handle(*app, who, event, *held);
    event.answer(answer);
  });
}

// -- the events for the backend -------------------------------------------------------------------

/// `shown` is the socket as it was at `position` of `app.removals`.
void run_event_hook(context& app, std::string_view shown, std::uint64_t position,
                    const client_event& event, turn current) {
  hook_request request{hook_type::event};
  request.account = event.account;
  request.body = event_body(shown, event.name, event.arguments, event.answer.wanted());
  request.revise = [&removals = app.removals, position](std::string& body) {
    if (removals.position() == position) return;
    change_rooms(body, [&](names rooms) { return removals.remaining(position, std::move(rooms)); });
  };
  request.done = [answer = event.answer, current = std::move(current)](const hook_reply& reply) {
    answer(reply.result == hook_result::ok ? reply.ack : error_ack(reply.as_denial().json));
  };
  app.hooks->send(std::move(request));
}

// -- arrival --------------------------------------------------------------------------------------

bool is_within(rate_table& rates, const socket& who) {
  const auto& user = state_of(who).allowed.user;
  return rates.allows(user ? static_cast<std::uint64_t>(user_account(*user)) : connection_key(who),
                      clock::now());
}

void refuse_on_arrival(const context& app, const socket& who, std::string_view event,
                       const ack& answer, const failure& why) {
  if (app.io.is_traced())
    app.io.trace({"refusal",
                  state_of(who).allowed.user.value_or(""),
                  who.id(),
                  {},
                  {{"event", event}, {"reason", why.code}, {"detail", why.message}}});
  app.metrics.count_refused_event(why.code);
  answer(error_ack(json_of(why)));
}

/// A whisper overtakes the events that wait, so a leave among them counts already.
std::optional<failure> pass_whisper(context& app, const socket& who, const args& sent) {
  if (!is_within(app.whisper_rates, who))
    return failure{"too_fast", "too many whispers, wait a moment"};
  const client_state& state = state_of(who);
  const auto read = read_whisper(sent, state.allowed.user, app.how);
  if (!read) return read.error();
  if (!is_in(who, read->room) ||
      (state.events != nullptr && state.events->rooms_to_leave().contains(read->room))) {
    return failure{"forbidden", "this socket is not in the room"};
  }
  const args delivered = app.facts.allows_eio3 ? in_ascii(read->delivered) : read->delivered;
  if (who.to(read->room).volatile_().emit("gossamer:whisper", delivered) == errc::bad_arguments)
    return failure{"bad_arguments", "the arguments have binary data and the key _placeholder"};
  return std::nullopt;
}

void receive_whisper(context& app, const socket& who, const args& sent, const ack& answer) {
  if (const auto refused = pass_whisper(app, who, sent))
    return refuse_on_arrival(app, who, "gossamer:whisper", answer, *refused);
  if (answer.wanted()) answer(args(R"({"ok":true})", 1));
}

/// False at a bound.
bool reserve_place(context& app, const socket& who, client_event& event) {
  const auto waiting = sequence_of(who).waiting();
  if (!waiting) return true;
  if (*waiting >= waiting_events_max) return false;
  event.reserved = app.queue_bytes.reserve(event.name.size() + event.arguments.items().size(),
                                           event.account, sequence_of(who).share());
  return event.reserved != nullptr;
}

std::optional<failure> check_arrival(context& app, const socket& who, client_event& event) {
  const bool changes_rooms = event.kind == event_kind::join || event.kind == event_kind::leave;
  rate_table& others = event.kind == event_kind::history ? app.history_rates : app.rates;
  if (!is_within(changes_rooms ? app.join_rates : others, who)) {
    return failure{"too_fast", "too many events, wait a moment"};
  }
  if (!event.arguments.attachments().empty()) {
    return failure{"bad_arguments", "binary data is not supported"};
  }
  if (event.kind == event_kind::unknown)
    return failure{"unknown_event", "the hook event is off, or the name begins with gossamer:"};
  if (reserve_place(app, who, event)) return std::nullopt;
  if (event.kind == event_kind::for_backend) {
    app.metrics.count_hook(hook_type::event, hook_result::dropped);
  }
  return failure{"overloaded", "too many events wait"};
}

void receive(const context_ptr& app, const socket& who, client_event event) {
  event.account = account_of(who, state_of(who).allowed.user);
  if (const auto refused = check_arrival(*app, who, event)) {
    return refuse_on_arrival(*app, who, event.name, event.answer, *refused);
  }
  if (event.kind == event_kind::leave) {
    const auto room = event.arguments.get<std::string>(0);
    if (room && is_room_name(*room)) sequence_of(who).rooms_to_leave().insert(*room);
  }
  sequence_of(who).push([app, who, event = std::move(event), arrival = app->removals.position()](
                            const std::string* gone, turn current) mutable {
    event.reserved.reset();
    if (event.kind != event_kind::for_backend) {
      if (gone == nullptr) run_own_event(app, who, std::move(event), std::move(current));
    } else if (gone != nullptr) {
      run_event_hook(*app, *gone, arrival, event, std::move(current));
    } else {
      run_event_hook(*app, socket_json(who), app->removals.position(), event, std::move(current));
    }
  });
}

// -- the disconnect -------------------------------------------------------------------------------

/// Sends the hook when it is destroyed, so also if the server stops before the count is there.
struct pending_disconnect {
  context_ptr app;
  std::shared_ptr<event_sequence> events;
  disconnect_reason why;
  account_id account;
  std::optional<std::size_t> user_sockets{};

  // The step only builds a text and queues it, so only a lack of memory throws.
  // NOLINTNEXTLINE(bugprone-exception-escape)
  ~pending_disconnect() {
    events->push([app = app, why = why, count = user_sockets, account = account](
                     const std::string* gone, const turn&) {
      app->hooks->send({.type = hook_type::disconnect,
                        .body = disconnect_body(*gone, why, count),
                        .done = [](const auto&) {},
                        .account = account});
    });
  }
};

task<> report_disconnect(const context_ptr& app, const socket& who, disconnect_reason why) {
  client_state& state = state_of(who);
  auto events = std::move(state.events);  // a session that waits for its client needs none
  if (!app->how.has_hook(hook_type::disconnect)) co_return;
  pending_disconnect hook{app, std::move(events), why, account_of(who, state.allowed.user)};
  if (!state.allowed.user) co_return;
  auto counting = app->io.to(room_of_user(*state.allowed.user)).count_sockets();
  const counted_sockets found = co_await counting;
  if (found.complete) hook.user_sockets = found.sockets;
}

}  // namespace

void serve_client_events(const context_ptr& app) {
  auto all = app->io.sockets();
  all.on_any([app](const socket& who, std::string_view name, args arguments, ack answer) {
    if (name == "gossamer:whisper") return receive_whisper(*app, who, arguments, answer);
    receive(app, who,
            {kind_of(*app, name), std::string(name), std::move(arguments), std::move(answer)});
  });
  all.on_disconnecting([app](const socket& who, disconnect_reason) {
    if (state_of(who).events == nullptr && !app->how.has_hook(hook_type::disconnect)) return;
    sequence_of(who).close(socket_json(who));
  });
  all.on_disconnect(
      [app](const socket& who, disconnect_reason why) { return report_disconnect(app, who, why); });
}

}  // namespace gossamer::backend
