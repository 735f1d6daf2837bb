// Cross-origin resource sharing, decided as the `cors` package for Node decides it.
//
// Pure. `decide` says which fields an answer gets, and whether the request is a preflight that is
// to be answered at once.
//
//     origin              Access-Control-Allow-Origin      Vary
//     any()               *                                -
//     a fixed origin      that origin, whoever asks        Origin
//     list, pattern,      the request's origin if it       Origin
//     reflect             matches, else no field
//     predicate           as the policy it returns; none: no CORS at all
#pragma once

#include "gossamer/http/header_fields.hpp"
#include "gossamer/http/request.hpp"
#include "gossamer/http/response.hpp"
#include "gossamer/http_options.hpp"

#include <string_view>

namespace gossamer::http {

struct cors_decision {
  header_fields headers;   // The fields to add to the answer, whoever gives that answer.
  bool preflight = false;  // The caller must answer with preflight_response() now.
};

class cors_rules {
 public:
  explicit cors_rules(cors_options options) : options_(std::move(options)) {}

  /// Runs on: any thread. Errors: passes on the exception of an origin predicate.
  [[nodiscard]] cors_decision decide(method verb, const header_fields& request) const;
  /// The answer to a preflight, with `Content-Length: 0`.
  [[nodiscard]] response preflight_response(const cors_decision& decision) const;
  /// True if the pages of `origin` may use a visitor's cookies: the policy names that origin, or
  /// reflects all origins with `credentials`. Runs and fails as `decide` does.
  [[nodiscard]] bool trusts(std::string_view origin) const;

 private:
  void allow_origin(const origin_policy& policy, std::string_view origin,
                    header_fields& output) const;
  void allow_headers(const header_fields& request, header_fields& output) const;

  cors_options options_;
};

/// Adds the fields of a decision to an answer. `Vary` is merged, and other fields are replaced.
void apply(const header_fields& cors_fields, header_fields& output);

}  // namespace gossamer::http
