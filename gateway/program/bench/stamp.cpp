// Writes and finds the stamp in a load test's event: `~`, and then the sender's stream id, the
// event's number and its scheduled time as hex digits of fixed width.
#include "gateway/program/bench/stamp.hpp"

namespace gossamer::bench {
namespace {

void put_hex(char*& output, std::uint64_t value, unsigned digits) {
  while (digits-- != 0) *output++ = "0123456789abcdef"[(value >> (4 * digits)) & 15U];
}

std::uint64_t take_hex(const char*& input, unsigned digits, bool& is_good) {
  std::uint64_t value = 0;
  while (digits-- != 0) {
    const auto digit = static_cast<unsigned char>(*input++);
    is_good &= digit - unsigned{'0'} < 10 || digit - unsigned{'a'} < 6;
    value = (value << 4U) | ((digit & 15U) + 9 * (digit >> 6U));
  }
  return value;
}

}  // namespace

void stamp::write(char* output) const {
  *output++ = '~';
  put_hex(output, stream, 8);
  put_hex(output, number, 10);
  put_hex(output, static_cast<std::uint64_t>(scheduled.time_since_epoch().count()), 15);
}

std::optional<stamp> stamp::take(std::string_view& json) {
  for (auto offset = json.find('~'); offset < json.size() && json.size() - offset >= size_bytes;
       offset = json.find('~', offset + 1)) {
    const char* input = json.data() + offset + 1;
    bool is_good = true;
    stamp candidate;
    candidate.stream = static_cast<std::uint32_t>(take_hex(input, 8, is_good));
    candidate.number = take_hex(input, 10, is_good);
    candidate.scheduled = time_point(duration(take_hex(input, 15, is_good)));
    if (!is_good) continue;
    json.remove_prefix(offset + size_bytes);
    return candidate;
  }
  return std::nullopt;
}

}  // namespace gossamer::bench
