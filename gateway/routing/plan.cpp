// Lists the *steps* that a request may run, by matching its path against the *layers* of the
// routers: their routes, middleware and inner routers. A *scope* is a layer that has matched, a
// *hook* is a function of `router::param`, and a *guard* is an earlier layer that may refuse the
// request.
#include "gateway/routing/plan.hpp"

#include "gateway/http/percent.hpp"
#include "gateway/routing/guards.hpp"
#include "runtime/base/utf8.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace gossamer::http::routing {
namespace {

using kind = step::kind;

// If no function takes a request, a body of up to this size is discarded. A larger body gets 413.
constexpr std::size_t refused_body_bytes_max = 64U << 10U;

void allow_also(std::string& allow, std::string_view name) {
  if (allow.contains(name)) return;
  if (!allow.empty()) allow += ", ";
  allow += name;
}

void allow_also(std::string& allow, const layer& route) {
  for (const auto& entry : route.entries) {
    if (!entry.verb) continue;
    allow_also(allow, text(*entry.verb));
    if (entry.verb == method::get) allow_also(allow, "HEAD");
  }
}

bool is_decodable(std::string_view raw) {
  if (!raw.contains('%')) return true;
  const auto decoded = percent_decoded(raw);
  return decoded && is_utf8(*decoded);
}

class planner {
 public:
  explicit planner(plan& output) : plan_(output) {}

  void run(const table& routes) {
    plan_.scopes.front().inner = &routes;
    methods seen_methods;
    visit(0, application_settings{}, seen_methods);
    if (seen_methods.has_only_others()) {
      add_allow(0, seen_methods.allow);
    } else {
      add(kind::not_found, 0);
    }
    plan_.body_bytes_max = route_limit_.value_or(other_limit_.value_or(refused_body_bytes_max));
  }

 private:
  /// The methods of the routes whose path has matched.
  struct methods {
    std::string allow;  // The Allow field for the routes that do not take the request's method.
    bool is_served = false;  // Some route names the request's method.
    [[nodiscard]] bool has_only_others() const { return !is_served && !allow.empty(); }
  };
  /// The state of the planner while it goes through the layers of one router.
  struct visit_state {
    const table& routes;
    const std::uint32_t scope;
    const application_settings& settings;
    methods all_methods{};  // This includes the routes of inner routers.
    std::string own_allow{};
    route_pattern::captures hooked_values{};  // The parameters whose `param` hooks are planned.
  };

  void add(kind type, std::uint32_t scope_index, const callback* call = nullptr,
           std::size_t detail = step::no_limit) {
    plan_.steps.push_back({type, scope_index, call, detail});
  }

  void add_allow(std::uint32_t scope_index, std::string allow) {
    allow_also(allow, "OPTIONS");
    add(kind::allow, scope_index, nullptr, plan_.allows.size());
    plan_.allows.push_back(std::move(allow));
  }

  // Adds the steps of the router of this scope, followed by its error handler.
  void visit(std::uint32_t scope_index, const application_settings& enclosing,
             methods& seen_methods) {
    const table& routes = *plan_.scopes[scope_index].inner;
    visit_state state{routes, scope_index, routes.settings ? *routes.settings : enclosing};
    const auto first = plan_.steps.size();
    const auto rest = plan_.path.substr(plan_.scopes[scope_index].base_bytes);
    std::string buffer;
    for (const auto number : routes.index.candidates(with_upper_escapes(rest, buffer)))
      try_layer(routes.layers[number], rest, state);
    add_fallbacks(state);
    if (routes.on_error) add(kind::error_handler, scope_index, &*routes.on_error, first);
    seen_methods.is_served = seen_methods.is_served || state.all_methods.is_served;
    each_list_item(state.all_methods.allow,
                   [&](std::string_view name) { allow_also(seen_methods.allow, name); });
  }

  // Adds the steps of a layer if its pattern matches. A parameter that cannot be decoded gives 400,
  // except in a route of the outermost router: such a route gets the raw text.
  void try_layer(const layer& candidate, std::string_view rest, visit_state& state) {
    const bool is_outermost_route = state.scope == 0 && candidate.is_route;
    const auto rules = rules_for(candidate, state.settings, state.scope == 0);
    const auto first = static_cast<std::uint32_t>(plan_.captures.size());
    const auto matched_bytes = candidate.pattern.match(
        rest.empty() && candidate.is_route ? "/" : rest, rules, plan_.captures);
    if (!matched_bytes) return;
    const auto own_scope = static_cast<std::uint32_t>(plan_.scopes.size());
    const auto base =
        plan_.scopes[state.scope].base_bytes + (candidate.is_route ? 0 : *matched_bytes);
    plan_.scopes.push_back({state.scope, static_cast<std::uint32_t>(base), first,
                            static_cast<std::uint32_t>(plan_.captures.size()),
                            candidate.inner.get(), &candidate, !rules.case_sensitive});
    const auto decodable = [](const auto& capture) { return is_decodable(capture.second); };
    if (!is_outermost_route &&
        !std::all_of(plan_.captures.begin() + first, plan_.captures.end(), decodable)) {
      return add(kind::bad_escape, own_scope);
    }
    if (candidate.is_route) return add_route(candidate, own_scope, state);
    if (candidate.inner == nullptr) protect_guards(own_scope);
    add_hooks(own_scope, state);
    if (candidate.inner != nullptr) return visit(own_scope, state.settings, state.all_methods);
    add(kind::middleware, own_scope, &candidate.entries.front().call);
    other_limit_ = state.settings.body_bytes_max;
  }

