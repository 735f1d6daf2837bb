// Decides in one table how each type of message between nodes is routed, and whether it is kept for
// an unreachable node. A type without a row does not compile.
#include "runtime/cluster/message_routing.hpp"

#include <string>
#include <tuple>
#include <type_traits>
#include <variant>

namespace gossamer::cluster {
namespace {

template <class T, class... Kinds>
constexpr bool is_one_of = (std::is_same_v<T, Kinds> || ...);

/// The part of the receiving node that a message names.
enum class addressee : std::uint8_t {
  node,     // The message names no part of a server.
  nsp,      // A namespace.
  engine,   // An Engine.IO server, which gets the message through its `session_channel`.
  service,  // A service of a server.
};

/// How the sender treats a message.
enum class routing : std::uint8_t {
  plain,        // The message goes to the nodes that the caller names, or else to all nodes.
  filtered,     // The message goes only to the nodes that may have the selected sockets.
  removal,      // The command goes to all nodes, because a late join may add sockets to its rooms.
  data_answer,  // The answer may be large, so it waits for its share of the link.
};

template <class Kind>
struct message_rule {
  addressee receiver;
  routing route;
  retention usual_retention;  // `retention_of` has the exceptions that depend on a field.
};

constexpr std::tuple message_rules{
    message_rule<broadcast>{addressee::nsp, routing::filtered, retention::held},
    message_rule<broadcast_ack>{addressee::nsp, routing::filtered, retention::transient},
    message_rule<ack_expect>{addressee::node, routing::plain, retention::transient},
    message_rule<ack_answer>{addressee::node, routing::data_answer, retention::transient},
    message_rule<ack_left>{addressee::node, routing::plain, retention::transient},
    message_rule<sockets_join>{addressee::nsp, routing::filtered, retention::held},
    message_rule<sockets_leave>{addressee::nsp, routing::removal, retention::held},
    message_rule<sockets_disconnect>{addressee::nsp, routing::removal, retention::held},
    message_rule<fetch_sockets>{addressee::nsp, routing::filtered, retention::transient},
    message_rule<sockets_found>{addressee::node, routing::data_answer, retention::transient},
    message_rule<server_emit>{addressee::nsp, routing::plain, retention::held},
    message_rule<server_emit_ack>{addressee::nsp, routing::plain, retention::transient},
    message_rule<server_answer>{addressee::node, routing::data_answer, retention::transient},
    message_rule<count_sockets>{addressee::nsp, routing::filtered, retention::transient},
    message_rule<socket_count>{addressee::node, routing::plain, retention::transient},
    message_rule<request_refusal>{addressee::node, routing::plain, retention::transient},
    message_rule<forward_request>{addressee::engine, routing::plain, retention::transient},
    message_rule<forward_answer>{addressee::engine, routing::plain, retention::transient},
    message_rule<forward_data>{addressee::engine, routing::plain, retention::transient},
    message_rule<forward_credit>{addressee::engine, routing::plain, retention::transient},
    message_rule<forward_close>{addressee::engine, routing::plain, retention::transient},
    message_rule<layer_message>{addressee::node, routing::plain, retention::transient},
    message_rule<fetch_rooms>{addressee::nsp, routing::filtered, retention::transient},
    message_rule<rooms_found>{addressee::node, routing::data_answer, retention::transient},
    message_rule<room_watched>{addressee::nsp, routing::plain, retention::transient},
    message_rule<gap_marker>{addressee::node, routing::plain, retention::held},
    message_rule<forward_frames>{addressee::engine, routing::plain, retention::transient},
    message_rule<service_list>{addressee::node, routing::plain, retention::transient},
    message_rule<service_data>{addressee::service, routing::plain, retention::transient},
    message_rule<barrier_request>{addressee::nsp, routing::plain, retention::transient},
    message_rule<barrier>{addressee::nsp, routing::plain, retention::transient},
    message_rule<sockets_close>{addressee::nsp, routing::removal, retention::held},
    message_rule<member_list>{addressee::node, routing::plain, retention::transient},
    message_rule<earlier_events>{addressee::node, routing::plain, retention::held},
    message_rule<rooms_skipped>{addressee::node, routing::plain, retention::held},
    message_rule<source_ended>{addressee::node, routing::plain, retention::held},
    message_rule<cursor_query>{addressee::nsp, routing::plain, retention::transient},
    message_rule<cursor_answer>{addressee::nsp, routing::plain, retention::transient},
    message_rule<member_ended>{addressee::node, routing::plain, retention::transient},
    message_rule<removal_report>{addressee::node, routing::plain, retention::transient},
    message_rule<credit>{addressee::node, routing::plain, retention::transient},
    message_rule<heartbeat>{addressee::node, routing::plain, retention::transient},
    message_rule<directory_head>{addressee::node, routing::plain, retention::transient},
};
static_assert(std::tuple_size_v<decltype(message_rules)> == std::variant_size_v<message_variant>,
              "each type of message needs a row in message_rules");

template <class Kind>
constexpr message_rule<Kind> rule_for = std::get<message_rule<Kind>>(message_rules);

template <class Kind>
constexpr bool is_removal = rule_for<Kind>.route == routing::removal;

}  // namespace

std::string* scoped_name_of(message& content) {
  return std::visit(
      []<class Kind>(Kind& body) -> std::string* {
        if constexpr (rule_for<Kind>.receiver == addressee::node) {
          return nullptr;
        } else if constexpr (rule_for<Kind>.receiver == addressee::engine) {
          return &body.engine;
        } else if constexpr (rule_for<Kind>.receiver == addressee::service) {
          return &body.service;
        } else if constexpr (requires { body.image; }) {
          return &body.image.nsp;
        } else {
          return &body.nsp;
        }
      },
      content);
}

bool is_for_sessions(const message& content) {
  return std::visit(
      []<class Kind>(const Kind&) { return rule_for<Kind>.receiver == addressee::engine; },
      content);
}

bool is_answer_with_data(const message& content) {
  return std::visit(
      []<class Kind>(const Kind&) { return rule_for<Kind>.route == routing::data_answer; },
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
        if constexpr (requires { body.request; } && !requires { body.reason; }) {
          return request_refusal{body.request, std::string(reason)};
        } else {
          return std::nullopt;
        }
      },
      content);
}

