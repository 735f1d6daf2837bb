#include "gateway/program/backend/api_commands.hpp"

#include "gateway/program/backend/json_fields.hpp"
#include "gateway/tokens/claims.hpp"
#include "runtime/base/limits.hpp"

#include <algorithm>
#include <optional>

namespace gossamer::backend {
namespace {

constexpr std::size_t batch_commands_max = 1'000;
constexpr std::size_t barred_pairs_max = 1'000;
constexpr std::size_t ask_timeout_max = 60'000;
constexpr std::size_t sockets_limit_max = 10'000;

bool read_until(json_reader& in, double& out) {
  // A duration or a time in milliseconds would silently mean something else.
  return in.number(out) && (out == 0 || (out >= 1e9 && out < 1e12) ||
                            in.fail("must be a time in seconds since 1970, or 0"));
}

/// Takes the next value. False if it has more than `depth` levels of arrays and objects.
bool fits_depth(json_reader& in, std::size_t depth) {
  const json_kind kind = in.next();
  if (kind != json_kind::array && kind != json_kind::object) return !in.take().empty();
  if (depth == 0) return false;
  const auto fits = [&in, depth](auto) -> bool { return fits_depth(in, depth - 1); };
  return kind == json_kind::array ? in.each_item(fits) : in.each_member(fits);
}

class command_reader {
 public:
  command_reader(json_reader& in, command& into) : in_(in), into_(into) {}

  bool read(bool is_in_batch) {
    return in_.each_member([&](std::string_view name) {
      return is_in_batch && name == "op" ? !in_.take().empty() : field(name);
    }) && is_complete();
  }

 private:
  [[nodiscard]] bool has_field(std::string_view name) const {
    const route op = into_.op;
    if (op == route::publish &&
        (name == "event" || name == "args" || name == "replaces" || name == "deletes"))
      return true;
    if (op >= route::presence) return name == "room";
    if (op == route::revoke) return name == "user" || name == "until";
    if (name == "event" || name == "args") return op == route::emit || op == route::ask;
    if (name == "rooms") return op == route::join || op == route::leave;
    if (name == "until") return op == route::leave;
    if (name == "volatile") return op == route::emit;
    if (name == "reconnect") return op == route::disconnect;
    if (name == "limit") return op == route::sockets;
    if (name == "timeout") return op == route::ask;
    return name == "to" || name == "except" || name == "all";
  }

  bool field(std::string_view name) {
    if (into_.op == route::history && name != "room")
      return read_range_field(in_, name, into_.range);
    if (!has_field(name)) return in_.fail("unknown field");
    if (take_null(in_)) return true;
    if (name == "room") {
      return in_.string(into_.room) &&
             (is_room_name(into_.room) || in_.fail("must have 1 to 255 bytes"));
    }
    if (name == "replaces" || name == "deletes") {
      if (into_.replaces && into_.is_deletion != (name == "deletes"))
        return in_.fail("give only one of replaces and deletes");
      into_.is_deletion = name == "deletes";
      return in_.string(into_.replaces.emplace());
    }
    if (name == "user") return tokens::read_user(in_, into_.user);
    if (name == "until") return read_until(in_, into_.until.emplace());
    if (name == "to") return (has_to_ = read_rooms(in_, into_.to, true));
    if (name == "except") return read_rooms(in_, into_.except, true);
    if (name == "all") return in_.boolean(into_.all);
    if (name == "event") return read_event(in_, into_.event);
    if (name == "args") return read_arguments(in_, into_.arguments);
    if (name == "volatile") return in_.boolean(into_.is_volatile);
    if (name == "reconnect") return in_.boolean(into_.reconnect);
    if (name == "rooms") return (has_rooms_ = read_rooms(in_, into_.rooms, false));
    if (name == "limit") return read_integer(in_, into_.limit, 0, sockets_limit_max);
    std::size_t timeout = 0;
    if (!read_integer(in_, timeout, 1, ask_timeout_max)) return false;
    into_.timeout = std::chrono::milliseconds(timeout);
    return true;
  }

  bool can_bar() {
    const auto is_of_user = [](const std::string& room) {
      return is_user_room(room) && !user_of_room(room).empty() &&
             user_of_room(room).size() <= tokens::user_bytes_max;
    };
    if (into_.all || !into_.except.empty() || !std::ranges::all_of(into_.to, is_of_user))
      return in_.fail(
          "with until, to must have only user:NAME, and all and except are not allowed");
    return into_.to.size() * into_.rooms.size() <= barred_pairs_max ||
           in_.fail("with until, users times rooms must be at most 1000");
  }

  bool is_complete() {
    const route op = into_.op;
    if (op == route::publish && into_.event.empty()) return in_.fail("event is missing");
    if (op >= route::presence) return !into_.room.empty() || in_.fail("room is missing");
    if (op == route::revoke) return !into_.user.empty() || in_.fail("user is missing");
    if (has_to_ == into_.all) return in_.fail(R"(give either "to" or "all":true)");
    if (into_.until && !can_bar()) return false;
    if (op == route::join || op == route::leave) return has_rooms_ || in_.fail("rooms is missing");
    const bool has_event = op == route::emit || op == route::ask;
    return !has_event || !into_.event.empty() || in_.fail("event is missing");
  }

  json_reader& in_;
  command& into_;
  bool has_to_ = false;
  bool has_rooms_ = false;
};

// `op` may be the last member, and says which others there may be.
bool read_batch_command(json_reader& in, command& into) {
  const auto begin = in.position();
  std::string op;
  const bool is_object = in.each_member(
      [&](std::string_view name) { return name == "op" ? in.string(op) : !in.take().empty(); });
  if (!is_object) return false;
  into.op = static_cast<route>(std::ranges::find(route_names, op) - route_names.begin());
  if (into.op >= route::batch && into.op != route::publish)
    return in.fail("op must be emit, join, leave, disconnect or publish");
  in.rewind(begin);
  return command_reader(in, into).read(true);
}

bool read_batch(json_reader& in, std::vector<command>& into) {
  bool has_commands = false;
  const bool is_read = in.each_member([&](std::string_view name) {
    if (name != "commands") return in.fail("unknown field");
    has_commands = true;
    into.clear();
    return in.each_item([&](std::size_t index) {
      if (index == batch_commands_max) return in.fail("a batch has at most 1000 commands");
      return read_batch_command(in, into.emplace_back());
    });
  });
  return is_read && (has_commands || in.fail("commands is missing"));
}

}  // namespace

bool reaches_other_nodes(const command& given) {
  if (given.op != route::emit && given.op != route::ask) return true;
  if (given.event.size() > limits::event_name_bytes_max) return false;
  if (given.arguments.items().size() < 2 * limits::json_depth_max) return true;
  json_reader in(given.arguments.items());
  while (in.next() != json_kind::none) {
    if (!fits_depth(in, limits::json_depth_max - 1)) return false;
  }
  return true;
}

outcome<std::vector<command>> read_commands(route of, std::string_view body) {
  const auto json = object_text(body);
  if (!json)
    return failure{"bad_request",
                   "the body must be a JSON object in UTF-8" + tokens::place_of_fault(body)};
  json_reader in(*json);
  std::vector<command> all;
  const bool is_read = of == route::batch
                           ? read_batch(in, all)
                           : command_reader(in, all.emplace_back(command{of})).read(false);
  if (!is_read) return failure{"bad_request", in.take_error().message()};
  return all;
}

}  // namespace gossamer::backend
