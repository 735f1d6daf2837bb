// Keeps the pages of other sites from using a visitor's login. A browser sends its cookies with the
// WebSockets and scripts of any page, and CORS stops neither of them.
//
// Pure, except that it calls the application's origin predicate, whose exceptions it passes on.
#pragma once

#include "gateway/engineio/request.hpp"
#include "gateway/http/cors.hpp"
#include "gossamer/http/request.hpp"

#include <optional>

namespace gossamer::transport {

/// Returns true if the request may come from a page that is neither on the server's own host nor
/// trusted by `cors`. A request for a script has no `Origin`, so JSONP always counts as foreign.
[[nodiscard]] bool is_foreign(const http::request& head, const engineio::request& parameters,
                              const std::optional<http::cors_rules>& cors);

/// Removes from a foreign page's request the credentials that the browser may have added by itself.
/// Returns true if it had any.
[[nodiscard]] bool withhold_credentials(http::request& head, const engineio::request& parameters,
                                        const std::optional<http::cors_rules>& cors);

}  // namespace gossamer::transport
