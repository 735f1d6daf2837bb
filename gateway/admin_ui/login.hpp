// Decides who may use the Admin UI. An admin presents the password, or the session text that an
// earlier login has returned.
//
// A session text is an expiry time, signed with a key that is derived from the password. So every
// node accepts the session, and a new password ends it.
//
// Pure. `wall_time` is the time since 1970.
// Limits: an address may make `burst` wrong attempts, and then one in each `interval`. Addresses
// share 256 such budgets, which bounds the attempts of all addresses together.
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

  [[nodiscard]] verdict check_password(std::string_view user, std::string_view password,
                                       std::string_view address, time_point now);
  [[nodiscard]] verdict check_session(std::string_view session, std::string_view address,
                                      time_point now, seconds wall_time);
  /// Returns when the session expires, in seconds since 1970, or 0 if its text is malformed.
  [[nodiscard]] static seconds expiry_of(std::string_view session);
  [[nodiscard]] std::string make_session(seconds wall_time) const;
  /// Exempts the session of an admitted admin from the throttle, so that the wrong attempts of
  /// strangers cannot lock the admin out. Only the last 256 sessions stay exempt.
  void remember(std::string_view session);

 private:
  /// For each group of addresses, the time at which the group may make `burst` attempts again.
  using budgets = std::array<time_point, 256>;
  [[nodiscard]] verdict decide(budgets& address_budgets, std::string_view attempt,
                               std::string_view expected, std::string_view address,
                               time_point now) const;
  [[nodiscard]] std::string signature_of(std::string_view text) const;

  std::array<unsigned char, 32> key_{};
  std::string credentials_;
  budgets password_budgets_{};
  /// Sessions have separate budgets, so that wrong passwords do not lock out a session.
  budgets session_budgets_{};
  std::deque<std::string> remembered_;  // The signatures of the exempt sessions.
};

}  // namespace gossamer::admin_ui