  // Adds a route's functions for the request's method, or else notes the route's methods for a 405.
  void add_route(const layer& route, std::uint32_t own_scope, visit_state& state) {
    const auto has_method = [&](std::optional<method> verb) {
      return std::any_of(route.entries.begin(), route.entries.end(),
                         [verb](const auto& entry) { return entry.verb == verb; });
    };
    const method verb =
        plan_.verb == method::head && !has_method(method::head) ? method::get : plan_.verb;
    state.all_methods.is_served = state.all_methods.is_served || has_method(verb);
    if (!has_method(verb) && !has_method(std::nullopt)) {
      allow_also(state.all_methods.allow, route);
      if (plan_.verb == method::options) allow_also(state.own_allow, route);
      // As in Express, the parameter hooks run for HEAD even if the route does not take it.
      if (plan_.verb == method::head) add_hooks(own_scope, state);
      return;
    }
    protect_guards(own_scope);
    add_hooks(own_scope, state);
    const auto limit = route.body_bytes_max.value_or(state.settings.body_bytes_max);
    for (const auto& entry : route.entries) {
      if (!entry.verb || entry.verb == verb) add(kind::middleware, own_scope, &entry.call, limit);
    }
    if (!route.entries.back().verb || has_method(verb)) plan_.steps.back().type = kind::handler;
    if (route_limit_) return;
    route_limit_ = limit;
    plan_.name = route.name;
    plan_.name_base_bytes = plan_.scopes[own_scope].base_bytes;
  }

  // Adds a redirect or a 400 before this scope, if the path's spelling has bypassed a guard.
  void protect_guards(std::uint32_t own_scope) {
    if (auto spelling = guarded_spelling(plan_, own_scope, path_reading::text)) {
      add(kind::respelt, own_scope, nullptr, plan_.spellings.size());
      plan_.spellings.push_back(std::move(*spelling));
    } else if (guarded_spelling(plan_, own_scope, path_reading::file_names) ||
               guarded_spelling(plan_, own_scope, path_reading::rooted_path)) {
      add(kind::ambiguous, own_scope);
    }
  }

  // Adds the hooks for this scope's parameters, unless they are planned for the same value already.
  void add_hooks(std::uint32_t own_scope, visit_state& state) {
    if (state.routes.hooks.empty()) return;
    for (auto i = plan_.scopes[own_scope].first_capture; i != plan_.scopes[own_scope].end_capture;
         ++i) {
      const auto capture = plan_.captures[i];
      const auto last =
          std::find_if(state.hooked_values.rbegin(), state.hooked_values.rend(),
                       [&](const auto& earlier) { return earlier.first == capture.first; });
      if (last != state.hooked_values.rend() &&
          percent_decoded(last->second) == percent_decoded(capture.second))
        continue;
      state.hooked_values.push_back(capture);
      const auto [begin, end] = state.routes.hooks.equal_range(capture.first);
      for (auto hook = begin; hook != end; ++hook) add(kind::middleware, own_scope, &hook->second);
    }
  }

  // Adds the steps for a request that no layer answers: a mounted handler, the Allow answer, or the
  // not-found handler.
  void add_fallbacks(visit_state& state) {
    if (!state.own_allow.empty()) return add_allow(state.scope, std::move(state.own_allow));
    // GET and HEAD reach mounted files even if the path has routes for other methods, because a
    // page may have the same path as the route that its form posts to.
    const bool is_read = plan_.verb == method::get || plan_.verb == method::head;
    if (is_read || !state.all_methods.has_only_others()) add_mounted(state);
    if (!state.routes.on_not_found) return;
    if (state.all_methods.has_only_others()) return add_allow(state.scope, state.all_methods.allow);
    add(kind::not_found_handler, state.scope, &*state.routes.on_not_found);
    if (!other_limit_) other_limit_ = state.settings.body_bytes_max;
  }

  // True if the path has an unusual spelling that may have bypassed a middleware or route on its
  // way to a mounted handler. Without such functions, files are served under every spelling.
  [[nodiscard]] bool may_skip_a_guard(const visit_state& state) const {
    const auto canonical = canonical_path(plan_.path);
    if (canonical == plan_.path) return false;
    if (state.routes.has_use || state.scope != 0) return true;
    if (!canonical) return false;
    const auto numbers = state.routes.index.candidates(*canonical);
    return std::any_of(numbers.begin(), numbers.end(), [&](auto number) {
      route_pattern::captures unused;
      return state.routes.layers[number]
          .pattern.match(*canonical, {.case_sensitive = false}, unused)
          .has_value();
    });
  }

  void add_mounted(const visit_state& state) {
    const auto& mounts = state.routes.mounts;
    if (mounts.empty()) return;
    std::string path_buffer;
    const auto path = with_upper_escapes(plan_.path, path_buffer);
    const auto mount_entry = std::find_if(mounts.begin(), mounts.end(), [&](const auto& mount) {
      std::string buffer;
      const auto prefix = with_upper_escapes(mount.prefix, buffer);
      return path.starts_with(prefix) ||
             (mount.has_index && path == prefix.substr(0, prefix.size() - 1));
    });
    if (mount_entry == mounts.end()) return;
    if (may_skip_a_guard(state)) return add(kind::canonical, state.scope);
    add(kind::mounted, state.scope, nullptr,
        static_cast<std::size_t>(mount_entry - mounts.begin()));
    other_limit_ = std::max(other_limit_.value_or(0), mount_entry->body_bytes_max);
  }

  plan& plan_;
  std::optional<std::size_t> route_limit_;  // The body limit of the first matching route.
  std::optional<std::size_t> other_limit_;  // The body limit that applies if no route matches.
};

}  // namespace

plan::plan(const table& routes, method request_verb, std::string_view whole_path)
    : verb(request_verb), path(whole_path) {
  planner(*this).run(routes);
}

}  // namespace gossamer::http::routing
