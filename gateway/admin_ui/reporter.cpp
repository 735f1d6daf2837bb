#include "gateway/admin_ui/reporter.hpp"

#include "gateway/admin_ui/overview.hpp"
#include "runtime/base/field_codec.hpp"

#include <algorithm>
#include <array>
#include <unistd.h>

namespace gossamer::admin_ui {
namespace {

namespace json = boost::json;

json::object handshake_json(const handshake_info& of, const redaction& rules) {
  const auto add = [](void* to, std::string_view name, std::string_view value) {
    auto& all = *static_cast<json::object*>(to);
    if (all.size() <= redaction::values_max) all[name] = value;
  };
  json::object headers;
  json::object query;
  of.each_header(add, &headers);
  // A parameter without a value may itself be a token.
  of.each_query(
      [](void* to, std::string_view name, std::string_view value) {
        if (!value.empty() && value != "=") decltype(add)()(to, name, value);
      },
      &query);
  return {{"address", of.address()},
          {"headers", rules.of(headers)},
          {"query", rules.of(query)},
          {"issued", of.issued_ms()},
          {"time", iso_time(static_cast<std::uint64_t>(of.issued_ms()))},
          {"secure", of.secure()},
          {"xdomain", of.xdomain()},
          {"url", "[hidden]"}};
}

listed_socket listing_of(const detail::socket_core& socket, const redaction& rules) {
  listed_socket made{socket.nsp.name(), id_of(socket.ref())};
  made.rooms.push_back(made.id);
  std::size_t rooms_bytes = 0;
  for (const auto& one : socket.memberships()) {
    if (made.rooms.size() == reporter::rooms_max || rooms_bytes > reporter::socket_bytes_max) break;
    const std::string_view room = one.joined_room->name();
    rooms_bytes += std::min(room.size(), name_bytes_max);
    if (room.size() <= name_bytes_max && room != made.id) made.rooms.emplace_back(room);
  }
  const engine_session& session = *socket.session;
  json::object details{
      {"clientId", alias_of("client " + std::string(session.id().text()))},
      {"transport", session.transport() == transport_kind::polling ? "polling" : "websocket"},
      {"data",
       socket.extras == nullptr ? json::value(json::object()) : rules.of(socket.extras->data)},
      {"handshake", handshake_json(*session.handshake(), rules)}};
  made.details = to_json(details);
  // A client chooses how large these are.
  json::value& handshake = details["handshake"];
  const std::array parts{&handshake.at("query"), &handshake.at("headers"), &details.at("data")};
  for (std::size_t i = 0; i < parts.size() && made.details.size() > reporter::socket_bytes_max;
       ++i) {
    json::value* const largest =
        std::ranges::max(parts, {}, [](const json::value* one) { return to_json(*one).size(); });
    largest->emplace_object()["..."] = "[too large]";
    made.details = to_json(details);
  }
  return made;
}

}  // namespace

/// A report on its way through the lanes. It takes the first sockets of each list, because those
/// keep their places when others come and go.
struct reporter::collection {
  struct socket_list {
    std::size_t lane = 0;
    detail::nsp_ref nsp;
    std::size_t taken = 0;
  };
  node_id to;
  report_request wanted;
  node_report report;
  std::vector<socket_list> lists;  // The last one is next.
  std::size_t share = 0;
  std::size_t size_bytes = 0;
};

reporter::reporter(detail::server_core& table, tracing::recorder& events,
                   const ops::sources& counters, const admin_ui_options& how, bool has_secret_ids)
    : service_driver("admin ui", table.lanes(), table.services),
      table_(table),
      events_(events),
      counters_(counters),
      rules_(how.shown_fields, has_secret_ids),
      traces_(rules_, how.events_max) {}

void reporter::open(host owner) {
  host_ = std::move(owner);
  start();
}

void reporter::close() {
  is_closed_ = true;
  (void)service_lane().post([this, self = shared_from_this()] { host_ = {}; });
  end_turns();
}

std::vector<node_id> reporter::nodes() const {
  const std::lock_guard lock(mutex_);
  return nodes_;
}

void reporter::on_roster(const cluster::roster& now) {
  self_ = now.self;
  const std::lock_guard lock(mutex_);
  nodes_.assign(1, self_);
  for (const auto& one : now.peers) {
    if (one.serves()) nodes_.push_back(one.id);
  }
}

void reporter::post(const node_id& to, const message& what) {
  (void)service_lane().post(
      [this, self = shared_from_this(), to, encoded = wire::write_message(what)] {
        to == self_ ? on_message(to, encoded) : send(to, encoded);
      });
}

void reporter::on_message(const node_id& from, bytes encoded) {
  if (is_closed_) return;
  // A report may be large, so the admins' lane decodes it.
  if (encoded.view().starts_with(static_cast<char>(message(node_report()).index())))
    return host_.on_report(from, encoded);
  const auto read = wire::read_message<message>(encoded.view());
  if (!read) return;
  if (const auto* wanted = std::get_if<report_request>(&*read)) begin_report(from, *wanted);
  const auto* const command = std::get_if<command_request>(&*read);
  if (command == nullptr) return;
  if (wall_microseconds() / 1000 < command->until_ms) return host_.execute(command->what);
  table_.log().warn("admin ui: a command is ignored, because it has come too late");
}

time_point reporter::turn(time_point now) {
  if (is_closed_) return time_point::max();
  events_.set_admin_log(now < traces_until_ ? &traces_ : nullptr);
  return now < traces_until_ ? traces_until_ : time_point::max();
}

node_report reporter::counted() const {
  std::array<char, 256> hostname{};
  (void)::gethostname(hostname.data(), hostname.size() - 1);
  const transport::engine_stats engines = counters_.engines();
  const http::server_stats http = counters_.http();
  node_report made;
  made.hostname = hostname.data();
  made.name = host_.node_name();
  if (made.name.empty()) made.name = made.hostname;
  made.pid = static_cast<std::uint64_t>(::getpid());
  made.uptime_s = static_cast<std::uint64_t>((clock::now() - started_) / seconds(1));
  made.clients = engines.sessions();
  made.polling_clients = engines.polling;
  made.has_secret_ids = rules_.has_secret_ids();
  made.totals = {{"rawConnection", engines.opened},
                 {"packetsIn", engines.packets_received},
                 {"packetsOut", engines.packets_sent},
                 {"bytesIn", http.bytes_in},
                 {"bytesOut", http.bytes_out}};
  for (std::size_t i = 0; i < engines.closed.size(); ++i)
    made.totals.push_back(
        {"rawDisconnection:" + std::string(text(static_cast<engineio::close_cause>(i))),
         engines.closed[i]});
  table_.each_namespace([&](const detail::nsp_core& one) {
    if (one.name().size() <= name_bytes_max)
      made.namespaces.push_back({one.name(), one.socket_count()});
  });
  if (made.namespaces.size() > namespaces_max) {
    std::ranges::nth_element(made.namespaces, made.namespaces.begin() + namespaces_max,
                             [](const auto& a, const auto& b) {
                               return std::tie(b.count, a.name) < std::tie(a.count, b.name);
                             });
    made.namespaces.resize(namespaces_max);
  }
  std::ranges::sort(made.namespaces, {}, &named_count::name);
  return made;
}

void reporter::begin_report(const node_id& to, const report_request& wanted) {
  traces_until_ = service_lane().now() + seconds(3);
  request_turn();
  if (!collecting_for_.insert(to).second) return;
  const auto made = std::make_shared<collection>();
  made->to = to;
  made->wanted = wanted;
  made->report = counted();
  std::vector<std::size_t> sizes;
  for (const named_count& one : made->report.namespaces) {
    const detail::nsp_ref nsp = table_.find_ref(one.name);
    const detail::nsp_use use(nsp);
    for (std::size_t lane = 0; use && lane < table_.lanes().size(); ++lane) {
      sizes.push_back(nsp.core->shard(lane_index(lane)).count);
      if (sizes.back() != 0) made->lists.push_back({lane, nsp});
    }
  }
  made->share = equal_share(std::move(sizes), wanted.sockets_max);
  continue_report(made);
}

void reporter::continue_report(const std::shared_ptr<collection>& made) {
  const bool is_whole =
      made->lists.empty() || made->share == 0 || made->size_bytes >= listed_bytes_max;
  lane& next = is_whole ? service_lane() : table_.lanes().at(made->lists.back().lane);
  (void)next.post([this, self = shared_from_this(), made, is_whole](lane& here) {
    if (is_closed_) return;
    if (!is_whole) {
      list_some(*made);
      here.end_slice();
      return continue_report(made);
    }
    collecting_for_.erase(made->to);
    traces_.add_to(made->report, made->wanted.traced_after);
    post(made->to, std::move(made->report));
  });
}

void reporter::list_some(collection& into) const {
  constexpr int sockets_per_turn = 50;
  auto& [lane, nsp, taken] = into.lists.back();
  const detail::nsp_use use(nsp);
  if (!use) return into.lists.pop_back();
  const auto& sockets = nsp.core->shard(lane_index(lane)).sockets;
  for (int i = 0; i < sockets_per_turn; ++i) {
    if (into.report.sockets.size() >= into.wanted.sockets_max) return into.lists.clear();
    if (taken >= std::min(sockets.size(), into.share)) return into.lists.pop_back();
    const listed_socket& added =
        into.report.sockets.emplace_back(listing_of(*sockets[taken++], rules_));
    into.size_bytes += added.details.size();
    for (const std::string& room : added.rooms) into.size_bytes += room.size();
  }
}

}  // namespace gossamer::admin_ui
