#include "gateway/control/control_socket.hpp"

#include "gateway/control/members_text.hpp"
#include "runtime/base/plain_text.hpp"

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <fmt/format.h>
#include <future>
#include <iterator>
#include <sys/stat.h>
#include <unistd.h>

namespace gossamer::control {
namespace {

constexpr unsigned only_owner = 0600;

bool has_made(const membership::member_record& who, const session_id& id) {
  const auto& former = who.former_tags;
  return who.tag == id.tag() || std::find(former.begin(), former.end(), id.tag()) != former.end();
}

/// Whose session has this id, as a sentence.
std::string owner_text(std::string_view sid, const node::cluster_view& now) {
  const auto id = session_id::parse(sid);
  if (!id) return "this is no id of a session: it must have 20 characters of A-Z a-z 0-9 - _\n";
  std::string owners;
  for (const auto& each : now.members) {
    const auto& record = each.record;
    if (!has_made(record, *id)) continue;
    const bool is_self = &each == &now.members.front();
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

/// With `with_all_line_ends`, the change is applied first to the other spellings of the secret.
void change_keys(node::socket_network& network, change what, bool with_all_line_ends,
                 const http::routed_request& request, http::responder& response) {
  constexpr unsigned bad_request = 400;
  constexpr unsigned conflict = 409;
  const std::string& secret = request.body();
  if (network.keys().empty()) {
    return response.status(conflict).send("this node has no secret: restart it with one\n");
  }
  if (secret.size() < links::secret_bytes_min) {
    return response.status(bad_request)
        .send(fmt::format("a secret must have at least {} bytes\n", links::secret_bytes_min));
  }
  const auto others =
      with_all_line_ends ? with_other_line_ends(secret) : std::vector<std::string>();
  for (const auto& other : others) {
    const auto changed = what(network, links::cluster_key(other));
    if (changed || changed.error() == membership::errc::unknown_key) continue;
    return response.status(conflict).send(changed.error().message() + "\n");
  }
  const auto changed = what(network, links::cluster_key(secret));
  if (!changed) return response.status(conflict).send(changed.error().message() + "\n");
  response.send(network.key_names() + "\n");
}

}  // namespace

std::optional<std::string> make_private_folder(const std::string& folder) {
  const auto because = [&](int error) {
    return fmt::format("{}: {}", folder, std::strerror(error));
  };
  const int not_made = ::mkdir(folder.c_str(), S_IRWXU) == 0 ? 0 : errno;
  struct stat found {};
  if (::lstat(folder.c_str(), &found) != 0) return because(not_made != 0 ? not_made : errno);
  if (!S_ISDIR(found.st_mode) || found.st_uid != ::geteuid() ||
      (found.st_mode & (S_IWGRP | S_IWOTH)) != 0) {
    return folder + " must be a folder that only this user can change";
  }
  if (::access(folder.c_str(), W_OK) != 0) return because(errno);
  return std::nullopt;
}

control_socket::control_socket(lane_group& lanes, const server_source& servers, const logger& log)
    : lanes_(lanes),
      server_(lanes, routes_,
              http::server_options{.connections_max = 16, .on_service_lane = true, .log = log}) {
  routes_.post("/trace", [servers](const auto& request, auto& response) {
    const auto what = from_json<tracing::trace_filter>(request.body());
    if (!what || !what->is_valid())
      return response.status(400).send(
          "give --user, --room or --socket, with 1 to 1024 bytes of UTF-8\n");
    std::string lines;
    for (const server& one : servers()) {
      const auto more = one.has.trace(*what);
      if (!more) return response.status(409).send("the node stops, or 8 traces run already\n");
      lines += *more;
    }
    response.send(lines);
  });
  routes_.get("/application", [servers](const auto&, auto& response) {
    const auto all = servers();
    response.send(all.empty() ? "" : all.front().has.application->identity);
  });
  routes_.post("/emit", [servers](const auto& request, auto& response) {
    const auto what = from_json<emit_request>(request.body());
    if (!what) return response.status(400).send(what.error().message() + "\n");
    const auto all = servers();
    if (all.empty()) return response.status(409).send("the node has no server yet\n");
    const inventory& first = all.front().has;
    const emit_function& emit = first.application->emit ? first.application->emit : first.emit;
    emit(*what, [response](const outcome<std::size_t>& count) mutable {
      if (!count) return response.status(409).send(count.error().message + "\n");
      response.send(fmt::format("sent to {} socket{}\n", *count, *count == 1 ? "" : "s"));
    });
  });
}

control_socket::control_socket(lane_group& lanes, node::socket_network& network,
                               const view_source& latest, const server_source& servers)
    : control_socket(lanes, servers, lanes.options().log) {
  is_single_ = false;
  add_routes(network, latest);
  add_explanations(latest, servers);
  routes_.post("/rebalance", [servers](const auto& request, auto& response) {
    auto wanted = from_json<clients_by_node>(request.body());
    if (!wanted) return response.status(400).send(wanted.error().message() + "\n");
    const auto all = servers();
    if (all.empty()) return response.status(409).send("the node has no server yet\n");
    all.front().has.shed(*wanted, [response](const auto& nodes) mutable { response.json(nodes); });
  });
}

void control_socket::add_routes(node::socket_network& network, const view_source& latest) {
  routes_.get("/members", [latest](const auto& request, auto& response) {
    const auto view = latest();
    std::vector<member> all;
    for (const auto& each : view->members) all.push_back(public_member(each));
    if (request.query("json")) return response.json(members_json(all) + "\n");
    response.send(members_table(all, std::chrono::system_clock::now()));
  });
  routes_.get("/keys", [&network](const auto&, auto& response) {
    response.send(network.key_names() + "\n");
  });
  const auto add_change = [&](const std::string& path, bool with_all_line_ends, change what) {
    routes_.post(path, [&network, what, with_all_line_ends](const auto& request, auto& response) {
      change_keys(network, what, with_all_line_ends, request, response);
    });
  };
  add_change("/keys/install", true, [](auto& of, const auto& key) { return of.keys().add(key); });
  add_change("/keys/use", false, [](auto& of, const auto& key) { return of.keys().use(key); });
  add_change("/keys/remove", true, [](auto& of, const auto& key) { return of.remove_key(key); });
  routes_.post("/leave", [latest](const auto&, auto& response) {
    const auto view = latest();
    const auto& self = view->members.front().record;
    response.send(self.name + " leaves the cluster and ends\n");
    // A second signal would end the process at once.
    if (!self.leaving || !view->name_holder.empty()) ::kill(::getpid(), SIGTERM);
  });
}

void control_socket::add_explanations(const view_source& latest, const server_source& servers) {
  const auto rooms_in = [](const std::vector<server>& all) {
    std::vector<room_entry> rooms;
    for (const server& one : all) {
      auto more = one.has.rooms();
      std::move(more.begin(), more.end(), std::back_inserter(rooms));
    }
    return rooms;
  };
  routes_.get("/counts", [servers, latest](const auto& request, auto& response) {
    std::vector<nsp_entry> all;
    for (const server& one : servers()) {
      auto more = one.has.namespaces();
      std::move(more.begin(), more.end(), std::back_inserter(all));
    }
    response.send(
        counts_text(all, latest()->members.front().record.name, request.query("json").has_value()));
  });
  routes_.get("/rooms", [servers, latest, rooms_in](const auto& request, auto& response) {
    response.send(rooms_text(rooms_in(servers()), latest()->members.front().record.name,
                             request.query("json").has_value()));
  });
  routes_.post("/explain/emit", [=](const auto& request, auto& response) {
    constexpr unsigned bad_request = 400;
    const auto what = read_emitted(request.body());
    if (!what) return response.status(bad_request).send("the body must be JSON\n");
    const auto all = servers();
    const auto self = latest()->members.front().record;
    auto here = what->to.empty() ? std::vector<room_entry>() : rooms_in(all);
    for (const auto& name : what->to) {  // a socket is alone in the room of its id
      const auto id = session_id::parse(name);
      if (!id || !has_made(self, *id)) continue;
      here.push_back({what->nsp, name, 1, {static_cast<std::size_t>(id->lane())}});
    }
    for (const server& one : what->to.empty() ? all : std::vector<server>()) {
      for (const auto& nsp : one.has.namespaces()) here.push_back({nsp.name, "", nsp.sockets, {}});
    }
    std::vector<node::node_port::routing_reason> others;
    if (!all.empty()) others = all.front().port->explain(what->nsp, what->to);
    response.send(explain_emit(*what, self.name, here, others, request.query("json").has_value()));
  });
  routes_.get("/explain/sid/:sid", [latest](const auto& request, auto& response) {
    const auto text = owner_text(request.param("sid"), *latest());
    if (!session_id::parse(request.param("sid"))) response.status(400);
    response.send(text);
  });
}

void control_socket::listen(const std::string& folder, const std::string& name,
                            bool is_replacement) {
  const auto& log = lanes_.options().log;
  // A single server needs no folder that it can write, so it does not warn.
  const log_level level = is_single_ ? log_level::info : log_level::warn;
  if (const auto why = make_private_folder(folder)) {
    return log.write(level, "cluster: no control socket: {}; set cluster_control_dir", *why);
  }
  http::listen_options where;
  where.address = fmt::format("unix:{}/{}.{}", folder, name, is_single_ ? "single" : "sock");
  where.unix_mode = only_owner;
  where.waits_if_in_use = is_replacement;
  if (const auto bound = server_.listen(where); !bound) {
    log.write(level, "cluster: no control socket: {}: {}", where.address, bound.error().message());
  }
}

void control_socket::close() {
  constexpr milliseconds timeout{100};
  server_.stop_listening();
  const auto closed = std::make_shared<std::promise<void>>();
  server_.close_connections(timeout, [closed] { closed->set_value(); });
  (void)lanes_.await(closed->get_future(), clock::now() + 5 * timeout);
}

}  // namespace gossamer::control
