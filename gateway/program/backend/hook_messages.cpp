// Builds the body of each hook, and parses the reply. A reply that looks like a refusal in another
// format counts as a failure, so that a mistake in a backend admits nobody.
#include "gateway/program/backend/hook_messages.hpp"

#include "gateway/program/backend/json_fields.hpp"
#include "gossamer/ascii.hpp"
#include "runtime/base/utf8.hpp"

#include <algorithm>
#include <array>
#include <initializer_list>

namespace gossamer::backend {
namespace {

std::string headers_json(const handshake_info& greeting,
                         std::span<const std::string> header_names) {
  boost::json::object headers;
  for (const auto& header_name : header_names) {
    const std::string name = lower_case(header_name);
    if (const auto value = greeting.header(name)) headers[name] = repaired_utf8(*value);
  }
  return to_json(headers);
}

std::string query_json(const handshake_info& greeting) {
  boost::json::object query;
  greeting.each_query(
      [](void* target, std::string_view name, std::string_view value) {
        (*static_cast<boost::json::object*>(target))[repaired_utf8(name)] = repaired_utf8(value);
      },
      &query);
  return to_json(query);
}

object_writer& begin_body(object_writer&& writer, hook_type type, std::string_view socket) {
  return writer.add("type", text(type)).add("socket", raw_json{socket});
}

bool read_refusal(json_reader& reader, hook_reply& reply) {
  boost::json::object error;
  if (!take_empty_array(reader) && !reader.value(error)) return false;
  const auto* const code = error["code"].if_string();
  if (code == nullptr || code->empty()) error["code"] = "forbidden";
  if (!error["message"].is_string()) error["message"] = "the backend has refused it";
  reply.result = hook_result::refused;
  reply.refusal.code = error["code"].get_string().subview();
  reply.refusal.json = to_json(error);
  return true;
}

/// `isAllowed` and `is_allowed` become `allowed`.
std::string plain_name(std::string_view name) {
  std::string plain = lower_case(name);
  if (plain.starts_with("is")) plain.erase(0, plain.starts_with("is_") ? 3 : 2);
  return plain;
}

bool is_one_of(std::string_view word, std::initializer_list<std::string_view> words) {
  return std::ranges::find(words, word) != words.end();
}

/// Returns true for a member with which other systems refuse a client, such as `"allowed":false`.
/// `value` is its JSON text.
bool means_no(std::string_view name, std::string_view value) {
  constexpr std::size_t word_bytes_max = 16;
  const std::string word = lower_case(value.substr(0, word_bytes_max));
  if (is_one_of(name, {"error", "errors"})) {
    const bool is_empty = value.find_first_not_of("[]{}\" \t\r\n") == std::string_view::npos;
    return !is_empty && !is_one_of(word, {"null", "false", "0"});
  }
  if (is_one_of(name, {"denied", "deny", "forbidden", "rejected", "reject", "refused", "refuse",
                       "unauthorized", "unauthorised", "banned", "blocked"})) {
    return is_one_of(word, {"true", "1", R"("true")"});
  }
  if (is_one_of(name, {"status", "statuscode", "status_code", "code"})) {
    const auto code = from_json<unsigned>(value);
    if (code && *code >= 400 && *code <= 599) return true;
  }
  const bool is_verdict = is_one_of(
      name, {"allowed", "allow", "ok", "success", "authorized", "authorised", "authenticated",
             "granted", "accepted", "accept", "permitted", "valid", "access", "result", "status"});
  if (is_verdict && is_one_of(word, {"false", "0", R"("false")", R"("no")"})) return true;
  return (is_verdict || is_one_of(name, {"code", "message", "detail", "reason"})) &&
         is_one_of(word, {R"("error")", R"("deny")", R"("denied")", R"("access denied")",
                          R"("forbidden")", R"("unauthorized")", R"("banned")", R"("rejected")",
                          R"("refused")", R"("fail")", R"("failed")", R"("failure")"});
}

bool read_initial_event(json_reader& reader, initial_event& initial) {
  const bool is_read = reader.each_member([&](std::string_view name) {
    if (name != "event" && name != "args") return false;
    return take_null(reader) || (name == "event" ? read_event(reader, initial.name)
                                                 : read_arguments(reader, initial.arguments));
  });
  return is_read && !initial.name.empty();
}

// A backend may use `events` for something else, so a bad list only causes a warning.
void read_initial_events(std::string_view json, hook_reply& reply) {
  constexpr std::size_t count_max = 1000;
  json_reader reader(json);
  reply.events.clear();
  if (reader.each_item([&](std::size_t index) {
        return index < count_max && read_initial_event(reader, reply.events.emplace_back());
      }))
    return;
  reply.events.clear();
  reply.problem =
      R"(the reply's events are ignored: they must be up to 1000 of {"event":NAME,"args":[...]}, without reserved names)";
}

bool read_reply_member(json_reader& reader, std::string_view name, hook_type type,
                       hook_reply& reply, grant& granted) {
  if (take_null(reader)) return true;
  if (name == "events" && type != hook_type::event) {
    read_initial_events(reader.take(), reply);
    return true;
  }
  if (name == "error") return read_refusal(reader, reply);
  if (type == hook_type::connect) return read_grant_field(reader, name, granted);
  if (type == hook_type::event && name == "ack") return read_arguments(reader, reply.ack);
  return !reader.take().empty();
}

hook_reply failed(std::string problem) {
  return {hook_result::failed, std::move(problem)};
}

}  // namespace

boost::json::object profile_of(const grant& granted) {
  boost::json::object profile;
  if (granted.user) profile["user"] = *granted.user;
  if (!granted.info.empty()) profile["info"] = granted.info;
  if (!granted.data.empty()) profile["data"] = granted.data;
  return profile;
}

std::string socket_json(std::string_view id, const boost::json::object& profile, names rooms) {
  std::erase(rooms, id);
  std::ranges::sort(rooms);
  object_writer writer;
  writer.add("id", id);
  for (const auto& [name, absent] : {std::pair("user", "null"), {"info", "{}"}, {"data", "{}"}}) {
    const auto* const value = profile.if_contains(name);
    if (value == nullptr) {
      writer.add(name, raw_json{absent});
    } else {
      writer.add(name, *value);
    }
  }
  return writer.add("rooms", rooms).finish();
}

std::string connect_body(const connect_facts& facts, std::span<const std::string> headers) {
  return begin_body({}, hook_type::connect, facts.socket)
      .add("auth", raw_json{facts.auth})
      .add("claims", raw_json{facts.claims})
      .add("query", raw_json{query_json(facts.handshake)})
      .add("headers", raw_json{headers_json(facts.handshake, headers)})
      .add("address", facts.handshake.address())
      .add("refresh", facts.is_refresh)
      .finish();
}

std::string join_body(std::string_view socket, std::string_view room) {
  return begin_body({}, hook_type::join, socket).add("room", room).finish();
}

std::string event_body(std::string_view socket, std::string_view event, const args& arguments,
                       bool wants_ack) {
  return begin_body({}, hook_type::event, socket)
      .add("event", event)
      .add("args", raw_json{array_of(arguments)})
      .add("wants_ack", wants_ack)
      .finish();
}

std::string disconnect_body(std::string_view socket, disconnect_reason reason,
                            std::optional<std::size_t> user_sockets) {
  return begin_body({}, hook_type::disconnect, socket)
      .add("reason", text(reason))
      .add("user_sockets", user_sockets)
      .finish();
}

void change_rooms(std::string& body, const std::function<names(names)>& change) {
  json_reader reader(body);
  std::string_view listed;
  std::string id;
  const auto read_socket = [&](std::string_view name) {
    if (name == "id") return reader.string(id);
    const std::string_view value = reader.take();
    if (name == "rooms") listed = value;
    return true;
  };
  (void)reader.each_member([&](std::string_view name) {
    if (name != "socket") return !reader.take().empty();
    (void)reader.each_member(read_socket);
    return false;  // This ends the reading, because the rest of the body may be large.
  });
  names rooms = from_json<names>(listed).value();
  rooms.push_back(id);
  rooms = change(std::move(rooms));
  std::erase(rooms, id);
  body.replace(static_cast<std::size_t>(listed.data() - body.data()), listed.size(),
               to_json(rooms));
}

// -- replies --------------------------------------------------------------------------------------

std::string_view text(hook_result result) {
  constexpr std::array result_names{"ok", "refused", "failed", "timeout", "dropped"};
  return result_names.at(static_cast<std::size_t>(result));
}

denial::denial(const failure& error)
    : code(error.code), json(json_of(error)), cause(error.code), detail(error.message) {}

denial hook_reply::as_denial() const {
  if (result == hook_result::refused) {
    denial error = refusal;
    error.cause = "hook";
    error.detail = error.code;
    return error;
  }
  denial error = result == hook_result::timeout
                     ? failure{"backend_timeout", "the backend did not answer in time"}
                 : result == hook_result::dropped
                     ? failure{"overloaded", "too many requests wait for the backend"}
                     : failure{"backend_unavailable", "the backend is unavailable"};
  error.is_temporary = true;
  if (!problem.empty()) error.detail = problem;
  return error;
}

hook_reply read_reply(hook_type type, long status, std::string_view body) {
  if (status == 401 || status == 403) {
    return failed("status " + std::to_string(status) +
                  "; check the hook secret and the CSRF filter, or to refuse, answer 200 with an "
                  "error object");
  }
  if (status < 200 || status > 299) return failed("status " + std::to_string(status));
  hook_reply reply{hook_result::ok};
  if (type == hook_type::disconnect || tokens::bare_text(body).empty()) return reply;
  // Frameworks send `null` for a handler without a result. Only `event` accepts that, because it
  // must not admit anybody.
  if (type == hook_type::event && tokens::bare_text(body) == "null") return reply;
  const auto json = object_text(body);
  if (!json) return failed("the reply is no JSON object" + tokens::place_of_fault(body));
  grant granted;
  std::optional<std::string> misspelt;  // The name of the first member that looks like a refusal.
  const std::string_view document = *json;
  json_reader reader(document);
  const bool is_read = reader.each_member([&](std::string_view name) {
    reader.next();
    const auto rest =
        document.substr(static_cast<std::size_t>(reader.position() - document.data()));
    const bool is_taken = read_reply_member(reader, name, type, reply, granted);
    if (type == hook_type::event || misspelt) return is_taken;
    // A read that has failed may have stopped anywhere in the value.
    const auto value =
        is_taken ? std::string_view(rest.data(), reader.position()) : json_reader(rest).take();
    if (auto plain = plain_name(name); means_no(plain, value)) misspelt = std::move(plain);
    return is_taken;
  });
  if (misspelt && reply.result == hook_result::ok) {
    return failed(
        "the reply's " + *misspelt +
        R"( seems to mean no; to refuse, answer 200 with {"error":{"code":"forbidden"}})");
  }
  if (!is_read) return failed("the reply's " + reader.take_error().message());
  if (type == hook_type::connect) reply.body = document;
  return reply;
}

void apply_reply(const hook_reply& reply, grant& granted) {
  json_reader reader(reply.body);
  (void)reader.each_member(
      [&](std::string_view name) { return read_grant_field(reader, name, granted); });
}

}  // namespace gossamer::backend
