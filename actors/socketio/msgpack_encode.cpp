// Converts a packet's JSON text to msgpack in two passes: the first counts the items of each
// container, and the second writes. A placeholder object stands for a binary attachment. Tabs after
// a value mark it as something that JSON lacks, such as `undefined` or a date.
#include "actors/socketio/iso_date.hpp"
#include "actors/socketio/json_scan.hpp"
#include "actors/socketio/json_text.hpp"
#include "actors/socketio/msgpack.hpp"
#include "gossamer/json_marks.hpp"
#include "gossamer/placeholders.hpp"

#include <array>
#include <bit>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <limits>
#include <msgpack.hpp>
#include <system_error>
#include <vector>

namespace gossamer::socketio {
namespace {

struct text_stream {
  std::string& output;
  void write(const char* data, std::size_t size) { output.append(data, size); }
};
using packer = msgpack::packer<text_stream>;

void pack_text(packer& writer, std::string_view text) {
  writer.pack_str(static_cast<std::uint32_t>(text.size()));
  writer.pack_str_body(text.data(), static_cast<std::uint32_t>(text.size()));
}

std::array<char, 8> big_endian(std::uint64_t value) {
  std::array<char, 8> output{};
  for (std::size_t i = 0; i < output.size(); ++i)
    output[i] = static_cast<char>(value >> (56 - 8 * i));
  return output;
}

// This replaces the library's pack_double, whose conversion of 2^64 to an integer is undefined.
void pack_double(packer& writer, double value) {
  writer.pack_str_body("\xCB", 1);  // This byte announces a float 64.
  writer.pack_str_body(big_endian(std::bit_cast<std::uint64_t>(value)).data(), sizeof value);
}

// Packs a value without a fraction as an integer, as JavaScript does.
void pack_number(packer& writer, double value) {
  if (std::trunc(value) != value || value < -0x1p63 || value >= 0x1p64) {
    pack_double(writer, value);
  } else if (value < 0) {
    writer.pack_int64(static_cast<std::int64_t>(value));
  } else {
    writer.pack_uint64(static_cast<std::uint64_t>(value));
  }
}

void pack_number(packer& writer, std::string_view raw) {
  const char* end = raw.data() + raw.size();
  std::uint64_t positive = 0;
  if (const auto conversion = std::from_chars(raw.data(), end, positive);
      conversion.ec == std::errc() && conversion.ptr == end) {
    writer.pack_uint64(positive);
    return;
  }
  std::int64_t negative = 0;
  if (const auto conversion = std::from_chars(raw.data(), end, negative);
      conversion.ec == std::errc() && conversion.ptr == end) {
    writer.pack_int64(negative);
    return;
  }
  pack_number(writer, parse_json_number(raw));
}

void pack_date(packer& writer, std::int64_t ms) {
  const auto content = big_endian(static_cast<std::uint64_t>(ms));
  writer.pack_ext(content.size(), 0);
  writer.pack_ext_body(content.data(), content.size());
}

// Always writes an ext with a length, because the fixed-size exts of type 0 mean other things.
void append_array_buffer(std::string& output, std::string_view content) {
  const auto size = static_cast<std::uint32_t>(content.size());
  const int width = size < 0x100 ? 1 : size < 0x10000 ? 2 : 4;
  output += static_cast<char>(width == 1 ? 0xc7 : width == 2 ? 0xc8 : 0xc9);
  for (int i = width - 1; i >= 0; --i) output += static_cast<char>(size >> (8U * unsigned(i)));
  output += '\0';
  output += content;
}

// Replaces unpaired surrogates by U+FFFD. Only text inside the program may hold them; see
// gossamer/json_string.hpp.
void replace_surrogates(std::string& text) {
  std::size_t offset = text.find('\xed');
  for (; offset != std::string::npos && offset + 2 < text.size();
       offset = text.find('\xed', offset + 1)) {
    if (static_cast<unsigned char>(text[offset + 1]) >= 0xa0)
      text.replace(offset, 3, "\xef\xbf\xbd");
  }
}

// Walks over the values of a JSON text. `Derived` handles each of them. A placeholder is one value.
template <class Derived>
class json_walk {
 public:
  json_walk(std::string_view text, const std::vector<placeholder>& placeholders)
      : begin_(text.data()),
        cursor_(text.data()),
        end_(text.data() + text.size()),
        placeholders_(placeholders) {}

  void run() {
    while (cursor_ != end_) step();
  }

 protected:
  const char* begin_;
  const char* cursor_;
  const char* end_;

 private:
  Derived& self() { return static_cast<Derived&>(*this); }

  void step() {
    switch (*cursor_) {
      case '{':
      case '[':
        if (next_placeholder_ < placeholders_.size() &&
            begin_ + placeholders_[next_placeholder_].begin == cursor_)
          return take_placeholder();
        self().opened(*cursor_++ == '{');
        return;
      case '}':
      case ']':
        ++cursor_;
        self().closed();
        return;
      case ',':
      case ':':
      case ' ':
      case '\t':
      case '\r':
      case '\n': ++cursor_; return;
      case '"': return text();
      default: return word();
    }
  }
  void take_placeholder() {
    const auto& reference = placeholders_[next_placeholder_++];
    cursor_ = begin_ + reference.end;
    self().binary(*reference.num, marks::tabs_at(cursor_, end_) == marks::array_buffer.size());
  }
  void text() {
    const char* begin = cursor_ + 1;
    cursor_ = skip_string(cursor_, end_);
    const char* close = cursor_ == begin ? begin : cursor_ - 1;
    const std::string_view raw(begin, static_cast<std::size_t>(close - begin));
    const char* after = skip_space(cursor_, end_);
    if (after != end_ && *after == ':') {
      self().key(raw);
    } else {
      self().string(raw, marks::tabs_at(cursor_, end_) == marks::date.size());
    }
  }
  void word() {
    const char* begin = cursor_;
    cursor_ = std::max(skip_value(cursor_, end_), begin + 1);
    self().word(std::string_view(begin, static_cast<std::size_t>(cursor_ - begin)),
                marks::tabs_at(cursor_, end_));
  }

