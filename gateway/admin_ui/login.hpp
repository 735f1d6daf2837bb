// Admits admins by password or by session.
//
// A session is its expiry, signed with a key that is derived from the password. So each node
// accepts it, and a new password ends it.
//
// Pure. Limits: an address has `burst` wrong attempts, and then one in each `interval`. Addresses
// share 256 such budgets, which bounds the attempts of all together.
#pragma once

#include "runtime/base/time.hpp"

#include <array>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>

namespace gossamer::admin_ui {

class login {
 public:
  static constexpr int burst = 5;
  static constexpr seconds interval{10};
  static constexpr seconds session_time = std::chrono::hours(12);
  enum class verdict : std::uint8_t { admitted, refused, throttled };

  explicit login(std::string_view password);

  // `wall` is the time since 1970.
  [[nodiscard]] verdict check_password(std::string_view user, std::string_view password,
                                       std::string_view address, time_point now);
  [[nodiscard]] verdict check_session(std::string_view session, std::string_view address,
                                      time_point now, seconds wall_time);
  /// 0 if it is malformed.
  [[nodiscard]] static seconds expiry_of(std::string_view session);
  [[nodiscard]] std::string make_session(seconds wall_time) const;
  /// Exempts the session of an admitted admin from the throttle, so that nobody locks it out. It
  /// keeps the last 256.
  void remember(std::string_view session);

 private:
  /// For each group of addresses, the time at which it has its whole burst again.
  using budgets = std::array<time_point, 256>;
  [[nodiscard]] verdict decide(budgets& address_budgets, std::string_view attempt,
                               std::string_view expected, std::string_view address,
                               time_point now) const;
  [[nodiscard]] std::string signature_of(std::string_view text) const;

  std::array<unsigned char, 32> key_{};
  std::string credentials_;
  budgets password_budgets_{};
  budgets session_budgets_{};  // Wrong passwords do not lock out an admin who has a session.
  std::deque<std::string> remembered_;  // their signatures
};

}  // namespace gossamer::admin_ui
