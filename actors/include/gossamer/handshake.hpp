// The input and the output of a namespace's middleware: `handshake` is what a client sent when it
// connected, and `admission` is the middleware's decision.
#pragma once

#include "gossamer/args.hpp"
#include "gossamer/detail/data_types.hpp"
#include "gossamer/engine_session.hpp"
#include "gossamer/json_codec.hpp"
#include "gossamer/session.hpp"

#include <boost/json/value.hpp>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

namespace gossamer {

/// The first request of a connection and the `auth` payload of one namespace. It is a cheap value
/// for any thread.
class handshake {
 public:
  /// Makes an empty handshake, which stands for that of a socket that is gone.
  handshake();
  handshake(std::shared_ptr<const handshake_info> info, args auth)
      : info_(std::move(info)), auth_(std::move(auth)) {}

  [[nodiscard]] std::string_view url() const { return info_->url(); }
  [[nodiscard]] std::optional<std::string> header(std::string_view name) const {
    return info_->header(name);
  }
  /// Returns a cookie of the first request, percent-decoded.
  [[nodiscard]] std::optional<std::string> cookie(std::string_view name) const;
  /// Returns a query parameter, percent-decoded. The last of several values counts, as in Node.
  [[nodiscard]] std::optional<std::string> query(std::string_view name) const {
    return info_->query(name);
  }
  [[nodiscard]] std::string_view address() const { return info_->address(); }
  [[nodiscard]] bool secure() const { return info_->secure(); }
  [[nodiscard]] bool xdomain() const { return info_->xdomain(); }
  /// Returns the time of the handshake by the wall clock, in milliseconds since 1970.
  [[nodiscard]] std::int64_t issued_ms() const { return info_->issued_ms(); }
  [[nodiscard]] const handshake_info& info() const { return *info_; }

  /// Returns the auth payload as raw text: one JSON object, or no item.
  [[nodiscard]] const args& auth_args() const { return auth_; }
  /// Returns the auth payload, or an empty object if the client sent none.
  [[nodiscard]] boost::json::value auth() const;
  /// Returns one member of the auth payload, or null if there is no such member.
  [[nodiscard]] boost::json::value auth(std::string_view key) const;
  /// Returns one member of the auth payload as a T, or nothing if it is absent or not a T.
  template <class T>
  [[nodiscard]] std::optional<T> auth(std::string_view key) const {
    auto field = auth_member(key).template get<T>(0);
    return field ? std::optional<T>(std::move(*field)) : std::nullopt;
  }

 private:
  [[nodiscard]] args auth_member(std::string_view key) const;

  std::shared_ptr<const handshake_info> info_;
  args auth_;
};

/// A middleware's refusal: CONNECT_ERROR with `message` and, if given, `data`.
struct refusal {
  std::string message;
  std::optional<std::string> data_json;
};

/// A middleware's answer: the client passes to the next middleware, or is refused.
class admission {
 public:
  admission(refusal reason) : refusal_(std::move(reason)) {}  // NOLINT: `return refuse(...)`
  admission(std::shared_ptr<void> data, const void* type) : data_(std::move(data)), type_(type) {}
  [[nodiscard]] const std::optional<refusal>& refused() const { return refusal_; }
  /// These two return the value for `socket.data<T>()` and the address that identifies its type.
  /// Both are null if the middleware gave no value.
  [[nodiscard]] const std::shared_ptr<void>& data() const { return data_; }
  [[nodiscard]] const void* data_type() const { return type_; }
  /// True for the answer `start_anew()`.
  [[nodiscard]] bool starts_anew() const { return starts_anew_; }

 private:
  friend admission start_anew();
  bool starts_anew_ = false;
  std::optional<refusal> refusal_;
  std::shared_ptr<void> data_;
  const void* type_ = nullptr;
};

/// Lets the client pass.
[[nodiscard]] inline admission admit() {
  return {nullptr, nullptr};
}
/// Lets the client pass, and makes `value` its `socket.data<T>()`.
template <class T>
[[nodiscard]] admission admit(T value) {
  return {std::make_shared<std::decay_t<T>>(std::move(value)), detail::data_key<std::decay_t<T>>()};
}

/// Ends the session of a socket that is `recovered()`. Its client then joins as a new client,
/// through all middleware again. Any other socket passes.
[[nodiscard]] inline admission start_anew() {
  admission decision = admit();
  decision.starts_anew_ = true;
  return decision;
}

/// Refuses the client, which gets CONNECT_ERROR with this message.
[[nodiscard]] inline refusal refuse(std::string message) {
  return {std::move(message), {}};
}
/// Refuses the client with a message and with data, such as `{{"retry", false}}`.
[[nodiscard]] refusal refuse(std::string message, const boost::json::value& data);

}  // namespace gossamer
