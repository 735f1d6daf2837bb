// Registers routes and middleware, even while requests run. Each registration is a *layer* of the
// router's `definition`. Requests use an immutable `table`, which the first request after a change
// builds again.
#include "gossamer/http/router.hpp"

#include "gateway/http/percent.hpp"
#include "gateway/http/static_files.hpp"
#include "gateway/routing/dispatch.hpp"
#include "gateway/routing/guards.hpp"
#include "gateway/routing/table.hpp"
#include "gossamer/ascii.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <mutex>
#include <shared_mutex>
#include <stdexcept>
#include <utility>

namespace gossamer::http {
namespace routing {
namespace {

// All routers share one mutex, because a change also concerns each router that contains the changed
// router. A request takes this mutex only after a change.
std::mutex& change_mutex() {
  static std::mutex mutex;
  return mutex;
}

}  // namespace

/// The state that the copies of a router share.
struct definition : std::enable_shared_from_this<definition> {
  template <class Change>
  auto change(Change&& edit) {
    // The old tables are destroyed after the mutex is released, because the destructors of their
    // functions may use routers.
    std::vector<std::shared_ptr<const void>> replaced;
    const std::lock_guard lock(change_mutex());
    invalidate(replaced);
    return edit(content);
  }

  [[nodiscard]] std::shared_ptr<const table> current() {
    {
      const std::shared_lock lock(built_mutex);
      if (built != nullptr) return built;
    }
    const std::lock_guard lock(change_mutex());
    return build();
  }

  // The caller of the following functions must hold `change_mutex()`.

  [[nodiscard]] bool contains(const definition& target) const {
    return this == &target || std::any_of(inners.begin(), inners.end(), [&](const auto& entry) {
             return entry.second->contains(target);
           });
  }

  // Drops the built tables of this router and of all routers around it. A router is built only
  // after its inner routers, so the walk can stop at a router that is not built.
  void invalidate(std::vector<std::shared_ptr<const void>>& replaced) {
    if (built == nullptr) return;
    {
      const std::unique_lock lock(built_mutex);
      replaced.push_back(std::exchange(built, nullptr));
    }
    for (const auto& weak_outer : outers) {
      if (auto outer = weak_outer.lock()) {
        outer->invalidate(replaced);
        replaced.push_back(std::move(outer));
      }
    }
  }

  std::shared_ptr<const table> build() {
    if (built != nullptr) return built;
    auto routes = std::make_shared<table>(content);
    for (const auto& [layer_index, inner] : inners)
      routes->layers[layer_index].inner = inner->build();
    for (std::uint32_t i = 0; i < routes->layers.size(); ++i) {
      routes->index.add(routes->layers[i].pattern.segments(), i);
      index_meaning(routes->by_meaning, routes->layers[i].pattern, i);
    }
    const std::unique_lock lock(built_mutex);
    built = std::move(routes);
    return built;
  }

