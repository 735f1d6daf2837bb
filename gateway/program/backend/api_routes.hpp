// The routes of the HTTP API as a table. A route's row decides which fields its body may have,
// whether a batch may contain it, and which part of the API answers it.
//
// Pure.
#pragma once

#include "runtime/base/check.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <string_view>

namespace gossamer::backend {

enum class route : std::uint8_t {
  emit,
  join,
  leave,
  disconnect,
  batch,
  revoke,
  ask,
  sockets,
  count,
  presence,
  publish,
  history,
  forget
};

enum class route_kind : std::uint8_t {
  change,   // The route acts on sockets, and api.cpp keeps a repeated request from acting twice.
  query,    // api_queries.hpp answers the route, which ignores an `Idempotency-Key`.
  history,  // api_history.hpp answers the route, and the room's history remembers the key.
};

/// What a route acts on, and so what its body must name.
enum class route_target : std::uint8_t {
  sockets,   // The body has `to` or `all`, and may have `except`.
  user,      // The body has `user`.
  room,      // The body has `room`.
  commands,  // The body has `commands`, each of which names its own target.
};

enum class batchable : bool { no, yes };

struct route_row {
  route op;
  std::string_view name;
  route_kind kind;
  route_target target;
  batchable batching;
  /// The fields beside those of the target. Among them, `event` and `rooms` are required.
  std::array<std::string_view, 4> fields{};

  [[nodiscard]] bool has_field(std::string_view field) const {
    if (field == "to" || field == "except" || field == "all")
      return target == route_target::sockets;
    if (field == "user") return target == route_target::user;
    if (field == "room") return target == route_target::room;
    return !field.empty() && std::ranges::find(fields, field) != fields.end();
  }
};

inline constexpr auto route_table = [] {
  using enum route_kind;
  using enum route_target;
  // clang-format off
  return std::to_array<route_row>({
      {route::emit,       "emit",       change,  sockets,  batchable::yes, {"event", "args", "volatile"}},
      {route::join,       "join",       change,  sockets,  batchable::yes, {"rooms"}},
      {route::leave,      "leave",      change,  sockets,  batchable::yes, {"rooms", "until", "bar"}},
      {route::disconnect, "disconnect", change,  sockets,  batchable::yes, {"reconnect"}},
      {route::batch,      "batch",      change,  commands, batchable::no},
      {route::revoke,     "revoke",     change,  user,     batchable::no,  {"until"}},
      {route::ask,        "ask",        query,   sockets,  batchable::no,  {"event", "args", "timeout"}},
      {route::sockets,    "sockets",    query,   sockets,  batchable::no,  {"limit"}},
      {route::count,      "count",      query,   sockets,  batchable::no},
      {route::presence,   "presence",   query,   room,     batchable::no},
      {route::publish,    "publish",    history, room,     batchable::yes, {"event", "args", "replaces", "deletes"}},
      {route::history,    "history",    history, room,     batchable::no,  {"last", "since", "before", "limit"}},
      {route::forget,     "forget",     history, room,     batchable::no},
  });
  // clang-format on
}();

/// Returns null if no route has this name.
[[nodiscard]] inline const route_row* find_route(std::string_view name) {
  const auto* const row = std::ranges::find(route_table, name, &route_row::name);
  return row == route_table.end() ? nullptr : row;
}

[[nodiscard]] inline const route_row& row_of(route op) {
  const auto* const row = std::ranges::find(route_table, op, &route_row::op);
  GOSSAMER_CHECK(row != route_table.end());
  return *row;
}

}  // namespace gossamer::backend
