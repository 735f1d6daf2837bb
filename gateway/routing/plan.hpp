// The functions that one request may pass through, in order. It is made from the request's head,
// before any of them runs.
//
//     use(log)  use("/users", users)                          GET /users/7
//                 param("id", load)  get("/:id", show)  on_error(report)
//
//     steps:  log, load, show, report (only for an error), 404
//
// Pure. It has views of the table and of the path, which must outlive it.
#pragma once

#include "gateway/routing/table.hpp"

#include <boost/container/small_vector.hpp>

#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::http::routing {

/// A layer that has matched, or the outermost router.
struct scope {
  std::uint32_t outer = 0;
  std::uint32_t base_bytes = 0;                      // of the path
  std::uint32_t first_capture = 0, end_capture = 0;  // its own parameters
  const table* inner = nullptr;                      // if it is a router
  const layer* matched = nullptr;                    // null for the outermost router
  bool ignores_case = false;                         // of the layer's pattern
};

struct step {
  static constexpr std::size_t no_limit = std::numeric_limits<std::size_t>::max();
  enum class kind : std::uint8_t {
    middleware,
    handler,        // a route's last function
    error_handler,  // for errors of the steps from `detail` on
    not_found_handler,
    bad_escape,  // fails with 400
    mounted,     // `detail` is the index in the scope's table
    allow,       // answers 405, or 204 to OPTIONS; `detail` is the index in `allows`
    canonical,   // redirects to the canonical path
    respelt,     // redirects to the path that passes a guard; `detail` is the index in `spellings`
    ambiguous,   // answers 400: a parameter's slashes or dots lead to a guarded path
    not_found,
  };
  kind type;
  std::uint32_t scope = 0;
  const callback* call = nullptr;
  std::size_t detail = 0;  // for functions of routes: the limit of the body
};

struct plan {
  plan() = default;
  plan(const table& routes, method request_verb, std::string_view whole_path);

  method verb = method::get;
  std::string_view path;
  boost::container::small_vector<step, 8> steps;  // the last one is `allow` or `not_found`
  boost::container::small_vector<scope, 8> scopes{scope{}};
  route_pattern::captures captures;
  std::vector<std::string> allows;
  std::vector<std::string> spellings;
  std::string_view name = "middleware";  // of the first route
  std::size_t name_base_bytes = 0;       // of the path: where its router is mounted
  std::size_t body_bytes_max = 0;
};

}  // namespace gossamer::http::routing
