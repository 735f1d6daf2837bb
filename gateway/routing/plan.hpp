// A plan lists the functions that one request may pass through, in order. It is made from the
// request's head, before any function runs, so the limit of the body is known early.
//
//     use(log)  use("/users", users)                          GET /users/7
//                 param("id", load)  get("/:id", show)  on_error(report)
//
//     steps:  log, load, show, report (only for an error), 404
//
// Pure. A plan has views of the router's table and of the path, which must outlive it.
#pragma once

#include "gateway/routing/table.hpp"

#include <boost/container/small_vector.hpp>

#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::http::routing {

/// A layer (a route, a middleware or a mounted router) that has matched, or the outermost router.
struct scope {
  std::uint32_t outer = 0;       // The index of the enclosing scope.
  std::uint32_t base_bytes = 0;  // The bytes of the path that mount paths have matched.
  /// The range of this layer's own parameters in `plan::captures`.
  std::uint32_t first_capture = 0, end_capture = 0;
  const table* inner = nullptr;    // The table of a router, or else null.
  const layer* matched = nullptr;  // Null for the outermost router.
  bool ignores_case = false;       // The layer's pattern matches in any letter case.
};

struct step {
  static constexpr std::size_t no_limit = std::numeric_limits<std::size_t>::max();
  enum class kind : std::uint8_t {
    middleware,
    handler,        // The last function of a route.
    error_handler,  // Handles the errors of the steps from index `detail` on.
    not_found_handler,
    bad_escape,  // Fails with 400, because a parameter cannot be decoded.
    mounted,     // Calls the handler `mounts[detail]` of the scope's table.
    allow,       // Answers 405, or 204 to OPTIONS, with `allows[detail]` as the Allow field.
    canonical,   // Redirects to the canonical spelling of the path.
    respelt,     // Redirects to `spellings[detail]`, which passes a guard (guards.hpp).
    ambiguous,   // Answers 400, because a parameter's slashes or dots lead to a guarded path.
    not_found,
  };
  kind type;
  std::uint32_t scope = 0;
  const callback* call = nullptr;
  std::size_t detail = 0;  // See `kind`. For the functions of a route, this is the body's limit.
};

struct plan {
  plan() = default;
  plan(const table& routes, method request_verb, std::string_view whole_path);

  method verb = method::get;
  std::string_view path;
  boost::container::small_vector<step, 8> steps;  // The last step is `allow` or `not_found`.
  boost::container::small_vector<scope, 8> scopes{scope{}};
  route_pattern::captures captures;
  std::vector<std::string> allows;
  std::vector<std::string> spellings;
  std::string_view name = "middleware";  // The name of the first matching route, for logs.
  std::size_t name_base_bytes = 0;       // The length of the mount path of that route's router.
  std::size_t body_bytes_max = 0;
};

}  // namespace gossamer::http::routing
