// Routers and applications: which functions get a request, by path and method. See docs/http.md.
//
//     http::router users;
//     users.use(authenticate);
//     users.get("/:id", [](http::param<"id", int> id) { return find_user(*id); });
//     io.http().use("/users", users);
//
// The functions that match run in the order of registration, as long as each passes the request on.
// HEAD falls back to GET. Without an answer the client gets 404, or 405 with `Allow` if the path
// has routes for other methods (for OPTIONS: 204 with `Allow`).
//
// Functions run on the lane of their connection, several at once; route_function.hpp has their
// forms. Errors and exceptions go to the nearest error handler.
//
// Runs on: any thread, before and after `listen`. Changes apply to later requests.
#pragma once

#include "gossamer/http/application_settings.hpp"
#include "gossamer/http/handler.hpp"
#include "gossamer/http/request.hpp"
#include "gossamer/http/responder.hpp"
#include "gossamer/http/route_function.hpp"
#include "gossamer/http/route_pattern.hpp"  // IWYU pragma: export
#include "gossamer/log.hpp"

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::http {

class application;

namespace routing {
struct definition;
/// Makes the application of a server, `io.http()`. Its routes take any text as a pattern, and
/// log a warning for a pattern that other routers refuse.
[[nodiscard]] application outermost_application(const logger& log);
}  // namespace routing

/// The functions of one path: `users.route("/:id").any(load).get(show).put(change)`.
class route_chain {
 public:
  template <class... More>
  route_chain& get(route_function first, More... rest) {
    return add_all(method::get, {std::move(first), std::move(rest)...});
  }
  template <class... More>
  route_chain& post(route_function first, More... rest) {
    return add_all(method::post, {std::move(first), std::move(rest)...});
  }
  template <class... More>
  route_chain& put(route_function first, More... rest) {
    return add_all(method::put, {std::move(first), std::move(rest)...});
  }
  template <class... More>
  route_chain& patch(route_function first, More... rest) {
    return add_all(method::patch, {std::move(first), std::move(rest)...});
  }
  template <class... More>
  route_chain& del(route_function first, More... rest) {
    return add_all(method::delete_, {std::move(first), std::move(rest)...});
  }
  template <class... More>
  route_chain& options(route_function first, More... rest) {
    return add_all(method::options, {std::move(first), std::move(rest)...});
  }
  template <class... More>
  route_chain& any(route_function first, More... rest) {
    return add_all(std::nullopt, {std::move(first), std::move(rest)...});
  }

 private:
  friend class router;
  route_chain(std::shared_ptr<routing::definition> owner, std::size_t layer)
      : definition_(std::move(owner)), layer_(layer) {}
  route_chain& add_all(std::optional<method> verb, std::vector<route_function> functions);

  std::shared_ptr<routing::definition> definition_;
  std::size_t layer_;
};

/// A list of routes and middleware. It needs no server, and its cheap copies are the same router.
/// Errors: its methods throw std::invalid_argument for a path that could never match.
class router : public route_table {
 public:
  using function = route_function;
  static constexpr std::size_t default_body_bytes_max = application_settings{}.body_bytes_max;

  router();
  router(const router&) = default;  // There is no move, so that no router is ever empty.
  router& operator=(const router&) = default;
  ~router() override;

  // A route is one function or more: its own middleware, and its handler. `any` is for every
  // method.
  template <class... More>
  void get(std::string_view pattern, function first, More... rest) {
    add_all(pattern, method::get, {std::move(first), std::move(rest)...});
  }
  template <class... More>
  void post(std::string_view pattern, function first, More... rest) {
    add_all(pattern, method::post, {std::move(first), std::move(rest)...});
  }
  template <class... More>
  void put(std::string_view pattern, function first, More... rest) {
    add_all(pattern, method::put, {std::move(first), std::move(rest)...});
  }
  template <class... More>
  void patch(std::string_view pattern, function first, More... rest) {
    add_all(pattern, method::patch, {std::move(first), std::move(rest)...});
  }
  template <class... More>
  void del(std::string_view pattern, function first, More... rest) {
    add_all(pattern, method::delete_, {std::move(first), std::move(rest)...});
  }
  template <class... More>
  void options(std::string_view pattern, function first, More... rest) {
    add_all(pattern, method::options, {std::move(first), std::move(rest)...});
  }
  template <class... More>
  void any(std::string_view pattern, function first, More... rest) {
    add_all(pattern, std::nullopt, {std::move(first), std::move(rest)...});
  }
  /// Adds a route. Without `verb`, it takes every method. Without `body_bytes_max`, the
  /// application's limit applies.
  void add(std::optional<method> verb, std::string_view pattern, function handler,
           std::optional<std::size_t> body_bytes_max = {});
  [[nodiscard]] route_chain route(std::string_view pattern);

  /// Adds middleware, routers and applications for a path and all below it. Errors: throws
  /// std::invalid_argument if a router would contain itself.
  template <class First, class... More>
  // NOLINTNEXTLINE(performance-unnecessary-value-param): only an application is not moved.
  void use(std::string_view path, First first, More... rest) {
    use_one(path, std::move(first));
    (use_one(path, std::move(rest)), ...);
  }
  /// Adds middleware, routers and applications for all paths.
  template <class First, class... More>
    requires(!std::is_convertible_v<First, std::string_view>)
  void use(First first, More... rest) {
    use("/", std::move(first), std::move(rest)...);
  }
  /// Adds a middleware that runs before those routes and `use` paths of this router that have the
  /// parameter `:name`. In one request, it runs once for each value of the parameter.
  void param(std::string name, function hook);
  /// Sets the handler for the errors of this router's functions, and for the errors that inner
  /// routers pass on. `auto` parameters are `(error, request, response)`, and perhaps `next`. If
  /// the handler throws or calls `next(error)`, that error is passed on. Replaces an earlier
  /// handler.
  template <class F>
  void on_error(F handler) {
    if constexpr (std::is_same_v<F, function>) {
      set_error_handler(std::move(handler));
    } else if constexpr (std::is_invocable_v<F&, const error&, const routed_request&, responder&,
                                             route_next&>) {
      set_error_handler(function(std::move(handler), routing::long_error_handler_parameters()));
    } else {
      set_error_handler(function(std::move(handler), routing::error_handler_parameters()));
    }
  }

  /// Gives the requests whose whole path begins with `prefix`, and which no function has answered,
  /// to a handler. The longest prefix wins. Replaces an earlier handler of the same prefix.
  void mount(std::string_view prefix, std::size_t body_bytes_max,
             std::shared_ptr<request_handler> handler);
  void unmount(std::string_view prefix);

  [[nodiscard]] route_choice choose(const request& head) const override;

 private:
  friend class application;
  friend application routing::outermost_application(const logger& log);
  void add_all(std::string_view pattern, std::optional<method> verb,
               std::vector<function> functions);
  void use_one(std::string_view path, function middleware);
  void use_one(std::string_view path, const router& inner);
  void set_error_handler(function handler);

  std::shared_ptr<routing::definition> definition_;
};

/// A router with its own settings and not-found handler.
class application final : public router {
 public:
  explicit application(const application_settings& settings = {}) { configure(settings); }

  void configure(const application_settings& settings);
  /// Makes a value known to the functions in this application, as `request.setting<T>()` or
  /// `attached<T>`. Replaces an earlier T.
  template <class T>
  void set(T value) {
    set(detail::type_key<T>(), std::make_shared<const T>(std::move(value)));
  }
  /// Sets the handler for the requests below this application's path that none of its functions has
  /// answered. The status is preset to 404. Without this handler, such requests go on in the
  /// enclosing router.
  void on_not_found(function handler);
  /// Sets a function that decides from the head of a request, for example from an API key, whether
  /// its body is read. It applies below this application's path. If the body is not read, the
  /// request passes the middleware at once, which may refuse it, and fails with 413 at its route.
  /// Runs on: several lanes at once.
  void read_body_if(std::function<bool(const request& head)> allows);

 private:
  void set(const void* type, std::shared_ptr<const void> value);
};

}  // namespace gossamer::http
