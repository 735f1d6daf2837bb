// Finds the guards that a request would skip through the spelling of its path.
//
// Patterns match a path as it is sent, but a function sees decoded parameters, and may ignore
// letter case. So it cannot tell several paths apart:
//
//     use("/team/admin", guard)  get("/team/:name/keys", show)        GET /team/%61dmin/keys
//
// If another of these paths passes an earlier function that the sent one does not, or gives it
// other parameters, the request must not reach the later function. Any earlier function counts,
// because each may be a guard.
//
// Pure. The cost does not depend on the number of routes.
#pragma once

#include "gateway/routing/plan.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace gossamer::http::routing {

/// What a function makes of the path.
enum class path_reading : std::uint8_t {
  text,         // it decodes parameters
  scalars,      // the same, and parameters are numbers or booleans, so that `01` is `1`
  floats,       // the same, and numbers are rounded to a float, so that `1.00000001` is `1`
  file_names,   // it appends a parameter to a folder's path, so `//`, `.` and `..` are resolved
  rooted_path,  // the same, but `..` does not leave that folder
  served_file,  // it decodes all that follows its mount path
  index_page,   // the last slash stands for `/index.html`
};

/// The path that means the same to the function of `scope`, and passes a skipped guard. If `scope`
/// is a router, the function comes after all of its layers. `request_plan` must have all earlier
/// scopes.
[[nodiscard]] std::optional<std::string> guarded_spelling(const plan& request_plan,
                                                          std::uint32_t scope,
                                                          path_reading reading);

/// Adds a layer to `table::by_meaning`.
void index_meaning(path_index& index, const route_pattern& pattern, std::uint32_t number);

}  // namespace gossamer::http::routing
