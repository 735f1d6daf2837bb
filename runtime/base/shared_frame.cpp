// Builds and frees reference-counted WebSocket frames (RFC 6455, 5.2). A frame may own a compressed
// form of itself, which the first thread that needs it makes while other threads wait.
#include "gossamer/shared_frame.hpp"

#include "runtime/base/check.hpp"

#include <cstring>
#include <limits>
#include <new>

namespace gossamer {
namespace {

std::size_t header_size_of(frame_kind kind, std::size_t payload_size) {
  if (kind == frame_kind::raw) return 0;
  if (payload_size < 126) return 2;
  return payload_size <= 0xffff ? 4 : 10;
}

void write_header(char* output, frame_kind kind, std::size_t payload_size,
                  std::size_t header_size) {
  if (header_size == 0) return;
  const auto byte = [](std::uint64_t value) { return static_cast<char>(value & 0xffU); };
  output[0] = byte(kind == frame_kind::text ? 0x81 : 0x82);
  if (header_size == 2) {
    output[1] = byte(payload_size);
    return;
  }
  output[1] = byte(header_size == 4 ? 126 : 127);
  const std::size_t length_bytes = header_size - 2;
  for (std::size_t i = 0; i < length_bytes; ++i) {
    output[2 + i] = byte(payload_size >> (8 * (length_bytes - 1 - i)));
  }
}

}  // namespace

shared_frame shared_frame::make(frame_kind kind, std::initializer_list<std::string_view> parts) {
  std::size_t payload_size = 0;
  for (const auto part : parts) payload_size += part.size();
  const std::size_t header_size = header_size_of(kind, payload_size);
  const std::size_t size = header_size + payload_size;
  GOSSAMER_CHECK(size <= std::numeric_limits<std::uint32_t>::max());

  shared_frame frame;
  // One allocation holds the reference count, the header and the payload.
  frame.rep_ = new (::operator new(sizeof(rep) + size)) rep;
  frame.rep_->size = static_cast<std::uint32_t>(size);
  frame.rep_->header_size = static_cast<std::uint8_t>(header_size);
  frame.rep_->kind = kind;
  char* output = frame.rep_->data();
  write_header(output, kind, payload_size, header_size);
  output += header_size;
  for (const auto part : parts) {
    if (!part.empty()) std::memcpy(output, part.data(), part.size());
    output += part.size();
  }
  return frame;
}

// Returns true if this thread has won the right to make the compressed form.
bool shared_frame::begin_smaller() const {
  while (true) {
    std::uint8_t stage = unmade;
    if (rep_->stage.compare_exchange_strong(stage, making, std::memory_order_acquire)) return true;
    if (stage != making) return false;
    rep_->stage.wait(making, std::memory_order_acquire);
  }
}

shared_frame::filling::~filling() {
  frame_.stage.store(filled_ ? made : unmade, std::memory_order_release);
  frame_.stage.notify_all();
}

void shared_frame::release() noexcept {
  if (rep_ == nullptr) return;
  // A sole owner skips the atomic decrement, which is a costly locked instruction.
  if (rep_->references.load(std::memory_order_acquire) == 1 ||
      rep_->references.fetch_sub(1, std::memory_order_acq_rel) == 1) {
    shared_frame compressed;
    compressed.rep_ = rep_->compressed;  // Its destructor releases the compressed form.
    rep_->~rep();
    ::operator delete(rep_);
  }
  rep_ = nullptr;
}

}  // namespace gossamer
