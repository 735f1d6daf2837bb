// Reads what systemd or `gossamer cluster` passes to a server process in its environment: options,
// an inherited listening socket, and the socket for readiness notices.
#include "gateway/server/launched.hpp"

#include "gateway/server/environment.hpp"
#include "gateway/server/listen_address.hpp"
#include "gateway/server/option_table.hpp"
#include "runtime/base/plain_text.hpp"

#include <charconv>
#include <fmt/format.h>
#include <sstream>
#include <stdexcept>
#include <sys/resource.h>
#include <unistd.h>

namespace gossamer {
namespace {

constexpr int first_passed_fd = 3;  // Inherited sockets begin at this fd; see sd_listen_fds(3).

std::optional<std::int64_t> number_of(const std::string& name) {
  const auto text = detail::environment_value(name);
  if (!text) return std::nullopt;
  std::int64_t value = 0;
  const auto* end = text->data() + text->size();
  const auto [parsed_end, error] = std::from_chars(text->data(), end, value);
  if (error == std::errc() && parsed_end == end && value >= 0) return value;
  throw std::invalid_argument(fmt::format("{} = '{}': must be a number", name, *text));
}

// True if the variable holds the id of another process. The related variables were then meant for a
// parent of this process, which has passed them on.
bool is_for_other(const std::string& pid_variable) {
  const auto pid = number_of(pid_variable);
  return pid && *pid != ::getpid();
}

void read_option(const option& row) {
  const auto name = variable_of(row.name);
  const auto text = detail::environment_value(name);
  if (!text) return;
  const auto texts = texts_in(*text, row);
  if (!set_value(row, texts)) throw std::invalid_argument(wrong_value(name, row, texts));
}

void read_ops(std::optional<ops_options>& ops) {
  const std::string name = "GOSSAMER_OPS_LISTEN";
  const auto text = detail::environment_value(name);
  if (!text) return;
  if (stripped(*text).empty()) return ops.reset();
  const auto endpoint = detail::read_address(stripped(*text));
  if (!endpoint) {
    throw std::invalid_argument(fmt::format(
        "{} = '{}': must be an address as 127.0.0.1:9464 or unix:/path, or empty", name, *text));
  }
  ops = {endpoint->host, endpoint->port};
}

void read_further(std::vector<bound_address>& addresses) {
  const std::string name = "GOSSAMER_LISTEN";
  const std::string text = detail::environment_value(name).value_or("");
  std::istringstream items(text);
  for (std::string item; std::getline(items, item, ',');) {
    if (stripped(item).empty()) continue;
    const auto endpoint = detail::read_address(stripped(item));
    if (!endpoint) {
      throw std::invalid_argument(
          fmt::format("{} = '{}': must be addresses as 127.0.0.1:3001 or unix:/path", name, text));
    }
    addresses.push_back({endpoint->host, endpoint->port});
  }
}

}  // namespace

void detail::take_over(notify_options& notify, std::optional<int>& listen_fd) {
  if (const auto socket = detail::environment_value("NOTIFY_SOCKET")) notify.socket = *socket;
  const auto watchdog = number_of("WATCHDOG_USEC");
  if (watchdog && !is_for_other("WATCHDOG_PID")) {
    notify.watchdog =
        std::chrono::duration_cast<milliseconds>(std::chrono::microseconds(*watchdog));
  }
  const auto sockets = number_of("LISTEN_FDS");
  if (!sockets || *sockets == 0 || is_for_other("LISTEN_PID")) return;
  if (*sockets != 1) {
    throw std::invalid_argument(
        fmt::format("LISTEN_FDS = '{}': must be 1: give the service one socket, with one "
                    "ListenStream=",
                    *sockets));
  }
  listen_fd = first_passed_fd;
}

void detail::raise_fd_limit(const logger& log) {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return log.warn("fd limit unknown");
  const auto old_limit = limit.rlim_cur;
  limit.rlim_cur = limit.rlim_max;
  if (setrlimit(RLIMIT_NOFILE, &limit) != 0) limit.rlim_cur = old_limit;
  log.info("fd limit={} was={} hard={}", limit.rlim_cur, old_limit, limit.rlim_max);
}

void launched(options& settings, listen_options& address) {
  for (const option& row : all_options(settings)) {
    const bool is_read = row.name.starts_with("cluster.") || row.name.starts_with("redis") ||
                         row.name.starts_with("drain_") || row.name == "trusted_proxies" ||
                         row.name == "proxy_protocol" || row.name == "public_url";
    if (is_read) read_option(row);
  }
  read_ops(settings.ops);
  detail::take_over(settings.notify, address.fd);
  if (address.fd) read_further(address.further);
  detail::raise_fd_limit(settings.log);
}

}  // namespace gossamer
