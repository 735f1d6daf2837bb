// Keeps a request from bypassing a *guard*, an earlier middleware or route, through an unusual
// spelling such as `/%61dmin`. It rebuilds the path as the handler will understand it, and matches
// that path against the earlier layers.
#include "gateway/routing/guards.hpp"

#include "gateway/http/percent.hpp"
#include "gateway/routing/arguments_text.hpp"
#include "gossamer/ascii.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <limits>
#include <span>
#include <utility>
#include <vector>

namespace gossamer::http::routing {
namespace {

/// The differences in the spelling of a path segment that the request's handler does not notice.
enum class tolerance : std::uint8_t { none, any_case, escapes, scalars };

bool ignores_escapes(tolerance accepts) {
  return accepts == tolerance::escapes || accepts == tolerance::scalars;
}

struct seen_segment {
  std::string spelling;
  tolerance accepts = tolerance::none;
  bool needs_literal = false;  // Only a guard with this literal text matches, not a `:parameter`.
};

// clang-tidy thinks that moving the small_vector can throw, but the move allocates nothing.
// NOLINTNEXTLINE(bugprone-exception-escape)
struct seen_path {
  boost::container::small_vector<seen_segment, 6> segments;
  bool is_changed = false;  // The segments differ from the path that the client sent.

  [[nodiscard]] std::string text(std::size_t first = 0) const {
    std::string path;
    for (auto i = first; i < segments.size(); ++i) path.append("/").append(segments[i].spelling);
    return path;
  }
};

using scope_chain = boost::container::small_vector<std::uint32_t, 8>;

std::string decoded(std::string_view spelling) {
  if (!spelling.contains('%')) return std::string(spelling);
  return percent_decoded(spelling).value_or(std::string(spelling));
}

/// Returns a key that is equal for all spellings of a segment, if keys are compared without regard
/// to letter case.
std::string meaning_of(std::string_view spelling) {
  std::string meaning = canonical_scalar(lower_case(decoded(spelling)));
  std::ranges::replace(meaning, '/', '\\');
  return meaning;
}

bool is_same(const seen_segment& segment, std::string_view literal, bool guard_ignores_case) {
  const auto equal = [&](std::string_view a, std::string_view b) {
    const bool ignores_case = guard_ignores_case || segment.accepts == tolerance::any_case;
    return ignores_case ? equal_ignoring_case(a, b) : a == b;
  };
  if (!ignores_escapes(segment.accepts)) return equal(segment.spelling, literal);
  if (segment.accepts == tolerance::escapes)
    return equal(decoded(segment.spelling), decoded(literal));
  return equal(canonical_scalar(decoded(segment.spelling)), canonical_scalar(decoded(literal)));
}

// -- the path as a function sees it ---------------------------------------------------------------

bool resolves(path_reading reading) {
  return reading == path_reading::file_names || reading == path_reading::rooted_path;
}

/// True if a file system would see other segments in the parameter than patterns do, because of
/// `//`, `.`, `..` or an escaped slash. Only in the parameter `*` (`is_rest`) do patterns see
/// slashes.
bool needs_resolving(std::string_view spelling, bool is_rest) {
  const std::string value = "/" + decoded(spelling) + "/";
  if (!is_rest && std::ranges::count(value, '/') > 2) return true;
  return value.find("//") < value.size() - 2 || value.contains("/./") || value.contains("/../");
}

/// Rounds a number to a float, and returns its shortest spelling. Other texts stay as they are.
std::string rounded_to_float(std::string_view spelling) {
  const std::string text = decoded(spelling);
  double number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  const bool fits = std::abs(number) <= std::numeric_limits<float>::max();
  if (error != std::errc() || end != text.data() + text.size() || !fits)
    return std::string(spelling);
  std::array<char, 64> digits{};  // The smallest float has 45 decimals.
  return {digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(),
                                       static_cast<float>(number), std::chars_format::fixed)
                             .ptr};
}

// Appends the segments that the handler will see in a parameter. `is_rest` marks the parameter `*`.
// `reading` is one way in which a handler may interpret the text, such as a number or a file path.
// In a rooted path, `..` cannot climb above the parameter.
void append_parameter(seen_path& path, std::string_view spelling, bool is_rest,
                      path_reading reading) {
  if (reading == path_reading::floats) {
    return append_parameter(path, rounded_to_float(spelling), is_rest, path_reading::scalars);
  }
  const auto accepts = reading == path_reading::scalars ? tolerance::scalars : tolerance::escapes;
  const bool is_resolved = resolves(reading) && needs_resolving(spelling, is_rest);
  if (!is_rest && !is_resolved) return path.segments.push_back({std::string(spelling), accepts});
  const std::size_t kept_count = reading == path_reading::rooted_path ? path.segments.size() : 0;
  const std::string value = "/" + decoded(spelling);
  // An id such as `group%2Fname` is split at its slash here. That concerns a guard for `/group`,
  // but not a guard for `/:id`, which takes any id.
  bool needs_literal = !is_rest;
  for (std::string_view rest = value; !rest.empty();) {
    const auto piece = take_segment(rest);
    if (is_resolved && piece == ".." && path.segments.size() > kept_count) path.segments.pop_back();
    if (is_resolved && (piece == "." || piece == ".." || (piece.empty() && !rest.empty())))
      continue;
    path.segments.push_back({percent_encoded(piece), accepts, std::exchange(needs_literal, false)});
  }
}

/// True if the route has matched although the path has a last slash that its pattern lacks, or the
/// other way round. The route `/` is left out: a program may redirect a mount path to it.
bool differs_in_last_slash(const plan& request_plan, const scope_chain& chain) {
  if (chain.empty()) return false;
  const layer& last = *request_plan.scopes[chain.back()].matched;
  const auto& segments = last.pattern.segments();
  if (!last.is_route || last.pattern.takes_rest() || segments.empty() ||
      segments.front().text.empty())
    return false;
  return segments.back().text.empty() != request_plan.path.ends_with('/');
}

// Rebuilds the request's path as the handler at the end of `chain` understands it.
seen_path path_seen_by(const plan& request_plan, const scope_chain& chain, path_reading reading) {
  seen_path path;
  std::string_view rest = request_plan.path;
  for (const auto number : chain) {
    const scope& current_scope = request_plan.scopes[number];
    for (const auto& [text, is_parameter] : current_scope.matched->pattern.segments()) {
      if (text.empty() || !rest.starts_with('/')) break;
      const auto spelling = take_segment(rest);
      if (is_parameter) {
        append_parameter(path, spelling, /*is_rest=*/false, reading);
      } else {
        path.segments.push_back(
            {text, current_scope.ignores_case ? tolerance::any_case : tolerance::none});
      }
    }
    if (current_scope.matched->is_route && current_scope.matched->pattern.takes_rest() &&
        rest.starts_with('/')) {
      append_parameter(path, std::exchange(rest, {}).substr(1), /*is_rest=*/true, reading);
    }
  }
  if (reading != path_reading::index_page && differs_in_last_slash(request_plan, chain))
    rest = rest.empty() ? "/" : "";
  if (reading == path_reading::served_file && rest.starts_with('/'))
    append_parameter(path, std::exchange(rest, {}).substr(1), /*is_rest=*/true, reading);
  while (rest.starts_with('/')) path.segments.push_back({std::string(take_segment(rest))});
  if (reading == path_reading::index_page && !path.segments.empty()) {
    path.segments.back() = {"index.html", tolerance::none, /*needs_literal=*/true};
  }
  path.is_changed = path.text() != request_plan.path;
  return path;
}

// -- the earlier layers ---------------------------------------------------------------------------

bool serves(const layer& guard, method verb) {
  return std::ranges::any_of(guard.entries, [verb](const layer::entry& entry) {
    return !entry.verb || entry.verb == verb || (verb == method::head && entry.verb == method::get);
  });
}

class guard_search {
 public:
  guard_search(const plan& request_plan, path_reading reading)
      : plan_(request_plan), reading_(reading) {}

