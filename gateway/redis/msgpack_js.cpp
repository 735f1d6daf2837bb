#include "gateway/redis/msgpack_js.hpp"

#include "runtime/base/limits.hpp"

#include <utility>

namespace gossamer::redis {
namespace {

/// Rewrites what differs. False if the message ends early.
class old_reader {
 public:
  explicit old_reader(std::string_view from) : from_(from) {}
  [[nodiscard]] std::optional<std::string> all() {
    return value(0) && from_.empty() ? std::optional(std::move(out_)) : std::nullopt;
  }

 private:
  bool copy(std::size_t size) {
    if (from_.size() < size) return false;
    out_ += from_.substr(0, size);
    from_.remove_prefix(size);
    return true;
  }
  /// A head with a size of so many bytes.
  std::optional<std::size_t> size_after_head(std::size_t digits, unsigned char head) {
    if (from_.size() < 1 + digits) return std::nullopt;
    std::size_t size = 0;
    for (std::size_t i = 1; i <= digits; ++i)
      size = size << 8U | static_cast<unsigned char>(from_[i]);
    out_ += static_cast<char>(head);
    out_ += from_.substr(1, digits);
    from_.remove_prefix(1 + digits);
    return size;
  }
  bool data(std::size_t digits, unsigned char head) {
    const auto size = size_after_head(digits, head);
    return size && copy(*size);
  }
  bool values(std::optional<std::size_t> count, int depth) {
    for (std::size_t i = 0; count && i < *count; ++i) {
      if (!value(depth)) return false;
    }
    return count.has_value();
  }
  bool value(int depth) {
    if (from_.empty() || depth > static_cast<int>(limits::json_depth_max)) return false;
    const auto head = static_cast<unsigned char>(from_.front());
    if (head <= 0x7f || head >= 0xe0) return copy(1);
    const std::size_t small = head & 0x0fU;
    if (head <= 0x8f) return copy(1) && values(2 * small, depth + 1);
    if (head <= 0x9f) return copy(1) && values(small, depth + 1);
    if (head <= 0xbf) return copy(1 + (head & 0x1fU));
    switch (head) {
      case 0xc4: from_.remove_prefix(1), out_ += '\xc0'; return true;  // undefined
      case 0xd8: return data(2, 0xc5);
      case 0xd9: return data(4, 0xc6);
      case 0xda: return data(2, head);
      case 0xdb: return data(4, head);
      case 0xdc: return values(size_after_head(2, head), depth + 1);
      case 0xdd: return values(size_after_head(4, head), depth + 1);
      case 0xde: return pairs(size_after_head(2, head), depth + 1);
      case 0xdf: return pairs(size_after_head(4, head), depth + 1);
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
  bool pairs(std::optional<std::size_t> count, int depth) {
    return count && values(*count, depth) && values(*count, depth);
  }

  std::string_view from_;
  std::string out_;
};

}  // namespace

std::optional<std::string> from_msgpack_js(std::string_view message) {
  return old_reader(message).all();
}

}  // namespace gossamer::redis
