// The settings of an HTTP application. They also apply to the routers that are mounted in it,
// whereas a mounted application has its own settings.
#pragma once

#include <cstddef>

namespace gossamer::http {

struct application_settings {
  bool case_sensitive = true;
  /// If true, `/a` and `/a/` are different routes.
  bool strict_slashes = false;
  /// A larger body is not read. Its request passes the middleware, and fails with 413 at its route.
  std::size_t body_bytes_max = 1'000'000;
};

}  // namespace gossamer::http
