#include "gateway/transport/engine.hpp"

#include "gateway/http/connection_registry.hpp"
#include "gateway/http/tls_filter.hpp"
#include "gateway/transport/answers.hpp"
#include "gateway/transport/front.hpp"
#include "gateway/transport/lane_sessions.hpp"
#include "gateway/transport/relay.hpp"
#include "gateway/transport/session_nodes.hpp"
#include "gateway/transport/websocket_stream.hpp"
#include "runtime/base/check.hpp"
#include "runtime/base/limits.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::transport {
namespace {

std::size_t index_of(const lane& here) {
  return static_cast<std::size_t>(here.index());
}

std::size_t cost_of(const std::string& body) {
  return 256 + body.size();
}

}  // namespace

// Sends requests to the lane of their session.
class engine::lane_router final : public session_owner {
 public:
  lane_router(engine& owner, lane& home, lane_counters& counters)
      : engine_(owner), home_(home), counters_(counters) {}

  [[nodiscard]] forward_result forward(session_request&& request) override;
  [[nodiscard]] bool has_owner(const session_id& id) const override;
  void join(http::connection& on, websocket_request&& request) override;

 private:
  [[nodiscard]] bool is_elsewhere(const session_id& id) const;
  void relay_to(lane& owner, http::connection& on, websocket_request&& request);

  engine& engine_;
  lane& home_;
  lane_counters& counters_;
};

struct engine::lane_part {
  lane_part(engine& owner, lane& here)
      : home(here),
        sessions(owner, here, counters, owner.below_.registry(here.index()).buffers()),
        router(owner, here, counters),
        requests(std::make_shared<front>(owner, here, sessions, router, counters)) {}
  lane& home;
  lane_counters counters;
  lane_sessions sessions;
  lane_router router;
  std::shared_ptr<front> requests;
};

std::shared_ptr<engine> engine::make(http::server& below, session_acceptor& above,
                                     engine_options options) {
  return std::shared_ptr<engine>(new engine(below, above, std::move(options)));
}

engine::engine(http::server& below, session_acceptor& above, engine_options options)
    : engine_base(below.lanes(), above, std::move(options)), below_(below) {
  for (std::size_t i = 0; i < lanes_.size(); ++i) {
    parts_.push_back(std::make_unique<lane_part>(*this, lanes_.at(i)));
  }
}

engine::~engine() = default;

// ---- requests ----

void engine::on_head(const std::shared_ptr<http::exchange>& incoming) {
  front_of(*lane::current()).on_head(incoming);
}

void engine::on_body(std::shared_ptr<http::exchange> incoming) {
  front_of(*lane::current()).on_body(incoming);
}

void engine::on_abort(std::uint64_t number) {
  front_of(*lane::current()).on_abort(number);
}

void engine::on_body_too_large() {
  log_oversize(*lane::current());
}

void engine::answer(const lane& here, session_answer&& with) {
  if (with.to.none()) return;
  if (with.to.front == other_node) {
    return options().nodes->answer(path(), with.to.number, std::move(with.content));
  }
  if (with.to.front == here.index()) {
    return front_of(here).answer(std::move(with));
  }
  lane& to = lanes_.at(with.to.front);
  const std::size_t cost = cost_of(with.content.body);
  auto deliver = [alive = shared_from_this(), with = std::move(with)](lane& at) mutable {
    alive->front_of(at).answer(std::move(with));
  };
  static_cast<void>(to.post(std::move(deliver), cost));
}

front& engine::front_of(const lane& here) {
  return *parts_[index_of(here)]->requests;
}

lane_sessions& engine::sessions_of(const lane& here) {
  return parts_[index_of(here)]->sessions;
}

// ---- to the lane of a session ----

forward_result engine::lane_router::forward(session_request&& request) {
  if (is_elsewhere(*request.asked.sid)) {
    counters_.forwarded.add();
    return engine_.options().nodes->forward(engine_.path(), std::move(request));
  }
  lane* owner = engine_.lane_of(*request.asked.sid);
  if (owner == nullptr) return forward_result::no_owner;
  if (owner == &home_) {
    engine_.sessions_of(home_).handle(std::move(request));
    return forward_result::sent;
  }
  counters_.forwarded.add();
  // A full queue may refuse a body, but never a small request.
  const auto kind = request.body.empty() ? post_kind::control : post_kind::data;
  const std::size_t cost = cost_of(request.body);
  auto deliver = [alive = engine_.shared_from_this(), request = std::move(request)](
                     lane& here) mutable { alive->sessions_of(here).handle(std::move(request)); };
  switch (owner->post(std::move(deliver), cost, kind)) {
    case post_result::accepted: return forward_result::sent;
    case post_result::full: return forward_result::busy;
    case post_result::closed: return forward_result::no_owner;
  }
  return forward_result::no_owner;
}

bool engine::lane_router::has_owner(const session_id& id) const {
  return is_elsewhere(id) || engine_.lane_of(id) != nullptr;
}

