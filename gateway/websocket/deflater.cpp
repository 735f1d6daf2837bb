// Compresses outgoing WebSocket messages (permessage-deflate). zlib is reset for each message, so
// that all receivers can share one compressed frame.
#include "gateway/websocket/deflater.hpp"

#include "runtime/base/release_memory.hpp"

#include <limits>
#include <zlib.h>

namespace gossamer::websocket {
namespace {

// A flushed stream ends with these bytes, which are not sent (RFC 7692, 7.2.1).
constexpr std::string_view flush_tail("\x00\x00\xff\xff", 4);

Bytef* bytes_of(const char* text) {
  return reinterpret_cast<Bytef*>(const_cast<char*>(text));
}

/// Writes the header of a final frame with RSV1 set. Returns its size.
std::size_t write_header(char* output, frame_kind kind, std::size_t size) {
  const auto byte = [](std::uint64_t value) { return static_cast<char>(value & 0xffU); };
  output[0] = byte(kind == frame_kind::text ? 0xc1 : 0xc2);
  if (size < 126) {
    output[1] = byte(size);
    return 2;
  }
  const std::size_t length_bytes = size <= 0xffff ? 2 : 8;
  output[1] = byte(length_bytes == 2 ? 126 : 127);
  for (std::size_t i = 0; i < length_bytes; ++i) {
    output[2 + i] = byte(size >> (8 * (length_bytes - 1 - i)));
  }
  return 2 + length_bytes;
}

}  // namespace

struct deflater::stream {
  z_stream zlib{};
  bool ready = false;

  explicit stream(const deflate_options& options)
      : ready(::deflateInit2(&zlib, options.level, Z_DEFLATED, -options.server_max_window_bits,
                             options.memory_level, Z_DEFAULT_STRATEGY) == Z_OK) {}
  stream(const stream&) = delete;
  stream& operator=(const stream&) = delete;
  ~stream() {
    if (ready) ::deflateEnd(&zlib);
  }
};

deflater::deflater(const deflate_options& options) : options_(options) {}

deflater::~deflater() = default;

shared_frame deflater::form_of(const shared_frame& plain) {
  if (plain.kind() == frame_kind::raw || plain.payload().size() < options_.threshold) return plain;
  return plain.smaller([this](const shared_frame& frame) { return deflated(frame); });
}

// Returns the compressed frame, or a null frame if compression fails or saves nothing.
shared_frame deflater::deflated(const shared_frame& plain) {
  shared_frame frame;
  if (compress(plain.payload())) {
    char header[10];
    const std::size_t size = write_header(header, plain.kind(), output_.size());
    if (size + output_.size() < plain.size_bytes()) {
      frame =
          shared_frame::make(frame_kind::raw, {{header, size}, {output_.data(), output_.size()}});
    }
  }
  if (output_.capacity() > kept_bytes_max) release_memory(output_);
  return frame;
}

/// Deflates into `output_`. Returns false if zlib has no memory, or the result is too long to be of
/// use.
bool deflater::compress(std::string_view message) {
  if (message.size() > std::numeric_limits<uInt>::max() - flush_tail.size()) return false;
  if (stream_ == nullptr) stream_ = std::make_unique<stream>(options_);
  z_stream& zlib = stream_->zlib;
  if (!stream_->ready || ::deflateReset(&zlib) != Z_OK) return false;
  // A result longer than the message is useless. The extra byte detects an incomplete flush: only
  // if room is left has zlib written everything.
  output_.resize(message.size() + flush_tail.size() + 1);
  zlib.next_in = bytes_of(message.data());
  zlib.avail_in = static_cast<uInt>(message.size());
  zlib.next_out = bytes_of(output_.data());
  zlib.avail_out = static_cast<uInt>(output_.size());
  if (::deflate(&zlib, Z_SYNC_FLUSH) != Z_OK || zlib.avail_in != 0 || zlib.avail_out == 0)
    return false;
  output_.resize(output_.size() - zlib.avail_out);
  if (!std::string_view(output_.data(), output_.size()).ends_with(flush_tail)) return false;
  output_.resize(output_.size() - flush_tail.size());
  return true;
}

}  // namespace gossamer::websocket
