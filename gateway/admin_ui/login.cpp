// Checks the Admin UI's password and its signed session texts in constant time, and throttles wrong
// attempts by address.
#include "gateway/admin_ui/login.hpp"

#include <algorithm>
#include <charconv>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/crypto.h>
#include <openssl/hmac.h>
#include <stdexcept>

namespace gossamer::admin_ui {
namespace {

std::string credentials_of(std::string_view user, std::string_view password) {
  return fmt::format("{} {} {}", user.size(), user, password);
}

}  // namespace

login::login(std::string_view password) : credentials_(credentials_of("admin", password)) {
  constexpr int rounds = 100'000;  // A stolen session must not make the password easy to guess.
  constexpr unsigned char salt[] = "gossamer admin ui";
  if (::PKCS5_PBKDF2_HMAC(password.data(), static_cast<int>(password.size()), salt, sizeof salt,
                          rounds, ::EVP_sha256(), static_cast<int>(key_.size()), key_.data()) != 1)
    throw std::runtime_error("PBKDF2 has failed");
}

std::string login::signature_of(std::string_view text) const {
  std::array<unsigned char, 32> mac{};
  if (::HMAC(::EVP_sha256(), key_.data(), static_cast<int>(key_.size()),
             reinterpret_cast<const unsigned char*>(text.data()), text.size(), mac.data(),
             nullptr) == nullptr)
    throw std::runtime_error("HMAC has failed");
  return fmt::format("{:02x}", fmt::join(mac, ""));
}

login::verdict login::decide(budgets& address_budgets, std::string_view attempt,
                             std::string_view expected, std::string_view address,
                             time_point now) const {
  time_point& refilled_at =
      address_budgets.at(std::hash<std::string>()(signature_of(address)) % address_budgets.size());
  if (refilled_at > now + (burst - 1) * interval) return verdict::throttled;
  const std::string expected_signature = signature_of(expected);
  if (::CRYPTO_memcmp(signature_of(attempt).data(), expected_signature.data(),
                      expected_signature.size()) == 0)
    return verdict::admitted;
  refilled_at = std::max(refilled_at, now) + interval;
  return verdict::refused;
}

login::verdict login::check_password(std::string_view user, std::string_view password,
                                     std::string_view address, time_point now) {
  return decide(password_budgets_, credentials_of(user, password), credentials_, address, now);
}

seconds login::expiry_of(std::string_view session) {
  seconds::rep expiry = 0;
  (void)std::from_chars(session.data(), session.data() + session.size(), expiry);
  return seconds(expiry);
}

// A forged session tests a guess of the password, so sessions are throttled too.
login::verdict login::check_session(std::string_view session, std::string_view address,
                                    time_point now, seconds wall_time) {
  const seconds expiry = expiry_of(session);
  if (expiry <= wall_time) return verdict::refused;
  if (std::ranges::contains(remembered_, signature_of(session))) return verdict::admitted;
  return decide(session_budgets_, session, make_session(expiry - session_time), address, now);
}

std::string login::make_session(seconds wall_time) const {
  const std::string expiry = std::to_string((wall_time + session_time).count());
  return expiry + "." + signature_of("session " + expiry);
}

void login::remember(std::string_view session) {
  constexpr std::size_t remembered_max = 256;
  std::string signature = signature_of(session);
  std::erase(remembered_, signature);
  remembered_.push_back(std::move(signature));
  if (remembered_.size() > remembered_max) remembered_.pop_front();
}

}  // namespace gossamer::admin_ui
