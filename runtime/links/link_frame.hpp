// What a node sends over a link in one turn: one frame with packets of membership and batches of
// the cluster's messages. `docs/internals/wire/links.md` describes its bytes.
//
// Errors: `errc::malformed`.
#pragma once

#include "gossamer/bytes.hpp"
#include "gossamer/ids.hpp"
#include "runtime/links/errc.hpp"

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::links {

/// Parts have the order in which they were added.
class frame_writer {
 public:
  void add_packet(std::string_view membership_packet);
  /// `sender` and `target` name the boots that the batch is for. A process may get a new id while a
  /// link lasts.
  void add_batch(const node_id& sender, const node_id& target, std::span<const bytes> batch);
  [[nodiscard]] std::size_t size_bytes() const { return frame_.size() - 1; }
  /// Returns the frame, and begins another. `lanes_turn`: all lanes of this node have turned
  /// lately, so it can serve clients.
  [[nodiscard]] std::string take(bool lanes_turn);

 private:
  std::string frame_ = std::string(1, '\0');  // the flags, and the parts
};

struct frame_part {
  bool is_batch = false;
  node_id sender;  // from and to: only of a batch
  node_id target;
  std::string_view content;
};

/// Its views point into the bytes that were read.
struct link_frame {
  bool lanes_turn = false;
  std::vector<frame_part> parts;
};
[[nodiscard]] result<link_frame> read_frame(std::string_view bytes);

}  // namespace gossamer::links
