// Why a request has failed, as an error handler gets it.
#pragma once

#include "gossamer/errc.hpp"
#include "gossamer/result.hpp"

#include <exception>
#include <string>
#include <string_view>

namespace gossamer::http {

/// A handler throws an error, returns it, or gives it to `next`. Without an error handler the
/// client gets the status and `{"error":{"code":…,"message":…}}`, like the ack of a failed event.
class error : public std::exception {
 public:
  error() : error(500) {}
  /// A status outside 400 to 599 becomes 500. The code is the status's name, such as `not_found`.
  explicit error(unsigned status, std::string message = {});
  error(unsigned status, std::string code, std::string message);
  /// Takes the failure's code and message. The status is 400, but 500 for `call_cycle`, 503 for
  /// `entity_unavailable` and `server_stopped`, and 504 for `outcome_unknown`.
  explicit error(const failure& problem);
  /// Copies a thrown `error`. Any other exception becomes the `cause()` of a 500 whose message does
  /// not mention it.
  explicit error(const std::exception_ptr& exception);
  /// Makes a 500, as an exception does. But `entity_unavailable` and `server_stopped` give 503, and
  /// `outcome_unknown` gives 504; so does a thrown `system_error` with one of these codes.
  explicit error(const error_code& problem);

  [[nodiscard]] unsigned status() const { return status_; }
  [[nodiscard]] const std::string& code() const { return code_; }
  /// The text that the client gets.
  [[nodiscard]] const std::string& message() const { return message_; }
  /// The exception that this error stands for, or null.
  [[nodiscard]] const std::exception_ptr& cause() const { return cause_; }
  [[nodiscard]] const char* what() const noexcept override { return message_.c_str(); }

 private:
  unsigned status_;
  std::string code_;
  std::string message_;
  std::exception_ptr cause_;
};

/// What a handler returns if it may fail: a T or an `error`.
template <class T>
using reply = boost::system::result<T, error>;

/// Throws `problem`. `reply<T>::value()` calls this if there is no value.
[[noreturn]] void throw_exception_from_error(const error& problem,
                                             const boost::source_location& location);

/// Escapes `& < > " '`, so that a user's text can stand in an HTML page.
[[nodiscard]] std::string html_escaped(std::string_view text);

}  // namespace gossamer::http
