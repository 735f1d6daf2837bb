// Why a request has failed, as an error handler gets it.
#pragma once

#include "gossamer/errc.hpp"
#include "gossamer/result.hpp"

#include <exception>
#include <string>
#include <string_view>

namespace gossamer::http {

/// Throw it, return it, or give it to `next`. Without an error handler the client gets the status
/// and `{"error":{"code":…,"message":…}}`, as the ack of a failed event.
class error : public std::exception {
 public:
  error() : error(500) {}
  /// A status outside 400 to 599 becomes 500. The code is the status's name: `not_found`.
  explicit error(unsigned status, std::string message = {});
  error(unsigned status, std::string code, std::string message);
  /// 400, but 500 for `call_cycle`, 503 for `entity_unavailable` and `server_stopped`,
  /// and 504 for `outcome_unknown`.
  explicit error(const failure& problem);
  /// An `error` as it was thrown. Any other exception becomes the cause of a 500 that does not
  /// mention it.
  explicit error(const std::exception_ptr& exception);
  /// Like an exception, except for the last three codes, which a `system_error` may have too.
  explicit error(const error_code& problem);

  [[nodiscard]] unsigned status() const { return status_; }
  [[nodiscard]] const std::string& code() const { return code_; }
  /// For the client.
  [[nodiscard]] const std::string& message() const { return message_; }
  /// Null unless it stands for another exception.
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

/// `reply<T>::value()` throws this way if there is no value.
[[noreturn]] void throw_exception_from_error(const error& problem,
                                             const boost::source_location& location);

/// For users' text in a page: replaces `& < > " '`.
[[nodiscard]] std::string html_escaped(std::string_view text);

}  // namespace gossamer::http
