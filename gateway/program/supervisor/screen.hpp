// Prints the output of `gossamer cluster`: log lines, and below them a status line for each node.
//
// On a terminal the status lines are drawn again in place. Elsewhere they are not printed. If
// nobody reads the output, or the disk is full, lines are dropped: a log must not stop the nodes.
#pragma once

#include "gateway/program/supervisor/fleet.hpp"
#include "runtime/base/time.hpp"

#include <cstddef>
#include <span>
#include <string>
#include <vector>

namespace gossamer::supervisor {

/// Returns one status line for each node, in columns. Pure.
[[nodiscard]] std::vector<std::string> status_lines(std::span<const node> nodes,
                                                    std::span<const int> pids, time_point now);

/// Adds the member `node` to a line of a node's JSON log. A line that is no JSON object becomes the
/// `message` of a new object.
[[nodiscard]] std::string json_line_of(const std::string& node, const std::string& line);

/// Returns a line of the supervisor's own JSON log, without its line end.
[[nodiscard]] std::string json_line(log_level level, std::string_view message);

class screen {
 public:
  /// With `is_json`, each line is a JSON object, and there is no status.
  explicit screen(bool is_json);
  /// Prints a line of the supervisor.
  void print(log_level level, const std::string& message);
  /// Prints a line of a node.
  void relay(const std::string& node, const std::string& line);
  /// Returns true while lines wait for the reader of stdout.
  [[nodiscard]] bool has_unwritten() const { return !unwritten_.empty(); }
  /// Writes the new lines, and the status if this is a terminal. Never waits for the reader.
  void show(const std::vector<std::string>& status);

 private:
  void append(const std::string& line);

  const bool is_json_;
  const bool is_terminal_;
  std::size_t width_ = 80;
  void write();
  static constexpr std::size_t waiting_max = std::size_t{1} << 20U;
  std::string new_lines_;
  std::string unwritten_;
  std::size_t dropped_count_ = 0;  // The lines that were dropped because `waiting_max` bytes wait.
  std::vector<std::string> shown_status_;
};

}  // namespace gossamer::supervisor
