#include "page_check.hpp"

#include "runtime/base/origin.hpp"

#include <algorithm>
#include <atomic>
#include <gossamer/ascii.hpp>
#include <memory>
#include <vector>

namespace chat {
namespace {

bool is_loopback(const std::string& host) {
  return host.starts_with("127.") || host == "::1" || host == "localhost";
}

// Returns true if a Host field has a name that a stranger can register.
bool is_domain_name(std::string_view host) {
  const std::string name = gossamer::lower_case(host.substr(0, host.find(':')));
  return name.contains('.') && !name.ends_with(".localhost") &&
         name.find_first_not_of("0123456789.") != std::string::npos;
}

}  // namespace

void refuse_other_pages(gossamer::options& options, std::span<const std::string> hosts,
                        std::span<const std::string> allowed_origins) {
  if (std::ranges::contains(allowed_origins, "*")) return;
  const bool is_local = std::ranges::all_of(hosts, is_loopback) && options.trusted_proxies.empty();
  options.allow_request = [is_local,
                           origins = std::vector(allowed_origins.begin(), allowed_origins.end()),
                           log = options.log, has_warned = std::make_shared<std::atomic_flag>()](
                              const std::shared_ptr<const gossamer::handshake_info>& request,
                              const gossamer::handshake_decision& decide) {
    const std::string host = request->header("host").value_or("");
    const auto names_host = [&host](const std::string& origin) {
      return gossamer::is_origin_of(origin, host);
    };
    std::string reason;
    if (request->is_foreign()) {
      reason = "the page has another origin; name it in cors_origins";
    } else if (is_local && is_domain_name(host) && std::ranges::none_of(origins, names_host)) {
      reason =
          "the chat is on loopback, but Host is a domain name; set trusted_proxies, or "
          "name the origin in cors_origins";
    }
    if (!reason.empty() && !has_warned->test_and_set()) log.warn("client refused: {}", reason);
    decide(reason.empty(), reason);
  };
}

}  // namespace chat
