// The constructors and general methods of `server`, which delegate to its parts. A method that may
// race with a stop first enters the `gate`, a shared lock that fails once the parts are being
// destroyed.
#include "gossamer/server.hpp"

#include "actors/entities/entity_driver.hpp"
#include "gateway/http/static_files.hpp"
#include "gateway/ops/routes.hpp"
#include "gateway/server/option_table.hpp"
#include "gateway/server/server_inside.hpp"
#include "gateway/server/server_parts.hpp"
#include "gateway/server/stop_sequence.hpp"
#include "gossamer/waiting.hpp"
#include "runtime/lanes/left_behind.hpp"

#include <algorithm>
#include <regex>
#include <stdexcept>
#include <thread>
#include <utility>

namespace gossamer {

namespace {

// The lanes of the program's own actor system exist already, so these options cannot change them.
void check_lanes(const options& settings, const lane_group& lanes) {
  const std::string as_configured = ", as gossamer::configure was told for this actor system";
  if (settings.lanes != 0 && settings.lanes != lanes.size()) {
    refuse_option("lanes: must be 0 or " + std::to_string(lanes.size()) + as_configured);
  }
  if (settings.polled && !lanes.driven()) refuse_option("polled: must be false" + as_configured);
}

}  // namespace

server::server(options settings) : server(nullptr, std::move(settings)) {}

server::server(caf::actor_system& system, options settings)
    : server(detail::attached_runtime(system), std::move(settings)) {}

server::server(std::unique_ptr<detail::runtime_side> side, options settings) {
  if (const auto problem = error_in(all_options(settings))) refuse_option(*problem);
  if (const auto problem = contradiction_in(settings)) refuse_option(*problem);
  if (settings.polled && settings.lanes > 1) {
    refuse_option("lanes: must be 0 or 1 where polled is true");
  }
  if (side == nullptr) {
    side = detail::own_runtime(part_options(settings).lanes, !settings.cluster.listen.empty(),
                               settings.actor_system);
  } else {
    if (settings.actor_system) {
      refuse_option("actor_system: the program has its own actor system, and configures that");
    }
    check_lanes(settings, side->lanes());
  }
  parts_ = std::make_shared<parts>(std::move(side), std::move(settings));
}

// Exposes the parts to gossamer's own code. After a stop, only lanes that belong to the program's
// own actor system are left.
detail::server_inside server::inside() {
  auto gate_lock = parts_->gate.enter();
  if (!gate_lock && !parts_->runtime->lanes_stay()) return {};
  if (!gate_lock) return {std::move(gate_lock), &parts_->runtime->lanes()};
  return {std::move(gate_lock),
          &parts_->runtime->lanes(),
          parts_->engines.front().get(),
          &*parts_->http_server,
          &parts_->ready,
          parts_->metrics.get(),
          parts_->forwarder.get(),
          [this](milliseconds timeout) { parts::stop_sequence(parts_, timeout).retire(); },
          parts_->bridge.get(),
          &parts_->traces->events,
          &parts_->application,
          [this] {
            const std::lock_guard lock(parts_->listening);
            parts_->connect_redis();
            parts_->open_single_control();
          },
          parts_->cluster.get(),
          parts_->runtime->lanes_stay() ? std::function<void()>() : [this] {
            parts_->gate.shut();
            (void)parts_->blocking.close(clock::now() + stop_options().at_most);
            parts_->stopped = stop_report{.clean = false};
            leave_for_ever(parts_);
          }};
}

nsp server::of(std::string_view name) const {
  return nsp(parts_->core.table().ref_of(name));
}

nsp server::of_pattern(const std::string& pattern) {
  return of_matching([expression = std::regex(pattern)](std::string_view name, const handshake&,
                                                        const std::function<void(bool)>& answer) {
    answer(std::regex_match(name.begin(), name.end(), expression));
  });
}

nsp server::of_matching(const plain_function<void(std::string_view, const handshake&,
                                                  std::function<void(bool)>)>& accepts) {
  return nsp(parts_->core.table().of(detail::nsp_matcher(accepts.get())));
}

void server::on_new_namespace(const plain_function<void(nsp)>& handler) {
  parts_->core.on_new_namespace(
      [handler = handler.get()](detail::nsp_core& new_nsp) { handler(nsp(new_nsp)); });
}

pending_call server::call_after(milliseconds delay, std::function<void()> action, bool repeats) {
  const auto gate_lock = parts_->gate.enter();
  if (!gate_lock) return {};
  const auto interval = repeats ? std::max(delay, timer_wheel::tick) : milliseconds(0);
  return pending_call(
      parts_->delayed->add(parts_->runtime->lanes(), delay, std::move(action), interval));
}

task<> server::sleep(milliseconds time) {
  co_await completion<>([&](const auto& done) { (void)call_after(time, done, /*repeats=*/false); });
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): a coroutine keeps its arguments
task<> server::run_blocking(std::function<void()> work) {
  const auto error = co_await completion<error_code>([&](const auto& done) {
    const auto gate_lock = parts_->gate.enter();
    const auto queue_error = !gate_lock ? make_error_code(errc::server_stopped)
                                        : parts_->blocking.run([work = std::move(work), done] {
                                            work();
                                            done({});
                                          });
    if (queue_error) done(queue_error);
  });
  if (error) throw boost::system::system_error(error);
}

// This polls the queues. A notification would cost time in each turn of each lane, although full
// queues are rare.
error_code server::wait_for_space(milliseconds timeout) const {
  for (const time_point started_at = clock::now();; std::this_thread::sleep_for(milliseconds(1))) {
    const auto gate_lock = parts_->gate.enter();
    if (!gate_lock) return errc::server_stopped;
    lane_group& lanes = parts_->runtime->lanes();
    bool is_full = parts_->cluster->is_full();
    for (std::size_t i = 0; i < lanes.size(); ++i) is_full |= lanes.at(i).congested();
    if (!is_full) return {};
    const bool may_wait =
        lane::current() == nullptr && lanes.options().drive != lane_drive::stepped;
    if (!may_wait || std::chrono::floor<milliseconds>(clock::now() - started_at) >= timeout)
      return errc::lane_full;
  }
}

void server::add_metrics(std::shared_ptr<prometheus::Collectable> metrics) {
  parts_->metrics->add(std::move(metrics));
}

void server::use_engine(engine_middleware middleware) {
  if (const auto gate_lock = parts_->gate.enter()) {
    parts_->mounted_middlewares->add(middleware);
    parts_->engines.front()->options().middlewares->add(std::move(middleware));
  }
}

http::application& server::http() {
  return parts_->routes;
}

void server::mount_engine(std::string path, session_acceptor& acceptor) {
  const auto gate_lock = parts_->gate.enter();
  if (!gate_lock) return;
  auto options = parts_->settings_of_parts.engine;
  options.path = std::move(path);
  options.middlewares = parts_->mounted_middlewares;
  parts_->add_engine(options, acceptor);
}

result<std::size_t> server::serve_directory(std::string_view prefix, const std::string& directory) {
  std::string folder(prefix);
  if (!folder.starts_with('/')) folder.insert(0, 1, '/');
  if (!folder.ends_with('/')) folder += '/';
  auto files = std::make_shared<http::static_files>();
  const auto file_count = files->add_directory(directory, folder);
  if (file_count) parts_->routes.mount(folder, 0, std::move(files));
  return file_count;
}

void pending_call::cancel() const {
  if (const auto call = call_.lock()) call->cancel();
}

server_counts server::counts() const {
  server_counts sum;
  const auto gate_lock = parts_->gate.enter();
  if (!gate_lock) return sum;
  sum.connections = parts_->http_server->stats().connections();
  const auto engine = parts_->engine_stats();
  sum.polling_sessions = engine.polling;
  sum.websocket_sessions = engine.websocket;
  return sum;
}

bool server::is_traced() const {
  return parts_->traces->events.has_watches();
}

void server::trace(const trace_note& note) const {
  parts_->traces->events.add(note);
}

bool server::has_store() const {
  return parts_->settings.store != nullptr;
}

cluster_handle server::cluster() const {
  return cluster_handle(parts_->cluster);
}

std::optional<std::string> server::assign_url() const {
  const auto gate_lock = parts_->gate.enter();
  return gate_lock ? parts_->assignment.assign_url() : std::nullopt;
}

std::shared_ptr<detail::entity_driver> server::add_entities(detail::entity_definition type) {
  return parts_->registry.add_entities(std::move(type));
}

void server::mount_ops(const std::string& prefix) {
  ops::add_routes(parts_->routes, prefix, parts_->metrics);
}

caf::actor_system& server::system() {
  if (!parts_->gate.enter())
    throw std::logic_error("gossamer: server::system: the server has stopped");
  return parts_->runtime->system();
}

}  // namespace gossamer