  /// The registered functions, without the indexes and inner tables that `build` adds.
  table content;
  std::map<std::size_t, std::shared_ptr<definition>> inners;  // The mounted routers, by layer.
  std::vector<std::weak_ptr<definition>> outers;
  /// If set, a bad route pattern is logged here instead of being refused. It never changes.
  std::optional<logger> warns_of_patterns;
  std::shared_mutex built_mutex;
  std::shared_ptr<const table> built;
};

namespace {

// True if the path uses only the pattern syntax of this router. Express has more syntax, which
// would be taken literally here. It would never match, and so leave routes without their
// middleware.
bool is_pattern(std::string_view path) {
  const auto is_in_name = [](char character) {
    return is_alphanumeric(character) || character == '_' || character == '-';
  };
  if (!path.starts_with('/')) return false;
  if (path.ends_with("/*")) path.remove_suffix(1);
  std::string buffer;
  path = with_upper_escapes(path, buffer);
  if (!is_canonical_path(path) || path.contains('*')) return false;
  while (!path.empty()) {
    const auto segment = take_segment(path);
    if (!segment.starts_with(':')) continue;
    if (segment.size() == 1 || !std::all_of(segment.begin() + 1, segment.end(), is_in_name))
      return false;
  }
  return true;
}

void check_pattern(std::string_view path) {
  if (is_pattern(path)) return;
  throw std::invalid_argument(
      fmt::format("gossamer: router: '{}' must be a path as /users, /users/:id or /files/*, with "
                  "upper-case escapes",
                  path));
}

layer route_layer(std::string_view pattern, const definition& owner) {
  if (!owner.warns_of_patterns) {
    check_pattern(pattern);
  } else if (!is_pattern(pattern)) {
    owner.warns_of_patterns->warn(
        "route '{}' is taken literally, so it may match no request and guard nothing: write a path "
        "as /users, /users/:id or /files/*, with upper-case escapes",
        pattern);
  }
  return {route_pattern(pattern), "route " + std::string(pattern), /*is_route=*/true};
}

layer use_layer(std::string_view path) {
  check_pattern(path);
  return {route_pattern(path), {}};
}

}  // namespace
}  // namespace routing

using routing::table;

route_chain& route_chain::add_all(std::optional<method> verb,
                                  std::vector<route_function> functions) {
  definition_->change([&](table& routes) {
    for (auto& handler : functions)
      routes.layers[layer_].entries.push_back({verb, std::move(handler)});
  });
  return *this;
}

router::router() : definition_(std::make_shared<routing::definition>()) {}
router::~router() = default;

route_chain router::route(std::string_view pattern) {
  auto new_layer = routing::route_layer(pattern, *definition_);
  return {definition_, definition_->change([&](table& routes) {
            routes.layers.push_back(std::move(new_layer));
            return routes.layers.size() - 1;
          })};
}

void router::add_all(std::string_view pattern, std::optional<method> verb,
                     std::vector<function> functions) {
  route(pattern).add_all(verb, std::move(functions));
}

void router::add(std::optional<method> verb, std::string_view pattern, function handler,
                 std::optional<std::size_t> body_bytes_max) {
  auto new_layer = routing::route_layer(pattern, *definition_);
  new_layer.entries.push_back({verb, std::move(handler)});
  new_layer.body_bytes_max = body_bytes_max;
  definition_->change([&](table& routes) { routes.layers.push_back(std::move(new_layer)); });
}

void router::use_one(std::string_view path, function middleware) {
  auto new_layer = routing::use_layer(path);
  new_layer.entries.push_back({std::nullopt, std::move(middleware)});
  definition_->change([&](table& routes) {
    routes.layers.push_back(std::move(new_layer));
    routes.has_use = true;
  });
}

void router::use_one(std::string_view path, const router& inner) {
  auto new_layer = routing::use_layer(path);
  definition_->change([&](table& routes) {
    if (inner.definition_->contains(*definition_)) {
      throw std::invalid_argument(
          fmt::format("gossamer: router::use: the router at '{}' would contain itself", path));
    }
    auto& outers = inner.definition_->outers;
    std::erase_if(outers, [](const auto& outer) { return outer.expired(); });
    outers.push_back(definition_);
    definition_->inners.emplace(routes.layers.size(), inner.definition_);
    routes.layers.push_back(std::move(new_layer));
    routes.has_use = true;
  });
}

void router::param(std::string name, function hook) {
  if (name.starts_with(':')) name.erase(0, 1);
  definition_->change(
      [&](table& routes) { routes.hooks.emplace(std::move(name), std::move(hook)); });
}

void router::set_error_handler(function handler) {
  definition_->change(
      [&](table& routes) { return std::exchange(routes.on_error, std::move(handler)); });
}

// The old handlers are returned from the change, so that they are destroyed outside the mutex.
void router::mount(std::string_view prefix, std::size_t body_bytes_max,
                   std::shared_ptr<request_handler> handler) {
  definition_->change([&](table& routes) {
    auto old_mounts = routes.mounts;
    std::erase_if(routes.mounts, [&](const auto& point) { return point.prefix == prefix; });
    const auto* const files = dynamic_cast<const static_files*>(handler.get());
    const bool has_index = files != nullptr && prefix.ends_with('/') && files->has(prefix);
    routes.mounts.push_back({std::string(prefix), body_bytes_max, std::move(handler), has_index});
    std::stable_sort(routes.mounts.begin(), routes.mounts.end(), [](const auto& a, const auto& b) {
      return a.prefix.size() > b.prefix.size();
    });
    return old_mounts;
  });
}

void router::unmount(std::string_view prefix) {
  definition_->change([&](table& routes) {
    auto old_mounts = routes.mounts;
    std::erase_if(routes.mounts, [&](const auto& point) { return point.prefix == prefix; });
    return old_mounts;
  });
}

route_choice router::choose(const request& head) const {
  return routing::dispatch::choose(definition_->current(), head);
}

application routing::outermost_application(const logger& log) {
  application app;
  app.definition_->warns_of_patterns = log;
  return app;
}

void application::configure(const application_settings& settings) {
  definition_->change([&](table& routes) { routes.settings = settings; });
}

void application::set(const void* type, std::shared_ptr<const void> value) {
  definition_->change([&](table& routes) { routes.values[type].swap(value); });
}

void application::on_not_found(function handler) {
  definition_->change(
      [&](table& routes) { return std::exchange(routes.on_not_found, std::move(handler)); });
}

void application::read_body_if(std::function<bool(const request&)> allows) {
  definition_->change([&](table& routes) { routes.reads_body.swap(allows); });
}

}  // namespace gossamer::http
