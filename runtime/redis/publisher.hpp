// Publishes to Redis from a program without an event loop: each call blocks until Redis answers.
//
// It connects for the first message, and again if the connection has ended. If its last check is
// over a second old, it first checks that the server is still the primary.
//
// Runs on: any thread; one message after the other.
// Limits: a message waits 5 s for Redis, besides the system's lookup of names.
// Errors: those of the connection; permission_denied if Redis refuses the password, and
// operation_not_permitted if it refuses the command; read_only_file_system if only a replica was
// found and nobody listens there.
#pragma once

#include "gossamer/result.hpp"
#include "runtime/base/time.hpp"
#include "runtime/redis/stream.hpp"

#include <cstddef>
#include <memory>
#include <mutex>
#include <string>
#include <variant>

namespace gossamer::redis {

class publisher {
 public:
  /// Errors: those of `make_tls_context`.
  explicit publisher(url location);

  /// Publishes a message, and returns the number of subscriptions that have received it.
  result<std::size_t> publish(std::string_view channel, std::string_view payload);
  /// Why the last message has failed; empty if it has not.
  [[nodiscard]] std::string last_failure() const;

 private:
  using outcome = std::variant<const reply*, failure>;

  [[nodiscard]] bool is_current(time_point until);
  /// Executes the steps of `plan` from `next` on, and switches to the server that it finds.
  [[nodiscard]] std::optional<failure> dial(dialer& plan, dialer::step next, time_point until,
                                            duration step_timeout);
  [[nodiscard]] static outcome ask(stream& server_stream,
                                   const std::vector<std::string_view>& words, time_point until);
  error_code fail(const failure& error);

  const url location_;
  const tls_context tls_;
  mutable std::mutex mutex_;
  std::unique_ptr<stream> stream_;
  found_server server_;
  time_point checked_at_{};
  time_point search_at_{};
  std::string last_failure_;
};

}  // namespace gossamer::redis
