// Decompresses a client's WebSocket message. The output is bounded, so that a small message cannot
// expand without limit.
#include "gateway/websocket/inflate.hpp"

#include <algorithm>
#include <cstddef>
#include <limits>
#include <zlib.h>

namespace gossamer::websocket {
namespace {

// These bytes end an empty stored block. The sender removes them from each message (RFC 7692,
// 7.2.1).
constexpr std::string_view tail("\x00\x00\xff\xff", 4);
// The value of z_stream::data_type between two blocks, with no bits left of the last byte.
constexpr int between_blocks = 128;

class inflater {
 public:
  inflater() : ready_(::inflateInit2(&zlib_, -15) == Z_OK) {}
  inflater(const inflater&) = delete;
  inflater& operator=(const inflater&) = delete;
  ~inflater() {
    if (ready_) ::inflateEnd(&zlib_);
  }

  errc inflate(std::string_view deflated, std::uint32_t bytes_max, std::vector<char>& output) {
    if (!ready_ || ::inflateReset(&zlib_) != Z_OK) return errc::bad_deflate;
    // One extra byte of room shows whether the message exceeds `bytes_max`.
    const std::size_t limit = std::size_t{bytes_max} + 1;
    output.resize(std::min(limit, std::max<std::size_t>(256, 2 * deflated.size())));
    std::size_t used_bytes = 0;
    if (const auto error = feed(deflated, limit, output, used_bytes); error != errc::none)
      return error;
    const std::size_t message_bytes = used_bytes;
    if (!ended_) {
      if (const auto error = feed(tail, limit, output, used_bytes); error != errc::none)
        return error;
      // If the message was cut inside a block, zlib reads the tail as data of that block.
      if (used_bytes != message_bytes || zlib_.data_type != between_blocks)
        return errc::bad_deflate;
    }
    output.resize(message_bytes);
    return errc::none;
  }

 private:
  errc feed(std::string_view input, std::size_t limit, std::vector<char>& output,
            std::size_t& used_bytes) {
    zlib_.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(input.data()));
    zlib_.avail_in = static_cast<uInt>(input.size());
    while (true) {
      if (used_bytes == output.size()) output.resize(std::min(limit, 2 * used_bytes));
      zlib_.next_out = reinterpret_cast<Bytef*>(output.data() + used_bytes);
      zlib_.avail_out = static_cast<uInt>(output.size() - used_bytes);
      const int code = ::inflate(&zlib_, Z_SYNC_FLUSH);
      used_bytes = output.size() - zlib_.avail_out;
      if (used_bytes == limit) return errc::message_too_big;
      // A block may be marked as final (RFC 7692, 7.2.3.4). The next block starts a new stream.
      ended_ = code == Z_STREAM_END;
      if (ended_ && ::inflateReset(&zlib_) != Z_OK) return errc::bad_deflate;
      if (ended_ && zlib_.avail_in != 0) continue;
      if (ended_) return errc::none;
      if (code != Z_OK && code != Z_BUF_ERROR) return errc::bad_deflate;
      if (zlib_.avail_out != 0) return errc::none;
    }
  }

  z_stream zlib_{};
  bool ready_;
  bool ended_ = false;  // The input has ended with a final block.
};

}  // namespace

errc inflate_message(std::string_view deflated, std::uint32_t bytes_max,
                     std::vector<char>& output) {
  output.clear();
  if (deflated.empty()) return errc::none;
  if (deflated.size() > std::numeric_limits<uInt>::max()) return errc::message_too_big;
  static thread_local inflater thread_inflater;
  const auto error = thread_inflater.inflate(deflated, bytes_max, output);
  if (error != errc::none) std::vector<char>().swap(output);
  return error;
}

}  // namespace gossamer::websocket
