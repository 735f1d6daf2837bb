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

// One for all routers, because a change concerns all that contain the changed one. Requests take it
// only after a change.
std::mutex& changes() {
  static std::mutex all;
  return all;
}

}  // namespace

/// What the copies of a router share.
struct definition : std::enable_shared_from_this<definition> {
  template <class Change>
  auto change(Change&& how) {
    std::vector<std::shared_ptr<const void>>
        replaced;  // their functions may use routers as they end
    const std::lock_guard lock(changes());
    invalidate(replaced);
    return how(content);
  }

  [[nodiscard]] std::shared_ptr<const table> current() {
    {
      const std::shared_lock lock(reading);
      if (built != nullptr) return built;
    }
    const std::lock_guard lock(changes());
    return build();
  }

  // The others need `changes()`.

  [[nodiscard]] bool contains(const definition& wanted) const {
    return this == &wanted || std::any_of(inners.begin(), inners.end(), [&](const auto& one) {
             return one.second->contains(wanted);
           });
  }

  // A router is built only after those in it, so those around an unbuilt one are unbuilt too.
  void invalidate(std::vector<std::shared_ptr<const void>>& replaced) {
    if (built == nullptr) return;
    {
      const std::unique_lock lock(reading);
      replaced.push_back(std::exchange(built, nullptr));
    }
    for (const auto& each : outers) {
      if (auto outer = each.lock()) {
        outer->invalidate(replaced);
        replaced.push_back(std::move(outer));
      }
    }
  }

  std::shared_ptr<const table> build() {
    if (built != nullptr) return built;
    auto made = std::make_shared<table>(content);
    for (const auto& [at, inner] : inners) made->layers[at].inner = inner->build();
    for (std::uint32_t i = 0; i < made->layers.size(); ++i) {
      made->index.add(made->layers[i].pattern.segments(), i);
      index_meaning(made->by_meaning, made->layers[i].pattern, i);
    }
    const std::unique_lock lock(reading);
    return built = std::move(made);
  }

  table content;                                              // without the index and inner tables
  std::map<std::size_t, std::shared_ptr<definition>> inners;  // by layer
  std::vector<std::weak_ptr<definition>> outers;
  std::optional<logger> warns_of_patterns;  // instead of throwing; constant
  std::shared_mutex reading;
  std::shared_ptr<const table> built;
};

namespace {

// Express has more syntax. Taken literally it would never match, and leave routes without their
// guard.
bool is_pattern(std::string_view path) {
  const auto is_in_name = [](char c) { return is_alphanumeric(c) || c == '_' || c == '-'; };
  if (!path.starts_with('/')) return false;
  if (path.ends_with("/*")) path.remove_suffix(1);
  std::string buffer;
  path = with_upper_escapes(path, buffer);
  if (!is_canonical_path(path) || path.find('*') != std::string_view::npos) return false;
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

layer route_layer(std::string_view pattern, const definition& of) {
  if (!of.warns_of_patterns) {
    check_pattern(pattern);
  } else if (!is_pattern(pattern)) {
    of.warns_of_patterns->warn(
        "route '{}' is taken literally, so it may match no request and guard nothing: write a path "
        "as /users, /users/:id or /files/*, with upper-case escapes",
        pattern);
  }
  return {route_pattern(pattern), "route " + std::string(pattern), true};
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
  in_->change([&](table& next) {
    for (auto& one : functions) next.layers[layer_].entries.push_back({verb, std::move(one)});
  });
  return *this;
}

router::router() : definition_(std::make_shared<routing::definition>()) {}
router::~router() = default;

route_chain router::route(std::string_view pattern) {
  auto made = routing::route_layer(pattern, *definition_);
  return {definition_, definition_->change([&](table& next) {
            next.layers.push_back(std::move(made));
            return next.layers.size() - 1;
          })};
}

void router::add_all(std::string_view pattern, std::optional<method> verb,
                     std::vector<function> functions) {
  route(pattern).add_all(verb, std::move(functions));
}

void router::add(std::optional<method> verb, std::string_view pattern, function handle,
                 std::optional<std::size_t> body_bytes_max) {
  auto made = routing::route_layer(pattern, *definition_);
  made.entries.push_back({verb, std::move(handle)});
  made.body_bytes_max = body_bytes_max;
  definition_->change([&](table& next) { next.layers.push_back(std::move(made)); });
}

void router::use_one(std::string_view path, function middleware) {
  auto made = routing::use_layer(path);
  made.entries.push_back({std::nullopt, std::move(middleware)});
  definition_->change([&](table& next) {
    next.layers.push_back(std::move(made));
    next.has_use = true;
  });
}

void router::use_one(std::string_view path, const router& inner) {
  auto made = routing::use_layer(path);
  definition_->change([&](table& next) {
    if (inner.definition_->contains(*definition_)) {
      throw std::invalid_argument(
          fmt::format("gossamer: router::use: the router at '{}' would contain itself", path));
    }
    auto& outers = inner.definition_->outers;
    std::erase_if(outers, [](const auto& each) { return each.expired(); });
    outers.push_back(definition_);
    definition_->inners.emplace(next.layers.size(), inner.definition_);
    next.layers.push_back(std::move(made));
    next.has_use = true;
  });
}

void router::param(std::string name, function hook) {
  if (name.starts_with(':')) name.erase(0, 1);
  definition_->change([&](table& next) { next.hooks.emplace(std::move(name), std::move(hook)); });
}

void router::set_error_handler(function handler) {
  definition_->change(
      [&](table& next) { return std::exchange(next.on_error, std::move(handler)); });
}

void router::mount(std::string_view prefix, std::size_t body_bytes_max,
                   std::shared_ptr<request_handler> handler) {
  definition_->change([&](table& next) {
    auto before = next.mounts;
    std::erase_if(next.mounts, [&](const auto& each) { return each.prefix == prefix; });
    const auto* const files = dynamic_cast<const static_files*>(handler.get());
    const bool has_index = files != nullptr && prefix.ends_with('/') && files->has(prefix);
    next.mounts.push_back({std::string(prefix), body_bytes_max, std::move(handler), has_index});
    std::stable_sort(next.mounts.begin(), next.mounts.end(), [](const auto& a, const auto& b) {
      return a.prefix.size() > b.prefix.size();
    });
    return before;
  });
}

void router::unmount(std::string_view prefix) {
  definition_->change([&](table& next) {
    auto before = next.mounts;
    std::erase_if(next.mounts, [&](const auto& each) { return each.prefix == prefix; });
    return before;
  });
}

route_choice router::choose(const request& head) const {
  return routing::dispatch::choose(definition_->current(), head);
}

application routing::outermost_application(const logger& log) {
  application made;
  made.definition_->warns_of_patterns = log;
  return made;
}

void application::configure(const application_settings& how) {
  definition_->change([&](table& next) { next.settings = how; });
}

void application::set(const void* type, std::shared_ptr<const void> value) {
  definition_->change([&](table& next) { next.values[type].swap(value); });
}

void application::on_not_found(function handler) {
  definition_->change(
      [&](table& next) { return std::exchange(next.on_not_found, std::move(handler)); });
}

void application::read_body_if(std::function<bool(const request&)> allows) {
  definition_->change([&](table& next) { next.reads_body.swap(allows); });
}

}  // namespace gossamer::http
