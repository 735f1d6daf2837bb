// Stands for another process that changes the rooms of a server with one lane, such as a Node
// application. A change that this process has made must count for each message of another node that
// arrives later, although the lane may not have read it yet.
#pragma once

#include <string>
#include <vector>

namespace gossamer::detail {

class room_writer {
 public:
  /// Returns false only if the lane has applied all changes so far. Runs on: the service lane.
  [[nodiscard]] virtual bool is_ahead() const = 0;
  /// Applies the changes so far before the lane's next delivery, unless backpressure forbids it.
  /// Runs on: the lane, in a delivery.
  virtual void catch_up() = 0;
  /// Gets the rooms of each event that has arrived while `is_ahead`. Runs on: the lane.
  virtual void on_event(const std::vector<std::string>& rooms) = 0;

 protected:
  ~room_writer() = default;
};

}  // namespace gossamer::detail
