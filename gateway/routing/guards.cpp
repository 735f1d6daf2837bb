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

/// Which other spellings of a segment the function takes for the same.
enum class tolerance : std::uint8_t { none, any_case, escapes, scalars };

struct seen_segment {
  std::string spelling;
  tolerance accepts = tolerance::none;
  bool needs_literal = false;  // only a guard that names it is concerned
};

// clang-tidy thinks that moving the small_vector can throw, but the move allocates nothing.
// NOLINTNEXTLINE(bugprone-exception-escape)
struct seen_path {
  boost::container::small_vector<seen_segment, 6> segments;
  bool is_changed = false;  // it is not the path that was sent

  [[nodiscard]] std::string text(std::size_t first = 0) const {
    std::string all;
    for (auto i = first; i < segments.size(); ++i) all.append("/").append(segments[i].spelling);
    return all;
  }
};

using scope_chain = boost::container::small_vector<std::uint32_t, 8>;

std::string decoded(std::string_view spelling) {
  if (spelling.find('%') == std::string_view::npos) return std::string(spelling);
  return percent_decoded(spelling).value_or(std::string(spelling));
}

/// The same for all spellings of a segment, apart from letter case.
std::string meaning_of(std::string_view spelling) {
  std::string meaning = canonical_scalar(lower_case(decoded(spelling)));
  std::ranges::replace(meaning, '/', '\\');
  return meaning;
}

bool is_same(const seen_segment& seen, std::string_view literal, bool guard_ignores_case) {
  const auto equal = [&](std::string_view a, std::string_view b) {
    const bool ignores_case = guard_ignores_case || seen.accepts == tolerance::any_case;
    return ignores_case ? equal_ignoring_case(a, b) : a == b;
  };
  if (seen.accepts < tolerance::escapes) return equal(seen.spelling, literal);
  if (seen.accepts == tolerance::escapes) return equal(decoded(seen.spelling), decoded(literal));
  return equal(canonical_scalar(decoded(seen.spelling)), canonical_scalar(decoded(literal)));
}

// -- the path as a function sees it ---------------------------------------------------------------

bool resolves(path_reading how) {
  return how == path_reading::file_names || how == path_reading::rooted_path;
}

/// False if a file system reads the parameter as it is. Only `*` has slashes that patterns see.
bool needs_resolving(std::string_view spelling, bool is_rest) {
  const std::string value = "/" + decoded(spelling) + "/";
  if (!is_rest && std::ranges::count(value, '/') > 2) return true;
  return value.find("//") < value.size() - 2 || value.find("/./") != std::string::npos ||
         value.find("/../") != std::string::npos;
}

/// The shortest spelling of the float that a number is rounded to. Other texts stay as they are.
std::string rounded_to_float(std::string_view spelling) {
  const std::string text = decoded(spelling);
  double number = 0;
  const auto [end, failed] = std::from_chars(text.data(), text.data() + text.size(), number);
  const bool fits = std::abs(number) <= std::numeric_limits<float>::max();
  if (failed != std::errc() || end != text.data() + text.size() || !fits)
    return std::string(spelling);
  std::array<char, 64> digits{};  // The smallest float has 45 decimals.
  return {digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(),
                                       static_cast<float>(number), std::chars_format::fixed)
                             .ptr};
}

void append_parameter(seen_path& to, std::string_view spelling, bool is_rest, path_reading how) {
  if (how == path_reading::floats) {
    return append_parameter(to, rounded_to_float(spelling), is_rest, path_reading::scalars);
  }
  const auto accepts = how == path_reading::scalars ? tolerance::scalars : tolerance::escapes;
  const bool is_resolved = resolves(how) && needs_resolving(spelling, is_rest);
  if (!is_rest && !is_resolved) return to.segments.push_back({std::string(spelling), accepts});
  const std::size_t kept = how == path_reading::rooted_path ? to.segments.size() : 0;
  const std::string value = "/" + decoded(spelling);
  // An id such as `group%2Fname` is no concern of a guard that takes any id.
  bool needs_literal = !is_rest;
  for (std::string_view rest = value; !rest.empty();) {
    const auto piece = take_segment(rest);
    if (is_resolved && piece == ".." && to.segments.size() > kept) to.segments.pop_back();
    if (is_resolved && (piece == "." || piece == ".." || (piece.empty() && !rest.empty())))
      continue;
    to.segments.push_back({percent_encoded(piece), accepts, std::exchange(needs_literal, false)});
  }
}