  /// The router that the search is in, and how far the path has been matched.
  struct place {
    const table& routes;
    const application_settings& settings;
    std::size_t first_segment;
    std::optional<std::uint32_t> scope;    // Empty if the sent path does not reach this router.
    std::span<const std::uint32_t> chain;  // The scopes from this router to the handler.
  };

  // Searches the layers of a router that precede the handler. Returns the spelling that passes a
  // bypassed guard, if there is such a guard.
  [[nodiscard]] std::optional<std::string> visit(const place& position,
                                                 const seen_path& path) const {
    std::string meanings;
    for (auto i = position.first_segment; i < path.segments.size(); ++i) {
      meanings.append("/").append(meaning_of(path.segments[i].spelling));
    }
    const layer* const last =
        position.chain.empty() ? nullptr : plan_.scopes[position.chain.front()].matched;
    for (const auto number : position.routes.by_meaning.candidates(meanings)) {
      const layer& guard = position.routes.layers[number];
      if (last != nullptr && (&guard > last || (&guard == last && guard.inner == nullptr))) break;
      if (auto spelling = try_layer(guard, position, path, &guard == last)) return spelling;
    }
    return std::nullopt;
  }

 private:
  // Does the search of `visit` for one layer. `is_last` marks the router that contains the handler.
  [[nodiscard]] std::optional<std::string> try_layer(const layer& guard, const place& position,
                                                     const seen_path& given_path,
                                                     bool is_last) const {
    // A `get` route for the index page is no guard, because it may itself redirect to the folder.
    // An `any` route does count as a guard.
    const bool is_exact_route = guard.is_route && !guard.pattern.takes_rest();
    const auto takes_any = [](const layer::entry& entry) { return !entry.verb; };
    if (reading_ == path_reading::index_page && is_exact_route &&
        std::ranges::none_of(guard.entries, takes_any))
      return {};
    std::optional<seen_path> respelt;
    const auto end = spell_as(guard, position, given_path, respelt);
    const seen_path& path = respelt ? *respelt : given_path;
    if (!end || (!path.is_changed && guard.inner == nullptr)) return std::nullopt;
    std::string rest = path.text(position.first_segment);
    if (rest.empty() && guard.is_route) rest = "/";
    route_pattern::captures captures;
    const auto rules =
        rules_for(guard, position.settings, &position.routes == plan_.scopes.front().inner);
    if (!guard.pattern.match(rest, rules, captures)) return {};
    const auto own_scope = scope_of(guard, position, captures);
    const bool has_function =
        guard.inner != nullptr ? guard.inner->on_not_found.has_value() : serves(guard, plan_.verb);
    if (!own_scope && has_function && path.is_changed) return path.text();
    if (guard.inner == nullptr) return std::nullopt;
    return visit({*guard.inner, guard.inner->settings ? *guard.inner->settings : position.settings,
                  *end, own_scope, is_last ? position.chain.subspan(1) : position.chain.first(0)},
                 path);
  }

