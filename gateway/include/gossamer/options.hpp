// The options of a server. Names and defaults are Socket.IO's, in snake_case.
// docs/reference/options.md lists all options. A lane is one of the server's threads, and a turn is
// one pass of its event loop. The engine is the Engine.IO server, and a node is one server process
// of a cluster.
//
// Errors: a bad value makes the constructor of `server` throw std::invalid_argument, which names
// the option and what is allowed.
#pragma once

#include "gossamer/deflate_options.hpp"
#include "gossamer/detail/format.hpp"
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

/// Accepts or refuses a handshake. A refused client gets code 4 with the text, or with `Forbidden`
/// if the text is empty. Any thread may call the function, and only the first call counts.
using handshake_decision = std::function<void(bool allowed, std::string refusal_text)>;

/// Sees each request under `options::path` before Engine.IO does, including polls and upgrades.
using engine_middleware = http::middleware;
using engine_next = http::middleware_next;

/// A request that the engine refused with one of Engine.IO's error codes.
struct connection_error {
  int code = 3;
  std::string_view message;  // For example `Bad request`.
  std::string_view context;  // For example `TRANSPORT_MISMATCH`.
  std::string_view sid;      // The session id in the request, or empty.
  /// The refused request. Null if it was refused only on the session's lane.
  const http::request* request = nullptr;
};

/// The address for operators, see docs/operations.md. It has no passwords: do not make it public.
struct ops_options {
  std::string host = "127.0.0.1";  // It takes the same forms as `listen_options::host`.
  std::uint16_t port = 9464;       // With 0, the kernel chooses the port.
};

