// Lists the event names for which a handler is certainly or probably a mistake, each with advice.
#include "actors/handlers/event_names.hpp"

#include "actors/handlers/user_call.hpp"

#include <array>
#include <stdexcept>
#include <string>
#include <utility>

namespace gossamer::detail {
namespace {

using name_and_advice = std::pair<std::string_view, std::string_view>;

constexpr std::array<name_and_advice, 6> reserved{{
    {"connect", "use on_connection"},
    {"connect_error", "only clients see it, when a middleware has refused them"},
    {"disconnect", "use on_disconnect"},
    {"disconnecting", "use on_disconnecting"},
    {"newListener", "there is no such event"},
    {"removeListener", "there is no such event"},
}};

constexpr std::array<name_and_advice, 2> misleading{{
    {"connection", "on_connection gets new sockets"},
    {"error", "a socket's on_error gets refused events"},
}};

}  // namespace

void refuse_reserved_name(std::string_view event) {
  for (const auto& [name, advice] : reserved) {
    if (name != event) continue;
    throw std::invalid_argument("gossamer: no client can send an event named '" +
                                std::string(name) + "': " + std::string(advice));
  }
}

void warn_of_misleading_name(const nsp_ref& nsp, std::string_view event) {
  for (const auto& [name, advice] : misleading) {
    if (name != event) continue;
    const auto reporter = outlet_of(nsp, "handler of " + std::string(name));
    if (reporter && reporter->may_warn) {
      reporter->log.warn("handler of an event that only clients send nsp={} event={} advice={}",
                         reporter->nsp, name, advice);
    }
  }
}

}  // namespace gossamer::detail
