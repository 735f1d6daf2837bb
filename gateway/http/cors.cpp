// Matches a request's origin against the program's policy, and builds the Access-Control fields as
// the `cors` package for Node does.
#include "gateway/http/cors.hpp"

#include "gossamer/ascii.hpp"

#include <algorithm>
#include <regex>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace gossamer::http {
namespace {

// This bounds the recursion of std::regex. A real origin is shorter, because it has only a scheme,
// a host and a port (RFC 6454).
constexpr std::size_t origin_bytes_max = 512;

bool matches(const std::regex& expression, std::string_view origin) {
  if (origin.size() > origin_bytes_max) return false;
  try {
    return std::regex_search(origin.begin(), origin.end(), expression);
  } catch (const std::regex_error&) {  // The expression is too complex for this input.
    return false;
  }
}

}  // namespace

struct origin_policy::rule {
  struct reflected_origin {};
  std::variant<std::string, reflected_origin, std::regex, std::vector<origin_policy>, predicate>
      condition;
};

origin_policy::origin_policy(rule&& new_rule)
    : rule_(std::make_shared<const rule>(std::move(new_rule))) {}

origin_policy origin_policy::fixed(std::string origin) {
  if (origin == "*") return {};
  if (origin.empty()) return decided_by([](std::string_view) { return std::nullopt; });
  return origin_policy(rule{std::move(origin)});
}

origin_policy origin_policy::reflect() {
  return origin_policy(rule{rule::reflected_origin{}});
}

origin_policy origin_policy::pattern(const std::string& expression) {
  return origin_policy(rule{std::regex(expression, std::regex::ECMAScript)});
}

origin_policy origin_policy::list(std::vector<origin_policy> members) {
  return origin_policy(rule{std::move(members)});
}

// As in the `cors` package for Node, `*` in a list is no wildcard, so it matches no real origin.
origin_policy origin_policy::list(const std::vector<std::string>& origins) {
  std::vector<origin_policy> members;
  members.reserve(origins.size());
  for (const auto& origin : origins) members.push_back(origin_policy(rule{origin}));
  return list(std::move(members));
}

origin_policy origin_policy::decided_by(predicate decide) {
  return origin_policy(rule{std::move(decide)});
}

bool origin_policy::allows(std::string_view origin) const {
  if (rule_ == nullptr) return true;
  if (const auto* exact_origin = std::get_if<std::string>(&rule_->condition))
    return *exact_origin == origin;
  if (const auto* expression = std::get_if<std::regex>(&rule_->condition)) {
    return matches(*expression, origin);
  }
  if (const auto* members = std::get_if<std::vector<origin_policy>>(&rule_->condition)) {
    return std::any_of(members->begin(), members->end(),
                       [&](const origin_policy& member) { return member.allows(origin); });
  }
  if (const auto* decider = std::get_if<predicate>(&rule_->condition)) {
    const auto answer = (*decider)(origin);
    return answer && answer->allows(origin);
  }
  return true;
}

cors_decision cors_rules::decide(method verb, const header_fields& request) const {
  cors_decision decision;
  const auto origin = request.find("Origin").value_or(std::string_view{});
  origin_policy policy = options_.origin;
  const auto* rule = policy.rule_.get();
  if (const auto* decider =
          rule ? std::get_if<origin_policy::predicate>(&rule->condition) : nullptr) {
    auto answer = (*decider)(origin);
    if (!answer) return decision;
    policy = std::move(*answer);
  }
  const bool is_preflight = verb == method::options;
  allow_origin(policy, origin, decision.headers);
  if (options_.credentials) decision.headers.add("Access-Control-Allow-Credentials", "true");
  if (is_preflight) {
    if (!options_.methods.empty())
      decision.headers.add("Access-Control-Allow-Methods", options_.methods);
    allow_headers(request, decision.headers);
    if (options_.max_age)
      decision.headers.add("Access-Control-Max-Age", std::to_string(*options_.max_age));
  }
  if (options_.exposed_headers && !options_.exposed_headers->empty()) {
    decision.headers.add("Access-Control-Expose-Headers", *options_.exposed_headers);
  }
  decision.preflight = is_preflight && !options_.preflight_continue;
  return decision;
}

bool cors_rules::trusts(std::string_view origin) const {
  const auto* const rule = options_.origin.rule_.get();
  if (rule == nullptr) return false;
  if (std::holds_alternative<origin_policy::rule::reflected_origin>(rule->condition))
    return options_.credentials;
  const auto* const decider = std::get_if<origin_policy::predicate>(&rule->condition);
  const auto policy = decider == nullptr ? options_.origin : (*decider)(origin);
  return policy && policy->rule_ != nullptr && policy->allows(origin);
}

void cors_rules::allow_origin(const origin_policy& policy, std::string_view origin,
                              header_fields& output) const {
  if (policy.rule_ == nullptr) return output.add("Access-Control-Allow-Origin", "*");
  if (const auto* exact_origin = std::get_if<std::string>(&policy.rule_->condition)) {
    output.add("Access-Control-Allow-Origin", *exact_origin);
  } else if (!origin.empty() && policy.allows(origin)) {
    output.add("Access-Control-Allow-Origin", origin);
  }
  output.vary("Origin");
}

void cors_rules::allow_headers(const header_fields& request, header_fields& output) const {
  if (options_.allowed_headers) {
    if (!options_.allowed_headers->empty()) {
      output.add("Access-Control-Allow-Headers", *options_.allowed_headers);
    }
    return;
  }
  output.vary("Access-Control-Request-Headers");
  const auto requested_fields = request.joined("Access-Control-Request-Headers");
  if (requested_fields && !requested_fields->empty())
    output.add("Access-Control-Allow-Headers", *requested_fields);
}

response cors_rules::preflight_response(const cors_decision& decision) const {
  response answer;
  answer.status = options_.preflight_status;
  answer.headers = decision.headers;
  answer.headers.add("Content-Length", "0");
  return answer;
}

void apply(const header_fields& cors_fields, header_fields& output) {
  cors_fields.each([&](std::string_view name, std::string_view value) {
    if (!equal_ignoring_case(name, "Vary")) return output.set(name, value);
    each_list_item(value, [&](std::string_view item) { output.vary(item); });
  });
}

}  // namespace gossamer::http
