// Answers the API's routes `publish`, `history` and `forget`, and runs the publishes of a batch.
#pragma once

#include "gateway/program/backend/api_commands.hpp"
#include "gateway/program/backend/context.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace gossamer::backend {

/// Errors: throws http::error for the first command whose room, position or size is wrong.
void check_history_commands(const context& app, route op, const std::vector<command>& commands);
/// Returns the JSON of the answer, and sets its headers. Errors: throws http::error.
[[nodiscard]] task<std::string> answer_history_route(const context& app, const command& instruction,
                                                     const std::optional<std::string>& key,
                                                     http::responder& response);

/// Each publish of a batch gets an idempotency key that is derived from the batch's key. So a
/// repeat after a crash adds only the entries that are missing.
class batch_publishes {
 public:
  batch_publishes(const context& app, const std::optional<std::string>& key)
      : app_(app), key_(key) {}

  /// Begins a publish. With `is_repeat`, it only looks up the position of the earlier publish.
  void begin(const command& instruction, bool is_repeat = false);
  /// Waits for the publishes that have begun, and returns the first failure.
  [[nodiscard]] task<std::optional<http::error>> finish();
  /// Adds the `positions` of the published entries, if there are any, to the text of a JSON object.
  void add_to(std::string& answer) const;

 private:
  const context& app_;
  const std::optional<std::string>& key_;
  std::vector<task<outcome<history_receipt>>> begun_;
  std::vector<std::optional<std::string>> positions_;
  bool is_repeat_ = false;
};

}  // namespace gossamer::backend
