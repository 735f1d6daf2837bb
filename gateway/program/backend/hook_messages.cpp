#include "gateway/program/backend/hook_messages.hpp"

#include "gateway/program/backend/json_fields.hpp"
#include "gossamer/ascii.hpp"
#include "runtime/base/origin.hpp"
#include "runtime/base/utf8.hpp"

#include <algorithm>
#include <array>
#include <initializer_list>

namespace gossamer::backend {
namespace {

std::string headers_json(const handshake_info& of, std::span<const std::string> wanted,
                         std::span<const std::string> allowed_origins) {
  const bool is_foreign = is_foreign_origin(of, allowed_origins);
  boost::json::object all;
  for (const auto& one : wanted) {
    const std::string name = lower_case(one);
    if (is_foreign && (name == "cookie" || name == "authorization")) continue;
    if (const auto value = of.header(name)) all[name] = repaired_utf8(*value);
  }
  return to_json(all);
}

std::string query_json(const handshake_info& of) {
  boost::json::object all;
  of.each_query(
      [](void* into, std::string_view name, std::string_view value) {
        (*static_cast<boost::json::object*>(into))[repaired_utf8(name)] = repaired_utf8(value);
      },
      &all);
  return to_json(all);
}

object_writer& begin_body(object_writer&& out, hook_type type, std::string_view socket) {
  return out.add("type", text(type)).add("socket", raw_json{socket});
}

bool read_refusal(json_reader& in, hook_reply& into) {
  boost::json::object error;
  if (!take_empty_array(in) && !in.value(error)) return false;
  const auto* const code = error["code"].if_string();
  if (code == nullptr || code->empty()) error["code"] = "forbidden";
  if (!error["message"].is_string()) error["message"] = "the backend has refused it";
  into.result = hook_result::refused;
  into.refusal.code = error["code"].get_string().subview();
  into.refusal.json = to_json(error);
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

/// True for a member with which other systems refuse a client. `value` is its JSON text.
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

bool read_initial_event(json_reader& in, initial_event& into) {
  const bool is_read = in.each_member([&](std::string_view name) {
    if (name != "event" && name != "args") return false;
    return take_null(in) ||
           (name == "event" ? read_event(in, into.name) : read_arguments(in, into.arguments));
  });
  return is_read && !into.name.empty();
}

// A backend of release 0.3 may use the member `events` for something else, so that is no failure.
void read_initial_events(std::string_view json, hook_reply& into) {
  constexpr std::size_t count_max = 1000;
  json_reader in(json);
  into.events.clear();
  if (in.each_item([&](std::size_t index) {
        return index < count_max && read_initial_event(in, into.events.emplace_back());
      }))
    return;
  into.events.clear();
  into.problem =
      R"(the reply's events are ignored: they must be up to 1000 of {"event":NAME,"args":[...]}, without reserved names)";
}

bool read_reply_member(json_reader& in, std::string_view name, hook_type type, hook_reply& reply,
                       grant& checked) {
  if (take_null(in)) return true;
  if (name == "events" && type != hook_type::event) {
    read_initial_events(in.take(), reply);
    return true;
  }
  if (name == "error") return read_refusal(in, reply);
  if (type == hook_type::connect) return read_grant_field(in, name, checked);
  if (type == hook_type::event && name == "ack") return read_arguments(in, reply.ack);
  return !in.take().empty();
}

hook_reply failed(std::string problem) {
  return {hook_result::failed, std::move(problem)};
}

}  // namespace

bool is_foreign_origin(const handshake_info& of, std::span<const std::string> allowed) {
  if (of.query("j")) return true;
  const auto given = of.header("origin");
  if (!given) {
    const auto site = of.header("sec-fetch-site");
    return site == "cross-site" || site == "same-site";
  }
  const std::string origin = lower_case(*given);
  if (origin.find("://") == std::string::npos) return true;
  const auto is_it = [&origin](const std::string& one) { return lower_case(one) == origin; };
  return !is_origin_of(origin, of.header("host").value_or("")) &&
         std::ranges::none_of(allowed, is_it);
}

boost::json::object profile_of(const grant& given) {
  boost::json::object made;
  if (given.user) made["user"] = *given.user;
  if (!given.info.empty()) made["info"] = given.info;
  if (!given.data.empty()) made["data"] = given.data;
  return made;
}

std::string socket_json(std::string_view id, const boost::json::object& profile, names rooms) {
  std::erase(rooms, id);
  std::ranges::sort(rooms);
  object_writer out;
  out.add("id", id);
  for (const auto& [name, absent] : {std::pair("user", "null"), {"info", "{}"}, {"data", "{}"}}) {
    const auto* const value = profile.if_contains(name);
    value == nullptr ? out.add(name, raw_json{absent}) : out.add(name, *value);
  }
  return out.add("rooms", rooms).finish();
}

std::string connect_body(const connect_facts& of, std::span<const std::string> headers,
                         std::span<const std::string> allowed_origins) {
  return begin_body({}, hook_type::connect, of.socket)
      .add("auth", raw_json{of.auth})
      .add("claims", raw_json{of.claims})
      .add("query", raw_json{query_json(of.handshake)})
      .add("headers", raw_json{headers_json(of.handshake, headers, allowed_origins)})
      .add("address", of.handshake.address())
      .add("refresh", of.is_refresh)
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

std::string disconnect_body(std::string_view socket, disconnect_reason why,
                            std::optional<std::size_t> user_sockets) {
  return begin_body({}, hook_type::disconnect, socket)
      .add("reason", text(why))
      .add("user_sockets", user_sockets)
      .finish();
}

void change_rooms(std::string& body, const std::function<names(names)>& change) {
  json_reader in(body);
  std::string_view listed;
  std::string id;
  const auto read_socket = [&](std::string_view name) {
    if (name == "id") return in.string(id);
    const std::string_view value = in.take();
    if (name == "rooms") listed = value;
    return true;
  };
  (void)in.each_member([&](std::string_view name) {
    if (name != "socket") return !in.take().empty();
    (void)in.each_member(read_socket);
    return false;  // the rest of the body may be large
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
  constexpr std::array all{"ok", "refused", "failed", "timeout", "dropped"};
  return all.at(static_cast<std::size_t>(result));
}

denial::denial(const failure& why)
    : code(why.code), json(json_of(why)), cause(why.code), detail(why.message) {}

denial hook_reply::as_denial() const {
  if (result == hook_result::refused) {
    denial made = refusal;
    made.cause = "hook";
    made.detail = made.code;
    return made;
  }
  denial made = result == hook_result::timeout
                    ? failure{"backend_timeout", "the backend did not answer in time"}
                : result == hook_result::dropped
                    ? failure{"overloaded", "too many requests wait for the backend"}
                    : failure{"backend_unavailable", "the backend is unavailable"};
  made.is_temporary = true;
  if (!problem.empty()) made.detail = problem;
  return made;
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
  // Frameworks send this for a handler without a result. It must not admit anybody.
  if (type == hook_type::event && tokens::bare_text(body) == "null") return reply;
  const auto json = object_text(body);
  if (!json) return failed("the reply is no JSON object" + tokens::place_of_fault(body));
  grant checked;
  std::optional<std::string> misspelt;  // the name of the first member that means no
  const std::string_view all = *json;
  json_reader in(all);
  const bool is_read = in.each_member([&](std::string_view name) {
    in.next();
    const auto rest = all.substr(static_cast<std::size_t>(in.position() - all.data()));
    const bool is_taken = read_reply_member(in, name, type, reply, checked);
    if (type == hook_type::event || misspelt) return is_taken;
    // A read that has failed may have stopped anywhere in the value.
    const auto value =
        is_taken ? std::string_view(rest.data(), in.position()) : json_reader(rest).take();
    if (auto plain = plain_name(name); means_no(plain, value)) misspelt = std::move(plain);
    return is_taken;
  });
  if (misspelt && reply.result == hook_result::ok) {
    return failed(
        "the reply's " + *misspelt +
        R"( seems to mean no; to refuse, answer 200 with {"error":{"code":"forbidden"}})");
  }
  if (!is_read) return failed("the reply's " + in.take_error().message());
  if (type == hook_type::connect) reply.body = all;
  return reply;
}

void apply_reply(const hook_reply& reply, grant& to) {
  json_reader in(reply.body);
  (void)in.each_member([&](std::string_view name) { return read_grant_field(in, name, to); });
}

}  // namespace gossamer::backend
