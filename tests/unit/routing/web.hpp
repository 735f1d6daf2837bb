// A server whose log is kept, and requests with any method and body.
#pragma once

#include "tests/unit/api/site.hpp"

#include <boost/describe.hpp>

#include <mutex>
#include <optional>
#include <string>

namespace gossamer::http {

using ::testing::HasSubstr;
using ::testing::Not;

/// Where a client goes that has asked for `target`, and is redirected to `location`.
inline std::string resolved(std::string target, std::string_view location) {
  if (!location.starts_with('.')) return std::string(location);
  target.erase(target.rfind('/', target.find('?')));
  for (; location.starts_with("../"); location.remove_prefix(3)) target.erase(target.rfind('/'));
  if (location.starts_with("./")) location.remove_prefix(2);
  return target.append("/").append(location);
}

class web : public ::testing::Test {
 protected:
  void TearDown() override { (void)io.stop({.at_most = std::chrono::milliseconds(100)}); }

  gossamer::test::http_answer ask(const std::string& line, const std::string& fields = {},
                                  const std::string& body = {}) {
    gossamer::test::test_client client(port);
    client.send(line + " HTTP/1.1\r\nHost: h\r\nContent-Length: " + std::to_string(body.size()) +
                "\r\n" + fields + "\r\n" + body);
    return client.answer();
  }
  /// `200 the body`
  std::string said(const std::string& line, const std::string& fields = {},
                   const std::string& body = {}) {
    const auto got = ask(line, fields, body);
    return std::to_string(got.status) + " " + got.body;
  }
  logger keeping(log_level level) {
    return {level, [this](log_level, std::string_view line) {
              const std::lock_guard lock(mutex_);
              lines_.append(line).append("\n");
            }};
  }
  std::string logged() {
    const std::lock_guard lock(mutex_);
    return lines_;
  }

 private:
  options with_log() {
    options how;
    how.lanes = 2;
    how.log = keeping(log_level::warn);
    return how;
  }
  std::mutex mutex_;
  std::string lines_;

 protected:
  gossamer::server io{with_log()};
  application& app = io.http();
  const std::uint16_t port = api::listen(io);
};

}  // namespace gossamer::http
