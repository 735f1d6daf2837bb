// Rewrites the msgpack variant of socket.io-emitter 1, so that the usual parser can read it.
#include "gateway/redis/msgpack_js.hpp"

#include "runtime/base/limits.hpp"

#include <utility>

namespace gossamer::redis {
namespace {

/// Copies a message of msgpack-js, and replaces the type bytes that differ in today's msgpack. The
/// `copy` functions return false if the message ends early or is invalid.
class old_reader {
 public:
  explicit old_reader(std::string_view input) : input_(input) {}
  [[nodiscard]] std::optional<std::string> convert() {
    return copy_value(0) && input_.empty() ? std::optional(std::move(output_)) : std::nullopt;
  }

 private:
  bool copy(std::size_t size) {
    if (input_.size() < size) return false;
    output_ += input_.substr(0, size);
    input_.remove_prefix(size);
    return true;
  }
  /// Writes `head` in place of the next type byte, and copies the length field of `size_bytes`
  /// bytes that follows. Returns that length.
  std::optional<std::size_t> size_after_head(std::size_t size_bytes, unsigned char head) {
    if (input_.size() < 1 + size_bytes) return std::nullopt;
    std::size_t size = 0;
    for (std::size_t i = 1; i <= size_bytes; ++i)
      size = size << 8U | static_cast<unsigned char>(input_[i]);
    output_ += static_cast<char>(head);
    output_ += input_.substr(1, size_bytes);
    input_.remove_prefix(1 + size_bytes);
    return size;
  }
  bool copy_sized(std::size_t size_bytes, unsigned char head) {
    const auto size = size_after_head(size_bytes, head);
    return size && copy(*size);
  }
  bool copy_values(std::optional<std::size_t> count, int depth) {
    for (std::size_t i = 0; count && i < *count; ++i) {
      if (!copy_value(depth)) return false;
    }
    return count.has_value();
  }
  bool copy_value(int depth) {
    if (input_.empty() || depth > static_cast<int>(limits::json_depth_max)) return false;
    const auto head = static_cast<unsigned char>(input_.front());
    if (head <= 0x7f || head >= 0xe0) return copy(1);
    const std::size_t short_count = head & 0x0fU;
    if (head <= 0x8f) return copy(1) && copy_values(2 * short_count, depth + 1);
    if (head <= 0x9f) return copy(1) && copy_values(short_count, depth + 1);
    if (head <= 0xbf) return copy(1 + (head & 0x1fU));
    switch (head) {
      case 0xc4:  // `undefined` becomes nil.
        input_.remove_prefix(1);
        output_ += '\xc0';
        return true;
      case 0xd8: return copy_sized(2, 0xc5);
      case 0xd9: return copy_sized(4, 0xc6);
      case 0xda: return copy_sized(2, head);
      case 0xdb: return copy_sized(4, head);
      case 0xdc: return copy_values(size_after_head(2, head), depth + 1);
      case 0xdd: return copy_values(size_after_head(4, head), depth + 1);
      case 0xde: return copy_pairs(size_after_head(2, head), depth + 1);
      case 0xdf: return copy_pairs(size_after_head(4, head), depth + 1);
      case 0xc0:
      case 0xc2:
      case 0xc3: return copy(1);
      case 0xcc:
      case 0xd0: return copy(2);
      case 0xcd:
      case 0xd1: return copy(3);
      case 0xca:
      case 0xce:
      case 0xd2: return copy(5);
      case 0xcb:
      case 0xcf:
      case 0xd3: return copy(9);
      default: return false;
    }
  }
  bool copy_pairs(std::optional<std::size_t> count, int depth) {
    return copy_values(count, depth) && copy_values(count, depth);
  }

  std::string_view input_;
  std::string output_;
};

}  // namespace

std::optional<std::string> from_msgpack_js(std::string_view message) {
  return old_reader(message).convert();
}

}  // namespace gossamer::redis
