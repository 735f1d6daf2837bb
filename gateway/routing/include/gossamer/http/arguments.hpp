// The types that an HTTP handler can take, and how each is read from the request.
//
//     users.put("/:id", [](http::param<"id", int> id, http::query<"dry", std::optional<bool>> dry,
//                          const profile& body, http::attached<user> caller) { ... });
//
// A path parameter, query parameter or form field converts as the JSON string, number or boolean
// that it spells; `on` is true. An empty or missing value fits a std::optional, and repeated values
// fit a std::vector.
//
// Errors: each read throws an http::error: 400 with the path of the wrong field, or 415.
#pragma once

#include "gossamer/http/responder.hpp"
#include "gossamer/json_codec.hpp"

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <type_traits>

namespace gossamer::http {
namespace routing {

/// A string literal as a template argument.
template <std::size_t N>
struct literal {
  constexpr literal(const char (&characters)[N]) { std::copy_n(characters, N, letters); }  // NOLINT
  [[nodiscard]] constexpr std::string_view text() const { return {letters, N - 1}; }
  char letters[N]{};
};

template <class T>
struct holder {
  T value{};
  operator const T&() const { return value; }  // NOLINT(google-explicit-constructor)
  const T& operator*() const { return value; }
  const T* operator->() const { return &value; }
};

}  // namespace routing

/// The path parameter `Name`. The operator `*` gives its value.
template <routing::literal Name, class T = std::string>
struct param : routing::holder<T> {};
/// The query parameter `Name`.
template <routing::literal Name, class T = std::string>
struct query : routing::holder<T> {};
/// An `application/x-www-form-urlencoded` body, read into a struct with BOOST_DESCRIBE_STRUCT.
template <class T>
struct form : routing::holder<T> {};

/// The T that middleware has attached to the request, or else that an application has set. If there
/// is no such T, the request fails with 500.
template <class T>
class attached {
 public:
  explicit attached(const T& value) : value_(&value) {}
  operator const T&() const { return *value_; }  // NOLINT(google-explicit-constructor)
  const T& operator*() const { return *value_; }
  const T* operator->() const { return value_; }

 private:
  const T* value_;
};

namespace routing {

enum class field_source : std::uint8_t { path, query, form };
void read_field(const routed_request& incoming, field_source origin, std::string_view name,
                void* output, const socketio::value_reader& type);
void read_json_body(const routed_request& incoming, void* output,
                    const socketio::value_reader& type);
/// Presents the request as a socket's handshake. A bearer token in `Authorization` becomes the
/// member `token` of the auth payload.
[[nodiscard]] handshake handshake_of(const routed_request& incoming);
[[nodiscard]] error error_of(const routed_request& incoming);
[[noreturn]] void throw_unattached();

/// Reads a handler's argument of type T from the request. A type without a specialization below is
/// read from the JSON body.
template <class T>
struct source {
  static_assert(!std::is_arithmetic_v<T> && !std::is_convertible_v<T, std::string_view>,
                "gossamer: say where this value comes from: http::param<\"name\", T>, "
                "http::query<\"name\", T>, or a described struct for the JSON body");
  static_assert(!std::is_same_v<T, request> && !std::is_same_v<T, response> &&
                    !std::is_base_of_v<std::exception, T>,
                "gossamer: a function of a router takes http::routed_request, http::responder and "
                "http::error");
  static constexpr bool is_body = true;
  static T take(const routed_request& incoming, const responder&) {
    T output{};
    read_json_body(incoming, &output, socketio::reader_of<T>);
    return output;
  }
};
template <>
struct source<routed_request> {
  static routed_request take(const routed_request& incoming, const responder&) { return incoming; }
};
template <>
struct source<responder> {
  static responder take(const routed_request&, const responder& answer) { return answer; }
};
template <>
struct source<route_next> {
  static route_next take(const routed_request& incoming, const responder&) {
    return route_next(incoming);
  }
};
template <>
struct source<handshake> {
  static handshake take(const routed_request& incoming, const responder&) {
    return handshake_of(incoming);
  }
};
template <>
struct source<error> {
  static error take(const routed_request& incoming, const responder&) { return error_of(incoming); }
};
template <literal Name, class T>
struct source<param<Name, T>> {
  static param<Name, T> take(const routed_request& incoming, const responder&) {
    param<Name, T> output;
    read_field(incoming, field_source::path, Name.text(), &output.value, socketio::reader_of<T>);
    return output;
  }
};
template <literal Name, class T>
struct source<query<Name, T>> {
  static query<Name, T> take(const routed_request& incoming, const responder&) {
    query<Name, T> output;
    read_field(incoming, field_source::query, Name.text(), &output.value, socketio::reader_of<T>);
    return output;
  }
};
template <class T>
struct source<form<T>> {
  static_assert(socketio::described_struct<T>,
                "gossamer: http::form takes a struct with BOOST_DESCRIBE_STRUCT");
  static constexpr bool is_body = true;
  static form<T> take(const routed_request& incoming, const responder&) {
    form<T> output;
    boost::mp11::mp_for_each<socketio::members_of<T>>([&](auto member) {
      auto& place = output.value.*member.pointer;
      read_field(incoming, field_source::form, member.name, &place,
                 socketio::reader_of<std::remove_reference_t<decltype(place)>>);
    });
    return output;
  }
};
template <class T>
struct source<attached<T>> {
  static attached<T> take(const routed_request& incoming, const responder&) {
    const T* attachment = incoming.find<T>();
    if (attachment == nullptr) attachment = incoming.setting<T>();
    if (attachment == nullptr) throw_unattached();
    return attached<T>(*attachment);
  }
};

template <class T>
concept body_type = source<T>::is_body;

}  // namespace routing
}  // namespace gossamer::http
