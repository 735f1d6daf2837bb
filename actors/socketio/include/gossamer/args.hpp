// Holds the arguments of an event or an ack, and the number that ties an ack to its event.
//
// Arguments are the raw JSON text of the items and the attachments that it names. They are parsed
// when they are read, so numbers beyond 2^53, duplicate keys and odd spacing pass a relay
// unchanged. `args` owns one shared immutable block and is cheap to copy. `args_view` owns nothing.
//
//     items   "a",{"b":{"_placeholder":true,"num":0}},3      size() == 3
//     attachments[0]                                          the binary that the placeholder names
//
// Limits: none here. The decoder limits what a client may send.
#pragma once

#include "gossamer/bytes.hpp"

#include <boost/assert/source_location.hpp>
#include <boost/json/value.hpp>
#include <boost/system/result.hpp>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

namespace gossamer {

enum class json_kind : std::uint8_t { none, null, boolean, number, string, array, object };

/// Says why a JSON value cannot become the C++ value that a handler wants, and where the fault is.
struct conversion_error {
  conversion_error() = default;
  conversion_error(std::string value_path, std::string description)
      : path(std::move(value_path)), problem(std::move(description)) {}

  /// The path from the argument list to the fault, such as `[0].quantity`. It is empty if the
  /// converted value itself is wrong.
  std::string path;
  /// A text such as `expected integer, got string`. It contains no part of the value.
  std::string problem;

  /// Joins the path and the problem: `[0].quantity: expected integer, got string`. The leading dot
  /// of a top-level member is left out: `token: ...`.
  [[nodiscard]] std::string message() const;
  /// Returns the error with `prefix` before its path: `order` gives `order[0].quantity: ...`.
  [[nodiscard]] conversion_error under(std::string_view prefix) &&;
  friend bool operator==(const conversion_error&, const conversion_error&) = default;
};

/// A value of type T, or the reason why the conversion has failed.
template <class T>
using converted = boost::system::result<T, conversion_error>;

/// Throws std::invalid_argument. `converted<T>::value()` calls this if there is no value.
[[noreturn]] void throw_exception_from_error(const conversion_error& error,
                                             const boost::source_location& location);

namespace socketio {

struct value_reader;

/// The number that ties an ack to its event, with the precision that every client has. In
/// JavaScript it is a double: our own ids are below 2^31, and a client's id `123456789012345678` is
/// answered with `123456789012345680`, as Node would print it.
class ack_id {
 public:
  constexpr ack_id() = default;
  /// The conversion is implicit, because our own ids are plain integers. It is exact up to 2^53.
  constexpr ack_id(std::uint64_t value) : value_(static_cast<double>(value)) {}  // NOLINT

  /// Reads an id from one or more decimal digits. There is no limit to their count.
  [[nodiscard]] static ack_id parse(std::string_view digits);

  /// Makes an id from any integer, as a format such as msgpack carries it. It may be negative.
  [[nodiscard]] static constexpr ack_id from_number(double integer) {
    ack_id id;
    id.value_ = integer;
    return id;
  }
  /// Returns the id as JavaScript knows it.
  [[nodiscard]] constexpr double number() const { return value_; }

  /// Returns the id as an integer. Returns nothing below 0 and above 2^53, where the server has no
  /// ids.
  [[nodiscard]] std::optional<std::uint64_t> exact() const;
  /// Appends the id as JavaScript prints it.
  void append_to(std::string& output) const;
  [[nodiscard]] std::string text() const;

  friend constexpr bool operator==(ack_id, ack_id) = default;

 private:
  double value_ = 0;
};

class args_block;
void retain(const args_block* block) noexcept;
void release(const args_block* block) noexcept;

/// A counted pointer to the memory of arguments. Any thread.
class args_block_ptr {
 public:
  args_block_ptr() = default;
  /// Takes over one reference.
  explicit args_block_ptr(const args_block* adopted) noexcept : block_(adopted) {}
  args_block_ptr(const args_block_ptr& other) noexcept : block_(other.block_) {
    if (block_ != nullptr) retain(block_);
  }
  args_block_ptr(args_block_ptr&& other) noexcept : block_(std::exchange(other.block_, nullptr)) {}
  args_block_ptr& operator=(args_block_ptr other) noexcept {
    std::swap(block_, other.block_);
    return *this;
  }
  ~args_block_ptr() {
    if (block_ != nullptr) release(block_);
  }
  [[nodiscard]] const args_block* get() const { return block_; }

