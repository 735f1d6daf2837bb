// Starts the admins' server, and connects it with the one that it shows.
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

// CORS covers neither WebSockets nor JSONP, so any page could otherwise try passwords from an
// admin's browser.
bool may_be_admin_page(const handshake_info& asked) {
  if (asked.query("j")) return false;
  const auto origin = asked.header("origin");
  if (!origin || origin == hosted_admin_ui) return true;
  // A proxy may have replaced Host. No page can set these two fields.
  if (asked.header("sec-fetch-site") == "same-origin") return true;
  return is_origin_of(*origin, asked.header("host").value_or("")) ||
         is_origin_of(*origin, asked.header("x-forwarded-host").value_or(""));
}

options admin_server_options(const options& of, const admin_ui_options& how) {
  if (how.password.size() < 8) refuse_option("admin_ui_password: must have at least 8 bytes");
  if (how.sockets_max > 10'000) refuse_option("admin_ui_sockets_max: must be 0 to 10000");
  if (how.events_max > 1'000) refuse_option("admin_ui_events_max: must be 0 to 1000");
  options own;
  own.lanes = 1;
  own.log = of.log;
  own.slow_handler = seconds(5);
  own.serve_client = false;
  own.trusted_proxies = of.trusted_proxies;
  own.connections_max = 256;
  own.connections_per_address_max = 32;
  own.keep_alive_timeout = seconds(10);
  own.handshakes_per_second_max = 20;
  own.events_per_second_max = 50;
  own.max_http_buffer_size = admin_request_bytes_max;
  own.connect_timeout = seconds(10);
  // The hosted copy of the UI needs this. No cookie admits anybody.
  own.cors.emplace().origin = http::origin_policy::fixed(hosted_admin_ui);
  own.cors->credentials = true;
  own.allow_request = [](const std::shared_ptr<const handshake_info>& asked,
                         const handshake_decision& decide) {
    decide(may_be_admin_page(*asked),
           "the page's origin is neither Host, X-Forwarded-Host nor https://admin.socket.io");
  };
  return own;
}

void serve_admin_page(http::application& routes, const options& of, const admin_ui_options& how) {
  const std::string dir =
      how.dir.empty() && !of.client_dir.empty() ? of.client_dir + "/.admin-ui" : how.dir;
  if (std::error_code ignored;
      dir.empty() || !std::filesystem::exists(dir + "/index.html", ignored)) {
    if (!how.dir.empty()) refuse_option("admin_ui_dir: " + dir + " has no index.html");
    constexpr const char* advice =
        "the page is missing: run deploy/client/fetch.sh and set client_dir, or use "
        "https://admin.socket.io";
    of.log.warn("admin ui: {}", advice);
    return routes.use("/admin", [] { return http::plain_response(404, advice); });
  }
  const auto forbid_frames = [](http::responder& answer, const http::route_next& pass_on) {
    answer.header("Content-Security-Policy", "frame-ancestors 'none'");
    pass_on();
  };
  routes.use("/admin", forbid_frames, http::compression(), http::serve_files(dir));
}

error_code run_admin_command(const nsp& in, const admin_command& what) {
  const broadcast_operator selected = what.target.empty() ? in.all() : in.to(what.target);
  switch (what.action) {
    case admin_action::join: return selected.sockets_join(what.room);
    case admin_action::leave: return selected.sockets_leave(what.room);
    case admin_action::disconnect: return selected.disconnect_sockets(false);
    case admin_action::close: return selected.disconnect_sockets(true);
  }
  return errc::not_supported;
}

auto admin_command_runner(detail::server_core& table, detail::delayed_calls& calls,
                          const admin_ui_options& how) {
  return [&table, &calls, own = how.execute](const admin_command& what) {
    (void)calls.add(table.lanes(), milliseconds(0), [&table, own, what] {
      try {
        if (own) return own(what);
        const error_code failed = run_admin_command(nsp(table.find_ref(what.nsp)), what);
        if (failed) throw std::runtime_error(failed.message());
      } catch (...) {
        table.log().warn("admin ui: a command has failed: {}",
                         detail::text_of(std::current_exception()));
      }
    });
  };
}

}  // namespace

std::optional<bound_address> server::serve_admin_ui(const admin_ui_options& how) {
  refuse_on_lane("server::serve_admin_ui", "call it on another thread");
  parts& all = *parts_;
  const std::lock_guard lock(all.listening);
  if (all.ready.is_draining()) throw std::logic_error("gossamer: serve_admin_ui: the server stops");
  if (all.admins != nullptr) throw std::logic_error("gossamer: serve_admin_ui: call it only once");
  auto admins = std::make_unique<server>(admin_server_options(all.settings, how));
  serve_admin_page(admins->http(), all.settings, how);
  const auto nodes = std::make_shared<admin_ui::reporter>(
      all.core.table(), all.traces->events, all.metrics->from(), how, all.settings.allow_eio3);
  const auto served = std::make_shared<admin_ui::endpoint>(*admins, nodes, how, all.settings.log);
  served->serve();
  std::optional<bound_address> bound;
  if (how.listen) {
    admins->parts_->waits_for_ports = all.waits_for_ports;
    bound = admins->listen(*how.listen).value();
  } else {
    // A proxy may use a connection that has moved for the other routes too.
    ops::add_routes(admins->http(), "", all.metrics);
    for (const char* prefix : {"/admin", "/socket.io/"})
      all.ops_routes.mount(prefix, admin_request_bytes_max,
                           admins->parts_->http_server->make_adopter());
  }
  const auto on_report = [home = admins->parts_->runtime->lanes().at(0).shared_from_this(), served](
                             const node_id& from, const bytes& report) {
    const auto take = [served, from, report](lane& here) {
      const detail::callback_scope scope(here);
      served->on_report(from, report);
    };
    if (!home->congested()) (void)home->post(take, report.size());
  };
  nodes->open({[members = cluster()] { return members.self().name; },
               admin_command_runner(all.core.table(), *all.delayed, how), on_report});
  all.admins = std::move(admins);
  all.admin_reports = nodes;
  return bound;
}

}  // namespace gossamer
