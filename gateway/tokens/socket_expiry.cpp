// Watches the expiry of a socket's token with a timer on the socket's lane.
#include "gateway/tokens/socket_expiry.hpp"

#include "actors/table/callback_scope.hpp"
#include "gossamer/token.hpp"
#include "runtime/base/time.hpp"
#include "runtime/lanes/lane.hpp"

#include <algorithm>
#include <chrono>
#include <memory>

namespace gossamer::tokens {
namespace {

// Timers do not notice when the wall clock is set, so an expiry is checked at least this often.
constexpr double check_seconds_max = 600;

class expiry_timer final : public timer {
 public:
  expiry_timer(const socket& client, double exp) : client_(client), exp_(exp) { start(); }

  void on_timer(time_point) override {
    const detail::callback_scope scope(*lane::current());
    if (const auto current = client_.find_data<token>()) exp_ = current->exp;
    if (wall_seconds() < exp_) return start();
    (void)client_.close_connection();
  }

 private:
  void start() {
    lane& home = *lane::current();
    const std::chrono::duration<double> wait(
        std::clamp(exp_ - wall_seconds(), 0.0, check_seconds_max));
    home.arm(*this, home.now() + std::chrono::ceil<milliseconds>(wait));
  }

  socket client_;
  double exp_;
};

}  // namespace

// A handler owns the timer. As data of the socket, it would keep the session from moving.
void close_at_expiry(const socket& client, double exp) {
  client.on_disconnect([alarm = std::make_shared<expiry_timer>(client, exp)](
                           const socket&, disconnect_reason) { alarm->cancel(); });
}

}  // namespace gossamer::tokens