 private:
  const args_block* block_ = nullptr;
};

}  // namespace socketio

class args;

/// A view of arguments that something else owns. It is valid as long as their text and attachments
/// are.
class args_view {
 public:
  args_view() = default;
  /// `items` is valid JSON: `count` values separated by commas.
  args_view(std::string_view items, std::size_t count, std::span<const bytes> attachments = {},
            const socketio::args_block* owner = nullptr)
      : items_(items), count_(count), attachments_(attachments), owner_(owner) {}

  [[nodiscard]] std::size_t size() const { return count_; }
  [[nodiscard]] bool empty() const { return count_ == 0; }
  /// Returns the JSON text of all items, separated by commas, without brackets.
  [[nodiscard]] std::string_view items() const { return items_; }
  /// Returns all attachments of the packet. In a slice made by `from`, the placeholders are still
  /// indexes into this whole list.
  [[nodiscard]] std::span<const bytes> attachments() const { return attachments_; }
  /// Returns the JSON text of one item, or an empty text if the item is missing. It scans all
  /// earlier items.
  [[nodiscard]] std::string_view raw(std::size_t index) const;
  /// Returns one item as a JSON tree, or null if the item is missing. Placeholders stay objects. An
  /// unpaired surrogate becomes three bytes, as in WTF-8.
  [[nodiscard]] boost::json::value at(std::size_t index) const;
  /// Converts one item to a T, after scanning all earlier items. json_codec.hpp lists the types and
  /// defines this function. A missing item is an error unless T is std::optional.
  template <class T>
  [[nodiscard]] converted<T> get(std::size_t index) const;
  /// Works like `get`, for the type that `type` reads. `output` points to a value of that type.
  [[nodiscard]] std::optional<conversion_error> read(std::size_t index, void* output,
                                                     const socketio::value_reader& type) const;
  /// Calls `visit(raw)` for each item in order, with one scan for all of them.
  template <class F>
  void each(F&& visit) const {
    const char* cursor = items_.data();
    for (std::size_t left = count_; left > 0; --left) visit(take_item(cursor));
  }
  /// Returns a view without the first `count` items. It refers to the same text and attachments.
  [[nodiscard]] args_view from(std::size_t count) const;
  /// Returns arguments that outlive the view. Copies the text, unless an `args` owns it already.
  [[nodiscard]] args keep() const;

 private:
  /// Returns the text of the item at `cursor`, and moves `cursor` past the item and its comma.
  std::string_view take_item(const char*& cursor) const;

  std::string_view items_;
  std::size_t count_ = 0;
  std::span<const bytes> attachments_;
  const socketio::args_block* owner_ = nullptr;
};

/// Arguments that own their memory. They never change, so any thread may use them.
class args {
 public:
  args() = default;
  explicit args(const args_view& view) : args(view.keep()) {}
  /// Copies the text. `items` is valid JSON: `count` values separated by commas.
  args(std::string_view items, std::size_t count, std::span<const bytes> attachments = {});
  /// Shares a block that contains `items`.
  args(socketio::args_block_ptr block, std::string_view items, std::size_t count)
      : block_(std::move(block)), items_(items), count_(count) {}

  [[nodiscard]] args_view view() const;
  operator args_view() const { return view(); }  // NOLINT(google-explicit-constructor)
  [[nodiscard]] std::size_t size() const { return count_; }
  [[nodiscard]] bool empty() const { return count_ == 0; }
  [[nodiscard]] std::string_view items() const { return items_; }
  [[nodiscard]] std::span<const bytes> attachments() const { return view().attachments(); }
  [[nodiscard]] std::string_view raw(std::size_t index) const { return view().raw(index); }
  [[nodiscard]] boost::json::value at(std::size_t index) const { return view().at(index); }
  template <class T>
  [[nodiscard]] converted<T> get(std::size_t index) const {
    return view().template get<T>(index);
  }
  [[nodiscard]] args from(std::size_t count) const;

  /// True for equal text and equal attachments: `1.0` and `1` differ.
  friend bool operator==(const args& a, const args& b);

 private:
  socketio::args_block_ptr block_;
  std::string_view items_;
  std::size_t count_ = 0;
};

}  // namespace gossamer
