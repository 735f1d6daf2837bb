// Tells a foreign page by the fields that a page cannot forge.
#include "gateway/transport/foreign_pages.hpp"

#include "runtime/base/origin.hpp"

namespace gossamer::transport {

bool is_foreign(const http::request& head, const engineio::request& parameters,
                const std::optional<http::cors_rules>& cors) {
  if (parameters.jsonp) return true;
  const auto origin = head.header("origin");
  if (!origin) {
    const auto site = head.header("sec-fetch-site");
    return site == "cross-site" || site == "same-site";
  }
  // Sandboxed pages of any site share the origin `null`.
  if (origin->find("://") == std::string_view::npos) return true;
  return !is_origin_of(*origin, head.header("host").value_or("")) &&
         !is_origin_of(*origin, head.header("x-forwarded-host").value_or("")) &&
         !(cors && cors->trusts(*origin));
}

bool withhold_credentials(http::request& head, const engineio::request& parameters) {
  const std::size_t size = head.headers.text().size();
  head.headers.remove("cookie");
  // A page can read the answer to a poll only as CORS allows, and so only if the page has set this
  // field itself.
  const bool is_guarded_by_cors =
      !parameters.upgrade() && !parameters.jsonp && head.headers.has("origin");
  if (!is_guarded_by_cors) head.headers.remove("authorization");
  return head.headers.text().size() != size;
}

}  // namespace gossamer::transport