  const std::vector<placeholder>& placeholders_;
  std::size_t next_placeholder_ = 0;
};

// Counts the items of each array and the members of each object, in the order in which they open.
// msgpack needs each count before the container's content.
class counter : public json_walk<counter> {
 public:
  using json_walk::json_walk;
  std::vector<std::uint32_t> counts;

  void opened(bool is_object) {
    value();
    open_.push_back({counts.size(), is_object});
    counts.push_back(0);
  }
  void closed() {
    if (!open_.empty()) open_.pop_back();
  }
  void key(std::string_view) {
    if (!open_.empty() && open_.back().is_object) ++counts[open_.back().index];
  }
  void string(std::string_view, bool) { value(); }
  void binary(std::size_t, bool) { value(); }
  void word(std::string_view, std::size_t) { value(); }

 private:
  struct level {
    std::size_t index = 0;
    bool is_object = false;
  };
  void value() {
    if (!open_.empty() && !open_.back().is_object) ++counts[open_.back().index];
  }
  std::vector<level> open_;
};

class transcoder : public json_walk<transcoder> {
 public:
  transcoder(std::string_view text, const std::vector<placeholder>& placeholders,
             std::span<const bytes> attachments, const std::vector<std::uint32_t>& counts,
             std::string& output)
      : json_walk(text, placeholders),
        attachments_(attachments),
        counts_(counts),
        output_(output),
        stream_{output},
        writer_(stream_) {}

  void opened(bool is_object) {
    const std::uint32_t count = counts_[next_count_++];
    if (is_object) {
      writer_.pack_map(count);
    } else {
      writer_.pack_array(count);
    }
  }
  void closed() {}
  void key(std::string_view raw) { pack_text(writer_, decoded(raw)); }
  void string(std::string_view raw, bool is_marked) {
    const std::string_view text = decoded(raw);
    if (is_marked) {
      if (const auto ms = parse_iso_date(text)) return pack_date(writer_, *ms);
    }
    pack_text(writer_, text);
  }
  void binary(std::size_t number, bool is_marked) {
    const std::string_view content = attachments_[number].view();
    if (is_marked) return append_array_buffer(output_, content);
    writer_.pack_bin(static_cast<std::uint32_t>(content.size()));
    writer_.pack_bin_body(content.data(), static_cast<std::uint32_t>(content.size()));
  }
  void word(std::string_view raw, std::size_t tabs) {
    if (raw == "true") {
      writer_.pack_true();
    } else if (raw == "false") {
      writer_.pack_false();
    } else if (raw == "null") {
      null(tabs);
    } else {
      pack_number(writer_, raw);
    }
  }

 private:
  // Packs a null, or the value for which a null with this number of tabs stands.
  void null(std::size_t tabs) {
    constexpr double infinite = std::numeric_limits<double>::infinity();
    constexpr std::size_t null_size = std::string_view("null").size();
    switch (tabs + null_size) {
      case marks::undefined.size(): output_.append("\xd4\0\0", 3); return;
      case marks::not_a_number.size():
        pack_double(writer_, std::numeric_limits<double>::quiet_NaN());
        return;
      case marks::infinity.size(): pack_double(writer_, infinite); return;
      case marks::minus_infinity.size(): pack_double(writer_, -infinite); return;
      case marks::invalid_date.size(): return pack_date(writer_, 0);
      default: writer_.pack_nil(); return;
    }
  }
  std::string_view decoded(std::string_view raw) {
    const bool is_plain = !raw.contains('\\');
    if (is_plain && !raw.contains('\xed')) return raw;
    buffer_.clear();
    append_decoded(buffer_, raw);
    replace_surrogates(buffer_);
    return buffer_;
  }

  std::span<const bytes> attachments_;
  const std::vector<std::uint32_t>& counts_;
  std::size_t next_count_ = 0;
  std::string& output_;
  text_stream stream_;
  packer writer_;
  std::string buffer_;
};

void append_payload(std::string_view json, std::span<const bytes> attachments,
                    std::string& output) {
  std::vector<placeholder> placeholders;
  if (!attachments.empty()) placeholders = find_placeholders(json);
  std::erase_if(placeholders, [&](const placeholder& reference) {
    return !reference.num || *reference.num >= attachments.size();
  });
  counter sizes(json, placeholders);
  sizes.run();
  transcoder(json, placeholders, attachments, sizes.counts, output).run();
}

}  // namespace

void encode_msgpack(const outgoing_packet& packet, std::string& output) {
  text_stream stream{output};
  packer writer(stream);
  const auto pack_id = [&] {
    pack_text(writer, "id");
    pack_number(writer, packet.id->number());
  };
  // The keys have the same order as in Node, where an ack begins with its id.
  const bool id_first = packet.type == packet_type::ack;
  writer.pack_map(2U + (packet.json.empty() ? 0U : 1U) + (packet.id ? 1U : 0U));
  if (packet.id && id_first) pack_id();
  pack_text(writer, "type");
  writer.pack_uint8(static_cast<std::uint8_t>(packet.type));
  if (!packet.json.empty()) {
    pack_text(writer, "data");
    append_payload(packet.json, packet.attachments, output);
  }
  if (packet.id && !id_first) pack_id();
  pack_text(writer, "nsp");
  pack_text(writer, packet.nsp);
}

}  // namespace gossamer::socketio
