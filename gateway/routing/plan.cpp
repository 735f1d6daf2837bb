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

// The body of a request that nothing takes is discarded. A larger one gets 413.
constexpr std::size_t refused_body_bytes_max = 64U << 10U;

void allow_also(std::string& allow, std::string_view name) {
  if (allow.find(name) != std::string::npos) return;
  if (!allow.empty()) allow += ", ";
  allow += name;
}

void allow_also(std::string& allow, const layer& route) {
  for (const auto& each : route.entries) {
    if (!each.verb) continue;
    allow_also(allow, text(*each.verb));
    if (each.verb == method::get) allow_also(allow, "HEAD");
  }
}

bool is_decodable(std::string_view raw) {
  if (raw.find('%') == std::string_view::npos) return true;
  const auto decoded = percent_decoded(raw);
  return decoded && is_utf8(*decoded);
}

class planner {
 public:
  explicit planner(plan& into) : plan_(into) {}

  void run(const table& of) {
    plan_.scopes.front().inner = &of;
    methods seen;
    visit(0, application_settings{}, seen);
    if (seen.are_others()) {
      add_allow(0, seen.allow);
    } else {
      add(kind::not_found, 0);
    }
    plan_.body_bytes_max = route_limit_.value_or(other_limit_.value_or(refused_body_bytes_max));
  }

 private:
  /// Of the routes whose path has matched.
  struct methods {
    std::string allow;    // of those that do not take the request's method
    bool served = false;  // one names it
    [[nodiscard]] bool are_others() const { return !served && !allow.empty(); }
  };
  /// One pass through a router.
  struct visit_state {
    const table& of;
    const std::uint32_t scope;
    const application_settings& settings;
    methods all{};  // with those of the routers in it
    std::string own_allow{};
    route_pattern::captures hooked{};  // the last value of each parameter
  };

  void add(kind what, std::uint32_t in, const callback* call = nullptr,
           std::size_t detail = step::no_limit) {
    plan_.steps.push_back({what, in, call, detail});
  }

  void add_allow(std::uint32_t in, std::string allow) {
    allow_also(allow, "OPTIONS");
    add(kind::allow, in, nullptr, plan_.allows.size());
    plan_.allows.push_back(std::move(allow));
  }

  void visit(std::uint32_t at, const application_settings& enclosing, methods& seen) {
    const table& of = *plan_.scopes[at].inner;
    visit_state in{of, at, of.settings ? *of.settings : enclosing};
    const auto first = plan_.steps.size();
    const auto rest = plan_.path.substr(plan_.scopes[at].base_bytes);
    std::string buffer;
    for (const auto number : of.index.candidates(with_upper_escapes(rest, buffer)))
      try_layer(of.layers[number], rest, in);
    add_fallbacks(in);
    if (of.on_error) add(kind::error_handler, at, &*of.on_error, first);
    seen.served = seen.served || in.all.served;
    each_list_item(in.all.allow, [&](std::string_view name) { allow_also(seen.allow, name); });
  }

  // Released programs rely on this: a route of the outermost router gets a parameter that cannot be
  // decoded as it is.
  void try_layer(const layer& one, std::string_view rest, visit_state& in) {
    const bool is_released = in.scope == 0 && one.is_route;
    const auto how = rules_for(one, in.settings, in.scope == 0);
    const auto first = static_cast<std::uint32_t>(plan_.captures.size());
    const auto matched =
        one.pattern.match(rest.empty() && one.is_route ? "/" : rest, how, plan_.captures);
    if (!matched) return;
    const auto own = static_cast<std::uint32_t>(plan_.scopes.size());
    const auto base = plan_.scopes[in.scope].base_bytes + (one.is_route ? 0 : *matched);
    plan_.scopes.push_back({in.scope, static_cast<std::uint32_t>(base), first,
                            static_cast<std::uint32_t>(plan_.captures.size()), one.inner.get(),
                            &one, !how.case_sensitive});
    const auto decodable = [](const auto& capture) { return is_decodable(capture.second); };
    if (!is_released &&
        !std::all_of(plan_.captures.begin() + first, plan_.captures.end(), decodable)) {
      return add(kind::bad_escape, own);
    }
    if (one.is_route) return add_route(one, own, in);
    if (one.inner == nullptr) protect_guards(own);
    add_hooks(own, in);
    if (one.inner != nullptr) return visit(own, in.settings, in.all);
    add(kind::middleware, own, &one.entries.front().call);
    other_limit_ = in.settings.body_bytes_max;
  }

