// The routes `publish`, `history` and `forget`, and the publishes of a batch.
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
/// Errors: throws http::error.
[[nodiscard]] task<> answer_history_route(const context& app, const command& instruction,
                                          const std::optional<std::string>& key,
                                          http::responder& response);

/// Each publish of a batch gets a key from that of the batch, so a repeat after a crash adds only
/// the entries that are missing.
class batch_publishes {
 public:
  batch_publishes(const context& app, const std::optional<std::string>& key)
      : app_(app), key_(key) {}

  /// With `is_repeat` it only looks for the earlier position.
  void begin(const command& instruction, bool is_repeat = false);
  /// Waits for those that have begun, and returns the first failure.
  [[nodiscard]] task<std::optional<http::error>> finish();
  /// Adds `positions` to a JSON object, if there are any.
  void add_to(std::string& answer) const;

 private:
  const context& app_;
  const std::optional<std::string>& key_;
  std::vector<task<outcome<history_receipt>>> begun_;
  std::vector<std::optional<std::string>> positions_;
  bool is_repeat_ = false;
};

}  // namespace gossamer::backend
