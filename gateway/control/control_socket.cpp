// The HTTP routes of the Unix socket through which commands such as `gossamer members` reach a
// node. A session id has the tag (a short number) of the node that made it, and the index of its
// lane.
#include "gateway/control/control_socket.hpp"

#include "gateway/control/draining_workers.hpp"
#include "gateway/control/members_text.hpp"
#include "gateway/control/votes_text.hpp"
#include "gateway/http/listener.hpp"
#include "runtime/base/aligned_time.hpp"
#include "runtime/base/log_field.hpp"
#include "runtime/base/plain_text.hpp"
#include "runtime/base/small_file.hpp"
#include "runtime/node/cluster_node.hpp"
#include "runtime/node/node_metadata.hpp"

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <future>
#include <iterator>
#include <sys/stat.h>
#include <unistd.h>
#include <utility>

namespace gossamer::control {
namespace {

constexpr unsigned only_owner = 0600;

/// Returns true if the session id carries the member's present tag, or one of its former tags.
bool has_made(const membership::member_record& record, const session_id& id) {
  const auto& former_tags = record.former_tags;
  return record.tag == id.tag() ||
         std::find(former_tags.begin(), former_tags.end(), id.tag()) != former_tags.end();
}

/// Returns a sentence that says which member and lane have made this session id.
std::string owner_text(std::string_view sid, const node::cluster_view& view) {
  const auto id = session_id::parse(sid);
  if (!id) return "this is no id of a session: it must have 20 characters of A-Z a-z 0-9 - _\n";
  std::string owners;
  for (const auto& peer : view.members) {
    const auto& record = peer.record;
    if (!has_made(record, *id)) continue;
    const bool is_self = &peer == &view.members.front();
    owners += fmt::format("{}{}, lane {}{}", owners.empty() ? "" : "; or ", record.name,
                          static_cast<unsigned>(id->lane()), is_self ? " (this node)" : "");
  }
  if (!owners.empty()) return owners + "\n";
  return fmt::format(
      "no member has made this id (tag {}): it is from before a restart, of another "
      "server, or from generate_id\n",
      id->tag().value);
}

using change = result<void> (*)(node::socket_network&, const membership::aead_key&);

/// Applies a change of the keyring to the secret in the request's body. With `with_all_line_ends`,
/// it is first applied to the variants of the secret that have other line ends.
void change_keys(node::socket_network& network, change apply, bool with_all_line_ends,
                 const http::routed_request& request, http::responder& response) {
  constexpr unsigned bad_request = 400;
  constexpr unsigned conflict = 409;
  const std::string& secret = request.body();
  if (secret.size() < links::secret_bytes_min) {
    return response.status(bad_request)
        .send(fmt::format("a secret must have at least {} bytes\n", links::secret_bytes_min));
  }
  const auto spellings =
      with_all_line_ends ? with_other_line_ends(secret) : std::vector<std::string>();
  for (const auto& spelling : spellings) {
    const auto outcome = apply(network, links::cluster_key(spelling));
    if (outcome || outcome.error() == membership::errc::unknown_key) continue;
    return response.status(conflict).send(outcome.error().message() + "\n");
  }
  const auto outcome = apply(network, links::cluster_key(secret));
  if (!outcome) return response.status(conflict).send(outcome.error().message() + "\n");
  response.send(network.key_names() + "\n");
}

/// Answers with the worker that holds the affinity key in the request's body. On a server without a
/// Node application, the body is the `TYPE/KEY` of an entity.
void name_key_holder(const inventory& contents, const http::routed_request& request,
                     http::responder& response) {
  constexpr std::size_t key_bytes_max = 1024;
  const std::string& key = request.body();
  if (key.empty() || key.size() > key_bytes_max || !is_utf8(key))
    return response.status(400).send("a key must have 1 to 256 characters, in UTF-8\n");
  const bool as_json = request.query("json").has_value();
  auto answer = [key, as_json, response](const std::string& holder_name) mutable {
    if (holder_name.empty())
      return response.status(409).send(fmt::format("no worker holds the key {}\n", log_field(key)));
    if (!as_json) return response.send(holder_name + "\n");
    const auto json =
        fmt::format(R"({{"key":{},"holder":{}}})", to_json(key), to_json(holder_name));
    response.json(without_controls(json) + "\n");
  };
  if (contents.application->find_key) return contents.application->find_key(key, answer);
  if (!contents.application->identity.empty()) {
    return response.status(409).send(
        "the application has no affinity rules; GOSSAMER_AFFINITY sets them\n");
  }
  contents.actors(key, [key, answer, response](const actor_list& owners) mutable {
    const auto holder = entity_holder(key, owners);
    if (!holder) return response.status(409).send(holder.error().message);
    answer(*holder);
  });
}

void send_members(const node::cluster_view& view, const usages_by_id& usages, bool as_json,
                  http::responder& response) {
  std::vector<member> members;
  member_hosts hosts{view.hosts};
  for (const auto& peer : view.members) {
    members.push_back(public_member(peer));
    if (const auto host = node::host_in(peer.record.metadata); !host.empty())
      hosts.names_by_id.emplace(members.back().id, host);
  }
  const drains_by_id drains = draining_workers::of_process().get();
  if (as_json)
    return response.json(members_json(members, drains, hosts, view.members_min, usages) + "\n");
  response.send(members_table(members, std::chrono::system_clock::now(), drains, hosts, usages));
}

/// Declares that the hosts in the request's body have ended. Runs on: the service lane.
void end_hosts(node::cluster_node& own_node, const logger& log, const http::routed_request& request,
               http::responder& response) {
  const auto names = from_json<std::vector<std::string>>(request.body());
  if (!names) return response.status(400).send(names.error().message() + "\n");
  const std::set hosts(names->begin(), names->end());
  if (const auto refusal =
          refusal_to_end(own_node.view().hosts, hosts, request.query("yes").has_value()))
    return response.status(409).send(*refusal + "\n");
  own_node.core().votes().declare_ended(hosts, wall_microseconds());
  log.warn("cluster: an operator has declared these hosts ended: {}", fmt::join(hosts, ", "));
  response.send(fmt::format("the cluster goes on without {}\n", fmt::join(hosts, ", ")));
}

}  // namespace

std::optional<std::string> make_private_folder(const std::string& folder) {
  const auto describe = [&](int error) {
    return fmt::format("{}: {}", folder, std::strerror(error));
  };
  const int mkdir_error = ::mkdir(folder.c_str(), S_IRWXU) == 0 ? 0 : errno;
  struct stat status{};
  if (::lstat(folder.c_str(), &status) != 0)
    return describe(mkdir_error != 0 ? mkdir_error : errno);
  if (!S_ISDIR(status.st_mode) || status.st_uid != ::geteuid() ||
      (status.st_mode & (S_IWGRP | S_IWOTH)) != 0) {
    return folder + " must be a folder that only this user can change";
  }
  if (::access(folder.c_str(), W_OK) != 0) return describe(errno);
  return std::nullopt;
}

control_socket::control_socket(lane_group& lanes, const server_source& servers, const logger& log)
    : lanes_(lanes),
      server_(lanes, routes_,
              http::server_options{.connections_max = 16, .on_service_lane = true, .log = log}) {
  routes_.post("/trace", [servers](const auto& request, auto& response) {
    const auto filter = from_json<tracing::trace_filter>(request.body());
    if (!filter || !filter->is_valid())
      return response.status(400).send(
          "give --key, --user, --room or --socket, with 1 to 1024 bytes of UTF-8\n");
    std::string lines;
    for (const server& each_server : servers()) {
      const auto new_lines = each_server.contents.trace(*filter);
      if (!new_lines) return response.status(409).send("the node stops, or 8 traces run already\n");
      lines += *new_lines;
    }
    response.send(lines);
  });
  routes_.get("/application", [servers](const auto&, auto& response) {
    const auto all_servers = servers();
    response.send(all_servers.empty() ? "" : all_servers.front().contents.application->identity);
  });
  routes_.post("/key", [servers](const auto& request, auto& response) {
    const auto all_servers = servers();
    if (all_servers.empty()) return response.status(409).send("the node has no server yet\n");
    name_key_holder(all_servers.front().contents, request, response);
  });
  routes_.get("/actors", [servers](const auto& request, auto& response) {
    const auto all_servers = servers();
    if (all_servers.empty()) return response.status(409).send("the node has no server yet\n");
    all_servers.front().contents.actors(
        {}, [as_json = request.query("json").has_value(), response](actor_list list) mutable {
          response.send(actors_text(std::move(list), as_json));
        });
  });
  routes_.post("/emit", [servers](const auto& request, auto& response) {
    const auto event = from_json<emit_request>(request.body());
    if (!event) return response.status(400).send(event.error().message() + "\n");
    const auto all_servers = servers();
    if (all_servers.empty()) return response.status(409).send("the node has no server yet\n");
    const inventory& first = all_servers.front().contents;
    const emit_function& emit = first.application->emit ? first.application->emit : first.emit;
    emit(*event, [response](const outcome<std::size_t>& count) mutable {
      if (!count) return response.status(409).send(count.error().message + "\n");
      response.send(fmt::format("sent to {} socket{}\n", *count, *count == 1 ? "" : "s"));
    });
  });
}

control_socket::control_socket(lane_group& lanes, node::cluster_node& own_node,
                               node::socket_network& network, const view_source& latest_view,
                               const server_source& servers)
    : control_socket(lanes, servers, lanes.options().log) {
  is_single_ = false;
  add_routes(network, latest_view);
  add_explanations(latest_view, servers);
  routes_.get("/members", [latest_view, servers](const auto& request, auto& response) {
    auto send = [view = latest_view(), as_json = request.query("json").has_value(),
                 response](const usages_by_id& usages) mutable {
      send_members(*view, usages, as_json, response);
    };
    const auto all_servers = servers();
    if (all_servers.empty() || !all_servers.front().contents.application->ask_usages)
      return send({});
    all_servers.front().contents.application->ask_usages(std::move(send));
  });
  routes_.post("/ended", [&own_node, &lanes](const auto& request, auto& response) {
    end_hosts(own_node, lanes.options().log, request, response);
  });
  routes_.post("/rebalance", [servers](const auto& request, auto& response) {
    auto close_counts = from_json<clients_by_node>(request.body());
    if (!close_counts) return response.status(400).send(close_counts.error().message() + "\n");
    const auto all_servers = servers();
    if (all_servers.empty()) return response.status(409).send("the node has no server yet\n");
    all_servers.front().contents.shed(
        *close_counts, [response](const auto& nodes) mutable { response.json(nodes); });
  });
}

control_socket::~control_socket() = default;

void control_socket::add_routes(node::socket_network& network, const view_source& latest_view) {
  routes_.get("/keys", [&network](const auto&, auto& response) {
    response.send(network.key_names() + "\n");
  });
  const auto add_change = [&](const std::string& path, bool with_all_line_ends, change apply) {
    routes_.post(path, [&network, apply, with_all_line_ends](const auto& request, auto& response) {
      change_keys(network, apply, with_all_line_ends, request, response);
    });
  };
  add_change("/keys/install", /*with_all_line_ends=*/true,
             [](auto& target, const auto& key) { return target.keys().add(key); });
  add_change("/keys/use", /*with_all_line_ends=*/false,
             [](auto& target, const auto& key) { return target.keys().use(key); });
  add_change("/keys/remove", /*with_all_line_ends=*/true,
             [](auto& target, const auto& key) { return target.remove_key(key); });
  routes_.post("/leave", [latest_view](const auto&, auto& response) {
    const auto view = latest_view();
    const auto& self = view->members.front().record;
    response.send(self.name + " leaves the cluster and ends\n");
    // A second signal would end the process at once.
    if (!self.leaving || !view->stay_out_reason.empty()) ::kill(::getpid(), SIGTERM);
  });
}

void control_socket::add_explanations(const view_source& latest_view,
                                      const server_source& servers) {
  const auto rooms_in = [](const std::vector<server>& all_servers) {
    std::vector<room_entry> rooms;
    for (const server& each_server : all_servers) {
      auto server_rooms = each_server.contents.rooms();
      std::move(server_rooms.begin(), server_rooms.end(), std::back_inserter(rooms));
    }
    return rooms;
  };
  routes_.get("/counts", [servers, latest_view](const auto& request, auto& response) {
    std::vector<nsp_entry> namespaces;
    for (const server& each_server : servers()) {
      auto server_namespaces = each_server.contents.namespaces();
      std::move(server_namespaces.begin(), server_namespaces.end(), std::back_inserter(namespaces));
    }
    response.send(counts_text(namespaces, latest_view()->members.front().record.name,
                              request.query("json").has_value()));
  });
  routes_.get("/rooms", [servers, latest_view, rooms_in](const auto& request, auto& response) {
    response.send(rooms_text(rooms_in(servers()), latest_view()->members.front().record.name,
                             request.query("json").has_value()));
  });
  routes_.post("/explain/emit", [=](const auto& request, auto& response) {
    constexpr unsigned bad_request = 400;
    const auto target = read_broadcast_target(request.body());
    if (!target) return response.status(bad_request).send("the body must be JSON\n");
    const auto all_servers = servers();
    const auto self = latest_view()->members.front().record;
    auto local_rooms = target->rooms.empty() ? std::vector<room_entry>() : rooms_in(all_servers);
    // A socket is alone in the room of its id.
    for (const auto& name : target->rooms) {
      const auto id = session_id::parse(name);
      if (!id || !has_made(self, *id)) continue;
      local_rooms.push_back({target->nsp, name, 1, {static_cast<std::size_t>(id->lane())}});
    }
    for (const server& each_server : target->rooms.empty() ? all_servers : std::vector<server>()) {
      for (const auto& nsp : each_server.contents.namespaces())
        local_rooms.push_back({nsp.name, "", nsp.sockets, {}});
    }
    std::vector<node::node_port::routing_reason> peer_reasons;
    if (!all_servers.empty())
      peer_reasons = all_servers.front().port->explain(target->nsp, target->rooms);
    response.send(explain_emit(*target, self.name, local_rooms, peer_reasons,
                               request.query("json").has_value()));
  });
  routes_.get("/explain/sid/:sid", [latest_view](const auto& request, auto& response) {
    const auto text = owner_text(request.param("sid"), *latest_view());
    if (!session_id::parse(request.param("sid"))) response.status(400);
    response.send(text);
  });
}

void control_socket::listen(const std::string& folder, const std::string& name,
                            bool is_replacement) {
  file_ = fmt::format("{}/{}.{}", folder, name, is_single_ ? "single" : "sock");
  folder_ = folder;
  has_predecessor_ = is_replacement;
  open();
  (void)lanes_.service().post([this](lane& home) { on_timer(home.now()); });
}

void control_socket::open() {
  const logger& log = lanes_.options().log;
  std::optional<std::string> problem = make_private_folder(folder_);
  if (problem) {
    *problem += "; set cluster_control_dir";
  } else {
    http::listen_options options;
    options.address = "unix:" + path_.emplace(file_).text();
    options.unix_mode = only_owner;
    auto bindings = http::bind_listeners(server_, lanes_.service(), options);
    if (bindings) {
      listener_ = std::move(bindings->front().instance);
      stamp_ = file_stamp(file_);
      has_predecessor_ = has_warned_ = false;
      server_.options().log.info("cluster: the control socket is {}", file_);
      return (void)listener_->start();
    }
    if (has_predecessor_ && bindings.error() == boost::system::errc::address_in_use) return;
    problem = fmt::format("{}: {}", options.address, bindings.error().message());
  }
  has_predecessor_ = false;
  // A server without a cluster needs no writable folder, so a failure is no warning there.
  if (!std::exchange(has_warned_, true))
    log.write(is_single_ ? log_level::info : log_level::warn, "cluster: no control socket: {}",
              *problem);
}

// A logout or a cleaner may remove the file, and a folder may become writable only later.
void control_socket::on_timer(time_point now) {
  lane& home = lanes_.service();
  if (listener_ && file_stamp(file_) != stamp_) home.dispose(std::move(listener_));
  if (!listener_) open();
  home.arm(*this, next_multiple(now, has_predecessor_ ? retry_timer::interval : seconds(1)));
}

void control_socket::close() {
  constexpr milliseconds timeout{100};
  const auto closed = std::make_shared<std::promise<void>>();
  const auto has_released = std::make_shared<std::promise<void>>();
  const auto posted = lanes_.service().post([this, has_released](lane& home) {
    cancel();
    // The start of a new listener may still be queued, and must come before its end.
    (void)home.post([instance = std::move(listener_), has_released]() mutable {
      instance.reset();
      has_released->set_value();
    });
  });
  if (posted == post_result::accepted)
    (void)lanes_.await(has_released->get_future(), clock::now() + 5 * timeout);
  server_.close_connections(timeout, [closed] { closed->set_value(); });
  (void)lanes_.await(closed->get_future(), clock::now() + 5 * timeout);
}

}  // namespace gossamer::control
