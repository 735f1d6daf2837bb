// Installs the handlers of backend mode on a server, and tells clients of each gap.
#include "gateway/program/backend/application.hpp"

#include "gateway/program/backend/admission.hpp"
#include "gateway/program/backend/api.hpp"
#include "gateway/program/backend/client_events.hpp"
#include "gateway/program/backend/context.hpp"
#include "gateway/program/backend/removals.hpp"
#include "gateway/program/backend/room_presence.hpp"
#include "gateway/tokens/key_store.hpp"
#include "gossamer/cluster.hpp"

namespace gossamer::backend {
namespace {

// The notice is empty, so clients learn nothing about the nodes. If the queue of a lane is full,
// the notice is repeated.
void notify_of_gap(const context_ptr& app, const std::shared_ptr<bool>& will_repeat) {
  if (app->io.local().emit("gossamer:gap", args("{}", 1)) != gossamer::errc::lane_full ||
      std::exchange(*will_repeat, true))
    return;
  (void)app->io.after(seconds(1), [app, will_repeat] {
    *will_repeat = false;
    notify_of_gap(app, will_repeat);
  });
}

void serve_gaps(const context_ptr& app) {
  app->io.cluster().on_gap([weak_app = std::weak_ptr(app),
                            will_repeat = std::make_shared<bool>(false)](const gap& report) {
    const auto locked_app = weak_app.lock();
    if (locked_app != nullptr && report.affects_clients) notify_of_gap(locked_app, will_repeat);
  });
}

}  // namespace

// The handler of `serve_gaps` cannot know whether a client listens for its notice.
void prepare(options& server_options) {
  if (server_options.cluster.on_gap == "auto") server_options.cluster.on_gap = "reconnect";
}

application::application(server& io, const settings& config, const server_facts& facts) {
  const secrets keys = load_secrets(config);
  context_ = std::make_shared<context>(io, config, facts, keys);
  io.add_metrics(context_->metrics.registry());
  io.add_metrics(revocation_gauges(context_->revoked, context_->barred));
  serve_admission(context_);
  serve_removals(context_);
  serve_client_events(context_);
  serve_gaps(context_);
  if (context_->presence_lists) serve_presence(context_);
  serve_api(context_, keys.api_keys);
}

application::~application() {
  if (context_->hooks) context_->hooks->stop({});
}

std::function<void(const admin_command&)> application::admin_commands() const {
  return [app = context_](const admin_command& action) { run_as_api_command(*app, action); };
}

std::function<void()> application::client_closer() const {
  return [weak_app = std::weak_ptr(context_)] {
    const auto app = weak_app.lock();
    const std::size_t count = app == nullptr ? 0 : app->io.sockets().socket_count();
    // The votes may have come while this call has waited for its lane.
    if (count == 0 || !app->facts.is_fenced()) return;
    app->facts.log.warn("this node is cut off from most hosts, and closes its {} clients", count);
    (void)app->io.local().close_connections();  // After an error, the next call does it.
  };
}

std::function<bool()> application::key_check() const {
  return [weak_app = std::weak_ptr(context_)] {
    const auto app = weak_app.lock();
    return app == nullptr || !app->checker || tokens::key_store::of(*app->checker).has_loaded();
  };
}

void application::finish() {
  if (context_->hooks) context_->hooks->stop(context_->config.hook_timeout);
}

}  // namespace gossamer::backend
