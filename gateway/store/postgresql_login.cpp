// Logs in to PostgreSQL, and reads libpq's error texts to decide whether another attempt can help.
// It also steps through a URL's addresses in the search for the primary.
#include "gateway/store/postgresql_login.hpp"

#include "gateway/store/sql_connection.hpp"
#include "runtime/base/system_authorities.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <libpq-fe.h>
#include <netdb.h>
#include <sstream>

namespace gossamer::storage {
namespace {

/// Converts libpq's list of options to a map, and frees the list. The map is empty for null.
std::map<std::string, std::string> take_options(PQconninfoOption* list) {
  std::map<std::string, std::string> options;
  for (const auto* option = list; option != nullptr && option->keyword != nullptr; ++option)
    options[option->keyword] = option->val == nullptr ? "" : option->val;
  PQconninfoFree(list);
  return options;
}

bool has_any_of(std::string_view message, std::initializer_list<std::string_view> parts) {
  return std::ranges::any_of(parts,
                             [message](auto part) { return message.find(part) != part.npos; });
}

std::string without_quoted_names(std::string_view message) {
  std::string rest;
  bool is_quoted = false;
  for (const char letter : message) {
    if (letter == '"') is_quoted = !is_quoted;
    if (!is_quoted && letter != '"') rest += letter;
  }
  return rest;
}

// libpq has no error code for a failed login, but its verbose messages have the server's code.
// An unknown message is worth another attempt.
fault fault_of_login(std::string_view whole_message) {
  const std::string message = without_quoted_names(whole_message);
  if (has_any_of(message, {"file  does not exist", "not private key file", "home directory"}))
    return fault::unreachable;
  if (has_any_of(message,
                 {":  28", ":  42501", "authentication failed", "no password", "pg_hba.conf",
                  "permission denied", "not permitted to log in", "no such user"}))
    return fault::denied;
  const bool is_rejected_by_server =
      has_any_of(message, {":  0A", ":  22", ":  3D", ":  42", ":  55P02", "does not exist",
                           "no such database", "startup parameter", "SSL required"});
  const bool is_rejected_by_libpq = has_any_of(
      message, {"certificate", "private key", "invalid ", "does not support SSL", "unknown ca",
                "protocol version", "channel binding", "could not match", "could not parse",
                "GSSAPI encryption", "definition of service", "is too long", "requirepeer",
                "weak sslmode", "require_auth", "method requirement"});
  return is_rejected_by_server || is_rejected_by_libpq ? fault::unusable : fault::unreachable;
}

std::vector<std::string> items_of_list(const std::string& list) {
  std::vector<std::string> items;
  std::istringstream stream(list + ",");
  for (std::string item; std::getline(stream, item, ',');) items.push_back(item);
  return items;
}

/// Resolves a host's name. The result has one empty address for a Unix socket or an unknown name.
std::vector<std::string> addresses_of_host(const std::string& host) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* results = nullptr;
  if (host.find_first_of("/@") == 0 || ::getaddrinfo(host.c_str(), nullptr, &hints, &results) != 0)
    return {""};
  std::vector<std::string> addresses;
  for (const addrinfo* entry = results; entry != nullptr; entry = entry->ai_next) {
    std::array<char, NI_MAXHOST> text{};
    if (::getnameinfo(entry->ai_addr, entry->ai_addrlen, text.data(), text.size(), nullptr, 0,
                      NI_NUMERICHOST) == 0)
      addresses.emplace_back(text.data());
  }
  ::freeaddrinfo(results);
  return addresses;
}

[[noreturn]] void refuse_login(const postgresql_url& url, const std::string& message, fault kind) {
  std::string details = in_one_line(message);
  // A secret may be mounted after the start. libpq ignores some missing files, and fails later.
  for (const char* const name : {"sslrootcert", "sslcert", "sslkey", "passfile"}) {
    const auto file = url.parameters.find(name);
    if (file != url.parameters.end() && !file->second.empty() &&
        ::access(file->second.c_str(), F_OK) != 0 && errno == ENOENT)
      throw error(fault::unreachable,
                  fmt::format("{} {} does not exist: {}", name, file->second, details));
  }
  if (has_any_of(message, {"root certificate file"}))
    details += " For a public authority, add sslrootcert=system to the URL.";
  if (has_any_of(message, {"not private key file"}) && !url.parameters.contains("sslkey"))
    details += "; if sslcert is the server's authority, as for Prisma, call it sslrootcert";
  throw error(kind, details);
}

}  // namespace

