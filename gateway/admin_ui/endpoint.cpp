// Handles the logins and commands of the browsers that show Socket.IO's Admin UI, and sends them
// the state that the cluster's nodes report each second.
#include "gateway/admin_ui/endpoint.hpp"

#include "runtime/base/field_codec.hpp"

#include <utility>

namespace gossamer::admin_ui {
namespace {

namespace json = boost::json;

seconds wall_now() {
  return std::chrono::floor<seconds>(std::chrono::microseconds(wall_microseconds()));
}

const char* admin_action_name(admin_action action) {
  switch (action) {
    case admin_action::join: return "join";
    case admin_action::leave: return "leave";
    case admin_action::disconnect: return "disconnect";
    case admin_action::close: break;
  }
  return "close";
}

args args_of(const ui_event& event) {
  const std::string text = to_json(event.arguments);
  return {std::string_view(text).substr(1, text.size() - 2), event.arguments.size()};
}

/// Reads an admin's command, or returns nothing if its arguments are wrong. They are the namespace,
/// then a room or whether to close the connection, and optionally the target.
std::optional<admin_command> command_in(admin_action action, const args& arguments) {
  const auto nsp = arguments.get<std::string>(0);
  const auto target = arguments.get<std::string>(2);
  if (!nsp || (arguments.size() > 2 && (!target || target->empty()))) return std::nullopt;
  admin_command command{action, *nsp, target ? *target : "", {}};
  if (action == admin_action::disconnect) {
    const auto closes = arguments.get<bool>(1);
    if (!closes) return std::nullopt;
    if (*closes) command.action = admin_action::close;
    return command;
  }
  const auto room = arguments.get<std::string>(1);
  if (!room || room->empty()) return std::nullopt;
  command.room = *room;
  return command;
}

}  // namespace

endpoint::endpoint(server& io, std::shared_ptr<reporter> service, const admin_ui_options& options,
                   logger log)
    : io_(io),
      admins_(io.of("/admin")),
      service_(std::move(service)),
      may_write_(options.write),
      sockets_max_(options.sockets_max),
      log_(std::move(log)),
      login_(options.password) {}

void endpoint::serve() {
  const auto self = shared_from_this();
  io_.use([](const handshake&) -> admission { return refuse("the namespace is /admin"); });
  admins_.use([self](const handshake& request) { return self->admit_admin(request); });
  admins_.on_connection([self](const socket& admin) { self->on_connection(admin); });
  admins_.on_disconnect([self](const socket&, disconnect_reason) { self->on_disconnect(); });
  if (!may_write_) return;
  for (const auto& command :
       {std::pair("join", admin_action::join), std::pair("leave", admin_action::leave),
        std::pair("_disconnect", admin_action::disconnect)}) {
    admins_.on(command.first,
               [self, action = command.second](const socket& admin, const args& arguments) {
                 self->on_command(admin, action, arguments);
               });
  }
}

admission endpoint::admit_admin(const handshake& request) {
  const auto text = [&request](std::string_view key) {
    return request.auth<std::string>(key).value_or("");
  };
  const time_point now = clock::now();
  const auto verdict =
      text("password").empty()
          ? login_.check_session(text("sessionId"), request.address(), now, wall_now())
          : login_.check_password(text("username"), text("password"), request.address(), now);
  if (verdict == login::verdict::admitted) return admit();
  if (limiter_.allows("login", now))
    log_.warn("admin ui: login refused address={}", request.address());
  return refuse(verdict == login::verdict::refused ? "invalid credentials"
                                                   : "too many attempts: wait 10 seconds");
}

void endpoint::on_connection(const socket& admin) {
  const handshake request = admin.handshake();
  log_.info("admin ui: login address={}", request.address());
  if (admin_count_++ == 0) {
    overview_.emplace(sockets_max_);
    round_timer_ = io_.every(seconds(1), [this] { ask_nodes(); });
    ask_nodes();
  }
  std::string session = request.auth<std::string>("sessionId").value_or("");
  if (!request.auth<std::string>("password").value_or("").empty()) {
    session = login_.make_session(wall_now());
    admin.emit("session", session);
  }
  login_.remember(session);
  // The UI reconnects after a close, and opens its login form when it is refused.
  const seconds time_left = std::min(login::expiry_of(session) - wall_now(), login::session_time);
  const pending_call expiry = io_.after(time_left, [admin] { admin.close_connection(); });
  admin.on_disconnect([expiry](const socket&, disconnect_reason) { expiry.cancel(); });
  json::array features;
  features.emplace_back("AGGREGATED_EVENTS");
  if (sockets_max_ != 0) features.emplace_back("ALL_EVENTS");
  if (may_write_)
    features.insert(features.end(),
                    {"JOIN", "LEAVE", "DISCONNECT", "MJOIN", "MLEAVE", "MDISCONNECT"});
  admin.emit("config", json::object{{"supportedFeatures", features}});
  admin.emit("all_sockets", args_of(overview_->all_sockets()));
}

void endpoint::on_disconnect() {
  if (--admin_count_ != 0) return;
  round_timer_.cancel();
  overview_.reset();
}

void endpoint::on_command(const socket& admin, admin_action action, const args& arguments) {
  const auto shown_command = command_in(action, arguments);
  admin_command real_command = shown_command.value_or(admin_command());
  const auto node = shown_command ? overview_->resolve(real_command) : std::nullopt;
  if (!node)
    return log_.warn(
        "admin ui: a command is ignored, because its arguments are wrong or no node lists its "
        "namespace");
  service_->post(*node,
                 command_request{std::move(real_command), wall_microseconds() / 1000 + 5'000});
  log_.info("admin ui: {} nsp={} target={} room={} address={}",
            admin_action_name(shown_command->action), shown_command->nsp, shown_command->target,
            shown_command->room, admin.handshake().address());
}

void endpoint::ask_nodes() {
  for (const auto& [id, request] : overview_->begin_round(service_->nodes()))
    service_->post(id, request);
}

void endpoint::on_report(const node_id& sender, const bytes& encoded) {
  auto incoming = wire::read_message<message>(encoded.view());
  if (!incoming || !overview_) return;
  emit(overview_->on_report(sender, std::get<node_report>(std::move(*incoming)),
                            wall_microseconds() / 1000));
  if (std::exchange(will_send_changes_, true)) return;
  // The nodes' reports arrive close together, so one delayed comparison serves them all.
  io_.after(milliseconds(200), [this] {
    will_send_changes_ = false;
    if (overview_) emit(overview_->changes(wall_microseconds() / 1000));
  });
}

void endpoint::emit(const std::vector<ui_event>& events) const {
  for (const ui_event& event : events) admins_.emit(event.name, args_of(event));
}

}  // namespace gossamer::admin_ui
