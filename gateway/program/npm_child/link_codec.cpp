#include "gateway/program/npm_child/link_codec.hpp"

#include <utility>

namespace gossamer::npm_child {
namespace {

constexpr unsigned length_bytes = 4;
constexpr std::size_t usual_batch_bytes = 32U << 10U;

template <std::size_t Index = 0>
bool read_kind(std::size_t kind, wire::field_reader& in, from_app::message& to) {
  if constexpr (Index == std::variant_size_v<from_app::message>) {
    return false;
  } else {
    if (kind != Index) return read_kind<Index + 1>(kind, in, to);
    in(to.emplace<Index>());
    return !in.failed();
  }
}

}  // namespace

void batch_reader::add(std::string_view received) {
  constexpr std::size_t kept_bytes_max = 1U << 20U;
  buffer_.erase(0, taken_bytes_);
  if (std::exchange(taken_bytes_, 0) > kept_bytes_max) buffer_.shrink_to_fit();
  buffer_ += received;
}

bool batch_reader::begin_batch() {
  wire::reader in(std::string_view(buffer_).substr(taken_bytes_));
  const std::size_t size_bytes = in.fixed(length_bytes);
  if (in.failed()) return false;
  has_failed_ = size_bytes == 0 || size_bytes > batch_bytes_max;
  if (has_failed_ || size_bytes > in.left()) return false;
  batch_ = wire::field_reader(in.take(size_bytes));
  taken_bytes_ += length_bytes + size_bytes;
  return true;
}

std::optional<from_app::message> batch_reader::next() {
  if (has_failed_ || (batch_.is_at_end() && !begin_batch())) return std::nullopt;
  std::uint8_t kind = 0;
  batch_(kind);
  std::optional<from_app::message> found(std::in_place);
  has_failed_ = !read_kind(kind, batch_, *found);
  if (has_failed_) found.reset();
  return found;
}

void batch_writer::add(const to_app::message& message) {
  if (open_.text.empty()) open_.text.resize(length_bytes);
  std::visit([&](const auto& one) { open_(message.index(), one); }, message);
  if (open_.text.size() >= usual_batch_bytes) close_batch();
}

void batch_writer::close_batch() {
  std::string length;
  wire::put_fixed(length, open_.text.size() - length_bytes, length_bytes);
  open_.text.replace(0, length_bytes, length);
  closed_bytes_ += open_.text.size();
  closed_.push_back(std::exchange(open_.text, {}));
}

std::string_view batch_writer::front() {
  if (closed_.empty() && !open_.text.empty()) close_batch();
  return closed_.empty() ? std::string_view()
                         : std::string_view(closed_.front()).substr(written_bytes_);
}

void batch_writer::consume(std::size_t size_bytes) {
  closed_bytes_ -= size_bytes;
  written_bytes_ += size_bytes;
  if (written_bytes_ < closed_.front().size()) return;
  closed_.pop_front();
  written_bytes_ = 0;
}

}  // namespace gossamer::npm_child