/// All servers on one actor system share one node. So their cluster options must be equal, except
/// `scope`.
struct cluster_options {
  /// The node's name, unique in the cluster. If empty, it is the machine's name and the port of
  /// `listen`.
  std::string name{};
  /// The IP address and port at which other nodes reach this node by UDP and TCP, such as
  /// `0.0.0.0:7946`. Without a secret, only a loopback address is allowed. If it is empty, the
  /// server has no cluster.
  std::string listen{};
  /// The address that other nodes are told, with or without a port, or its interface or range.
  /// `auto` means the address in `listen`, or for 0.0.0.0 and `::` the one that leads to `join`.
  std::string advertise = "auto";
  /// The places to look for members: addresses, DNS names, `srv:NAME`, `file:PATH` or
  /// `exec:PROGRAM`.
  std::vector<std::string> join{};
  /// The secret that all nodes share: at least 16 bytes, and better 32 random bytes. Set either
  /// `secret`, or `secret_file` to a file that contains it. Without both, `listen` must be a
  /// loopback address, and the nodes of one user share a secret that the first of them makes.
  std::string secret{};
  std::string secret_file{};
  /// Files with further secrets that this node accepts, for a change of the secret.
  std::vector<std::string> key_files{};
  /// Nodes with another label never join, e.g. those of a test system.
  std::string label{};
  /// Sets how fast a dead node is noticed: `default`, `fast` for a quiet LAN, or `wan`.
  std::string profile = "default";
  /// If set, the node remembers the members and the voting hosts in this folder for its next start.
  /// No other node may use the folder.
  std::string state_dir{};
  /// If set, this folder has the socket through which `gossamer members`, `leave` and `keyring` ask
  /// this node. Only the user of this process may use it.
  std::string control_dir{};
  /// If a handler blocks a lane for this time, other nodes count this node as down until the lane
  /// runs again.
  std::chrono::milliseconds lane_dead{15'000};
  /// If true, the process exits with code 70 when a lane is blocked for `lane_dead`, when
  /// another node has this node's name, or when the cluster runs a release that this one refuses.
  bool exit_when_unwell = false;
  /// Servers of different nodes with the same scope are one server. The default is the option
  /// `path`. Two servers on one actor system need different scopes.
  std::string scope{};
  /// The limits for requests that wait for the node that has their session: the bytes of their
  /// bodies, and the number of complete POSTs. Beyond either limit, a request gets 503.
  std::size_t forward_bytes_max = std::size_t{64} << 20U;
  std::size_t forward_requests_max = 10'000;
  /// When this many bytes wait for another node, lanes that send stop reading from their clients,
  /// and other threads get `errc::lane_full`.
  std::size_t link_queue_bytes_max = std::size_t{16} << 20U;
  /// The reaction to a gap, which is a possible loss of messages from another node or from Redis.
  /// The `on_gap` handlers always run. `reconnect` also closes the transports of the clients that
  /// may be affected, `notify` does not, and `auto` does unless the server has such a handler.
  std::string on_gap = "auto";
  /// A stopping node hands its state to other nodes, and gives up after this time without progress.
  /// The whole handover may take two minutes, or this time if that is longer.
  std::chrono::milliseconds handover_time{10'000};
  /// `gossamer cluster` sets this for a node that starts beside the node that it replaces. Other
  /// nodes reach the new node at this address instead of `listen`. It shares its predecessor's
  /// name. It opens `listen` (for nodes that join) and all its other addresses as soon as they are
  /// free.
  std::string spare_listen{};
  /// Events and commands wait for this time for a member that cannot be reached, within
  /// `link_queue_bytes_max`. A member that returns by then has lost none of them.
  std::chrono::milliseconds hold_time{60'000};
  /// A node that reaches fewer members, including itself, is unready. It keeps its clients.
  std::size_t members_min = 1;
  /// A node that has addresses to join waits at most this time for its cluster, and then serves
  /// with the members that it has found. While no source in `join` names an address, the time does
  /// not begin, for at most 30 s.
  std::chrono::milliseconds join_time{5'000};
  /// Copies of history and entities go to different zones if they can, and else to different hosts.
  /// Nodes without a zone count as one zone.
  std::string zone{};
  /// The name of this node's machine. The default is the IP address at which other nodes reach it.
  std::string machine{};
  /// After an event, the next events wait up to this time before they go to other nodes, and then
  /// share their writes. This trades latency for CPU time. The maximum is 20 ms, and with 0, events
  /// never wait.
  std::chrono::milliseconds write_interval{0};
  /// If true, this node's events for rooms go only to the nodes that it knows to have members
  /// there. They may then miss a socket that has just joined on another node, unless that node has
  /// waited for `join_synced`. If false, they go to all nodes, which costs more with each node.
  bool filter_by_room = false;
  /// If true on any member, every side of a partition serves all entities, singletons and affinity
  /// keys, and one side's changes are lost afterwards. If false, the hosts vote.
  bool all_sides_serve = false;
  /// The folder for the list of voting hosts, in place of `state_dir`. The nodes of one host may
  /// share it. Without both, the folder is below ~/.local/state/gossamer/voters.
  std::string host_dir{};

  friend bool operator==(const cluster_options&, const cluster_options&) = default;
};

/// Names the supervisor, systemd or `gossamer cluster`, which the server tells that it is ready,
/// how many clients it has, and that it stops. The protocol is that of sd_notify(3). `launched`
/// fills in these options.
struct notify_options {
  /// The path of the supervisor's datagram socket; an abstract path begins with `@`. If it is
  /// empty, the server sends no notices.
  std::string socket{};
  /// The supervisor wants to hear at least this often that the lanes run. 0 means no watchdog.
  std::chrono::milliseconds watchdog{0};
};

struct options {
  // -- Socket.IO ----------------------------------------------------------------------------------
  std::string path = "/socket.io";
  bool serve_client = true;
  /// The folder of the browser client (`socket.io.js`, ...). Without it, the client is not served.
  std::string client_dir{};
  /// A client that joins no namespace in this time is disconnected. A client whose middleware does
  /// not decide in this time gets CONNECT_ERROR.
  std::chrono::milliseconds connect_timeout{45'000};
  /// If true, a child namespace (one that a client has created through a pattern) ends with its
  /// last socket, unless an actor or a handle holds one of its rooms. A `gossamer::nsp` of it then
  /// does nothing.
  bool cleanup_empty_child_namespaces = false;
  /// The most child namespaces. At the limit, children without sockets and rooms end, even without
  /// `cleanup_empty_child_namespaces`. If no child can end, a client that asks for a new namespace
  /// gets CONNECT_ERROR `too many namespaces`.
  std::size_t child_namespaces_max = 10'000;
  /// The format of all packets of this server: `msgpack_parser()` or your own parser
  /// (gossamer/parser.hpp). Null means the default format of Socket.IO.
  std::shared_ptr<const gossamer::parser> parser{};
  /// If set, clients that return in time continue where they were; see docs/guarantees.md#recovery.
  std::optional<connection_state_recovery_options> connection_state_recovery{};

  // -- Engine.IO ----------------------------------------------------------------------------------
  std::chrono::milliseconds ping_interval{25'000};
  std::chrono::milliseconds ping_timeout{20'000};
  std::chrono::milliseconds upgrade_timeout{10'000};
  /// The most bytes of one POST body or one WebSocket message.
  std::size_t max_http_buffer_size = 1'000'000;
  /// The transports that clients may use: "polling", "websocket" or both.
  std::vector<std::string> transports{"polling", "websocket"};
  bool allow_upgrades = true;
  /// If true, clients of Engine.IO revision 3 (Socket.IO 1.x and 2.x) are accepted. Otherwise they
  /// get code 5.
  bool allow_eio3 = false;
  bool add_trailing_slash = true;
  std::optional<std::string> initial_packet{};
  /// A page of another origin gets no CORS fields without it, and its handshake loses its cookies
  /// unless this names the origin; see docs/api/middleware.md#cookies.
  std::optional<http::cors_options> cors{};
  /// Compresses WebSocket messages for clients that offer it (RFC 7692). Each message is compressed
  /// on its own, so a broadcast is compressed once for all receivers.
  std::optional<websocket::deflate_options> per_message_deflate{};
  /// Compresses answers to polls with gzip or deflate, if the client accepts it.
  std::optional<http::compression_options> http_compression = http::compression_options{};
  /// A cookie with the session id, in the answer to a polling handshake.
  std::optional<http::cookie_options> cookie{};
  /// These middlewares run in the order of the list, after CORS.
  std::vector<engine_middleware> engine_middlewares{};
  // The functions below run on the connection's lane, several at once.
  /// Adds header fields to the answer to a handshake.
  plain_function<void(const handshake_info&, const session_id&, transport_kind,
                      http::header_fields& extra_fields)>
      initial_headers{};
  /// Adds header fields to the engine's answers: handshakes, polls, POSTs, the 101 of a WebSocket.
  plain_function<void(const http::request&, http::header_fields& extra_fields)> headers{};
  /// Receives the requests that Engine.IO has refused. It may also run on the session's lane.
  plain_function<void(const connection_error&)> on_connection_error{};
  /// Decides about each handshake.
  plain_function<void(std::shared_ptr<const handshake_info>, handshake_decision)> allow_request{};
  /// Makes session ids: 20 characters of A-Z a-z 0-9 - _, each id once.
  std::function<std::string(const handshake_info&)> generate_id{};

  // -- other nodes --------------------------------------------------------------------------------
  /// Joins several nodes into one server, from the first `server::listen` on; see docs/cluster.md.
  /// Without `cluster.listen`, there is no cluster.
  cluster_options cluster{};
  /// Changes the configuration of the server's own actor system before that exists:
  /// `config.add_message_type<T>("T")` for each type that actors send to other nodes.
  std::function<void(caf::actor_system_config&)> actor_system{};

  // -- Redis --------------------------------------------------------------------------------------
  /// If set, emitters and Node servers exchange events with this server through this Redis server:
  /// `redis://user:password@host:6379`. See docs/redis.md.
  std::string redis{};
  /// The option `key` of @socket.io/redis-adapter. Empty means `socket.io`, as it does there.
  std::string redis_key = "socket.io";
  /// If true, `of(id)` of an old emitter addresses the socket with that id. Node's server does not
  /// understand this form.
  bool redis_namespace_as_socket_id = false;
  /// If true, the server also subscribes to `<redis_key>#emitter`, where emitters of 2014 and an
  /// emitter for Go write. An emitter for Python writes both there and to the usual channel, so its
  /// events would come twice.
  bool redis_old_emitters = false;
  /// A PEM file with the authorities that `rediss://` trusts, in place of the system's authorities.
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
  /// The number of threads for clients, at most 64. 0 means one for each core, within the limits of
  /// the cgroup.
  std::size_t lanes = 0;
  /// If true, the server has one lane, and only the thread that calls `server::poll` runs handlers.
  /// This is for programs with a loop of their own.
  bool polled = false;
  bool pin_cpus = false;
  /// The number of threads for `server::blocking`, at most 1,000. They start with its first call.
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
  /// The most connections at once. Further connections are answered with 503. 0 means no limit.
  std::size_t connections_max = 0;
  /// An HTTP connection without a request is closed after this time. Make it longer than the idle
  /// timeout of a proxy before the server, which otherwise sends requests into closed connections.
  std::chrono::milliseconds keep_alive_timeout{75'000};
  /// A request whose head takes longer is answered with 408.
  std::chrono::milliseconds headers_timeout{10'000};
  /// A request whose body takes longer after the head is answered with 408.
  std::chrono::milliseconds http_request_body_timeout{30'000};
  /// If set, `/healthz` and `/metrics` are served at this address, from the first `listen` on.
  std::optional<ops_options> ops{};
  /// If one turn or handler of a lane takes this long, `/healthz` answers 503.
  std::chrono::milliseconds lane_hangs_after{5'000};
  /// When the server stops, it closes its clients one after the other over this time, so that they
  /// do not all connect to other nodes at once. In a cluster without another node that stays, it
  /// does not wait. With 0, it closes all clients at once.
  std::chrono::milliseconds drain_time{0};
  /// When the server stops, it is first unready for this time but still accepts clients, because
  /// load balancers notice late. `drain_time` follows.
  std::chrono::milliseconds drain_delay{0};
  notify_options notify{};
  /// By default warnings and errors go to stderr. `logger::none()` logs nothing.
  logger log = default_logger();

  // -- admission, where 0 means no limit; see docs/operations.md ----------------------------------
  /// The most Engine.IO connections of one client address at once; further handshakes get 429. An
  /// IPv6 address counts as its /64.
  std::size_t connections_per_address_max = 0;
  /// The highest rate of handshakes from one client address, which may also send this many at once.
  /// Further handshakes get 429.
  std::size_t handshakes_per_second_max = 0;
  /// The highest rate of packets from one client, which may also send this many at once. A client
  /// that sends more is read more slowly.
  std::size_t events_per_second_max = 0;

  // -- fleets without a balancer ------------------------------------------------------------------
  /// The URL at which clients reach this node, such as `https://node1.example.org`. Without it,
  /// `assign_path` never sends clients to this node.
  std::string public_url{};
  /// With `public_url`, a GET of this path returns `{"url":…}` of a ready node with few clients. An
  /// empty path turns the route off.
  std::string assign_path = "/assign";

  // -- shared resources; see docs/reference/fairness.md -------------------------------------------

  /// The limit for the unsent output and unfinished input of all clients together. Over it, the
  /// users or addresses that hold most lose connections; over half of it, they lose only stalled
  /// connections. 0 means a quarter of the memory, up to 1 GiB, and for stalled connections up to
  /// 128 MiB. Events whose handlers wait may take half as much again.
  std::size_t buffer_bytes_max = 0;

  // -- platforms with one port --------------------------------------------------------------------

  /// If true, the ports for clients also answer `/healthz` and `/readyz`, with the status alone.
  bool public_probes = false;

  // -- a database; see docs/store.md --------------------------------------------------------------

  /// The result of `open_store` in <gossamer/store.hpp>. It keeps all histories and revocations,
  /// and the entities with `uses_store`. If the cluster has another store, `run` stops the server.
  std::shared_ptr<detail::database> store{};
};

/// The address that was bound, or the first of several.
struct bound_address {
  std::string host;
  std::uint16_t port = 0;
};

struct listen_options {
  /// An IPv4 or IPv6 address, a name (all of its addresses), or `unix:/path`. `::` accepts IPv4
  /// clients too, and means `0.0.0.0` on a machine without IPv6.
  std::string host = "::";
  std::uint16_t port = 3000;  // With 0, the kernel chooses one port for all addresses.
  std::optional<http::tls_options> tls = std::nullopt;
  /// The permissions of a Unix socket's file, such as 0660. By default, the umask decides.
  std::optional<unsigned> unix_mode = std::nullopt;
  /// A socket that listens already; host, port and unix_mode are then ignored. Other processes may
  /// have it too: each connection goes to one of them. The server closes its descriptor.
  std::optional<int> fd = std::nullopt;
  /// More addresses to serve with the same `tls`, such as the port of `gossamer cluster
  /// --node-ports`.
  std::vector<bound_address> further{};
};

/// Takes what `gossamer cluster` or systemd has put into the environment: the variables
/// GOSSAMER_CLUSTER_*, GOSSAMER_REDIS*, GOSSAMER_DRAIN_*, GOSSAMER_TRUSTED_PROXIES,
/// GOSSAMER_PROXY_PROTOCOL, GOSSAMER_PUBLIC_URL and GOSSAMER_OPS_LISTEN, a listening socket
/// (LISTEN_FDS) and with it GOSSAMER_LISTEN, and whom to notify (NOTIFY_SOCKET). A missing variable
/// leaves its option as it is, so that the program also runs by itself. The function also raises
/// the process's limit of open files to the hard limit. Call it before the server is made. Errors:
/// throws std::invalid_argument, which names the variable and what is allowed.
void launched(options& settings, listen_options& address);

}  // namespace gossamer
