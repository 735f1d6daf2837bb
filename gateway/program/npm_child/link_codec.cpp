// Frames the messages between a Node application and this process. A batch is a 4-byte length and
// then whole messages, each of which begins with its index in the variant of all messages.
#include "gateway/program/npm_child/link_codec.hpp"

#include <utility>

namespace gossamer::npm_child {
namespace {

constexpr unsigned length_bytes = 4;
constexpr std::size_t usual_batch_bytes = 32U << 10U;

template <std::size_t Index = 0>
bool read_kind(std::size_t kind, wire::field_reader& reader, from_app::message& message) {
  if constexpr (Index == std::variant_size_v<from_app::message>) {
    return false;
  } else {
    if (kind != Index) return read_kind<Index + 1>(kind, reader, message);
    reader(message.emplace<Index>());
    return !reader.failed();
  }
}

std::string length_field(std::size_t length) {
  std::string field;
  wire::put_fixed(field, length, length_bytes);
  return field;
}

}  // namespace

void batch_reader::add(std::string_view received) {
  constexpr std::size_t kept_bytes_max = 1U << 20U;
  buffer_.erase(0, read_offset_);
  released_offset_ -= read_offset_;
  scanned_offset_ -= read_offset_;
  if (std::exchange(read_offset_, 0) > kept_bytes_max) buffer_.shrink_to_fit();
  buffer_ += received;
  for (;;) {
    wire::reader reader(std::string_view(buffer_).substr(scanned_offset_));
    std::size_t length = reader.fixed(length_bytes);
    if (reader.failed() || length % piece_flag > reader.left()) return;
    if (const std::size_t known_bytes = std::exchange(ahead_bytes_, 0); known_bytes != 0) {
      has_failed_ |= known_bytes > length % piece_flag;
      if (has_failed_) return;
      length -= known_bytes;
      buffer_.replace(scanned_offset_, length_bytes + known_bytes, length_field(length));
    }
    scanned_offset_ += length_bytes + length % piece_flag;
    ++part_count_;
    if (length >= piece_flag) continue;
    release_pieces();
    ++batch_count_;
  }
}

void batch_reader::add_ahead(std::string_view messages) {
  if (messages.size() <= ahead_bytes_) return;
  messages.remove_prefix(std::exchange(ahead_bytes_, messages.size()));
  buffer_.insert(scanned_offset_, length_field(piece_flag + messages.size()).append(messages));
  scanned_offset_ += length_bytes + messages.size();
}

bool batch_reader::begin_batch() {
  while (read_offset_ < released_offset_) {
    wire::reader reader(std::string_view(buffer_).substr(read_offset_));
    const std::size_t size_bytes = reader.fixed(length_bytes) % piece_flag;
    batch_ = wire::field_reader(reader.take(size_bytes));
    read_offset_ += length_bytes + size_bytes;
    if (size_bytes != 0) return true;
  }
  return false;
}

std::optional<from_app::message> batch_reader::next() {
  if (has_failed_ || (batch_.is_at_end() && !begin_batch())) return std::nullopt;
  std::uint8_t kind = 0;
  batch_(kind);
  std::optional<from_app::message> message(std::in_place);
  has_failed_ = !read_kind(kind, batch_, *message);
  if (has_failed_) message.reset();
  return message;
}

void batch_writer::add(const to_app::message& message) {
  if (open_batch_.text.empty()) open_batch_.text.resize(length_bytes);
  std::visit([&](const auto& content) { open_batch_(message.index(), content); }, message);
  if (open_batch_.text.size() >= usual_batch_bytes) close_batch();
}

void batch_writer::close_batch() {
  open_batch_.text.replace(0, length_bytes, length_field(open_batch_.text.size() - length_bytes));
  closed_bytes_ += open_batch_.text.size();
  closed_batches_.push_back(std::exchange(open_batch_.text, {}));
}

std::string_view batch_writer::front() {
  if (closed_batches_.empty() && !open_batch_.text.empty()) close_batch();
  return closed_batches_.empty() ? std::string_view()
                                 : std::string_view(closed_batches_.front()).substr(written_bytes_);
}

void batch_writer::consume(std::size_t size_bytes) {
  closed_bytes_ -= size_bytes;
  written_bytes_ += size_bytes;
  if (written_bytes_ < closed_batches_.front().size()) return;
  closed_batches_.pop_front();
  written_bytes_ = 0;
}

}  // namespace gossamer::npm_child
