// The methods of `server` that open its ports: those for clients, and the operators' port ("ops"),
// which serves `/healthz` and `/metrics`. The first `listen` also joins the cluster and Redis.
#include "gateway/http/fresh_tls.hpp"
#include "gateway/server/server_parts.hpp"

#include <mutex>
#include <utility>

namespace gossamer {

result<bound_address> server::listen_ops(const ops_options& address) {
  refuse_on_lane("server::listen_ops", "call it on another thread");
  const std::lock_guard lock(parts_->listening);
  if (parts_->ready.is_draining()) return make_error_code(errc::server_stopped);
  http::listen_options options;
  options.address = address.host;
  options.port = address.port;
  options.waits_if_in_use = parts_->waits_for_ports;
  const auto bound = parts_->ops_http->listen(options);
  if (!bound) {
    parts_->settings.log.error("cannot listen for operators address={} port={} reason={}",
                               address.host, address.port, bound.error().message());
    return bound.error();
  }
  bound_address endpoint{bound->address, bound->port};
  if (!parts_->ops_bound) parts_->ops_bound = endpoint;
  return endpoint;
}

std::optional<bound_address> server::ops_address() const {
  const std::lock_guard lock(parts_->listening);
  return parts_->ops_bound;
}

// The first `listen` or `start` opens the operators' port too.
result<void> server::open_ops() {
  if (parts_->ready.is_draining()) return make_error_code(errc::server_stopped);
  if (parts_->runtime->lanes().options().drive == lane_drive::stepped) return errc::not_supported;
  if (!parts_->settings.ops || ops_address()) return {};
  const auto ops = listen_ops(*parts_->settings.ops);
  return ops ? result<void>() : ops.error();
}

result<void> server::start() {
  refuse_on_lane("server::start", "call it on another thread");
  if (const auto opened = open_ops(); !opened) return opened;
  if (const auto joined = parts_->cluster->join(); !joined) return joined;
  const std::lock_guard lock(parts_->listening);
  if (parts_->ready.is_draining()) return make_error_code(errc::server_stopped);
  if (parts_->ready.serves()) return {};
  parts_->cluster->set_clientless(true);
  parts_->connect_redis();
  parts_->begin_serving();
  return {};
}

result<bound_address> server::listen(listen_options address) {
  refuse_on_lane("server::listen", "call it on another thread");
  const std::vector<bound_address> further = std::move(address.further);
  auto first = listen_at(address, /*is_last=*/further.empty());
  address.fd.reset();
  if (!first) return first;
  for (const bound_address& own : further) {
    address.host = own.host;
    address.port = own.port;
    if (auto bound = listen_at(address, /*is_last=*/&own == &further.back()); !bound) return bound;
  }
  return first;
}

result<bound_address> server::listen_at(const listen_options& address, bool is_last) {
  if (const auto opened = open_ops(); !opened) return opened.error();
  http::listen_options options;
  options.address = address.host;
  options.port = address.port;
  options.unix_mode = address.unix_mode;
  options.fd = address.fd;
  options.waits_if_in_use = parts_->waits_for_ports;
  options.ticks_for_others = [port = &parts_->port_share] { return port->ticks_for_others(); };
  if (address.tls) {
    std::string problem;
    auto context = http::fresh_tls_context::make(*address.tls, parts_->settings.log, &problem,
                                                 http::fresh_tls_context::check_interval,
                                                 parts_->cluster->ticket_keys());
    if (!context) {
      parts_->settings.log.error("cannot listen with TLS address={} port={} reason={}",
                                 options.address, options.port, problem);
      return context.error();
    }
    options.tls = std::move(*context);
  }
  if (const auto joined = parts_->cluster->join(); !joined) return joined.error();
  // On a shared port, a client's next request may reach any node. So all nodes must first know the
  // tag by which session ids name this node.
  if (address.fd) {
    parts_->port_share.watch_staying_clients();
    parts_->ready.await_others();
  }
  // The server may have begun to stop in the meantime.
  const std::lock_guard lock(parts_->listening);
  if (parts_->ready.is_draining()) return make_error_code(errc::server_stopped);
  parts_->connect_redis();  // This must happen before the first client can emit.
  auto bound = parts_->http_server->listen(options);
  if (!bound) {
    parts_->settings.log.error("cannot listen address={} port={} reason={}", options.address,
                               options.port, bound.error().message());
    return bound.error();
  }
  if (is_last) {
    parts_->cluster->set_clientless(false);
    parts_->begin_serving();
    parts_->assignment.start_reports();
  }
  return bound_address{bound->address, bound->port};
}

}  // namespace gossamer
