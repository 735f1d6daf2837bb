// Holds the immutable bytes of one message to clients, so that a broadcast is encoded once and
// shared by all receivers.
//
// Layout in one allocation:
//
//     [ WebSocket frame header, 2-10 bytes ][ payload ]
//       ^ wire()                              ^ payload()
//
// A WebSocket writes wire(); a poll takes payload(). For `text` the payload is an Engine.IO packet
// with its type character ("42[...]"). For `binary` it is the bare bytes of a message: Engine.IO 4
// sends them without a type, and polling adds `b` and base64. `raw` bytes are sent unchanged:
// WebSocket control frames, HTTP heads and bodies.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <string_view>
#include <utility>

namespace gossamer {

enum class frame_kind : std::uint8_t { text, binary, raw };

/// A counted pointer to an immutable frame, for any thread. By default it is empty.
class shared_frame {
 public:
  shared_frame() = default;
  shared_frame(const shared_frame& other) noexcept : rep_(other.rep_) {
    if (rep_ != nullptr) rep_->references.fetch_add(1, std::memory_order_relaxed);
  }
  shared_frame(shared_frame&& other) noexcept : rep_(std::exchange(other.rep_, nullptr)) {}
  shared_frame& operator=(shared_frame other) noexcept {
    std::swap(rep_, other.rep_);
    return *this;
  }
  ~shared_frame() { release(); }

  /// Joins the parts to the payload of one unmasked, final WebSocket frame (RFC 6455, 5.2). A `raw`
  /// frame has no header.
  /// Limits: 4 GiB in all.
  [[nodiscard]] static shared_frame make(frame_kind kind,
                                         std::initializer_list<std::string_view> parts);

  explicit operator bool() const { return rep_ != nullptr; }
  [[nodiscard]] frame_kind kind() const { return rep_->kind; }
  [[nodiscard]] std::string_view wire() const { return {rep_->data(), rep_->size}; }
  [[nodiscard]] std::string_view payload() const { return wire().substr(rep_->header_size); }
  [[nodiscard]] std::size_t size_bytes() const { return rep_ == nullptr ? 0 : rep_->size; }
  /// Returns the memory of this pointer, plus an equal share of the frame's memory. So the results
  /// for all pointers to a frame count that frame once.
  [[nodiscard]] std::size_t share_bytes() const {
    return rep_ == nullptr ? 0
                           : sizeof *this + (sizeof *rep_ + rep_->size) /
                                                rep_->references.load(std::memory_order_relaxed);
  }

  /// Returns the compressed form of this frame. The first call makes it by `make(const
  /// shared_frame&)`, which returns an empty frame if compression does not help. Other threads wait
  /// meanwhile, and later calls return the same form. If there is no compressed form, or the frame
  /// is `plain_only`, this returns the frame itself.
  template <class Make>
  [[nodiscard]] shared_frame smaller(Make&& make) const {
    if (is_pending(rep_->stage.load(std::memory_order_acquire)) && begin_smaller()) {
      filling guard(*rep_);
      guard.store(std::forward<Make>(make)(*this));
    }
    return rep_->compressed == nullptr ? *this : shared_frame(*rep_->compressed, adds_reference{});
  }
  /// Forbids a compressed form. Call this before the frame is shared.
  void set_plain_only() const { rep_->stage.store(plain, std::memory_order_release); }
  [[nodiscard]] bool plain_only() const {
    return rep_->stage.load(std::memory_order_acquire) == plain;
  }

  /// True if both point to the same frame, not if only the bytes are equal.
  friend bool operator==(const shared_frame& a, const shared_frame& b) { return a.rep_ == b.rep_; }

 private:
  // The stages of the compressed form. `plain` means that compression is forbidden.
  static constexpr std::uint8_t unmade = 0, making = 1, made = 2, plain = 3;
  static constexpr bool is_pending(std::uint8_t stage) {
    return stage == unmade || stage == making;
  }
  struct adds_reference {};
  struct rep {
    std::atomic<std::uint32_t> references{1};
    std::uint32_t size = 0;
    std::uint8_t header_size = 0;
    frame_kind kind = frame_kind::raw;
    std::atomic<std::uint8_t> stage{unmade};
    rep* compressed = nullptr;  // The compressed form, written by the thread that sets `made`.
    char* data() { return reinterpret_cast<char*>(this + 1); }
    [[nodiscard]] const char* data() const { return reinterpret_cast<const char*>(this + 1); }
  };
  // Wakes the waiting threads when the compressed form is made. If `make` threw, the next call
  // tries again.
  class filling {
   public:
    explicit filling(rep& frame) : frame_(frame) {}
    filling(const filling&) = delete;
    filling& operator=(const filling&) = delete;
    ~filling();
    void store(shared_frame&& compressed) noexcept {
      frame_.compressed = std::exchange(compressed.rep_, nullptr);
      filled_ = true;
    }

   private:
    rep& frame_;
    bool filled_ = false;
  };

  shared_frame(rep& frame, adds_reference) noexcept : rep_(&frame) {
    rep_->references.fetch_add(1, std::memory_order_relaxed);
  }
  /// Returns true if the caller must make the compressed form. Returns false if another thread has
  /// made it, after waiting for that thread.
  [[nodiscard]] bool begin_smaller() const;
  void release() noexcept;

  rep* rep_ = nullptr;
};

}  // namespace gossamer
