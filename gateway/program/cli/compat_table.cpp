// The data of `gossamer compat-check`: for each npm package and Socket.IO option, whether it works
// the same in gossamer, differs or is missing.
#include "gateway/program/cli/compat_table.hpp"

namespace gossamer::cli {
namespace {

const std::vector<compat_row> node_packages{
    {{"socket.io"}, "same", "as 4.8. Clients of 1.x and 2.x need `allow_eio3`"},
    {{"socket.io-client"}, "same", "clients do not change"},
    {{"socket.io-msgpack-parser"}, "same", "the option `parser`"},
    {{"@socket.io/redis-emitter", "socket.io-emitter"}, "same", "the option `redis`"},
    {{"@socket.io/redis-adapter", "socket.io-redis"},
     "same",
     "the option `redis`, as long as there are Node.js servers. They need release 6.0 or later: "
     "update them first. If the adapter's `parser` is JSON, set `redis_parser` to json, or the "
     "first broadcast crashes them",
     6},
    {{"@socket.io/sticky", "sticky-session"}, "differs", "not needed: any node serves any client"},
    {{"@socket.io/cluster-adapter", "@socket.io/pm2", "pm2"}, "differs", "`gossamer cluster`"},
    {{"@socket.io/redis-streams-adapter", "@socket.io/mongo-adapter", "@socket.io/postgres-adapter",
      "@socket.io/gcp-pubsub-adapter", "@socket.io/azure-service-bus-adapter"},
     "missing",
     "before you begin, change the Node.js servers to `@socket.io/redis-adapter`"},
    {{"@socket.io/redis-streams-emitter", "@socket.io/mongo-emitter",
      "@socket.io/postgres-emitter"},
     "missing",
     "use `@socket.io/redis-emitter`"},
    {{"@socket.io/admin-ui"}, "same", "the option `admin_ui_password`"},
    {{"express", "koa", "fastify", "@nestjs/core", "@nestjs/platform-socket.io"},
     "differs",
     "let it serve the pages as before, behind the same balancer, or port its routes to "
     "[routers](http.md)"},
    {{"express-session", "passport"},
     "differs",
     "a middleware reads the same cookie: see [api/middleware.md](api/middleware.md#cookies). Name "
     "your pages' origins in `cors`"},
};

const std::vector<compat_row> node_options{
    {{"path"}, "same", "`path`: the server answers everything below it"},
    {{"serveClient"},
     "differs",
     "`serve_client`, `client_dir`: the files come from a directory (the npm package's "
     "`client-dist`), not from the server's own package"},
    {{"adapter"},
     "differs",
     "`redis`: the nodes of a cluster need none. `redis` talks to servers with "
     "`@socket.io/redis-adapter`"},
    {{"parser"}, "same", "`parser`: `msgpack_parser()` or your own"},
    {{"connectTimeout"},
     "differs",
     "`connect_timeout`: also answers with CONNECT_ERROR when a middleware never decides"},
    {{"connectionStateRecovery"},
     "differs",
     "`connection_state_recovery`: on any node, with limits; see "
     "[recovery](recovery.md#limits-and-cost)"},
    {{"maxDisconnectionDuration"}, "same", "`max_disconnection_duration`"},
    {{"skipMiddlewares"},
     "differs",
     "`skip_middlewares`: false by default, so that a recovery cannot keep access that the "
     "middleware would refuse"},
    {{"cleanupEmptyChildNamespaces"},
     "differs",
     "`cleanup_empty_child_namespaces`: a namespace also stays while an actor holds one of its "
     "rooms; the number of child namespaces has a limit (`child_namespaces_max`)"},
    {{"pingInterval"},
     "same",
     "`ping_interval`: jittered, so that clients are not pinged together"},
    {{"pingTimeout"},
     "differs",
     "`ping_timeout`: any input shows that the client is alive, not only a pong"},
    {{"upgradeTimeout"}, "same", "`upgrade_timeout`"},
    {{"maxHttpBufferSize"}, "same", "`max_http_buffer_size`: also limits inflated bytes"},
    {{"httpRequestBodyTimeout"}, "same", "`http_request_body_timeout`"},
    {{"maxBufferedChunks"},
     "differs",
     "a body is one buffer, however many pieces it arrives in; `max_http_buffer_size` limits it"},
    {{"keepAliveTimeout", "headersTimeout"},
     "differs",
     "`keep_alive_timeout`, `headers_timeout`: 75 s and 10 s; in Node.js 5 s and 60 s"},
    {{"allowRequest"}, "same", "`allow_request`: may answer later, from any thread"},
    {{"transports"}, "differs", "`transports`: no WebTransport"},
    {{"allowUpgrades"}, "same", "`allow_upgrades`"},
    {{"perMessageDeflate"},
     "differs",
     "`per_message_deflate`: messages to clients never use context takeover, so that a broadcast "
     "is deflated once"},
    {{"httpCompression"}, "same", "`http_compression`"},
    {{"wsEngine"}, "differs", "the WebSocket codec is built in"},
    {{"initialPacket"}, "same", "`initial_packet`: text"},
    {{"cookie"},
     "same",
     "`cookie`: on the answer to a polling handshake; `true` is the default of `cookie_options`"},
    {{"cors"},
     "same",
     "`cors`: string, list, patterns, function; see [decisions](../internals/decisions/README.md)"},
    {{"allowEIO3"}, "same", "`allow_eio3`"},
    {{"addTrailingSlash"}, "same", "`add_trailing_slash`"},
    {{"destroyUpgrade", "destroyUpgradeTimeout"},
     "differs",
     "the server owns its port: other upgrades get 404"},
    {{"maxAttachments"}, "same", "the same, fixed: a program cannot change it in Node.js either"},
    {{"idleTimeout", "maxBackpressure"},
     "differs",
     "the API of another server; outgoing bytes are limited by `send_soft_bytes`, "
     "`send_hard_bytes`, `send_cap_bytes`"},
};

}  // namespace

std::span<const compat_row> package_rows() {
  return node_packages;
}

std::span<const compat_row> option_rows() {
  return node_options;
}

}  // namespace gossamer::cli
