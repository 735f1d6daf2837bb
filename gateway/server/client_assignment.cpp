// Tells new clients which node to connect to, in a cluster without a load balancer. Each node
// regularly reports its public URL, its number of sessions and its readiness to all other nodes.
#include "gateway/server/client_assignment.hpp"

#include "actors/socketio/image.hpp"
#include "gossamer/http/ready_middleware.hpp"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace gossamer::detail {

client_assignment::client_assignment(const options& settings, server_core& table,
                                     const cluster_side& cluster, const readiness& ready,
                                     delayed_calls& delayed,
                                     std::function<std::size_t()> session_count)
    : settings_(settings),
      table_(table),
      cluster_(cluster),
      ready_(ready),
      delayed_(delayed),
      session_count_(std::move(session_count)) {}

void client_assignment::serve(http::application& routes) {
  table_.on_report = [this](const std::string& node, const args_view& arguments) {
    const auto url = arguments.get<std::string>(0);
    const auto sessions = arguments.get<std::uint64_t>(1);
    const auto is_ready = arguments.get<bool>(2);
    if (!url || !sessions || !is_ready) return;
    const std::lock_guard lock(mutex_);
    loads_.hear(node, {*url, *sessions, *is_ready}, clock::now());
  };
  if (settings_.public_url.empty() || settings_.assign_path.empty()) return;
  http::cors_options any_origin;
  any_origin.methods = "GET";
  routes.route(settings_.assign_path)
      .any(http::cors(settings_.cors.value_or(any_origin)))
      .get([this](const auto&, http::responder& answer) {
        answer.header("Cache-Control", "no-store");
        const auto url = assign_url();
        if (url) return answer.json("{\"url\":" + to_json(*url) + "}");
        answer.status(503).header("Retry-After", "1");
        answer.json(R"({"error":{"code":"service_unavailable","message":"no node is ready"}})");
      });
}

// The report is sent under the lock, so that no report of readiness can follow the withdrawal.
void client_assignment::report_load(bool withdraws) {
  if (settings_.public_url.empty()) return;
  const std::lock_guard lock(mutex_);
  has_withdrawn_ = has_withdrawn_ || withdraws;
  const load_report own_report{settings_.public_url, session_count_(),
                               !has_withdrawn_ && ready_.not_ready().empty()};
  loads_.hear({}, own_report, clock::now());
  const auto adapter = cluster_.adapter();
  if (adapter == nullptr || adapter->is_alone()) return;
  auto image = socketio::image_of(
      server_core::report_nsp, "load",
      args_builder(own_report.url, own_report.sessions, own_report.ready).view());
  // An old report is useless. As a volatile event, it does not wait for an unreachable node, and
  // its loss is not reported.
  image.is_volatile = true;
  (void)adapter->send(cluster::server_emit{std::move(image)}, cluster::priority::control);
}

// The reports come from a lane, so that a node whose first lane hangs is soon no longer named.
void client_assignment::start_reports() {
  if (settings_.public_url.empty() || std::exchange(has_started_, true)) return;
  report_load();
  constexpr auto interval = node_loads::report_interval;
  (void)delayed_.add(table_.lanes(), interval, [this] { report_load(); }, interval);
}

// Only this node and linked, living members are candidates. The view lists this node first and the
// other members by name, and a name may occur more than once.
std::optional<std::string> client_assignment::assign_url() {
  const auto view = cluster_.view();
  const auto is_reachable = [&](const std::string& name) {
    if (name.empty()) return true;  // The empty name stands for this node.
    if (view == nullptr) return false;
    const auto first =
        std::lower_bound(view->members.begin() + 1, view->members.end(), name,
                         [](const node::member_view& peer, const std::string& sought_name) {
                           return peer.record.name < sought_name;
                         });
    return std::any_of(
        first,
        std::find_if(first, view->members.end(),
                     [&](const auto& peer) { return peer.record.name != name; }),
        [](const auto& peer) { return peer.linked && peer.state == membership::status::alive; });
  };
  const std::lock_guard lock(mutex_);
  return loads_.assign(clock::now(), random_.next(), is_reachable);
}

}  // namespace gossamer::detail
