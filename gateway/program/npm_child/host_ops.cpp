// Answers /metrics, /readyz and /healthz for all worker processes of a Node application on this
// host. The gossamer process that gets a request reads a report from each worker's gossamer
// process, over abstract Unix sockets.
#include "gateway/program/npm_child/host_ops.hpp"

#include "gateway/http/socket_address.hpp"
#include "gateway/ops/health.hpp"
#include "gateway/program/npm_child/descriptor_message.hpp"
#include "gateway/program/npm_child/merged_metrics.hpp"
#include "gateway/server/listen_address.hpp"

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <future>
#include <netinet/in.h>
#include <poll.h>
#include <stdexcept>

namespace gossamer::npm_child {
namespace {

constexpr int backlog = 128;
constexpr std::size_t report_bytes_max = 16U << 20U;

/// One worker's answer. Its text is a line that says why the worker is not ready (empty if it is
/// ready), then the metrics, and then a NUL character.
struct worker_report {
  unsigned worker = 0;
  std::string text{};
  unique_fd connection{};  // The connection is closed once the worker has closed its end.

  [[nodiscard]] bool is_complete() const { return text.ends_with('\0'); }
  [[nodiscard]] std::string obstacle() const {
    return is_complete() ? text.substr(0, text.find('\n')) : "its gossamer process does not answer";
  }
};

unique_fd bind_shared(const std::string& text) {
  auto address = detail::read_address(text).value_or(detail::address());
  if (address.host == "localhost") address.host = "127.0.0.1";
  const auto candidates = http::addresses_of(address.host, address.port);
  if (address.port == 0 || !candidates) {
    throw std::invalid_argument(fmt::format(
        "GOSSAMER_HOST_OPS_LISTEN = '{}': must be an address with a port, as 0.0.0.0:9400", text));
  }
  const socket_address& local = candidates->front();
  unique_fd socket(::socket(local.family(), SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (!socket && errno == EAFNOSUPPORT && address.host == "::")
    return bind_shared(fmt::format("0.0.0.0:{}", address.port));  // The kernel has no IPv6.
  const int disabled = 0;
  if (socket && local.family() == AF_INET6)
    (void)::setsockopt(socket.get(), IPPROTO_IPV6, IPV6_V6ONLY, &disabled, sizeof disabled);
  const int enabled = 1;
  for (const int option : {SO_REUSEADDR, SO_REUSEPORT}) {
    if (socket) (void)::setsockopt(socket.get(), SOL_SOCKET, option, &enabled, sizeof enabled);
  }
  if (socket && ::bind(socket.get(), local.get(), local.size) == 0) return socket;
  throw std::runtime_error(fmt::format("GOSSAMER_HOST_OPS_LISTEN: cannot listen on {}: {}", text,
                                       last_error().message()));
}

socket_address report_address(const std::string& shared_address, unsigned worker) {
  return socket_address::abstract(fmt::format("gossamer-ops/{}/{}", worker, shared_address));
}

std::vector<worker_report> connect_to_workers(const std::string& shared_address) {
  std::vector<worker_report> reports;
  unique_fd socket;
  for (unsigned worker = 0; worker < host_ops::workers_max; ++worker) {
    if (!socket)
      socket = unique_fd(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    const socket_address address = report_address(shared_address, worker);
    const bool is_connected = ::connect(socket.get(), address.get(), address.size) == 0;
    if (!is_connected && errno != EAGAIN) continue;  // With EAGAIN, a worker's backlog is full.
    unique_fd connection = std::exchange(socket, {});
    if (!is_connected || has_trusted_peer(connection.get()))
      reports.push_back({worker, {}, std::move(connection)});
  }
  return reports;
}

/// Reads the reports of all workers, for at most `report_time`. Leaves out workers that end
/// meanwhile.
std::vector<worker_report> collect_reports(const std::string& shared_address) {
  std::vector<worker_report> reports = connect_to_workers(shared_address);
  std::vector<pollfd> watched(reports.size());
  for (std::size_t i = 0; i < reports.size(); ++i)
    watched[i] = {reports[i].connection.get(), POLLIN, 0};
  const time_point deadline = clock::now() + host_ops::report_time;
  std::array<char, 65'536> buffer{};
  for (std::size_t open_count = reports.size(); open_count != 0;) {
    const auto wait_ms = std::chrono::ceil<milliseconds>(deadline - clock::now()).count();
    if (::poll(watched.data(), watched.size(), std::max(0, static_cast<int>(wait_ms))) == 0) break;
    for (std::size_t i = 0; i < reports.size(); ++i) {
      if (std::exchange(watched[i].revents, 0) == 0) continue;
      const auto size = ::recv(watched[i].fd, buffer.data(), buffer.size(), 0);
      if (size == 0 || (size < 0 && errno == ECONNRESET)) reports[i].connection = {};
      if (size > 0) reports[i].text.append(buffer.data(), static_cast<std::size_t>(size));
      if (size > 0 && reports[i].text.size() <= report_bytes_max) continue;
      watched[i].fd = -1;
      --open_count;
    }
  }
  std::erase_if(reports,
                [](const auto& report) { return !report.connection && !report.is_complete(); });
  return reports;
}

void send_metrics(const std::vector<worker_report>& reports, http::responder& response) {
  merged_metrics merged;
  for (const worker_report& report : reports) {
    if (report.is_complete())
      merged.add(report.worker, std::string_view(report.text).substr(report.text.find('\n')));
    merged.add(report.worker,
               fmt::format("# HELP gossamer_worker_ready 1 if the worker can take new clients\n"
                           "# TYPE gossamer_worker_ready gauge\ngossamer_worker_ready {:d}",
                           report.obstacle().empty()));
  }
  response.type(ops::metrics_content_type).send(merged.text());
}

void send_readiness(const std::vector<worker_report>& reports, http::responder& response) {
  ops::readiness readiness{reports.empty() ? "no worker serves" : ""};
  const auto stays = [](const auto& report) {
    return report.obstacle() != handover_obstacle && report.obstacle() != leaving_obstacle;
  };
  const bool has_staying_worker = std::ranges::any_of(reports, stays);
  for (const worker_report& report : reports) {
    if (has_staying_worker && !stays(report)) continue;
    if (const std::string obstacle = report.obstacle(); !obstacle.empty())
      readiness.missing = fmt::format("worker {}: {}", report.worker, obstacle);
  }
  response.status(readiness.http_status())
      .header("Cache-Control", "no-store")
      .json(readiness.json());
}

// A gossamer process that does not answer is no failure here, because its worker replaces it.
void send_liveness(const std::vector<worker_report>& reports, http::responder& response) {
  std::vector<unsigned> hanging_workers;
  for (const worker_report& report : reports) {
    if (report.obstacle() == hang_obstacle) hanging_workers.push_back(report.worker);
  }
  response.header("Cache-Control", "no-store");
  if (hanging_workers.empty()) {
    response.json(ops::health().json());
  } else {
    response.status(503).json(
        fmt::format(R"({{"status":"hanging","workers":[{}]}})", fmt::join(hanging_workers, ",")));
  }
}

}  // namespace

host_ops::host_ops(lane_group& lanes, std::string address, const ops::metrics& metrics)
    : address_(std::move(address)),
      metrics_(metrics),
      shared_socket_(bind_shared(address_)),
      server_(lanes, routes_,
              {.connections_max = 64, .on_service_lane = true, .log = lanes.options().log}) {
  for (const auto& route : {std::pair("/metrics", &send_metrics), {"/readyz", &send_readiness}}) {
    routes_.get(route.first, [this, send = route.second](const auto&, http::responder& response) {
      const error_code error = collectors_.run(
          [this, send, response]() mutable { send(collect_reports(address_), response); });
      if (error) response.status(503).send("too many requests wait\n");
    });
  }
  routes_.get("/healthz", [this](const auto&, http::responder& response) {
    const error_code error = liveness_collector_.run(
        [this, response]() mutable { send_liveness(collect_reports(address_), response); });
    if (error) send_liveness({}, response);  // Too many probes are no reason for a restart.
  });
}

void host_ops::start(std::function<std::string()> obstacle) {
  if (report_socket_) return;
  const auto log_failure = [this](const error_code& error) {
    server_.options().log.error("GOSSAMER_HOST_OPS_LISTEN: this worker cannot listen on {}: {}",
                                address_, error.message());
  };
  report_socket_ = unique_fd(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  for (unsigned worker = 0; worker < workers_max; ++worker) {
    const socket_address address = report_address(address_, worker);
    if (::bind(report_socket_.get(), address.get(), address.size) == 0) break;
  }
  if (::listen(report_socket_.get(), backlog) != 0) return log_failure(last_error());
  reporter_ = std::thread([this, obstacle = std::move(obstacle)] { answer_siblings(obstacle); });
  if (::listen(shared_socket_.get(), backlog) != 0) return log_failure(last_error());
  http::listen_options shared;
  shared.fd = shared_socket_.get();
  const auto bound = server_.listen(shared);
  if (!bound) return log_failure(bound.error());
  (void)shared_socket_.release();
}

// `withdraw` shuts the socket down, which makes `accept4` fail with EINVAL.
void host_ops::answer_siblings(const std::function<std::string()>& obstacle) const {
  constexpr timeval send_timeout{1, 0};
  for (;;) {
    const unique_fd sibling(::accept4(report_socket_.get(), nullptr, nullptr, SOCK_CLOEXEC));
    if (!sibling && errno == EINVAL) return;
    if (!sibling) {
      std::this_thread::sleep_for(milliseconds(10));
      continue;
    }
    const std::string text = obstacle() + '\n' + metrics_.text() + '\0';
    (void)::setsockopt(sibling.get(), SOL_SOCKET, SO_SNDTIMEO, &send_timeout, sizeof send_timeout);
    (void)::send(sibling.get(), text.data(), text.size(), MSG_NOSIGNAL);
  }
}

void host_ops::withdraw() {
  if (!reporter_.joinable()) return;
  server_.stop_listening();
  (void)::shutdown(report_socket_.get(), SHUT_RDWR);
  reporter_.join();
  report_socket_ = {};
  const auto closed = std::make_shared<std::promise<void>>();
  server_.close_connections(seconds(1), [closed] { closed->set_value(); });
  (void)closed->get_future().wait_for(seconds(2));
}

}  // namespace gossamer::npm_child
