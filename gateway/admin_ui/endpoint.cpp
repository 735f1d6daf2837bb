#include "gateway/admin_ui/endpoint.hpp"

#include "runtime/base/field_codec.hpp"

#include <array>
#include <utility>

namespace gossamer::admin_ui {
namespace {

namespace json = boost::json;

seconds wall_now() {
  return std::chrono::floor<seconds>(std::chrono::microseconds(wall_microseconds()));
}

args args_of(const ui_event& event) {
  const std::string text = to_json(event.arguments);
  return {std::string_view(text).substr(1, text.size() - 2), event.arguments.size()};
}

/// The arguments are the namespace, a room or whether to close, and perhaps the target.
std::optional<admin_command> command_in(admin_action action, const args& given) {
  const auto nsp = given.get<std::string>(0);
  const auto target = given.get<std::string>(2);
  if (!nsp || (given.size() > 2 && (!target || target->empty()))) return std::nullopt;
  admin_command made{action, *nsp, target ? *target : "", {}};
  if (action == admin_action::disconnect) {
    const auto closes = given.get<bool>(1);
    if (!closes) return std::nullopt;
    if (*closes) made.action = admin_action::close;
    return made;
  }
  const auto room = given.get<std::string>(1);
  if (!room || room->empty()) return std::nullopt;
  made.room = *room;
  return made;
}

}  // namespace

endpoint::endpoint(server& io, std::shared_ptr<reporter> nodes, const admin_ui_options& how,
                   logger log)
    : io_(io),
      admins_(io.of("/admin")),
      nodes_(std::move(nodes)),
      may_write_(how.write),
      sockets_max_(how.sockets_max),
      log_(std::move(log)),
      login_(how.password) {}

void endpoint::serve() {
  const auto self = shared_from_this();
  io_.use([](const handshake&) -> admission { return refuse("the namespace is /admin"); });
  admins_.use([self](const handshake& asked) { return self->admit_admin(asked); });
  admins_.on_connection([self](const socket& admin) { self->on_connection(admin); });
  admins_.on_disconnect([self](const socket&, disconnect_reason) { self->on_disconnect(); });
  if (!may_write_) return;
  for (const auto& one :
       {std::pair("join", admin_action::join), std::pair("leave", admin_action::leave),
        std::pair("_disconnect", admin_action::disconnect)}) {
    admins_.on(one.first, [self, action = one.second](const socket& admin, const args& given) {
      self->on_command(admin, action, given);
    });
  }
}

admission endpoint::admit_admin(const handshake& asked) {
  const auto text = [&asked](std::string_view key) {
    return asked.auth<std::string>(key).value_or("");
  };
  const time_point now = clock::now();
  const auto verdict =
      text("password").empty()
          ? login_.check_session(text("sessionId"), asked.address(), now, wall_now())
          : login_.check_password(text("username"), text("password"), asked.address(), now);
  if (verdict == login::verdict::admitted) return admit();
  if (limiter_.allows("login", now))
    log_.warn("admin ui: login refused address={}", asked.address());
  return refuse(verdict == login::verdict::refused ? "invalid credentials"
                                                   : "too many attempts: wait 10 seconds");
}

void endpoint::on_connection(const socket& admin) {
  const handshake asked = admin.handshake();
  log_.info("admin ui: login address={}", asked.address());
  if (admin_count_++ == 0) {
    overview_.emplace(sockets_max_);
    rounds_ = io_.every(seconds(1), [this] { ask_nodes(); });
    ask_nodes();
  }
  std::string session = asked.auth<std::string>("sessionId").value_or("");
  if (!asked.auth<std::string>("password").value_or("").empty()) {
    session = login_.make_session(wall_now());
    admin.emit("session", session);
  }
  login_.remember(session);
  // The UI reconnects after a close, and opens its login form when it is refused.
  const seconds left = std::min(login::expiry_of(session) - wall_now(), login::session_time);
  const pending_call expiry = io_.after(left, [admin] { admin.close_connection(); });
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
  rounds_.cancel();
  overview_.reset();
}

void endpoint::on_command(const socket& admin, admin_action action, const args& given) {
  constexpr std::array names{"join", "leave", "disconnect", "close"};
  const auto shown = command_in(action, given);
  admin_command real = shown.value_or(admin_command());
  const auto node = shown ? overview_->resolve(real) : std::nullopt;
  if (!node)
    return log_.warn(
        "admin ui: a command is ignored, because its arguments are wrong or no node lists its "
        "namespace");
  nodes_->post(*node, command_request{std::move(real), wall_microseconds() / 1000 + 5'000});
  log_.info("admin ui: {} nsp={} target={} room={} address={}",
            names.at(static_cast<std::size_t>(shown->action)), shown->nsp, shown->target,
            shown->room, admin.handshake().address());
}

void endpoint::ask_nodes() {
  for (const auto& [id, wanted] : overview_->requests(nodes_->nodes())) nodes_->post(id, wanted);
}

void endpoint::on_report(const node_id& from, const bytes& encoded) {
  auto read = wire::read_message<message>(encoded.view());
  if (!read || !overview_) return;
  emit(overview_->take(from, std::get<node_report>(std::move(*read)), wall_microseconds() / 1000));
  if (std::exchange(will_send_changes_, true)) return;
  // The reports of a round come together, and one comparison serves them all.
  io_.after(milliseconds(200), [this] {
    will_send_changes_ = false;
    if (overview_) emit(overview_->changes(wall_microseconds() / 1000));
  });
}

void endpoint::emit(const std::vector<ui_event>& events) const {
  for (const ui_event& one : events) admins_.emit(one.name, args_of(one));
}

}  // namespace gossamer::admin_ui
