// Parses the JSON body of an API request into commands. A `leave` sets bars, each of which
// revokes one room for a user's earlier tokens.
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

bool read_until(json_reader& reader, double& until) {
  // A duration or a time in milliseconds would silently mean something else.
  return reader.number(until) && (until == 0 || (until >= 1e9 && until < 1e12) ||
                                  reader.fail("must be a time in seconds since 1970, or 0"));
}

/// Skips the next value. Returns false if it has more than `depth` levels of arrays and objects.
bool fits_depth(json_reader& reader, std::size_t depth) {
  const json_kind kind = reader.next();
  if (kind != json_kind::array && kind != json_kind::object) return !reader.take().empty();
  if (depth == 0) return false;
  const auto fits = [&reader, depth](auto) -> bool { return fits_depth(reader, depth - 1); };
  return kind == json_kind::array ? reader.each_item(fits) : reader.each_member(fits);
}

class command_reader {
 public:
  command_reader(json_reader& reader, command& parsed)
      : reader_(reader), command_(parsed), row_(row_of(parsed.op)) {}

  bool read(bool is_in_batch) {
    return reader_.each_member([&](std::string_view name) {
      return is_in_batch && name == "op" ? !reader_.take().empty() : read_field(name);
    }) && is_complete();
  }

 private:
  bool read_field(std::string_view name) {
    if (!row_.has_field(name)) return reader_.fail("unknown field");
    if (command_.op == route::history && name != "room")
      return read_range_field(reader_, name, command_.range);
    if (take_null(reader_)) return true;
    if (name == "room") {
      return reader_.string(command_.room) &&
             (is_room_name(command_.room) || reader_.fail("must have 1 to 255 bytes"));
    }
    if (name == "replaces" || name == "deletes") {
      if (command_.replaces && command_.is_deletion != (name == "deletes"))
        return reader_.fail("give only one of replaces and deletes");
      command_.is_deletion = name == "deletes";
      return reader_.string(command_.replaces.emplace());
    }
    if (name == "user") return tokens::read_user(reader_, command_.user);
    if (name == "until") return read_until(reader_, command_.until.emplace());
    if (name == "to")
      return (has_to_ = read_rooms(reader_, command_.to, /*allows_user_rooms=*/true));
    if (name == "except") return read_rooms(reader_, command_.except, /*allows_user_rooms=*/true);
    if (name == "all") return reader_.boolean(command_.all);
    if (name == "bar") return reader_.boolean(command_.bar);
    if (name == "event") return read_event(reader_, command_.event);
    if (name == "args") return read_arguments(reader_, command_.arguments);
    if (name == "volatile") return reader_.boolean(command_.is_volatile);
    if (name == "reconnect") return reader_.boolean(command_.reconnect);
    if (name == "rooms")
      return (has_rooms_ = read_rooms(reader_, command_.rooms, /*allows_user_rooms=*/false));
    if (name == "limit") return read_integer(reader_, command_.limit, 0, sockets_limit_max);
    std::size_t timeout = 0;
    if (!read_integer(reader_, timeout, 1, ask_timeout_max)) return false;
    command_.timeout = std::chrono::milliseconds(timeout);
    return true;
  }

  bool can_bar() {
    const auto is_of_user = [](const std::string& room) {
      return is_user_room(room) && !user_of_room(room).empty() &&
             user_of_room(room).size() <= tokens::user_bytes_max;
    };
    if (!command_.bar) return reader_.fail(R"(give only one of until and "bar":false)");
    if (command_.all || !command_.except.empty() || !std::ranges::all_of(command_.to, is_of_user))
      return reader_.fail(
          "with until, to must have only user:NAME, and all and except are not allowed");
    return command_.to.size() * command_.rooms.size() <= barred_pairs_max ||
           reader_.fail("with until, users times rooms must be at most 1000");
  }

  bool is_complete() {
    if (row_.target == route_target::sockets && has_to_ == command_.all)
      return reader_.fail(R"(give either "to" or "all":true)");
    if (command_.op == route::leave && command_.until && !can_bar()) return false;
    return require("event", !command_.event.empty()) && require("rooms", has_rooms_) &&
           require("room", !command_.room.empty()) && require("user", !command_.user.empty());
  }

  /// Fails if the route has this field, and the body lacks it.
  bool require(std::string_view field, bool is_present) {
    return is_present || !row_.has_field(field) || reader_.fail(std::string(field) + " is missing");
  }

  json_reader& reader_;
  command& command_;
  const route_row& row_;
  bool has_to_ = false;
  bool has_rooms_ = false;
};

// Reads the object twice, because `op` decides which members are allowed, and may come last.
bool read_batch_command(json_reader& reader, command& parsed) {
  const auto begin = reader.position();
  std::string op;
  const bool is_object = reader.each_member([&](std::string_view name) {
    return name == "op" ? reader.string(op) : !reader.take().empty();
  });
  if (!is_object) return false;
  const route_row* const row = find_route(op);
  if (row == nullptr || row->batching == batchable::no)
    return reader.fail("op must be emit, join, leave, disconnect or publish");
  parsed.op = row->op;
  reader.rewind(begin);
  return command_reader(reader, parsed).read(/*is_in_batch=*/true);
}

bool read_batch(json_reader& reader, std::vector<command>& commands) {
  bool has_commands = false;
  const bool is_read = reader.each_member([&](std::string_view name) {
    if (name != "commands") return reader.fail("unknown field");
    has_commands = true;
    commands.clear();
    return reader.each_item([&](std::size_t index) {
      if (index == batch_commands_max) return reader.fail("a batch has at most 1000 commands");
      return read_batch_command(reader, commands.emplace_back());
    });
  });
  return is_read && (has_commands || reader.fail("commands is missing"));
}

}  // namespace

bool reaches_other_nodes(const command& instruction) {
  if (instruction.op != route::emit && instruction.op != route::ask) return true;
  if (instruction.event.size() > limits::event_name_bytes_max) return false;
  if (instruction.arguments.items().size() < 2 * limits::json_depth_max) return true;
  json_reader reader(instruction.arguments.items());
  while (reader.next() != json_kind::none) {
    if (!fits_depth(reader, limits::json_depth_max - 1)) return false;
  }
  return true;
}

outcome<std::vector<command>> read_commands(route op, std::string_view body) {
  const auto json = object_text(body);
  if (!json)
    return failure{"bad_request",
                   "the body must be a JSON object in UTF-8" + tokens::place_of_fault(body)};
  json_reader reader(*json);
  std::vector<command> commands;
  const bool is_read =
      op == route::batch
          ? read_batch(reader, commands)
          : command_reader(reader, commands.emplace_back(command{op})).read(/*is_in_batch=*/false);
  if (!is_read) return failure{"bad_request", reader.take_error().message()};
  return commands;
}

}  // namespace gossamer::backend
