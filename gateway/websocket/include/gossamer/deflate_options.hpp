// Options for compressed WebSocket messages (permessage-deflate, RFC 7692).
#pragma once

#include <cstddef>

namespace gossamer::websocket {

/// Both sides always work without context takeover. A frame is compressed once for all receivers,
/// so it cannot depend on earlier messages to one of them. And a connection needs no memory for a
/// window, which takes up to 300 KB in each direction.
struct deflate_options {
  /// Messages with fewer bytes are sent uncompressed.
  std::size_t threshold = 1024;
  /// The compression level, from 1 (fast) to 9 (small).
  int level = 6;
  /// From 1 to 9. The compressor of each thread takes `512 << memory_level` bytes for its state.
  int memory_level = 8;
  /// From 9 to 15. That compressor also takes `4 << server_max_window_bits` bytes for its window.
  int server_max_window_bits = 15;
  /// From 8 to 15, for clients that offer this parameter. A small window only saves the client's
  /// memory.
  int client_max_window_bits = 15;
};

}  // namespace gossamer::websocket