/// True if the route has matched although the path has a last slash that its pattern lacks, or the
/// other way round. The route `/` is left out: a program may redirect a mount path to it.
bool differs_in_last_slash(const plan& of, const scope_chain& chain) {
  if (chain.empty()) return false;
  const layer& last = *of.scopes[chain.back()].matched;
  const auto& segments = last.pattern.segments();
  if (!last.is_route || last.pattern.takes_rest() || segments.empty() ||
      segments.front().text.empty())
    return false;
  return segments.back().text.empty() != of.path.ends_with('/');
}

seen_path path_seen_by(const plan& of, const scope_chain& chain, path_reading how) {
  seen_path seen;
  std::string_view rest = of.path;
  for (const auto number : chain) {
    const scope& one = of.scopes[number];
    for (const auto& [text, is_parameter] : one.matched->pattern.segments()) {
      if (text.empty() || !rest.starts_with('/')) break;
      const auto spelling = take_segment(rest);
      if (is_parameter) {
        append_parameter(seen, spelling, false, how);
      } else {
        seen.segments.push_back({text, one.ignores_case ? tolerance::any_case : tolerance::none});
      }
    }
    if (one.matched->is_route && one.matched->pattern.takes_rest() && rest.starts_with('/')) {
      append_parameter(seen, std::exchange(rest, {}).substr(1), true, how);
    }
  }
  if (how != path_reading::index_page && differs_in_last_slash(of, chain))
    rest = rest.empty() ? "/" : "";
  if (how == path_reading::served_file && rest.starts_with('/'))
    append_parameter(seen, std::exchange(rest, {}).substr(1), true, how);
  while (rest.starts_with('/')) seen.segments.push_back({std::string(take_segment(rest))});
  if (how == path_reading::index_page && !seen.segments.empty()) {
    seen.segments.back() = {"index.html", tolerance::none, true};
  }
  seen.is_changed = seen.text() != of.path;
  return seen;
}

// -- the earlier layers ---------------------------------------------------------------------------

bool serves(const layer& one, method verb) {
  return std::ranges::any_of(one.entries, [verb](const layer::entry& each) {
    return !each.verb || each.verb == verb || (verb == method::head && each.verb == method::get);
  });
}

class guard_search {
 public:
  guard_search(const plan& of, path_reading how) : plan_(of), how_(how) {}

  /// A router on the way through the layers.
  struct place {
    const table& of;
    const application_settings& settings;
    std::size_t first_segment;
    std::optional<std::uint32_t> scope;    // empty if the sent path does not get here
    std::span<const std::uint32_t> chain;  // the scopes from here to the function
  };

  [[nodiscard]] std::optional<std::string> visit(const place& in, const seen_path& path) const {
    std::string meanings;
    for (auto i = in.first_segment; i < path.segments.size(); ++i) {
      meanings.append("/").append(meaning_of(path.segments[i].spelling));
    }
    const layer* const last = in.chain.empty() ? nullptr : plan_.scopes[in.chain.front()].matched;
    for (const auto number : in.of.by_meaning.candidates(meanings)) {
      const layer& one = in.of.layers[number];
      if (last != nullptr && (&one > last || (&one == last && one.inner == nullptr))) break;
      if (auto found = try_layer(one, in, path, &one == last)) return found;
    }
    return std::nullopt;
  }

