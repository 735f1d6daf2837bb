// Tells a foreign page by the fields that a page cannot forge.
#include "gateway/transport/foreign_pages.hpp"

#include "runtime/base/origin.hpp"

namespace gossamer::transport {
namespace {

// A foreign page can read the answer to such a poll only if it has sent none of the browser's
// credentials. So an `Authorization` that it can make use of is its own.
bool is_public_poll(const http::request& head, const engineio::request& parameters,
                    const std::optional<http::cors_rules>& cors) {
  const auto origin = head.header("origin");
  if (parameters.upgrade() || parameters.jsonp || !origin || !cors) return false;
  const auto decision = cors->decide(head.method, head.headers);
  const auto allowed_origin = decision.headers.find("Access-Control-Allow-Origin");
  return allowed_origin == "*" ||
         (allowed_origin == origin && !decision.headers.has("Access-Control-Allow-Credentials"));
}

}  // namespace

bool is_foreign(const http::request& head, const engineio::request& parameters,
                const std::optional<http::cors_rules>& cors) {
  if (parameters.jsonp) return true;
  const auto origin = head.header("origin");
  if (!origin) {
    const auto site = head.header("sec-fetch-site");
    return site == "cross-site" || site == "same-site";
  }
  // Sandboxed pages of any site share the origin `null`.
  if (!origin->contains("://")) return true;
  return !is_origin_of(*origin, head.header("host").value_or("")) &&
         !is_origin_of(*origin, head.header("x-forwarded-host").value_or("")) &&
         !(cors && cors->trusts(*origin));
}

bool withhold_credentials(http::request& head, const engineio::request& parameters,
                          const std::optional<http::cors_rules>& cors) {
  const std::size_t size = head.headers.text().size();
  head.headers.remove("cookie");
  if (head.headers.has("authorization") && !is_public_poll(head, parameters, cors))
    head.headers.remove("authorization");
  return head.headers.text().size() != size;
}

}  // namespace gossamer::transport
