// What a client sent when it connected, and what middleware answers.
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

/// The first request of a connection and the `auth` payload of one namespace. A cheap value; any
/// thread.
class handshake {
 public:
  /// The handshake of a socket that is gone: everything is empty.
  handshake();
  handshake(std::shared_ptr<const handshake_info> info, args auth)
      : info_(std::move(info)), auth_(std::move(auth)) {}

  [[nodiscard]] std::string_view url() const { return info_->url(); }
  [[nodiscard]] std::optional<std::string> header(std::string_view name) const {
    return info_->header(name);
  }
  /// A cookie of the first request, percent-decoded.
  [[nodiscard]] std::optional<std::string> cookie(std::string_view name) const;
  /// A query parameter, percent-decoded. If it is repeated, the last one, as in Node.
  [[nodiscard]] std::optional<std::string> query(std::string_view name) const {
    return info_->query(name);
  }
  [[nodiscard]] std::string_view address() const { return info_->address(); }
  [[nodiscard]] bool secure() const { return info_->secure(); }
  [[nodiscard]] bool xdomain() const { return info_->xdomain(); }
  /// Wall clock, milliseconds since 1970.
  [[nodiscard]] std::int64_t issued_ms() const { return info_->issued_ms(); }
  [[nodiscard]] const handshake_info& info() const { return *info_; }

  /// The auth payload as raw text: one JSON object, or nothing.
  [[nodiscard]] const args& auth_args() const { return auth_; }
  /// The auth payload; an empty object if the client sent none.
  [[nodiscard]] boost::json::value auth() const;
  /// One member of the auth payload; null if there is none.
  [[nodiscard]] boost::json::value auth(std::string_view key) const;
  /// The same as a T. Nothing if it is absent, or no T.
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
  std::optional<std::string> data_json;  // JSON text
};

/// A middleware's answer: the client passes to the next middleware, or is refused.
class admission {
 public:
  admission(refusal reason) : refusal_(std::move(reason)) {}  // NOLINT: `return refuse(...)`
  admission(std::shared_ptr<void> data, const void* type) : data_(std::move(data)), type_(type) {}
  [[nodiscard]] const std::optional<refusal>& refused() const { return refusal_; }
  /// The value for `socket.data<T>()`, and the address that identifies its type. Null without one.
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

/// The client passes.
[[nodiscard]] inline admission admit() {
  return {nullptr, nullptr};
}
/// The client passes, and `value` becomes `socket.data<T>()`.
template <class T>
[[nodiscard]] admission admit(T value) {
  return {std::make_shared<std::decay_t<T>>(std::move(value)), detail::data_key<std::decay_t<T>>()};
}

/// For a socket that is `recovered()`: its session ends, and the client joins as a new one, through
/// all middleware again. Any other socket passes.
[[nodiscard]] inline admission start_anew() {
  admission decision = admit();
  decision.starts_anew_ = true;
  return decision;
}

/// The client gets CONNECT_ERROR with this message.
[[nodiscard]] inline refusal refuse(std::string message) {
  return {std::move(message), {}};
}
/// The same with data, e.g. `{{"retry", false}}`.
[[nodiscard]] refusal refuse(std::string message, const boost::json::value& data);

}  // namespace gossamer
