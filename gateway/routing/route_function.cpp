// Continues a request after one of its functions (a *step*) has returned or thrown. These parts
// need no template, so they stay out of the public header.
#include "gossamer/http/route_function.hpp"

#include "gateway/routing/dispatch.hpp"
#include "runtime/lanes/lane.hpp"

namespace gossamer::http {

std::function<void(const std::exception_ptr&)> route_failure() {
  return [home = lane::current()->shared_from_this()](const std::exception_ptr& exception) {
    routing::report_on(*home, "route", exception);
  };
}

namespace routing {

void threw(const routed_request& incoming, const std::exception_ptr& exception) noexcept {
  dispatch::threw(routed_access::state(incoming), routed_access::step(incoming), exception);
}

// A middleware without a result passes the request on. A route's last function answers 204, or the
// other success status that was set.
void returned_nothing(const routed_request& incoming) {
  const auto& state = routed_access::state(incoming);
  const auto& steps = state->dispatcher->plan().steps;
  const auto step_index = routed_access::step(incoming);
  if (step_index < steps.size() && steps[step_index].type != step::kind::handler)
    return route_next{incoming}();
  const unsigned status = state->answer.status;
  responder(state).status(status > 200 && status < 300 ? status : 204).end();
}

responder responder_of(const routed_request& incoming, const std::shared_ptr<void>& owner) {
  const auto& state = routed_access::state(incoming);
  return responder(owner == nullptr ? state : std::shared_ptr<routed_state>(owner, state.get()));
}

// Applies the decision of a middleware that authenticates: fails with 401, or attaches its data and
// passes the request on.
void returned(const routed_request& incoming, const admission& decision) {
  const auto& state = routed_access::state(incoming);
  if (const auto& denial = decision.refused()) {
    responder(state).header("WWW-Authenticate", "Bearer");
    return route_next{incoming}(error(401, denial->message));
  }
  if (decision.data() != nullptr)
    state->dispatcher->attached.emplace_back(decision.data_type(), decision.data());
  route_next{incoming}();
}

void coroutine_ended(const routed_request& incoming) {
  const auto& state = routed_access::state(incoming);
  const auto step = routed_access::step(incoming);
  if (state->running_step == step && state->awaiting_step == step) responder(state).end();
}

}  // namespace routing
}  // namespace gossamer::http
