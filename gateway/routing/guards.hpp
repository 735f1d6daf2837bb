// Finds the guards that a request would skip through the spelling of its path. A *guard* is a
// middleware or route that runs earlier and may refuse the request, such as a login check.
//
// Patterns match a path as it is sent, but a function sees decoded parameters, and may ignore
// letter case. So it cannot tell several paths apart:
//
//     use("/team/admin", guard)  get("/team/:name/keys", show)        GET /team/%61dmin/keys
//
// If an equivalent path passes an earlier function that the sent path does not, or gives that
// function other parameters, the request must not reach the later function. Any earlier function
// counts, because each may be a guard. A *layer* is a route, middleware or mounted router, and a
// *scope* is a layer that has matched.
//
// Pure. The cost does not depend on the number of routes.
#pragma once

#include "gateway/routing/plan.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace gossamer::http::routing {

/// How a handler or middleware interprets the path, and so which paths it cannot tell apart.
enum class path_reading : std::uint8_t {
  text,         // The function decodes parameters.
  scalars,      // It also reads parameters as numbers or booleans, so that `01` is `1`.
  floats,       // It also rounds numbers to a float, so that `1.00000001` is `1`.
  file_names,   // It appends a parameter to a folder's path, which resolves `//`, `.` and `..`.
  rooted_path,  // Like `file_names`, but `..` does not leave that folder.
  served_file,  // The function decodes all that follows its mount path.
  index_page,   // The last slash stands for `/index.html`.
};

/// Returns a path that means the same as the sent path to the function of `scope` (plan.hpp), but
/// passes a guard that the sent path skips. Returns nothing if there is no such path. If `scope` is
/// a router, the function comes after all of its layers. `request_plan` must have all earlier
/// scopes.
[[nodiscard]] std::optional<std::string> guarded_spelling(const plan& request_plan,
                                                          std::uint32_t scope,
                                                          path_reading reading);

/// Adds the pattern of layer `number` to `table::by_meaning`, which finds it under any spelling.
void index_meaning(path_index& index, const route_pattern& pattern, std::uint32_t number);

}  // namespace gossamer::http::routing
