// The HTTP options of a server: TLS, cross-origin requests, compression, the session cookie, and
// functions that see each request.
//
// Functions that get requests or answers need <gossamer/http.hpp>.
#pragma once

#include "gossamer/plain_function.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace gossamer::http {

class header_fields;
class middleware_next;
struct request;
struct response;

struct tls_certificate {
  std::string chain_file;  // A PEM file with the certificate, then the certificates that sign it.
  std::string key_file;    // A PEM file with the private key, without a passphrase.
};

/// When the files change, new connections get the new certificate within 10 s.
struct tls_options {
  /// The first certificate serves clients that send no server name, or a name that no certificate
  /// covers.
  std::vector<tls_certificate> certificates;
  /// OpenSSL's cipher list for TLS 1.2. If it is empty, the library's default applies.
  std::string ciphers;
};

/// Says which origins may make cross-origin requests. Copies are cheap.
class origin_policy {
 public:
  /// Returns the policy for one request, given its Origin field, which may be empty. If it returns
  /// nothing, the request is handled as if CORS were off. Runs on: several lanes at once.
  using predicate = std::function<std::optional<origin_policy>(std::string_view origin)>;

  /// Allows any origin, and answers with `*`.
  origin_policy() = default;
  [[nodiscard]] static origin_policy any() { return {}; }
  /// Allows one origin. `*` means any(), and an empty text switches CORS off.
  [[nodiscard]] static origin_policy fixed(std::string origin);
  /// Allows every origin, and answers with the request's own origin.
  [[nodiscard]] static origin_policy reflect();
  /// Allows the origins in which the expression matches somewhere (ECMAScript; ^ and $ anchor it).
  /// Origins of more than 512 bytes never match. Errors: throws std::regex_error.
  [[nodiscard]] static origin_policy pattern(const std::string& expression);
  /// Allows the origins that at least one of the members allows.
  [[nodiscard]] static origin_policy list(std::vector<origin_policy> members);
  [[nodiscard]] static origin_policy list(const std::vector<std::string>& origins);
  [[nodiscard]] static origin_policy decided_by(predicate decide);

 private:
  friend class cors_rules;
  struct rule;
  explicit origin_policy(rule&& new_rule);
  [[nodiscard]] bool allows(std::string_view origin) const;

  std::shared_ptr<const rule> rule_;  // Null allows any origin.
};

/// These options mean the same as in the `cors` package for Node.
struct cors_options {
  origin_policy origin;
  bool credentials = false;
  std::string methods = "GET,HEAD,PUT,PATCH,POST,DELETE";
  /// Field names, separated by commas. By default, the fields that a preflight asks for are
  /// allowed.
  std::optional<std::string> allowed_headers;
  std::optional<std::string> exposed_headers;
  std::optional<std::uint32_t> max_age;  // The seconds for which a preflight may be cached.
  unsigned preflight_status = 204;
  bool preflight_continue = false;  // If true, the handler answers OPTIONS requests.
};

/// The options for answers that are compressed one by one, with gzip or deflate.
struct compression_options {
  std::size_t threshold = 1024;  // Bodies with fewer bytes are sent uncompressed.
  int level = 6;                 // The level goes from 1 (fast) to 9 (small).
};

enum class same_site : std::uint8_t { unset, lax, strict, none };
enum class cookie_priority : std::uint8_t { unset, low, medium, high };

struct cookie_options {
  std::string name = "io";
  std::optional<std::string> path = "/";
  std::optional<std::string> domain;
  std::optional<std::int64_t> max_age;  // The cookie's lifetime in seconds.
  std::optional<std::int64_t> expires;  // The cookie's end, in seconds since 1970.
  bool http_only = true;
  bool secure = false;
  bool partitioned = false;
  cookie_priority priority = cookie_priority::unset;
  http::same_site same_site = http::same_site::lax;
};

template <class T>
concept is_complete = requires { sizeof(T); };

/// A function that sees each request before the Engine.IO server does. It has one of these forms:
///
///     std::optional<http::response>(const http::request&, http::header_fields& more)   decides now
///     void(const http::request&, http::middleware_next)                                may wait
///
/// The first form answers the request, or adds fields to its later answer. The second form decides
/// through its `middleware_next`, and must copy the parts of the request that it needs after its
/// return. The body of a POST may not have arrived yet.
/// Runs on: the connection's lane, several at once.
/// Errors: if the function throws, the client gets 400 with Engine.IO's error code 3.
class middleware {
 public:
  using decides_now =
      std::function<std::optional<response>(const request&, header_fields& extra_fields)>;
  using may_wait = std::function<void(const request&, middleware_next)>;

  template <class Callable,
            class = std::enable_if_t<!std::is_same_v<std::decay_t<Callable>, middleware>>>
  middleware(Callable callable) {  // NOLINT: from a lambda
    // The alias depends on `Callable`, so the assertion applies only where a middleware is made.
    using answer = std::conditional_t<std::is_void_v<Callable>, void, response>;
    static_assert(is_complete<answer>,
                  "gossamer: include <gossamer/http.hpp> to make an engine middleware");
    if constexpr (!is_complete<answer>) {
      return;
    } else if constexpr (std::is_invocable_v<Callable&, const request&, middleware_next>) {
      waits_ = plain_function<void(const request&, middleware_next)>(std::move(callable)).get();
    } else {
      static_assert(
          std::is_invocable_r_v<std::optional<response>, Callable&, const request&, header_fields&>,
          "gossamer: an engine middleware is one of void(const http::request&, engine_next), "
          "std::optional<http::response>(const http::request&, http::header_fields&)");
      decides_ = std::move(callable);
    }
  }

  /// Either `now()` or `later()` has the function, depending on its form. The other is empty.
  [[nodiscard]] const decides_now& now() const { return decides_; }
  [[nodiscard]] const may_wait& later() const { return waits_; }

 private:
  decides_now decides_;
  may_wait waits_;
};

}  // namespace gossamer::http
