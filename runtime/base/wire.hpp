// Writes the fields of messages between nodes to a string, and reads them from a view: varints,
// fixed integers and short strings.
//
// Errors: functions neither throw nor return errors. `reader::failed()` is true after a bad field.
#pragma once

#include "gossamer/ids.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace gossamer::wire {

inline void put_u8(std::string& output, std::uint8_t value) {
  output.push_back(static_cast<char>(value));
}

/// Appends the lowest `bytes` bytes of `value`, at most 8, in big-endian order. The messages of
/// runtime/cluster use little-endian instead.
inline void put_fixed(std::string& output, std::uint64_t value, unsigned bytes) {
  std::array<char, 8> buffer{};
  for (unsigned i = 0; i < buffer.size(); ++i)
    buffer[i] = static_cast<char>(value >> (56U - 8U * i));
  output.append(buffer.data() + buffer.size() - bytes, bytes);
}

inline void put_node_id(std::string& output, const node_id& id) {
  put_fixed(output, id.high, 8);
  put_fixed(output, id.low, 8);
}

/// Appends `value` as LEB128: seven bits in each byte, lowest first.
inline void put_varint(std::string& output, std::uint64_t value) {
  for (; value >= 0x80; value >>= 7U) put_u8(output, static_cast<std::uint8_t>(value | 0x80U));
  put_u8(output, static_cast<std::uint8_t>(value));
}

inline void put_text(std::string& output, std::string_view text) {
  put_varint(output, text.size());
  output += text;
}

/// Reads fields from the front of a view. After the first bad field `failed()` is true, and every
/// later read returns zero or an empty value.
class reader {
 public:
  explicit reader(std::string_view rest) : rest_(rest) {}

  [[nodiscard]] bool failed() const { return has_failed_; }
  [[nodiscard]] std::size_t left() const { return rest_.size(); }

  std::string_view take(std::size_t size) {
    if (has_failed_ || size > rest_.size()) return fail();
    const std::string_view field = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return field;
  }
  std::uint64_t fixed(unsigned bytes) {
    std::uint64_t value = 0;
    for (const char byte : take(bytes)) value = (value << 8U) | static_cast<std::uint8_t>(byte);
    return value;
  }
  std::uint8_t u8() { return static_cast<std::uint8_t>(fixed(1)); }
  node_id take_node_id() {
    const std::uint64_t high = fixed(8);
    return {high, fixed(8)};
  }
  /// Reads a LEB128 number. Fails for a value over `max`, and for an encoding longer than ten
  /// bytes.
  std::uint64_t varint(std::uint64_t max) {
    std::uint64_t value = 0;
    for (unsigned shift = 0; shift < 70; shift += 7) {
      const std::uint8_t byte = u8();
      if (has_failed_) return 0;
      if (shift == 63 && byte > 1) break;
      value |= static_cast<std::uint64_t>(byte & 0x7fU) << shift;
      if ((byte & 0x80U) != 0) continue;
      if (value > max) break;
      return value;
    }
    fail();
    return 0;
  }
  std::string_view text(std::size_t size_max) { return take(varint(size_max)); }

  std::string_view fail() {
    has_failed_ = true;
    rest_ = {};
    return {};
  }

 private:
  std::string_view rest_;
  bool has_failed_ = false;
};

}  // namespace gossamer::wire