bool engine::lane_router::is_elsewhere(const session_id& id) const {
  const auto& how = engine_.options();
  if (how.nodes == nullptr) return false;
  if (how.generate_id) return how.nodes->has_others() && engine_.lane_of(id) == nullptr;
  return how.nodes->is_elsewhere(id);
}

void engine::lane_router::join(http::connection& on, websocket_request&& request) {
  if (is_elsewhere(*request.asked.sid)) {
    counters_.websockets_relayed.add();
    return engine_.options().nodes->join(engine_.path(), home_, on, std::move(request));
  }
  lane* owner = engine_.lane_of(*request.asked.sid);
  if (owner == nullptr) {  // the session has ended since `has_owner`
    on.send(raw_refusal(
        engineio::refuse(engineio::errc::unknown_sid, engineio::request_form::upgrade)));
    return on.close_after_flush(milliseconds(limits::polling_close_ms));
  }
  const std::size_t message_max = engine_.options().max_http_buffer_size;
  if (owner == &home_) {
    plain_websocket& websocket = plain_websocket::put_on(on, message_max, request.deflate());
    return engine_.sessions_of(home_).join_websocket(websocket, request);
  }
  http::detached_connection moved = on.detach();
  if (!moved.fd) return relay_to(*owner, on, std::move(request));
  counters_.websockets_moved.add();
  auto deliver = [alive = engine_.shared_from_this(), moved = std::move(moved),
                  request = std::move(request), message_max](lane& at) mutable {
    http::connection& arrived = alive->below_.registry(at.index()).adopt(std::move(moved));
    plain_websocket& websocket = plain_websocket::put_on(arrived, message_max, request.deflate());
    alive->sessions_of(at).join_websocket(websocket, request);
  };
  static_cast<void>(owner->post(std::move(deliver)));
}

void engine::lane_router::relay_to(lane& owner, http::connection& on, websocket_request&& request) {
  counters_.websockets_relayed.add();
  auto shared = std::make_shared<relay>(home_, owner);
  on.become(std::make_unique<relay_front>(on, shared));
  auto deliver = [alive = engine_.shared_from_this(), shared = std::move(shared),
                  request = std::move(request)](lane& at) {
    alive->sessions_of(at).join_relayed(shared, request);
  };
  static_cast<void>(owner.post(std::move(deliver)));
}

// ---- statistics and the end ----

engine_stats engine::stats() const {
  engine_stats sum;
  add_to(sum);
  return sum;
}

void engine::add_to(engine_stats& sum) const {
  for (const auto& each : parts_) {
    if (each != nullptr) each->counters.add_to(sum);
  }
}

void engine::clear_lane(const lane& here) {
  if (!here.is_service()) parts_[index_of(here)].reset();
}

void engine::close_over(milliseconds time) {
  for (const auto& each : parts_) {
    (void)each->home.post([alive = shared_from_this(), time](lane& here) {
      alive->sessions_of(here).close_over(time);
    });
  }
}

void engine::reconnect(std::uint64_t lanes) {
  for (const auto& each : parts_) {
    if (((lanes >> static_cast<unsigned>(each->home.index())) & 1U) == 0) continue;
    (void)each->home.post(
        [alive = shared_from_this()](lane& here) { alive->sessions_of(here).reconnect(); });
  }
}

// Each lane closes its share. Rounding the running sum loses none.
void engine::shed(std::size_t count, milliseconds time) {
  const auto open = [](const engine_stats& of) { return of.polling + of.websocket; };
  const std::size_t all = open(stats());
  count = std::min(count, all);
  engine_stats so_far;
  std::size_t given = 0;
  for (const auto& each : parts_) {
    each->counters.add_to(so_far);
    const std::size_t sum = all == 0 ? 0 : std::min(count, count * open(so_far) / all);
    (void)each->home.post([alive = shared_from_this(), own = sum - std::exchange(given, sum),
                           time](lane& here) { alive->sessions_of(here).shed(own, time); });
  }
}

void engine::close(milliseconds at_most, std::function<void()> done) {
  if (!begin_to_close()) return;
  // Each lane calls this; the last call reports.
  auto open_lanes = std::make_shared<std::atomic<std::size_t>>(parts_.size());
  const auto lane_closed = [open_lanes, done = std::move(done)] {
    if (open_lanes->fetch_sub(1) == 1 && done) done();
  };
  const auto began = clock::now();
  for (const auto& each : parts_) {
    auto deliver = [alive = shared_from_this(), at_most, began, lane_closed](lane& here) {
      alive->front_of(here).stop_undecided();
      const duration rest = at_most - (clock::now() - began);  // a late lane gets no extra time
      alive->sessions_of(here).close_all(here.now() + std::max(rest, duration::zero()),
                                         lane_closed);
    };
    if (each->home.post(std::move(deliver)) != post_result::accepted) lane_closed();
  }
}

}  // namespace gossamer::transport
