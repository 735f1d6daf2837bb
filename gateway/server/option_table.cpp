// Lists each server option once, with its allowed values and its help text. Validation, and the
// program's flags and variables, are derived from this table. The parts of a server are its threads
// and its HTTP, Engine.IO and Socket.IO layers, each with its own struct of options.
#include "gateway/server/option_table.hpp"

#include "gateway/http/percent.hpp"
#include "gateway/server/server_parts.hpp"
#include "runtime/discovery/seed_source.hpp"
#include "runtime/links/crypto/link_keys.hpp"
#include "runtime/net/address_choice.hpp"
#include "runtime/redis/url.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <limits>
#include <tuple>
#include <type_traits>

namespace gossamer {
namespace {

// -- allowed values -------------------------------------------------------------------------------

// Times have a maximum, so that adding them to a clock cannot overflow.
constexpr allowed_values times{1, std::numeric_limits<std::int32_t>::max(), "milliseconds"};
constexpr allowed_values times_or_none{0, times.max, times.words};
constexpr allowed_values write_intervals{0, 20, times.words};
constexpr allowed_values byte_counts{1, std::int64_t{1} << 40, "bytes"};
constexpr allowed_values bytes_or_auto{0, byte_counts.max, "bytes"};
constexpr allowed_values bytes_or_none{0, byte_counts.max, "bytes"};
constexpr allowed_values count{1, 100'000'000};
constexpr allowed_values count_or_none{0, count.max};
constexpr allowed_values level{1, 9};
constexpr allowed_values thread_counts{1, 1000};
constexpr allowed_values lane_counts{0, lane_count_max};
constexpr allowed_values yes_or_no{};
constexpr allowed_values folder{.words = "a folder"};

// A label ends up in logs and paths, so it must have no blanks and no control characters.
bool is_label(std::string_view text, std::size_t size_max) {
  return text.size() <= size_max &&
         std::all_of(text.begin(), text.end(),
                     [](unsigned char character) { return character > ' ' && character != 0x7f; });
}
constexpr allowed_values node_name{.words = "up to 64 characters without blanks and slashes",
                                   .accepts = [](std::string_view text) {
                                     return is_label(text, membership::name_bytes_max) &&
                                            !text.contains('/');
                                   }};
constexpr allowed_values label{.words = "up to 64 characters without blanks",
                               .accepts = [](std::string_view text) {
                                 return is_label(text, membership::envelope::label_bytes_max);
                               }};
constexpr allowed_values domain_name{
    .words = "up to 255 characters without blanks",
    .accepts = [](std::string_view text) { return is_label(text, 255); }};
constexpr allowed_values scope{
    .words = "up to 1024 characters without blanks",
    .accepts = [](std::string_view text) { return is_label(text, 1024); }};
constexpr allowed_values gap_policy{.words = "auto, notify or reconnect",
                                    .names = {"auto", "notify", "reconnect"}};
constexpr allowed_values node_address{
    .words = "an IP address as 10.0.0.1:7946 or 0.0.0.0:7946, or empty",
    .accepts = [](std::string_view text) {
      const auto address = net::parse_host_and_port(text);
      return text.empty() || (address && address->endpoint);
    }};
constexpr allowed_values advertised_address{
    .words = "auto, an interface, a range, or an IP address with or without a port",
    .accepts =
        [](std::string_view text) {
          const auto address = net::parse_host_and_port(text);
          return net::is_address_selector(text) || (address && address->endpoint);
        },
    .names = {"auto"}};
constexpr allowed_values seeds{
    .words = "addresses and names as 10.0.0.1:7946 or node.example, srv:NAME, file:PATH, exec:PATH",
    .accepts = [](std::string_view text) {
      return discovery::parse_seed_source(text).has_value();
    }};
constexpr allowed_values secret{.words = "at least 16 bytes, or empty",
                                .accepts =
                                    [](std::string_view text) {
                                      return text.empty() || text.size() >= links::secret_bytes_min;
                                    },
                                .is_secret = true,
                                .keeps_blanks = true};
constexpr allowed_values redis_url{
    .words = redis::url_forms,
    .accepts =
        [](std::string_view text) { return text.empty() || redis::read_url(text).has_value(); },
    .is_secret = true};
constexpr allowed_values redis_key{.words = "a text without line breaks",
                                   .accepts = [](std::string_view text) {
                                     return text.find_first_of("\r\n") == std::string_view::npos;
                                   }};
constexpr allowed_values redis_parser{.words = "msgpack or json", .names = {"msgpack", "json"}};
constexpr allowed_values proxy_ranges{
    .words = "addresses and ranges as 10.0.0.1, 10.0.0.0/8 or fd00::/8, or unix",
    .accepts = http::trusted_proxies::is_entry,
    .names = {"unix"}};
constexpr allowed_values file{.words = "a file"};
constexpr allowed_values files{.words = "files"};
constexpr allowed_values profile{.words = "default, fast or wan",
                                 .names = {"default", "fast", "wan"}};

constexpr allowed_values mount_path{
    .words = "a path as /socket.io, not / alone",
    .accepts = [](std::string_view text) { return text.size() > 1 && text[0] == '/'; }};
constexpr allowed_values route_path{
    .words = "a path as /assign, or empty", .accepts = [](std::string_view text) {
      return text.empty() || (text.starts_with('/') && http::is_canonical_path(text) &&
                              text.find_first_of("*:") == std::string_view::npos);
    }};
// Checks `public_url`. Every client can read that URL, so it must have no user and no password.
bool is_web_url(std::string_view text) {
  if (text.find_first_of("@?#") != std::string_view::npos || http::url_encoded(text) != text)
    return false;
  for (const std::string_view scheme : {"http://", "https://", "ws://", "wss://"}) {
    if (!text.starts_with(scheme)) continue;
    text.remove_prefix(scheme.size());
    return text.size() <= 2000 &&
           net::parse_host_and_port(text.substr(0, text.find('/'))).has_value();
  }
  return text.empty();
}
constexpr allowed_values web_url{.words = "a URL as https://node1.example.org, or empty",
                                 .accepts = is_web_url};
constexpr allowed_values transport_names{
    .min = 1, .words = "of polling and websocket, at least one", .names = {"polling", "websocket"}};

// -- the table ------------------------------------------------------------------------------------

template <class Member>
struct row {
  const char* name;
  Member member;
  allowed_values allowed;
  std::string_view help;
  std::string_view at_least;
};
template <class Member>
constexpr row<Member> make_row(const char* name, Member member, allowed_values allowed,
                               std::string_view help, std::string_view at_least = {}) {
  return {name, member, allowed, help, at_least};
}

// A SHARED option is copied to the parts of the server that have an option of the same name. An OWN
// option is used by the server itself, or converted for a part.
#define GOSSAMER_MEMBER(name) \
  [](auto& settings) -> decltype((settings.name)) { return settings.name; }
#define GOSSAMER_OWN_MEMBER(name) \
  [](options& settings) -> decltype((settings.name)) { return settings.name; }
#define GOSSAMER_SHARED(name, ...) make_row(#name, GOSSAMER_MEMBER(name), __VA_ARGS__)
#define GOSSAMER_OWN(name, ...) make_row(#name, GOSSAMER_OWN_MEMBER(name), __VA_ARGS__)

constexpr std::tuple table{
    GOSSAMER_SHARED(path, mount_path, "where Socket.IO is served"),
    GOSSAMER_SHARED(add_trailing_slash, yes_or_no, "serve PATH/ rather than PATH"),
    GOSSAMER_OWN(transports, transport_names, "how clients may connect"),
    GOSSAMER_SHARED(allow_upgrades, yes_or_no, "let polling clients change to WebSocket"),
    GOSSAMER_SHARED(allow_eio3, yes_or_no, "let clients of Socket.IO 1.x and 2.x in"),
    GOSSAMER_SHARED(ping_interval, times, "time between pings"),
    GOSSAMER_SHARED(ping_timeout, times, "a client that is silent longer is closed"),
    GOSSAMER_SHARED(upgrade_timeout, times, "time for an upgrade"),
    GOSSAMER_SHARED(connect_timeout, times, "time to join a namespace"),
    GOSSAMER_SHARED(cleanup_empty_child_namespaces, yes_or_no,
                    "end a client's namespace with its last socket"),
    GOSSAMER_SHARED(child_namespaces_max, count, "namespaces that clients may bring into being"),
    GOSSAMER_SHARED(max_http_buffer_size, byte_counts, "longest message from a client"),
    GOSSAMER_OWN(serve_client, yes_or_no, "serve the browser client"),
    GOSSAMER_OWN(client_dir, folder, "where the browser client's files are"),
    GOSSAMER_SHARED(lanes, lane_counts, "threads for clients; 0: one per core that it may use"),
    GOSSAMER_SHARED(pin_cpus, yes_or_no, "keep each lane on one CPU"),
    GOSSAMER_OWN(blocking_threads, thread_counts, "threads for functions that block"),
    GOSSAMER_SHARED(lane_inbox_bytes_max, byte_counts, "bound of a thread's delivery queue"),
    GOSSAMER_SHARED(slow_handler, times, "a handler that runs longer is logged"),
    GOSSAMER_OWN(public_probes, yes_or_no, "also serve /healthz and /readyz on the clients' port"),
    GOSSAMER_OWN(lane_hangs_after, times, "/healthz says 503 when a handler runs longer"),
    GOSSAMER_OWN(redis, redis_url, "a Redis server with emitters and Node.js servers; empty: none"),
    GOSSAMER_OWN(redis_key, redis_key, "the option `key` of your emitters and Node.js servers"),
    GOSSAMER_OWN(redis_namespace_as_socket_id, yes_or_no, "take of(ID) of old emitters for to(ID)"),
    GOSSAMER_OWN(redis_old_emitters, yes_or_no, "hear emitters of 2014 and Go's as well"),
    GOSSAMER_OWN(redis_ca_file, file, "authorities that rediss:// trusts; empty: the system's"),
    GOSSAMER_OWN(redis_parser, redis_parser, "what is written for the adapters of Node.js servers"),
    GOSSAMER_OWN(trusted_proxies, proxy_ranges, "peers whose X-Forwarded-For and -Proto count"),
    GOSSAMER_SHARED(proxy_protocol, yes_or_no, "trusted_proxies send a PROXY header first"),
    GOSSAMER_OWN(drain_delay, times_or_none,
                 "a server that stops is first unready for this time, and still accepts"),
    GOSSAMER_OWN(drain_time, times_or_none,
                 "a server that stops closes its clients one after the other over this time"),
    GOSSAMER_SHARED(send_soft_bytes, byte_counts,
                    "unsent to a client: over it volatile is dropped"),
    GOSSAMER_SHARED(send_hard_bytes, byte_counts,
                    "unsent to a client: over it a client that takes nothing is closed",
                    "send_soft_bytes"),
    GOSSAMER_SHARED(send_cap_bytes, byte_counts, "unsent to a client: over it the client is closed",
                    "send_hard_bytes"),
    GOSSAMER_OWN(buffer_bytes_max, bytes_or_auto,
                 "buffers of all clients; 0: a quarter of the memory, up to 1 GiB"),
    GOSSAMER_SHARED(connections_max, count_or_none, "connections at once; 0: no limit"),
    GOSSAMER_OWN(connections_per_address_max, count_or_none,
                 "clients of one address at once; 0: no limit"),
    GOSSAMER_OWN(handshakes_per_second_max, count_or_none,
                 "new clients of one address; 0: no limit"),
    GOSSAMER_SHARED(events_per_second_max, count_or_none,
                    "a client that sends more is read more slowly; 0: no limit"),
    GOSSAMER_OWN(public_url, web_url, "where clients reach this node; turns on assign_path"),
    GOSSAMER_OWN(assign_path, route_path, "tells clients which node to connect to"),
    GOSSAMER_SHARED(keep_alive_timeout, times,
                    "an HTTP connection without a request is closed then"),
    GOSSAMER_SHARED(headers_timeout, times, "time for the head of a request to arrive"),
    GOSSAMER_SHARED(http_request_body_timeout, times, "time for the body of a request to arrive"),
};

// These options are copied to the parts too. They have no row, because no single text can set them.
constexpr std::tuple shared_members{GOSSAMER_MEMBER(log),
                                    GOSSAMER_MEMBER(initial_packet),
                                    GOSSAMER_MEMBER(allow_request),
                                    GOSSAMER_MEMBER(generate_id),
                                    GOSSAMER_MEMBER(headers),
                                    GOSSAMER_MEMBER(initial_headers),
                                    GOSSAMER_MEMBER(cookie),
                                    GOSSAMER_MEMBER(per_message_deflate),
                                    GOSSAMER_MEMBER(http_compression),
                                    GOSSAMER_MEMBER(connection_state_recovery),
                                    GOSSAMER_MEMBER(parser)};

#undef GOSSAMER_OWN
#undef GOSSAMER_SHARED
#undef GOSSAMER_OWN_MEMBER
#undef GOSSAMER_MEMBER

// -- groups of options, which may be turned off ---------------------------------------------------

using rows = std::vector<option>;

void add(rows& output, const rows& group_rows) {
  output.insert(output.end(), group_rows.begin(), group_rows.end());
}

rows recovery_rows(connection_state_recovery_options& settings) {
  const std::string group = "connection_state_recovery.";
  return {
      {group + "max_disconnection_duration", &settings.max_disconnection_duration, times,
       "how long a client may be away"},
      {group + "bytes_max", &settings.bytes_max, byte_counts, "bound of stored events"},
      {group + "sessions_max", &settings.sessions_max, count_or_none,
       "clients that are away at once; 0 follows the number of clients"},
      {group + "session_events_max", &settings.session_events_max, count,
       "stored events of one client"},
  };
}

rows deflate_rows(websocket::deflate_options& settings) {
  const std::string group = "per_message_deflate.";
  return {
      {group + "threshold", &settings.threshold, bytes_or_none,
       "shorter messages are sent as they are"},
      {group + "level", &settings.level, level, "1 is fast, 9 is small"},
      {group + "memory_level", &settings.memory_level, level, "memory of a thread's compressor"},
      {group + "server_max_window_bits",
       &settings.server_max_window_bits,
       {9, 15},
       "window of messages to clients"},
      {group + "client_max_window_bits",
       &settings.client_max_window_bits,
       {8, 15},
       "window of messages from clients"},
  };
}

rows compression_rows(http::compression_options& settings) {
  const std::string group = "http_compression.";
  return {
      {group + "threshold", &settings.threshold, bytes_or_none,
       "shorter answers are sent as they are"},
      {group + "level", &settings.level, level, "1 is fast, 9 is small"},
  };
}

rows cookie_rows(http::cookie_options& settings) {
  return {{"cookie.name",
           &settings.name,
           {.words = "a name without spaces and separators", .accepts = http::is_cookie_name},
           "name of the cookie"}};
}

rows cluster_rows(cluster_options& settings) {
  const std::string group = "cluster.";
  return {
      {group + "name", &settings.name, node_name,
       "name of this node; empty: the machine's name and the port"},
      {group + "listen", &settings.listen, node_address,
       "where other nodes reach this one; turns it on"},
      {group + "advertise", &settings.advertise, advertised_address,
       "the address that others are told"},
      {group + "join", &settings.join, seeds, "where to find other nodes"},
      {group + "secret", &settings.secret, secret,
       "the same for all nodes; better in the file of secret_file"},
      {group + "secret_file", &settings.secret_file, file, "a file with the secret"},
      {group + "key_files", &settings.key_files, files, "further secrets that are accepted"},
      {group + "label", &settings.label, label, "nodes with another label never join"},
      {group + "zone", &settings.zone, domain_name,
       "the zone of this node; copies prefer different zones"},
      {group + "machine", &settings.machine, domain_name,
       "the machine of this node; copies prefer different ones; empty: its address"},
      {group + "profile", &settings.profile, profile, "how fast deaths are noticed"},
      {group + "state_dir", &settings.state_dir, folder,
       "remembers other nodes, the voting hosts and revoked users"},
      {group + "control_dir", &settings.control_dir, folder,
       "for the socket of `gossamer members`"},
      {group + "lane_dead", &settings.lane_dead, times,
       "a handler that runs longer takes the node down"},
      {group + "exit_when_unwell", &settings.exit_when_unwell, yes_or_no,
       "exit with code 70 if a handler exceeds cluster_lane_dead, or if another node has this "
       "name"},
      {group + "scope", &settings.scope, scope,
       "servers with the same scope are one; empty: the path"},
      {group + "forward_bytes_max", &settings.forward_bytes_max, byte_counts,
       "bodies that wait for sessions on other nodes"},
      {group + "forward_requests_max", &settings.forward_requests_max, count,
       "POSTs that wait for sessions on other nodes"},
      {group + "link_queue_bytes_max", &settings.link_queue_bytes_max, byte_counts,
       "what waits for another node before its sources are slowed"},
      {group + "hold_time", &settings.hold_time, times,
       "how long messages wait for a member that cannot be reached"},
      {group + "write_interval", &settings.write_interval, write_intervals,
       "events for other nodes wait up to this time, to share their writes; 0: they never wait"},
      {group + "filter_by_room", &settings.filter_by_room, yes_or_no,
       "events go only to nodes with known receivers, and may miss a new member; true in backend "
       "mode"},
      {group + "members_min", &settings.members_min, count,
       "a node that reaches fewer members, with itself, is unready"},
      {group + "all_sides_serve", &settings.all_sides_serve, yes_or_no,
       "every side of a partition serves what has one owner, and one side's changes are lost"},
      {group + "join_time", &settings.join_time, times,
       "how long a starting node looks for its cluster, once it has a seed's address"},
      {group + "on_gap", &settings.on_gap, gap_policy,
       "reconnect: clients that may have missed events are closed; auto: unless the application "
       "listens for gaps"},
      {group + "handover_time", &settings.handover_time, times,
       "the longest wait of a stop for the next progress of its handover"},
      {group + "spare_listen", &settings.spare_listen, node_address,
       "set by gossamer cluster for a node that starts beside its predecessor"},
  };
}

}  // namespace

std::vector<option> all_options(options& settings) {
  rows entries;
  std::apply(
      [&](const auto&... entry) {
        (entries.push_back(
             {entry.name, &entry.member(settings), entry.allowed, entry.help, entry.at_least}),
         ...);
      },
      table);
  add(entries, cluster_rows(settings.cluster));
  if (settings.connection_state_recovery)
    add(entries, recovery_rows(*settings.connection_state_recovery));
  if (settings.per_message_deflate) add(entries, deflate_rows(*settings.per_message_deflate));
  if (settings.http_compression) add(entries, compression_rows(*settings.http_compression));
  if (settings.cookie) add(entries, cookie_rows(*settings.cookie));
  return entries;
}

std::optional<std::int64_t> number_in(const option_value& value) {
  if (const auto* pointer = std::get_if<int*>(&value)) return **pointer;
  if (const auto* pointer = std::get_if<std::size_t*>(&value))
    return static_cast<std::int64_t>(**pointer);
  if (const auto* pointer = std::get_if<milliseconds*>(&value)) return (*pointer)->count();
  return std::nullopt;
}

std::string allowed_text(const option& entry) {
  const std::string_view words = entry.allowed.words;
  if (std::holds_alternative<bool*>(entry.value)) return "true or false";
  if (!number_in(entry.value)) return std::string(words);
  return fmt::format("{} to {}{}{}{}{}", entry.allowed.min, entry.allowed.max,
                     words.empty() ? "" : " ", words, entry.at_least.empty() ? "" : ", at least ",
                     entry.at_least);
}

bool is_allowed(const option& entry) {
  const auto& allowed = entry.allowed;
  if (const auto number = number_in(entry.value)) {
    return *number >= allowed.min && *number <= allowed.max;
  }
  const auto fits = [&allowed](std::string_view text) {
    if (allowed.accepts != nullptr) return allowed.accepts(text);
    return allowed.names.front().empty() ||
           (!text.empty() && std::ranges::contains(allowed.names, text));
  };
  if (const auto* text = std::get_if<std::string*>(&entry.value)) return fits(**text);
  const auto* list = std::get_if<std::vector<std::string>*>(&entry.value);
  if (list == nullptr) return true;
  return std::ssize(**list) >= allowed.min && std::all_of((*list)->begin(), (*list)->end(), fits);
}

std::optional<std::string> error_in(std::span<const option> entries) {
  for (const auto& entry : entries) {
    const auto lower_bound =
        std::find_if(entries.begin(), entries.end(),
                     [&](const auto& candidate) { return candidate.name == entry.at_least; });
    if (!is_allowed(entry)) return fmt::format("{}: must be {}", entry.name, allowed_text(entry));
    if (lower_bound != entries.end() && number_in(entry.value) < number_in(lower_bound->value)) {
      return fmt::format("{}: must be at least {}, but they are {} and {}", entry.name,
                         lower_bound->name, *number_in(entry.value),
                         *number_in(lower_bound->value));
    }
  }
  return std::nullopt;
}

std::optional<std::string> contradiction_in(const options& settings) {
  if (settings.proxy_protocol && settings.trusted_proxies.empty()) {
    return "proxy_protocol: needs trusted_proxies, the addresses that send the header";
  }
  const auto engine_path =
      settings.path + (settings.add_trailing_slash && !settings.path.ends_with('/') ? "/" : "");
  if (!settings.public_url.empty() && settings.assign_path.starts_with(engine_path)) {
    return "assign_path: must not be below the option path";
  }
  if (settings.redis.empty() || settings.redis_ca_file.empty()) return std::nullopt;
  const auto url = redis::read_url(settings.redis);
  if (url && !url->tls) return "redis_ca_file: needs a URL with rediss://";
  return std::nullopt;
}

// The accessor of a SHARED option is a generic lambda, which accepts each struct with a member of
// that name. The accessor of an OWN option takes only a mutable `options`, so it is skipped.
void copy_shared_options(const options& settings, part_options& output) {
  const auto to_part = [&](const auto& member, auto& part) {
    if constexpr (std::is_invocable_v<decltype(member), decltype(part)>) {
      member(part) = member(settings);
    }
  };
  const auto to_parts = [&](const auto& member, auto&... parts) {
    if constexpr (std::is_invocable_v<decltype(member), const options&>) {
      static_assert((std::is_invocable_v<decltype(member), decltype(parts)> || ...),
                    "no part of a server has an option of this name");
      (to_part(member, parts), ...);
    }
  };
  const auto to_all = [&](const auto& member) {
    to_parts(member, output.lanes, output.engine, output.sockets, output.http);
  };
  std::apply([&](const auto&... entry) { (to_all(entry.member), ...); }, table);
  std::apply([&](const auto&... member) { (to_all(member), ...); }, shared_members);
}

}  // namespace gossamer