std::string in_one_line(std::string message) {
  message = replace_all(replace_all(std::move(message), "\n", " "), "\t", "");
  while (message.ends_with(' ')) message.pop_back();
  return message;
}

postgresql_url url_for_libpq(std::string_view text) {
  std::vector<std::string> known_names;
  for (const auto& option : take_options(PQconninfoParse("", nullptr)))
    known_names.push_back(option.first);
  postgresql_url url = read_postgresql_url(text, known_names);
  // libpq's own error message is not used, because it would repeat the password.
  auto parts = take_options(PQconninfoParse(url.base.c_str(), nullptr));
  if (parts.empty() || parts["port"].find_first_not_of("0123456789, ") != std::string::npos)
    throw error(fault::unusable, "its URL has a malformed host or port");
  // The connector finds the primary itself. libpq would judge by the role that the server
  // announces, and PgBouncer keeps announcing the old role after a promotion.
  if (std::string& role = url.parameters["target_session_attrs"];
      role == "read-write" || role == "primary")
    role = "any";
  // Before version 16, libpq takes the word `system` for the name of a file.
  if (std::string& authorities = url.parameters["sslrootcert"]; authorities == "system") {
    const char* file = std::getenv("SSL_CERT_FILE");
    if (file == nullptr || *file == '\0') file = authorities_instead_of({});
    if (file == nullptr)
      throw error(fault::unusable,
                  "sslrootcert=system needs the system's authorities; install ca-certificates, or "
                  "set SSL_CERT_FILE");
    authorities = file;
  }
  return url;
}

libpq_handle log_in(const postgresql_url& url, bool needs_cause) {
  // Later values override earlier ones, and empty ones do not count.
  std::vector<const char*> names{
      "connect_timeout", "target_session_attrs", "fallback_application_name",
      "keepalives_idle", "keepalives_interval",  "keepalives_count",
      "dbname"};
  std::vector<const char*> values{"3", "any", "gossamer", "5", "2", "3", url.base.c_str()};
  for (const auto& [name, value] : url.parameters) {
    names.push_back(name.c_str());
    values.push_back(value.c_str());
  }
  names.push_back(nullptr);
  values.push_back(nullptr);
  libpq_handle connection(PQconnectdbParams(names.data(), values.data(), 1), PQfinish);
  const std::string message = PQerrorMessage(connection.get());
  // Two blanks follow the severity in a message of the server.
  if (PQstatus(connection.get()) != CONNECTION_OK && needs_cause && has_any_of(message, {":  "}) &&
      fault_of_login(message) == fault::unreachable) {
    PQsetErrorVerbosity(connection.get(), PQERRORS_VERBOSE);
    PQreset(connection.get());
  }
  if (PQstatus(connection.get()) != CONNECTION_OK || PQsetnonblocking(connection.get(), 1) != 0)
    refuse_login(url, message, fault_of_login(PQerrorMessage(connection.get())));
  return connection;
}

// A host's name may resolve in another order each time, so all other addresses of that host stay.
bool skip_address(pg_conn* connection, postgresql_url& url) {
  auto options = take_options(PQconninfo(connection));
  auto hosts = items_of_list(options["host"]);
  auto addresses = items_of_list(options["hostaddr"]);
  auto ports = items_of_list(options["port"]);
  hosts.resize(std::max(hosts.size(), addresses.size()));
  addresses.resize(hosts.size());
  ports.resize(hosts.size(), std::string(ports.front()));
  std::map<std::string, std::vector<std::string>> remaining;
  bool has_skipped = false;
  for (std::size_t i = 0; i < hosts.size(); ++i) {
    const std::string& host = hosts[i].empty() ? addresses[i] : hosts[i];
    const bool is_current =
        host == PQhost(connection) && (ports[i].empty() || ports[i] == PQport(connection));
    if (!has_skipped && !is_current) continue;
    for (const std::string& address :
         addresses[i].empty() ? addresses_of_host(host) : std::vector{addresses[i]}) {
      if (is_current && (address.empty() || address == PQhostaddr(connection))) {
        has_skipped = true;
        continue;
      }
      remaining["host"].push_back(host);
      remaining["hostaddr"].push_back(address);
      remaining["port"].push_back(ports[i].empty() ? "5432" : ports[i]);
    }
  }
  for (const auto& [name, items] : remaining)
    url.parameters[name] = fmt::to_string(fmt::join(items, ","));
  return has_skipped && !remaining.empty();
}

}  // namespace gossamer::storage
