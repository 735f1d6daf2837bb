#include "gossamer/http/route_function.hpp"

#include "gateway/routing/dispatch.hpp"
#include "runtime/lanes/lane.hpp"

namespace gossamer::http {

std::function<void(const std::exception_ptr&)> route_failure() {
  return [home = lane::current()->shared_from_this()](const std::exception_ptr& thrown) {
    routing::report_on(*home, "route", thrown);
  };
}

namespace routing {

void threw(const routed_request& asked, const std::exception_ptr& thrown) noexcept {
  dispatch::threw(routed_access::state(asked), routed_access::step(asked), thrown);
}

void returned_nothing(const routed_request& asked) {
  const auto& state = routed_access::state(asked);
  const auto& steps = state->of->plan().steps;
  const auto at = routed_access::step(asked);
  if (at < steps.size() && steps[at].what != step::kind::handler) return route_next{asked}();
  const unsigned chosen = state->answer.status;
  responder(state).status(chosen > 200 && chosen < 300 ? chosen : 204).end();
}

responder responder_of(const routed_request& asked, const std::shared_ptr<void>& owner) {
  const auto& state = routed_access::state(asked);
  return responder(owner == nullptr ? state : std::shared_ptr<routed_state>(owner, state.get()));
}

void returned(const routed_request& asked, const admission& decided) {
  const auto& state = routed_access::state(asked);
  if (const auto& refused = decided.refused()) {
    responder(state).header("WWW-Authenticate", "Bearer");
    return route_next{asked}(error(401, refused->message));
  }
  if (decided.data() != nullptr)
    state->of->attached.emplace_back(decided.data_type(), decided.data());
  route_next{asked}();
}

void coroutine_ended(const routed_request& asked) {
  const auto& state = routed_access::state(asked);
  const auto step = routed_access::step(asked);
  if (state->running == step && state->awaiting == step) responder(state).end();
}

}  // namespace routing
}  // namespace gossamer::http
