#include "runtime/cluster/message_routing.hpp"

#include <string>
#include <type_traits>
#include <variant>

namespace gossamer::cluster {
namespace {

template <class T, class... Kinds>
constexpr bool is_one_of = (std::is_same_v<T, Kinds> || ...);

template <class T>
constexpr bool is_removal = is_one_of<T, sockets_leave, sockets_disconnect, sockets_close>;

}  // namespace

std::string* scoped_name_of(message& content) {
  return std::visit(
      [](auto& body) -> std::string* {
        if constexpr (requires { body.image.nsp; }) {
          return &body.image.nsp;
        } else if constexpr (requires { body.nsp; }) {
          return &body.nsp;
        } else if constexpr (requires { body.engine; }) {
          return &body.engine;
        } else if constexpr (requires { body.service; }) {
          return &body.service;
        } else {
          return nullptr;
        }
      },
      content);
}

bool is_for_sessions(const message& content) {
  return std::visit(
      [](const auto& body) {
        return requires {
          body.engine;
        };
      },
      content);
}

bool is_answer_with_data(const message& content) {
  return std::visit(
      []<class Kind>(const Kind&) {
        return is_one_of<Kind, sockets_found, rooms_found, ack_answer, server_answer>;
      },
      content);
}

bool is_bookkeeping(const message& content) {
  const auto* const frame = std::get_if<layer_message>(&content);
  return frame != nullptr ? frame->owner == layer::directory
                          : std::holds_alternative<barrier_request>(content) ||
                                std::holds_alternative<barrier>(content);
}

std::optional<request_refusal> refusal_of(const message& content, std::string_view reason) {
  return std::visit(
      [&](const auto& body) -> std::optional<request_refusal> {
        if constexpr (
            requires { body.request; } && !requires { body.reason; }) {
          return request_refusal{body.request, std::string(reason)};
        } else {
          return std::nullopt;
        }
      },
      content);
}

std::optional<message> denial_of(const message& content) {
  if (const auto* const request = std::get_if<forward_request>(&content)) {
    return forward_close{request->stream, request->engine, false, false};
  }
  auto refusal = refusal_of(content, "no such server on this node");
  if (!refusal) return std::nullopt;
  return std::move(*refusal);
}

const selection* selection_of(const message& content) {
  const auto* const count = std::get_if<count_sockets>(&content);
  if (count != nullptr && count->only_confirms() && count->which.rooms.empty()) {
    return nullptr;
  }
  return std::visit(
      [](const auto& body) -> const selection* {
        // A node without members in the rooms needs a removal too, because a late join may add
        // some.
        if constexpr (requires { body.to.rooms; }) {
          return &body.to;
        } else if constexpr (!is_removal<std::decay_t<decltype(body)>> &&
                             requires { body.which.rooms; }) {
          return &body.which;
        } else if constexpr (std::is_same_v<std::decay_t<decltype(body)>, fetch_rooms>) {
          static const selection all_sockets;
          return &all_sockets;
        } else {
          return nullptr;
        }
      },
      content);
}

retention retention_of(const message& content) {
  return std::visit(
      []<class Kind>(const Kind& body) {
        if constexpr (is_one_of<Kind, broadcast, server_emit>) {
          return body.image.is_volatile ? retention::transient : retention::held;
        } else if constexpr (is_one_of<Kind, layer_message>) {
          return body.is_for_actor ? retention::actor : retention::transient;
        } else if constexpr (is_one_of<Kind, gap_marker>) {
          return body.affects_clients ? retention::held : retention::actor;
        } else if constexpr (is_one_of<Kind, sockets_join, sockets_leave, sockets_disconnect,
                                       sockets_close, earlier_events, rooms_skipped,
                                       source_ended>) {
          return retention::held;
        } else {
          return retention::transient;
        }
      },
      content);
}

time_point* issue_time_of(message& content) {
  return std::visit(
      [](auto& body) -> time_point* {
        if constexpr (requires { body.issued_at; }) return &body.issued_at;
        return nullptr;
      },
      content);
}

std::uint64_t* serial_of(message& content) {
  const auto* const event = std::get_if<broadcast>(&content);
  if (event != nullptr && event->image.is_volatile) return nullptr;
  return std::visit(
      [](auto& body) -> std::uint64_t* {
        if constexpr (requires { body.serial; }) return &body.serial;
        return nullptr;
      },
      content);
}

std::uint64_t removal_serial_of(const message& content) {
  return std::visit(
      []<class Kind>(const Kind& body) -> std::uint64_t {
        if constexpr (is_removal<Kind>) return body.serial;
        return 0;
      },
      content);
}

const selection* removal_selection_of(const message& content) {
  return std::visit(
      []<class Kind>(const Kind& body) -> const selection* {
        if constexpr (is_removal<Kind>) return &body.which;
        return nullptr;
      },
      content);
}

}  // namespace gossamer::cluster