 private:
  [[nodiscard]] std::optional<std::string> try_layer(const layer& one, const place& in,
                                                     const seen_path& given, bool is_last) const {
    // A `get` route for the index page may itself redirect to the folder. An `any` route is a
    // guard.
    const bool is_exact_route = one.is_route && !one.pattern.takes_rest();
    const auto takes_any = [](const layer::entry& each) { return !each.verb; };
    if (how_ == path_reading::index_page && is_exact_route &&
        std::ranges::none_of(one.entries, takes_any))
      return {};
    std::optional<seen_path> respelt;
    const auto end = spell_as(one, in, given, respelt);
    const seen_path& path = respelt ? *respelt : given;
    if (!end || (!path.is_changed && one.inner == nullptr)) return std::nullopt;
    std::string rest = path.text(in.first_segment);
    if (rest.empty() && one.is_route) rest = "/";
    route_pattern::captures found;
    const auto rules = rules_for(one, in.settings, &in.of == plan_.scopes.front().inner);
    if (!one.pattern.match(rest, rules, found)) return {};
    const auto own = scope_of(one, in, found);
    const bool has_function =
        one.inner != nullptr ? one.inner->on_not_found.has_value() : serves(one, plan_.verb);
    if (!own && has_function && path.is_changed) return path.text();
    if (one.inner == nullptr) return std::nullopt;
    return visit({*one.inner, one.inner->settings ? *one.inner->settings : in.settings, *end, own,
                  is_last ? in.chain.subspan(1) : in.chain.first(0)},
                 path);
  }

  /// The end of the layer's segments in the path, or nothing if they differ. Sets `respelt` if the
  /// layer spells one of them otherwise.
  [[nodiscard]] static std::optional<std::size_t> spell_as(const layer& one, const place& in,
                                                           const seen_path& path,
                                                           std::optional<seen_path>& respelt) {
    std::size_t at = in.first_segment;
    for (const auto& [text, is_parameter] : one.pattern.segments()) {
      if (text.empty()) break;
      if (at == path.segments.size()) return std::nullopt;
      const seen_segment& seen = path.segments[at++];
      if (is_parameter && seen.needs_literal) return std::nullopt;
      if (is_parameter || seen.spelling == text) continue;
      if (!is_same(seen, text, !in.settings.case_sensitive)) return std::nullopt;
      if (url_encoded(text) != text) return std::nullopt;  // no redirect can lead there
      if (!respelt) respelt = path;
      respelt->segments[at - 1].spelling = text;
      respelt->is_changed = true;
    }
    return at;
  }

  /// The layer's scope, if the sent path gives it the same parameters.
  [[nodiscard]] std::optional<std::uint32_t> scope_of(const layer& one, const place& in,
                                                      const route_pattern::captures& found) const {
    const auto own = std::ranges::find_if(plan_.scopes, [&](const scope& each) {
      return each.matched == &one && each.outer == in.scope;
    });
    if (own == plan_.scopes.end()) return std::nullopt;
    for (std::size_t i = 0; i < found.size(); ++i) {
      const auto& [name, sent] = plan_.captures[own->first_capture + i];
      if (name != "*" && decoded(sent) != decoded(found[i].second)) return std::nullopt;
    }
    return static_cast<std::uint32_t>(own - plan_.scopes.begin());
  }

  const plan& plan_;
  const path_reading how_;
};

/// False if the function tells this path from all others.
bool has_other_spellings(const plan& of, const scope_chain& chain, path_reading how) {
  if (how == path_reading::index_page) return of.path.ends_with('/');
  if (how == path_reading::served_file) return true;
  if (how == path_reading::text && differs_in_last_slash(of, chain)) return true;
  return std::ranges::any_of(chain, [&](std::uint32_t number) {
    const scope& one = of.scopes[number];
    if (!resolves(how)) return one.ignores_case || one.first_capture != one.end_capture;
    return std::any_of(
        of.captures.begin() + one.first_capture, of.captures.begin() + one.end_capture,
        [](const auto& capture) { return needs_resolving(capture.second, capture.first == "*"); });
  });
}

}  // namespace

std::optional<std::string> guarded_spelling(const plan& of, std::uint32_t scope, path_reading how) {
  scope_chain chain;
  for (auto at = scope; at != 0; at = of.scopes[at].outer) chain.insert(chain.begin(), at);
  if (!has_other_spellings(of, chain, how)) return std::nullopt;
  const table& outermost = *of.scopes.front().inner;
  const application_settings settings = outermost.settings.value_or(application_settings());
  return guard_search(of, how).visit({outermost, settings, 0, 0, {chain.data(), chain.size()}},
                                     path_seen_by(of, chain, how));
}

void index_meaning(path_index& to, const route_pattern& pattern, std::uint32_t number) {
  std::vector<route_pattern::segment> meanings = pattern.segments();
  for (auto& one : meanings) {
    if (!one.parameter) one.text = meaning_of(one.text);
  }
  to.add(meanings, number);
}

}  // namespace gossamer::http::routing
