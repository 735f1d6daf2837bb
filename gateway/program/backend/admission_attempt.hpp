// Gathers the facts that admission_decision.hpp asks for, in one connect or refresh: it checks the
// token, calls the `connect` hook, and looks up revocations and removals. It decides nothing.
// Before it asks the hook, it begins a hold for the socket's events, which the caller must end.
//
// Runs on: the socket's lane.
#pragma once

#include "gateway/program/backend/admission_decision.hpp"
#include "gateway/program/backend/context.hpp"

#include <optional>
#include <string>

namespace gossamer::backend {

class admission_attempt {
 public:
  /// `app` and `client` must outlive the attempt, and the attempt must outlive its tasks.
  admission_attempt(context& app, const socket& client, std::optional<std::string> token_text,
                    bool is_refresh);

  /// Runs the steps until one is final or is `join_rooms`, and returns that decision. The caller
  /// must act on it without a wait.
  [[nodiscard]] task<admission_decision> advance();
  /// Completes the step `join_rooms`.
  void finish_join(bool is_within_socket_limit) {
    facts_.is_within_socket_limit = is_within_socket_limit;
  }
  /// Moves the events for the client out of the hook's reply. No decision depends on them.
  [[nodiscard]] initial_events take_events();

  [[nodiscard]] const admission_facts& facts() const { return facts_; }
  /// Returns the user for the log of a refusal. An invalid token only claims to be that user's.
  [[nodiscard]] std::string claimed_user() const;

 private:
  void observe_socket();
  [[nodiscard]] task<> check_token();
  [[nodiscard]] task<> check_revocation(std::optional<outcome<bool>>& fact);
  [[nodiscard]] task<> ask_hook();
  [[nodiscard]] task<> find_bars();
  [[nodiscard]] std::string hook_body() const;
  [[nodiscard]] bool has_new_bar() const;
  [[nodiscard]] bool has_new_removal(const permissions& granted) const;

  context& app_;
  const socket& client_;
  const std::optional<std::string> token_text_;
  const bool is_refresh_;
  admission_facts facts_;
  names checked_rooms_;  // The rooms for which `find_bars` has looked.
  /// The removals since the hook was asked. Without a hook they do not matter, because the same
  /// token would get in again.
  std::optional<removal_range> later_removals_;
};

}  // namespace gossamer::backend
