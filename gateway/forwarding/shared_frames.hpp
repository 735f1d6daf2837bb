// Lets a frame cross a link once, however many relayed clients get it.
//
//     relay_batch of each lane -> sent_frames == forward_frames ==> received_frames -> connections
//
// A lane collects the frames of its turn for one node, and names the streams that get them. Both
// nodes keep the latest large frames, so that another lane can refer to them.
//
// Pure. Limits: both keep `kept_frames_max` frames and `kept_bytes_max`, or one frame of any size.
#pragma once

#include "gossamer/shared_frame.hpp"
#include "runtime/cluster/message.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <unordered_map>
#include <vector>

namespace gossamer::forwarding {

inline constexpr std::size_t kept_frames_max = 1024;
inline constexpr std::size_t kept_bytes_max = 4U << 20U;

/// The frames that this node has sent to one other node.
class sent_frames {
 public:
  /// Sending a smaller frame again costs less than remembering it.
  static constexpr std::size_t frame_bytes_min = 128;

  /// `first_id` is above 0, and above all ids that the node has got before.
  explicit sent_frames(std::uint64_t first_id) : oldest_id_(first_id) {}

  /// Returns the frame for the message, or only its id if the node already has the frame.
  [[nodiscard]] cluster::relayed_frame send(const shared_frame& frame);
  [[nodiscard]] std::uint64_t oldest_id() const { return oldest_id_; }

 private:
  std::uint64_t oldest_id_;
  std::deque<shared_frame> kept_frames_;                // by id
  std::unordered_map<const char*, std::uint64_t> ids_;  // by the address of their bytes
  std::size_t kept_bytes_ = 0;
};

class relay_batch {
 public:
  /// False if the frames are too many or too large for a batch.
  [[nodiscard]] static bool takes(const std::vector<shared_frame>& frames);

  /// The stream gets these frames after those of earlier calls.
  void add(std::uint64_t stream, std::vector<shared_frame> frames);
  [[nodiscard]] bool empty() const { return groups_.empty(); }
  /// Call `take` before the next `add` if this is true.
  [[nodiscard]] bool is_full() const;
  /// Empties the batch into a message, whose `engine` the caller sets. Send the messages in the
  /// order of these calls.
  [[nodiscard]] cluster::forward_frames take(sent_frames& sent_before);

 private:
  struct group {
    std::vector<shared_frame> frames;
    std::vector<std::uint64_t> streams;
  };
  std::vector<group> groups_;
  std::size_t items_ = 0;  // frames and streams of all groups
  std::size_t bytes_ = 0;
};

/// The frames that this node has got from another one.
class received_frames {
 public:
  /// The frames of a group. Nothing if one is unknown; its streams cannot continue then.
  using frame_list = std::optional<std::vector<shared_frame>>;

  /// Returns one list of frames for each group of the message.
  [[nodiscard]] std::vector<frame_list> receive(const cluster::forward_frames& message);
  [[nodiscard]] std::size_t kept_bytes() const { return kept_bytes_; }

 private:
  [[nodiscard]] shared_frame resolve(const cluster::relayed_frame& frame);

  std::map<std::uint64_t, shared_frame> kept_frames_;
  std::size_t kept_bytes_ = 0;
};

}  // namespace gossamer::forwarding
