// A listening socket and its accept loop.
//
// An accepted connection goes to the lane with the fewest connections. The service lane, which has
// no clients, accepts it.
//
// Runs on: the service lane, except where marked.
// Owns: the fd and, for a Unix socket, its file.
// Limits: see runtime/lanes/acceptor.hpp. Each pause for lack of fds or memory is counted.
#pragma once

#include "gateway/http/server.hpp"
#include "gossamer/result.hpp"
#include "runtime/lanes/acceptor.hpp"
#include "runtime/lanes/lane.hpp"
#include "runtime/lanes/retry_timer.hpp"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <sys/stat.h>
#include <vector>

namespace gossamer::http {

struct bound_listener;

class listener final : private acceptor::owner, private timer {
 public:
  listener(server& owner, lane& home, std::shared_ptr<tls_context> tls);
  listener(const listener&) = delete;
  listener& operator=(const listener&) = delete;
  ~listener() override;

  /// Binds and listens on `address`. Call it once, before start(). Runs on: any thread.
  [[nodiscard]] result<endpoint> bind(const socket_address& address,
                                      const listen_options& settings);
  /// Takes over a socket that listens already, instead of bind().
  /// Errors: fails if the socket does not listen; the caller then keeps `fd`.
  [[nodiscard]] result<endpoint> adopt(int fd, std::function<unsigned()> ticks_for_others);
  /// Starts to accept connections. With `keeps_file`, it looks at the file of a Unix socket each
  /// second, and binds again if the file is gone. It makes no folder, replaces no file, and cannot
  /// bind an adopted socket again. Runs on: any thread.
  [[nodiscard]] result<void> start(bool keeps_file = false);
  /// Closes the port before it returns. Runs on: any thread but a lane.
  void stop();

 private:
  void on_accepted(unique_fd connection, const socket_address& peer) override;
  void on_exhausted() override;
  [[nodiscard]] unsigned ticks_for_others() override {
    return ticks_for_others_ ? ticks_for_others_() : 0;
  }
  [[nodiscard]] result<endpoint> bind_now(const socket_address& address,
                                          const listen_options& settings);
  void accept();
  [[nodiscard]] error_code bind_to(const socket_address& address, std::optional<unsigned> mode);
  [[nodiscard]] bool has_file();
  [[nodiscard]] std::string restore_file();
  void on_timer(time_point now) override;
  void set_lost(bool is_lost);
  void remove_unix_path();
  void close();

  server& owner_;
  lane& home_;
  std::shared_ptr<tls_context> tls_;
  unique_fd bound_fd_;  // The socket, until start() gives it to `loop_`.
  std::function<unsigned()> ticks_for_others_;
  std::function<bool()> bind_again_;  // Set if the address was in use. Returns true on success.
  std::optional<retry_timer> attempts_;
  acceptor loop_;
  std::string unix_path_;    // It is absolute, or empty if the socket has no file.
  struct stat unix_file_{};  // The socket's own file, as it was last seen.
  int backlog_ = 0;
  bool is_unix_ = false;
  bool is_adopted_ = false;
  bool serves_clients_ = false;
  bool is_lost_ = false;  // True while the file is gone and cannot be restored.
};

struct bound_listener {
  std::unique_ptr<listener> instance;
  endpoint local_address;
};

/// Makes a listener for each address that `settings` stands for, all on the same port. Addresses
/// that this machine does not have are logged and left out, but at least one must remain. Looks up
/// names. Runs on: any thread, but a lane must not look up a name.
/// Errors: see server::listen.
[[nodiscard]] result<std::vector<bound_listener>> bind_listeners(server& owner, lane& home,
                                                                 const listen_options& settings);

/// True while clients cannot reach a Unix socket on which `home` accepts, because its file is gone
/// and cannot be restored. Sockets for operators do not count. Runs on: any thread.
[[nodiscard]] bool has_lost_socket_file(const lane& home);

}  // namespace gossamer::http