  /// Compares the guard's pattern with the path. Returns the index after the last matched segment,
  /// or nothing if they differ. If the guard spells a segment differently, sets `respelt` to the
  /// path in that spelling.
  [[nodiscard]] static std::optional<std::size_t> spell_as(const layer& guard,
                                                           const place& position,
                                                           const seen_path& path,
                                                           std::optional<seen_path>& respelt) {
    std::size_t index = position.first_segment;
    for (const auto& [text, is_parameter] : guard.pattern.segments()) {
      if (text.empty()) break;
      if (index == path.segments.size()) return std::nullopt;
      const seen_segment& segment = path.segments[index++];
      if (is_parameter && segment.needs_literal) return std::nullopt;
      if (is_parameter || segment.spelling == text) continue;
      if (!is_same(segment, text, !position.settings.case_sensitive)) return std::nullopt;
      // No redirect can lead to a literal that a URL cannot contain.
      if (url_encoded(text) != text) return std::nullopt;
      if (!respelt) respelt = path;
      respelt->segments[index - 1].spelling = text;
      respelt->is_changed = true;
    }
    return index;
  }

  /// Returns the guard's scope in the plan, if the sent path passes that guard with the same
  /// parameters.
  [[nodiscard]] std::optional<std::uint32_t> scope_of(
      const layer& guard, const place& position, const route_pattern::captures& captures) const {
    const auto own_scope = std::ranges::find_if(plan_.scopes, [&](const scope& candidate) {
      return candidate.matched == &guard && candidate.outer == position.scope;
    });
    if (own_scope == plan_.scopes.end()) return std::nullopt;
    for (std::size_t i = 0; i < captures.size(); ++i) {
      const auto& [name, sent_text] = plan_.captures[own_scope->first_capture + i];
      if (name != "*" && decoded(sent_text) != decoded(captures[i].second)) return std::nullopt;
    }
    return static_cast<std::uint32_t>(own_scope - plan_.scopes.begin());
  }

  const plan& plan_;
  const path_reading reading_;
};

/// True if the handler may be unable to tell the sent path from some other path.
bool has_other_spellings(const plan& request_plan, const scope_chain& chain, path_reading reading) {
  if (reading == path_reading::index_page) return request_plan.path.ends_with('/');
  if (reading == path_reading::served_file) return true;
  if (reading == path_reading::text && differs_in_last_slash(request_plan, chain)) return true;
  return std::ranges::any_of(chain, [&](std::uint32_t number) {
    const scope& current_scope = request_plan.scopes[number];
    if (!resolves(reading))
      return current_scope.ignores_case || current_scope.first_capture != current_scope.end_capture;
    return std::any_of(
        request_plan.captures.begin() + current_scope.first_capture,
        request_plan.captures.begin() + current_scope.end_capture,
        [](const auto& capture) { return needs_resolving(capture.second, capture.first == "*"); });
  });
}

}  // namespace

std::optional<std::string> guarded_spelling(const plan& request_plan, std::uint32_t scope,
                                            path_reading reading) {
  scope_chain chain;
  for (auto index = scope; index != 0; index = request_plan.scopes[index].outer)
    chain.insert(chain.begin(), index);
  if (!has_other_spellings(request_plan, chain, reading)) return std::nullopt;
  const table& outermost = *request_plan.scopes.front().inner;
  const application_settings settings = outermost.settings.value_or(application_settings());
  return guard_search(request_plan, reading)
      .visit({outermost, settings, 0, 0, {chain.data(), chain.size()}},
             path_seen_by(request_plan, chain, reading));
}

void index_meaning(path_index& index, const route_pattern& pattern, std::uint32_t number) {
  std::vector<route_pattern::segment> meanings = pattern.segments();
  for (auto& segment : meanings) {
    if (!segment.parameter) segment.text = meaning_of(segment.text);
  }
  index.add(meanings, number);
}

}  // namespace gossamer::http::routing
