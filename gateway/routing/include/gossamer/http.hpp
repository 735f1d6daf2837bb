// HTTP for programs: routers, middleware, requests and answers. See docs/http.md.
//
//     io.http().get("/hello/:name", [](const auto& request, auto& response) {
//       response.send("hello " + request.param("name"));
//     });
#pragma once

#include "gossamer/http/middleware.hpp"        // IWYU pragma: export
#include "gossamer/http/ready_middleware.hpp"  // IWYU pragma: export
#include "gossamer/http/request.hpp"           // IWYU pragma: export
#include "gossamer/http/responder.hpp"         // IWYU pragma: export
#include "gossamer/http/response.hpp"          // IWYU pragma: export
#include "gossamer/http/router.hpp"            // IWYU pragma: export
#include "gossamer/http_options.hpp"           // IWYU pragma: export
