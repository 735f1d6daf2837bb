// Encodes and decodes the bytes on the link, the Unix socket between a Node application and its
// child (child.hpp). Messages travel in batches: a length of four bytes, big-endian, and then
// messages in the format of field_codec.hpp. A receiver executes a batch without other work in
// between.
//
// The application may send the beginning of a batch ahead, as *pieces*: batches whose length has
// `piece_flag`. They are executed with the batch that follows them, which may be empty. A *part*
// is a batch or a piece.
//
// Pure. Limits: a batch has less than `piece_flag` bytes.
#pragma once

#include "gateway/program/npm_child/link_messages.hpp"
#include "runtime/base/field_codec.hpp"

#include <cstddef>
#include <deque>
#include <optional>

namespace gossamer::npm_child {

inline constexpr std::size_t piece_flag = std::size_t{1} << 31U;

/// Finds the application's messages in the bytes of the link.
class batch_reader {
 public:
  /// Appends received bytes, which makes the views of earlier messages invalid. Call it only after
  /// `next` has returned nothing.
  void add(std::string_view received);
  /// Adds the first messages of the next part as a piece, and skips them when that part arrives. A
  /// further call repeats the earlier messages of the same part. The rules of `add` apply.
  void add_ahead(std::string_view messages);
  /// Returns the next message, or nothing if no complete batch is left or the input is malformed.
  [[nodiscard]] std::optional<from_app::message> next();
  [[nodiscard]] bool has_failed() const { return has_failed_; }
  /// Returns true if pieces wait for the rest of their batch.
  [[nodiscard]] bool has_pieces() const { return released_offset_ < scanned_offset_; }
  /// Lets `next` return the messages of these pieces.
  void release_pieces() { released_offset_ = scanned_offset_; }
  /// Returns how many batches have been completed.
  [[nodiscard]] std::uint64_t batch_count() const { return batch_count_; }
  /// Returns how many parts `add` has completed.
  [[nodiscard]] std::uint64_t part_count() const { return part_count_; }

 private:
  [[nodiscard]] bool begin_batch();

  std::string buffer_;
  std::size_t read_offset_ = 0;
  std::size_t released_offset_ = 0;  // The end of what may be executed.
  std::size_t scanned_offset_ = 0;   // The end of the last whole batch or piece.
  std::uint64_t batch_count_ = 0;
  std::uint64_t part_count_ = 0;
  std::size_t ahead_bytes_ = 0;  // What `add_ahead` has added of the next part.
  wire::field_reader batch_{std::string_view()};
  bool has_failed_ = false;
};

/// Holds the messages for the application until they are written.
class batch_writer {
 public:
  void add(const to_app::message& message);
  /// Returns the next bytes to write, or an empty text if no message waits.
  [[nodiscard]] std::string_view front();
  void consume(std::size_t size_bytes);
  [[nodiscard]] std::size_t size_bytes() const { return closed_bytes_ + open_batch_.text.size(); }

 private:
  void close_batch();

  wire::field_writer open_batch_;
  std::deque<std::string> closed_batches_;
  std::size_t closed_bytes_ = 0;
  std::size_t written_bytes_ = 0;  // The bytes of the first closed batch that are written already.
};

}  // namespace gossamer::npm_child
