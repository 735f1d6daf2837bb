// What a route's function gets: the request, the means to answer it, and the means to pass it on.
//
// All three are small handles that may be copied and stored. The request stays open until it is
// answered. If the last copy is destroyed without an answer, the client gets 500.
#pragma once

#include "gossamer/handshake.hpp"
#include "gossamer/http/error.hpp"
#include "gossamer/http/request.hpp"
#include "gossamer/http/response.hpp"
#include "gossamer/http/route_pattern.hpp"
#include "gossamer/http_options.hpp"
#include "gossamer/task.hpp"

#include <cstdint>
#include <initializer_list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace gossamer::http {

class exchange;
struct routed_state;
struct routed_access;

/// The request as one function sees it. Runs on: any thread; only `attach` changes the request.
class routed_request {
 public:
  explicit routed_request(std::shared_ptr<routed_state> state, std::uint32_t step = 0)
      : state_(std::move(state)), step_(step) {}

  [[nodiscard]] http::method method() const;
  /// The path below `base_url()`, not decoded: `/7` for `/users/7` in a router at `/users`.
  [[nodiscard]] std::string_view path() const;
  /// The part of the path that the `use` calls above this function have matched: `/users`.
  [[nodiscard]] std::string_view base_url() const;
  /// The whole path and query, as sent.
  [[nodiscard]] std::string_view original_url() const;
  /// A parameter of the route, or else of the nearest mount path. Empty if there is none.
  [[nodiscard]] std::string param(std::string_view name) const;
  /// The first query parameter of that name, decoded.
  [[nodiscard]] std::optional<std::string> query(std::string_view name) const;
  /// The first field of that name in an `application/x-www-form-urlencoded` body, decoded.
  [[nodiscard]] std::optional<std::string> form(std::string_view name) const;
  /// A header field. Repeated fields are combined, see header_fields::combined.
  [[nodiscard]] std::optional<std::string> header(std::string_view name) const;
  /// Looks for the cookie in all Cookie fields, because HTTP/2 proxies send one field for each
  /// cookie.
  [[nodiscard]] std::optional<std::string> cookie(std::string_view name) const;
  /// Errors: throws a 413 if the body is over its limit, and so was not read.
  [[nodiscard]] const std::string& body() const;
  [[nodiscard]] std::string ip() const;
  [[nodiscard]] bool secure() const;
  [[nodiscard]] const request& raw() const;

  /// Keeps a value for later functions, until the request ends. The value hides an earlier T. No
  /// other thread may use the request during this call.
  template <class T>
  T& attach(T value) const {
    auto attachment = std::make_shared<T>(std::move(value));
    keep(detail::type_key<T>(), attachment);
    return *attachment;
  }
  /// The T that was attached. Null if there is none.
  template <class T>
  [[nodiscard]] T* find() const {
    return static_cast<T*>(kept(detail::type_key<T>()));
  }
  /// The T that the nearest enclosing application has set, or null if no application has set a T.
  template <class T>
  [[nodiscard]] const T* setting() const {
    return static_cast<const T*>(set_above(detail::type_key<T>()));
  }

 private:
  friend struct routed_access;
  void keep(const void* type, std::shared_ptr<void> value) const;
  [[nodiscard]] void* kept(const void* type) const;
  [[nodiscard]] const void* set_above(const void* type) const;

  std::shared_ptr<routed_state> state_;
  std::uint32_t step_;
};

/// Builds and sends the answer. The first call of `send`, `send_file`, `json`, `end`, `redirect` or
/// `respond` answers, and later calls do nothing. Runs on: any thread, but one at a time.
class responder {
 public:
  explicit responder(std::shared_ptr<routed_state> state) : state_(std::move(state)) {}

  responder& status(unsigned code);
  /// Replaces fields of that name. Control characters in the value become spaces. Ignores a name
  /// that is no token, and the fields that frame an answer (Content-Length, Transfer-Encoding,
  /// Connection and Keep-Alive): the server writes them.
  responder& header(std::string_view name, std::string_view value);
  /// Sets Content-Type from a media type, or from a file's extension such as `html`.
  responder& type(std::string_view content_type);
  /// Adds a cookie; `options.name` is not used. The value is percent-encoded. By default it has
  /// `Path=/; HttpOnly; SameSite=Lax`. Errors: throws std::invalid_argument if the name is no
  /// token.
  responder& cookie(std::string_view name, std::string_view value, cookie_options options = {});
  /// Tells the client to delete a cookie. Give the path and domain that the cookie was set with.
  responder& clear_cookie(std::string_view name, cookie_options options = {});
  /// Sends text. The default type is `text/plain; charset=utf-8`.
  void send(std::string_view body);
  /// Sends JSON text.
  void json(std::string_view text);
  /// Sends a value as JSON.
  template <class T>
    requires(!std::is_convertible_v<const T&, std::string_view> &&
             !std::is_convertible_v<T&, std::string_view>)
  void json(const T& value) {
    json(to_json(value));
  }
  template <std::size_t Count>
  void json(const std::initializer_list<boost::json::value_ref> (&)[Count]) {
    static_assert(Count == 0,
                  "gossamer: json needs the type of its value: write "
                  "json(boost::json::object{{key, value}}), or pass a described struct");
  }
  /// Sends the file `name` below `directory`, as `serve_files` does. `name` may come from the
  /// client: `..`, hidden files, and symbolic links whose target is hidden or outside the directory
  /// give 404, as a missing file does. That error goes to the error handler. The fields that were
  /// set stay. With a status other than 200, the whole file is sent.
  void send_file(std::string directory, std::string_view name);
  /// Sends the file at a path that the program has chosen. Only `..` is refused.
  void send_file(std::string path);
  /// Sends the answer as it was set, without adding a body.
  void end();
  /// Redirects to `location` with 302, or with the status that was set if it is 3xx. Bytes that a
  /// URL cannot have are percent-encoded. A backslash before the end of the host gives 400 instead,
  /// because URL parsers disagree about the host of such a location.
  void redirect(std::string_view location);
  /// Sends a complete answer instead of what this function has set.
  void respond(response&& answer);
  /// The answer as it was set so far. After `co_await next`, it is the later functions' answer.
  [[nodiscard]] response& current();

 private:
  void finish();

  std::shared_ptr<routed_state> state_;
};

/// Passes a request on. Only a function's first use of `next` counts, and no use after an answer.
/// Header fields that the function has set stay, in every answer that does not set them itself.
/// Runs on: any thread; the next function runs on the request's lane.
class route_next {
 public:
  explicit route_next(routed_request incoming) : request_(std::move(incoming)) {}

  /// Passes the request to the next function that matches.
  void operator()() const;
  /// Passes the error to the nearest error handler.
  void operator()(error problem) const;
  /// `co_await next` runs the later functions, error handlers included, and continues with their
  /// answer in the responder. That answer is sent when the middleware ends.
  [[nodiscard]] task<> operator co_await() const;

 private:
  routed_request request_;
};

/// Makes the state that a `routed_request` and a `responder` need, for a request that no router
/// handles. Runs on: the lane of the request's connection.
[[nodiscard]] std::shared_ptr<routed_state> make_routed(std::shared_ptr<exchange> incoming,
                                                        route_params params);

}  // namespace gossamer::http