  void add_route(const layer& route, std::uint32_t own, visit_state& in) {
    const auto has = [&](std::optional<method> verb) {
      return std::any_of(route.entries.begin(), route.entries.end(),
                         [verb](const auto& each) { return each.verb == verb; });
    };
    const method verb = plan_.verb == method::head && !has(method::head) ? method::get : plan_.verb;
    in.all.served = in.all.served || has(verb);
    if (!has(verb) && !has(std::nullopt)) {
      allow_also(in.all.allow, route);
      if (plan_.verb == method::options) allow_also(in.own_allow, route);
      if (plan_.verb == method::head) add_hooks(own, in);  // as Express does
      return;
    }
    protect_guards(own);
    add_hooks(own, in);
    const auto limit = route.body_bytes_max.value_or(in.settings.body_bytes_max);
    for (const auto& each : route.entries) {
      if (!each.verb || each.verb == verb) add(kind::middleware, own, &each.call, limit);
    }
    if (!route.entries.back().verb || has(verb)) plan_.steps.back().what = kind::handler;
    if (route_limit_) return;
    route_limit_ = limit;
    plan_.name = route.name;
    plan_.name_base_bytes = plan_.scopes[own].base_bytes;
  }

  void protect_guards(std::uint32_t own) {
    if (auto spelling = guarded_spelling(plan_, own, path_reading::text)) {
      add(kind::respelt, own, nullptr, plan_.spellings.size());
      plan_.spellings.push_back(std::move(*spelling));
    } else if (guarded_spelling(plan_, own, path_reading::file_names) ||
               guarded_spelling(plan_, own, path_reading::rooted_path)) {
      add(kind::ambiguous, own);
    }
  }

  void add_hooks(std::uint32_t own, visit_state& in) {
    if (in.of.hooks.empty()) return;
    for (auto i = plan_.scopes[own].first_capture; i != plan_.scopes[own].end_capture; ++i) {
      const auto capture = plan_.captures[i];
      const auto last = std::find_if(in.hooked.rbegin(), in.hooked.rend(),
                                     [&](const auto& one) { return one.first == capture.first; });
      if (last != in.hooked.rend() &&
          percent_decoded(last->second) == percent_decoded(capture.second))
        continue;
      in.hooked.push_back(capture);
      const auto [begin, end] = in.of.hooks.equal_range(capture.first);
      for (auto hook = begin; hook != end; ++hook) add(kind::middleware, own, &hook->second);
    }
  }

  void add_fallbacks(visit_state& in) {
    if (!in.own_allow.empty()) return add_allow(in.scope, std::move(in.own_allow));
    // A page may have the same path as the route that its form posts to.
    const bool reads = plan_.verb == method::get || plan_.verb == method::head;
    if (reads || !in.all.are_others()) add_mounted(in);
    if (!in.of.on_not_found) return;
    if (in.all.are_others()) return add_allow(in.scope, in.all.allow);
    add(kind::not_found_handler, in.scope, &*in.of.on_not_found);
    if (!other_limit_) other_limit_ = in.settings.body_bytes_max;
  }

  // Files of a program without middleware stay at every spelling, as in the released ones.
  [[nodiscard]] bool may_skip_a_guard(const visit_state& in) const {
    const auto canonical = canonical_path(plan_.path);
    if (canonical == plan_.path) return false;
    if (in.of.has_use || in.scope != 0) return true;
    if (!canonical) return false;
    const auto numbers = in.of.index.candidates(*canonical);
    return std::any_of(numbers.begin(), numbers.end(), [&](auto number) {
      route_pattern::captures unused;
      return in.of.layers[number]
          .pattern.match(*canonical, {.case_sensitive = false}, unused)
          .has_value();
    });
  }

  void add_mounted(const visit_state& in) {
    const auto& mounts = in.of.mounts;
    if (mounts.empty()) return;
    std::string path_buffer;
    const auto path = with_upper_escapes(plan_.path, path_buffer);
    const auto found = std::find_if(mounts.begin(), mounts.end(), [&](const auto& each) {
      std::string buffer;
      const auto prefix = with_upper_escapes(each.prefix, buffer);
      return path.starts_with(prefix) ||
             (each.has_index && path == prefix.substr(0, prefix.size() - 1));
    });
    if (found == mounts.end()) return;
    if (may_skip_a_guard(in)) return add(kind::canonical, in.scope);
    add(kind::mounted, in.scope, nullptr, static_cast<std::size_t>(found - mounts.begin()));
    other_limit_ = std::max(other_limit_.value_or(0), found->body_bytes_max);
  }

  plan& plan_;
  std::optional<std::size_t> route_limit_;  // of the first route
  std::optional<std::size_t> other_limit_;
};

}  // namespace

plan::plan(const table& of, method its_verb, std::string_view whole_path)
    : verb(its_verb), path(whole_path) {
  planner(*this).run(of);
}

}  // namespace gossamer::http::routing
