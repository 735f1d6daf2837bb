// Keeps a host's name and its list of voters in the file `hosts` of a folder, which the nodes of
// the host may share.
//
// Runs on: its lane. A thread of its own writes, because a disk may be slow.
// Errors: a file that is damaged or cannot be read counts as none. If a write fails, the file is
// removed, because a host must not return with an outdated list. Both are warnings in the log.
#pragma once

#include "runtime/lanes/lane.hpp"
#include "runtime/quorum/host_list.hpp"

#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <string>

namespace gossamer::node {

class host_file {
 public:
  /// `on_saved` runs on the lane after each `save`, unless this object is destroyed before.
  host_file(lane& home, const std::string& folder, std::function<void()> on_saved)
      : home_(home),
        path_(folder + "/hosts"),
        on_saved_(std::make_shared<std::function<void()>>(std::move(on_saved))) {}

  /// Waits for the disk, so call it before the node starts.
  [[nodiscard]] std::optional<quorum::saved_votes> load() const;
  /// Call it again only after `on_saved`.
  void save(const quorum::saved_votes& content);

 private:
  lane& home_;
  const std::string path_;
  const std::shared_ptr<std::function<void()>> on_saved_;
  bool is_failing_ = false;    // Only the writing thread uses it.
  std::future<void> writing_;  // Its destructor waits for the write.
};

}  // namespace gossamer::node
