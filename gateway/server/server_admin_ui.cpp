// Serves the Admin UI from a second `gossamer::server`, and connects that with the main server.
#include "actors/handlers/user_call.hpp"
#include "gateway/admin_ui/endpoint.hpp"
#include "gateway/ops/routes.hpp"
#include "gateway/server/server_parts.hpp"
#include "gossamer/cluster.hpp"
#include "gossamer/http/ready_middleware.hpp"
#include "runtime/base/origin.hpp"

#include <filesystem>

namespace gossamer {
namespace {

constexpr std::size_t admin_request_bytes_max = 16'384;
constexpr const char* hosted_admin_ui = "https://admin.socket.io";

// True if a handshake may come from the Admin UI's own page. CORS covers neither WebSockets nor
// JSONP, so without a check of the origin any page could try passwords from an admin's browser.
bool may_be_admin_page(const handshake_info& request) {
  if (request.query("j")) return false;
  const auto origin = request.header("origin");
  if (!origin || origin == hosted_admin_ui) return true;
  // A proxy may have replaced Host, so Sec-Fetch-Site and X-Forwarded-Host count too. No page can
  // set these two fields.
  if (request.header("sec-fetch-site") == "same-origin") return true;
  return is_origin_of(*origin, request.header("host").value_or("")) ||
         is_origin_of(*origin, request.header("x-forwarded-host").value_or(""));
}

options admin_server_options(const options& settings, const admin_ui_options& ui_options) {
  if (ui_options.password.size() < 8)
    refuse_option("admin_ui_password: must have at least 8 bytes");
  if (ui_options.sockets_max > 10'000) refuse_option("admin_ui_sockets_max: must be 0 to 10000");
  if (ui_options.events_max > 1'000) refuse_option("admin_ui_events_max: must be 0 to 1000");
  options admin_settings;
  admin_settings.lanes = 1;
  admin_settings.log = settings.log;
  admin_settings.slow_handler = seconds(5);
  admin_settings.serve_client = false;
  admin_settings.trusted_proxies = settings.trusted_proxies;
  admin_settings.connections_max = 256;
  admin_settings.connections_per_address_max = 32;
  admin_settings.keep_alive_timeout = seconds(10);
  admin_settings.handshakes_per_second_max = 20;
  admin_settings.events_per_second_max = 50;
  admin_settings.max_http_buffer_size = admin_request_bytes_max;
  admin_settings.connect_timeout = seconds(10);
  // The UI at admin.socket.io needs CORS with credentials. That is safe, because no cookie logs an
  // admin in.
  admin_settings.cors.emplace().origin = http::origin_policy::fixed(hosted_admin_ui);
  admin_settings.cors->credentials = true;
  admin_settings.allow_request = [](const std::shared_ptr<const handshake_info>& request,
                                    const handshake_decision& decide) {
    decide(may_be_admin_page(*request),
           "the page's origin is neither Host, X-Forwarded-Host nor https://admin.socket.io");
  };
  return admin_settings;
}

void serve_admin_page(http::application& routes, const options& settings,
                      const admin_ui_options& ui_options) {
  const std::string dir = ui_options.dir.empty() && !settings.client_dir.empty()
                              ? settings.client_dir + "/.admin-ui"
                              : ui_options.dir;
  if (std::error_code ignored;
      dir.empty() || !std::filesystem::exists(dir + "/index.html", ignored)) {
    if (!ui_options.dir.empty()) refuse_option("admin_ui_dir: " + dir + " has no index.html");
    constexpr const char* advice =
        "the page is missing: run deploy/client/fetch.sh and set client_dir, or use "
        "https://admin.socket.io";
    settings.log.warn("admin ui: {}", advice);
    return routes.use("/admin", [] { return http::plain_response(404, advice); });
  }
  const auto forbid_frames = [](http::responder& answer, const http::route_next& pass_on) {
    answer.header("Content-Security-Policy", "frame-ancestors 'none'");
    pass_on();
  };
  routes.use("/admin", forbid_frames, http::compression(), http::serve_files(dir));
}

error_code run_admin_command(const nsp& target, const admin_command& command) {
  const broadcast_operator receivers =
      command.target.empty() ? target.all() : target.to(command.target);
  switch (command.action) {
    case admin_action::join: return receivers.sockets_join(command.room);
    case admin_action::leave: return receivers.sockets_leave(command.room);
    case admin_action::disconnect: return receivers.disconnect_sockets(/*close=*/false);
    case admin_action::close: return receivers.disconnect_sockets(/*close=*/true);
  }
  return errc::not_supported;
}

// Returns the function that runs an admin's command on the main server, as a delayed call.
auto admin_command_runner(detail::server_core& table, detail::delayed_calls& calls,
                          const admin_ui_options& ui_options) {
  return [&table, &calls, execute = ui_options.execute](const admin_command& command) {
    (void)calls.add(table.lanes(), milliseconds(0), [&table, execute, command] {
      try {
        if (execute) return execute(command);
        const error_code error = run_admin_command(nsp(table.find_ref(command.nsp)), command);
        if (error) throw std::runtime_error(error.message());
      } catch (...) {
        table.log().warn("admin ui: a command has failed: {}",
                         detail::text_of(std::current_exception()));
      }
    });
  };
}

}  // namespace

std::optional<bound_address> server::serve_admin_ui(const admin_ui_options& options) {
  refuse_on_lane("server::serve_admin_ui", "call it on another thread");
  parts& main_parts = *parts_;
  const std::lock_guard lock(main_parts.listening);
  if (main_parts.ready.is_draining())
    throw std::logic_error("gossamer: serve_admin_ui: the server stops");
  if (main_parts.admins != nullptr)
    throw std::logic_error("gossamer: serve_admin_ui: call it only once");
  auto admins = std::make_unique<server>(admin_server_options(main_parts.settings, options));
  serve_admin_page(admins->http(), main_parts.settings, options);
  const auto reporter = std::make_shared<admin_ui::reporter>(
      main_parts.core.table(), main_parts.traces->events, main_parts.metrics->inputs(), options,
      main_parts.settings.allow_eio3);
  const auto endpoint =
      std::make_shared<admin_ui::endpoint>(*admins, reporter, options, main_parts.settings.log);
  endpoint->serve();
  std::optional<bound_address> bound;
  if (options.listen) {
    admins->parts_->waits_for_ports = main_parts.waits_for_ports;
    bound = admins->listen(*options.listen).value();
  } else {
    // A request for the UI moves its connection to the admins' server. A proxy may reuse that
    // connection for `/healthz` or `/metrics`, so the admins' server has these routes too.
    ops::add_routes(admins->http(), "", main_parts.metrics);
    for (const char* prefix : {"/admin", "/socket.io/"})
      main_parts.ops_routes.mount(prefix, admin_request_bytes_max,
                                  admins->parts_->http_server->make_adopter());
  }
  const auto on_report = [home = admins->parts_->runtime->lanes().at(0).shared_from_this(),
                          endpoint](const node_id& sender, const bytes& report) {
    const auto deliver = [endpoint, sender, report](lane& current_lane) {
      const detail::callback_scope scope(current_lane);
      endpoint->on_report(sender, report);
    };
    if (!home->congested()) (void)home->post(deliver, report.size());
  };
  reporter->open({[members = cluster()] { return members.self().name; },
                  admin_command_runner(main_parts.core.table(), *main_parts.delayed, options),
                  on_report});
  main_parts.admins = std::move(admins);
  main_parts.admin_reports = reporter;
  return bound;
}

}  // namespace gossamer