std::optional<message> denial_of(const message& content) {
  if (const auto* const request = std::get_if<forward_request>(&content)) {
    return forward_close{request->stream, request->engine, /*to_session=*/false, /*at_once=*/false};
  }
  auto refusal = refusal_of(content, "no such server on this node");
  if (!refusal) return std::nullopt;
  return std::move(*refusal);
}

const selection* selection_of(const message& content) {
  const auto* const count = std::get_if<count_sockets>(&content);
  if (count != nullptr && count->only_confirms() && count->receivers.rooms.empty()) {
    return nullptr;
  }
  return std::visit(
      []<class Kind>(const Kind& body) -> const selection* {
        if constexpr (rule_for<Kind>.route != routing::filtered) {
          return nullptr;
        } else if constexpr (is_one_of<Kind, broadcast, broadcast_ack>) {
          return &body.to;
        } else if constexpr (is_one_of<Kind, fetch_rooms>) {
          static const selection all_sockets;
          return &all_sockets;
        } else {
          return &body.receivers;
        }
      },
      content);
}

retention retention_of(const message& content) {
  return std::visit(
      []<class Kind>(const Kind& body) {
        if constexpr (is_one_of<Kind, broadcast, server_emit>) {
          if (body.image.is_volatile) return retention::transient;
        } else if constexpr (is_one_of<Kind, layer_message>) {
          if (body.is_for_actor) return retention::actor;
        } else if constexpr (is_one_of<Kind, gap_marker>) {
          if (!body.affects_clients) return retention::actor;
        } else if constexpr (is_one_of<Kind, removal_report>) {
          if (body.has_lost_own) return retention::held;
        }
        return rule_for<Kind>.usual_retention;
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
        if constexpr (is_removal<Kind>) return &body.receivers;
        return nullptr;
      },
      content);
}

}  // namespace gossamer::cluster
