// What a program may set of a server. Names and defaults are Socket.IO's, in snake_case.
//
// Errors: a bad value makes the constructor of `server` throw std::invalid_argument, which names
// the option and what is allowed. docs/reference/options.md lists all of them.
#pragma once

#include "gossamer/deflate_options.hpp"
#include "gossamer/engine_session.hpp"
#include "gossamer/http.hpp"
#include "gossamer/http_options.hpp"
#include "gossamer/log.hpp"
#include "gossamer/parser.hpp"
#include "gossamer/plain_function.hpp"
#include "gossamer/session.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <fmt/format.h>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <regex>
#include <string>
#include <string_view>
#include <vector>

namespace caf {
class actor_system_config;
}

namespace gossamer {

class parser;
class session_id;
namespace detail {
class database;
}

/// Accepts or refuses a handshake. A refused client gets code 4 with the text, or `Forbidden` if it
/// is empty. Any thread; the first call counts.
using handshake_decision = std::function<void(bool allowed, std::string refusal_text)>;

/// Sees each request under the path before the engine does, including polls and upgrades.
using engine_middleware = http::middleware;
using engine_next = http::middleware_next;

/// A request that the engine refused with one of Engine.IO's error codes.
struct connection_error {
  int code = 3;
  std::string_view message;  // `Bad request`
  std::string_view context;  // `TRANSPORT_MISMATCH`
  std::string_view sid;      // the session id in the request; empty if it has none
  /// Null if the session's lane refused it.
  const http::request* request = nullptr;
};

/// The address for operators, see docs/operations.md. It has no passwords: do not make it public.
struct ops_options {
  std::string host = "127.0.0.1";  // as in listen_options
  std::uint16_t port = 9464;       // 0: the kernel chooses
};

/// All servers on one actor system share one node. So their cluster options must be equal, except
/// `scope`.
struct cluster_options {
  /// Unique in the cluster. Empty: the machine's name and the port of `listen`.
  std::string name{};
  /// Where other nodes reach this one by UDP and TCP: an IP address with a port, e.g.
  /// `0.0.0.0:7946`. Without a secret only a loopback address is allowed. Empty: no cluster.
  std::string listen{};
  /// The address that the others are told, with or without a port. `auto`: that of `listen`, or if
  /// that is 0.0.0.0 or `::`, the machine's address on its default route.
  std::string advertise = "auto";
  /// Where to find members: addresses, DNS names, `srv:NAME`, `file:PATH` or `exec:PROGRAM`.
  std::vector<std::string> join{};
  /// The same for all nodes: at least 16 bytes, better 32 random ones. Give it, or a file with it.
  std::string secret{};
  std::string secret_file{};
  /// Files with further secrets that this node accepts, for a change of the secret.
  std::vector<std::string> key_files{};
  /// Nodes with another label never join, e.g. those of a test system.
  std::string label{};
  /// How fast deaths are noticed: `default`, `fast` for a quiet LAN, or `wan`.
  std::string profile = "default";
  /// A folder of this node alone, which remembers members for the next start. Empty: none.
  std::string state_dir{};
  /// A folder for the socket through which `gossamer members`, `leave` and `keyring` ask this node.
  /// Only the user of this process may use it. Empty: none.
  std::string control_dir{};
  /// If a handler holds a lane so long, the others count this node as down until the lane turns.
  std::chrono::milliseconds lane_dead{15'000};
  /// If true, the process exits with code 70 when that happens, or when another node has its name.
  bool exit_when_unwell = false;
  /// Servers of different nodes with the same scope are one server. Empty: the option `path`. Two
  /// servers on one actor system need different ones.
  std::string scope{};
  /// What a server holds for clients whose sessions are on other nodes, until these answer: bytes
  /// of bodies, and complete POSTs. Beyond that a request gets 503.
  std::size_t forward_bytes_max = std::size_t{64} << 20U;
  std::size_t forward_requests_max = 10'000;
  /// When so many bytes wait for another node, lanes that send stop reading from their clients, and
  /// other threads get `errc::lane_full`.
  std::size_t link_queue_bytes_max = std::size_t{16} << 20U;
  /// What a gap does. `notify`: it calls the `on_gap` handlers. `reconnect`: it also closes the
  /// transports of the clients that may be affected. It applies to gaps of Redis too.
  std::string on_gap = "notify";
  /// If true, nodes of releases before TLS links can join, for a rolling upgrade.
  bool legacy_links = true;
  /// A stop waits so long for the next progress of its handover. All of it may take two minutes, or
  /// this time if that is longer.
  std::chrono::milliseconds handover_time{10'000};
  /// For a node that starts beside the one that it replaces; `gossamer cluster` sets it. Other
  /// nodes reach it at this address instead of `listen`. It shares its predecessor's name, and
  /// opens `listen`, for nodes that join, and all its other addresses as soon as they are free.
  std::string spare_listen{};
  /// Events and commands wait so long for a member that cannot be reached, within
  /// `link_queue_bytes_max`. If it returns by then, it has lost none of them.
  std::chrono::milliseconds hold_time{60'000};
  /// A node that reaches fewer members, including itself, is unready. It keeps its clients.
  std::size_t members_min = 1;
  /// A node with seeds waits at most so long for its cluster, and then serves with those it has
  /// found.
  std::chrono::milliseconds join_time{5'000};
  /// Copies of history and entities go to different zones if they can, and else to different hosts.
  /// Nodes without a zone count as one zone.
  std::string zone{};
  /// The name of this node's machine. Empty: the IP address at which the others reach the node.
  std::string machine{};
  /// After an event, the next ones wait up to this time before they go to other nodes, and then
  /// share their writes. This trades latency for CPU time. At most 20 ms; 0: they never wait.
  std::chrono::milliseconds write_interval{0};

  friend bool operator==(const cluster_options&, const cluster_options&) = default;
};

/// Whom the server tells that it is ready, how many clients it has, and that it stops: systemd or
/// `gossamer cluster`, by the protocol of sd_notify(3). `launched` fills it in.
struct notify_options {
  /// The path of a datagram socket; an abstract one begins with `@`. Empty: nobody.
  std::string socket{};
  /// The receiver wants to hear at least this often that the lanes turn. 0: it does not.
  std::chrono::milliseconds watchdog{0};
};

struct options {
  // -- Socket.IO ----------------------------------------------------------------------------------
  std::string path = "/socket.io";
  bool serve_client = true;
  /// The folder of the browser client (`socket.io.js`, ...). Empty: the client is not served.
  std::string client_dir{};
  /// A client that joins no namespace in this time is disconnected. A client whose middleware does
  /// not decide in this time gets CONNECT_ERROR.
  std::chrono::milliseconds connect_timeout{45'000};
  /// If true, a child namespace ends with its last socket, unless an actor or a handle holds one of
  /// its rooms. A `gossamer::nsp` of it then does nothing.
  bool cleanup_empty_child_namespaces = false;
  /// Limits the child namespaces. At the limit those without sockets and rooms end, whatever the
  /// option above says. If there are none, a client that asks for a new one gets CONNECT_ERROR `too
  /// many namespaces`.
  std::size_t child_namespaces_max = 10'000;
  /// The format of all packets of this server: `msgpack_parser()` or your own
  /// (gossamer/parser.hpp). Null: the default format of Socket.IO.
  std::shared_ptr<const gossamer::parser> parser{};
  /// Clients that return in time continue where they were, see docs/recovery.md. Without a value:
  /// off.
  std::optional<connection_state_recovery_options> connection_state_recovery{};

  // -- Engine.IO ----------------------------------------------------------------------------------
  std::chrono::milliseconds ping_interval{25'000};
  std::chrono::milliseconds ping_timeout{20'000};
  std::chrono::milliseconds upgrade_timeout{10'000};
  /// Bytes of one POST body or one WebSocket message.
  std::size_t max_http_buffer_size = 1'000'000;
  /// "polling", "websocket" or both.
  std::vector<std::string> transports{"polling", "websocket"};
  bool allow_upgrades = true;
  /// If true, clients of Engine.IO revision 3 (Socket.IO 1.x and 2.x) are accepted. Otherwise they
  /// get code 5.
  bool allow_eio3 = false;
  bool add_trailing_slash = true;
  std::optional<std::string> initial_packet{};
  std::optional<http::cors_options> cors{};
  /// Compresses WebSocket messages for clients that offer it (RFC 7692). Each message is compressed
  /// on its own, so a broadcast is compressed once for all receivers.
  std::optional<websocket::deflate_options> per_message_deflate{};
  /// Compresses answers to polls with gzip or deflate, if the client accepts it.
  std::optional<http::compression_options> http_compression = http::compression_options{};
  /// A cookie with the session id, in the answer to a polling handshake.
  std::optional<http::cookie_options> cookie{};
  /// They run in this order, after CORS.
  std::vector<engine_middleware> engine_middlewares{};
  // The functions below run on the connection's lane, several at once.
  /// Adds header fields to the answer to a handshake.
  plain_function<void(const handshake_info&, const session_id&, transport_kind,
                      http::header_fields& extra_fields)>
      initial_headers{};
  /// Adds header fields to the engine's answers: handshakes, polls, POSTs, the 101 of a WebSocket.
  plain_function<void(const http::request&, http::header_fields& extra_fields)> headers{};
  /// Receives refused requests. Runs on the session's lane as well.
  plain_function<void(const connection_error&)> on_connection_error{};
  /// Decides about each handshake.
  plain_function<void(std::shared_ptr<const handshake_info>, handshake_decision)> allow_request{};
  /// Makes session ids: 20 characters of A-Z a-z 0-9 - _, each id once.
  std::function<std::string(const handshake_info&)> generate_id{};

  // -- other nodes --------------------------------------------------------------------------------
  /// Nodes that are one server, from the first `listen` on; see docs/cluster.md. Off without
  /// `cluster.listen`.
  cluster_options cluster{};
  /// Changes the configuration of the server's own actor system before that exists:
  /// `config.add_message_type<T>("T")` for each type that actors send to other nodes.
  std::function<void(caf::actor_system_config&)> actor_system{};

  // -- Redis --------------------------------------------------------------------------------------
  /// A Redis server through which emitters and Node servers reach the clients, and are reached:
  /// `redis://user:password@host:6379`. Empty: none. See docs/redis.md.
  std::string redis{};
  /// The option `key` of @socket.io/redis-adapter. Empty means `socket.io`, as it does there.
  std::string redis_key = "socket.io";
  /// Old emitters say `of(id)` for a socket, which Node's server does not understand either.
  bool redis_namespace_as_socket_id = false;
  /// Also hears `<redis_key>#emitter`, where emitters of 2014 and one for Go write. One for Python
  /// writes there and in the usual place: its events would come twice.
  bool redis_old_emitters = false;
  /// A PEM file with the authorities that `rediss://` trusts. Empty: those of the system.
  std::string redis_ca_file{};
  /// The format that this server writes: `msgpack`, or `json` for adapters whose option `parser` is
  /// JSON. It reads both.
  std::string redis_parser = "msgpack";

  // -- proxies ------------------------------------------------------------------------------------
  /// Addresses and CIDR ranges, or `unix`. For these peers, X-Forwarded-For and X-Forwarded-Proto
  /// give the client's address and `secure`. See docs/balancers.md.
  std::vector<std::string> trusted_proxies{};
  /// If true, connections from `trusted_proxies` must begin with a PROXY header, version 1 or 2.
  bool proxy_protocol = false;

  // -- the process --------------------------------------------------------------------------------
  /// Threads for clients, at most 64. 0: one for each core, within the limits of the cgroup.
  std::size_t lanes = 0;
  /// For programs with a loop of their own: only the thread that calls `server::poll` runs
  /// handlers. There is one lane.
  bool polled = false;
  bool pin_cpus = false;
  /// Threads for `server::blocking`, at most 1,000. They start with its first call.
  std::size_t blocking_threads = 4;
  std::size_t lane_inbox_bytes_max = std::size_t{64} << 20U;
  /// A handler that runs longer is logged.
  std::chrono::milliseconds slow_handler{100};
  /// Limits of the outgoing bytes of one client; none is smaller than the one before. Over the soft
  /// limit, volatile packets are dropped. Over the hard limit, a client that takes nothing for 5 s
  /// is disconnected. At the cap it is disconnected at once.
  std::size_t send_soft_bytes = std::size_t{256} << 10U;
  std::size_t send_hard_bytes = std::size_t{4} << 20U;
  std::size_t send_cap_bytes = std::size_t{64} << 20U;
  /// Further connections are answered with 503. 0: no limit.
  std::size_t connections_max = 0;
  /// An HTTP connection without a request is closed after this time. Make it longer than the same
  /// time of a proxy before the server, which otherwise sends requests into closed connections.
  std::chrono::milliseconds keep_alive_timeout{75'000};
  /// A request whose head takes longer is answered with 408.
  std::chrono::milliseconds headers_timeout{10'000};
  /// A request whose body takes longer after the head is answered with 408.
  std::chrono::milliseconds http_request_body_timeout{30'000};
  /// Serves `/healthz` and `/metrics` on their own address, from the first `listen` on. Without a
  /// value: not served.
  std::optional<ops_options> ops{};
  /// If one turn or handler of a lane takes so long, `/healthz` answers 503.
  std::chrono::milliseconds lane_hangs_after{5'000};
  /// When the server stops, it closes its clients one after the other over this time, so that they
  /// do not all connect to other nodes at once. In a cluster without another node that stays, it
  /// does not wait. 0: all at once.
  std::chrono::milliseconds drain_time{0};
  /// When the server stops, it is first unready for this time but still accepts clients, because
  /// load balancers notice late. `drain_time` follows.
  std::chrono::milliseconds drain_delay{0};
  notify_options notify{};
  /// By default warnings and errors go to stderr. `logger::none()` logs nothing.
  logger log = default_logger();

  // -- admission; see docs/operations.md. 0: no limit ---------------------------------------------
  /// Engine.IO connections of one client address at once; further handshakes get 429. An IPv6
  /// address counts as its /64.
  std::size_t connections_per_address_max = 0;
  /// Of one client address, which may also send so many at once; further ones get 429.
  std::size_t handshakes_per_second_max = 0;
  /// Packets of one client, which may also send so many at once; it is then read more slowly.
  std::size_t events_per_second_max = 0;

  // -- fleets without a balancer ------------------------------------------------------------------
  /// Where clients reach this node: `https://node1.example.org`. Empty: no node names it.
  std::string public_url{};
  /// With `public_url`, a GET here returns `{"url":…}` of a ready node with few clients. Empty: no
  /// such route.
  std::string assign_path = "/assign";

  // -- shared resources; see docs/fairness.md -----------------------------------------------------

  /// The unsent output and unfinished input of all clients together. Over it, the users or
  /// addresses that hold most lose connections; over half of it, only stalled ones. 0: a quarter of
  /// the memory, up to 1 GiB, and for stalled connections up to 128 MiB.
  std::size_t buffer_bytes_max = 0;

  // -- platforms with one port --------------------------------------------------------------------

  /// If true, the clients' addresses also answer `/healthz` and `/readyz`, with the status alone.
  bool public_probes = false;

  // -- a database; see docs/store.md --------------------------------------------------------------

  /// The result of `open_store` in <gossamer/store.hpp>. It keeps all histories and revocations,
  /// and the entities with `uses_store`. If the cluster has another store, `run` stops the server.
  std::shared_ptr<detail::database> store{};
};

struct listen_options {
  /// An IPv4 or IPv6 address, a name (all of its addresses), or `unix:/path`. `::` accepts IPv4
  /// clients too, and means `0.0.0.0` on a machine without IPv6.
  std::string host = "::";
  std::uint16_t port = 3000;  // 0: the kernel chooses, one for all addresses
  std::optional<http::tls_options> tls = std::nullopt;
  /// Permissions of a Unix socket's file, e.g. 0660. Without a value: those of the umask.
  std::optional<unsigned> unix_mode = std::nullopt;
  /// A socket that listens already; host, port and unix_mode are then ignored. Other processes may
  /// have it too: each connection goes to one of them. The server closes its descriptor.
  std::optional<int> fd = std::nullopt;
};

/// Takes what `gossamer cluster` or systemd has put into the environment: the variables
/// GOSSAMER_CLUSTER_*, GOSSAMER_REDIS*, GOSSAMER_DRAIN_*, GOSSAMER_TRUSTED_PROXIES,
/// GOSSAMER_PROXY_PROTOCOL, GOSSAMER_PUBLIC_URL and GOSSAMER_OPS_LISTEN, a listening socket
/// (LISTEN_FDS), and whom to notify (NOTIFY_SOCKET). What is not there leaves the options as they
/// are, so that the program also runs by itself. It also raises the process's limit of open files
/// to the hard one. Call it before the server is made. Errors: throws std::invalid_argument, which
/// names the variable and what is allowed.
void launched(options& settings, listen_options& address);

/// The address that was bound; the first one if there are several.
struct bound_address {
  std::string host;
  std::uint16_t port = 0;
};

}  // namespace gossamer
