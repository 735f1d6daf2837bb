// Reads C++ values from JSON text and writes them as JSON text, without a tree in between.
//
// json_codec.hpp says which types convert, and how.
//
// A binary value travels as an attachment, and a placeholder object stands for it in the text. A
// mark is a run of tabs that carries what JSON cannot say, such as "this null was `undefined`".
#pragma once

#include "gossamer/args.hpp"
#include "gossamer/bytes.hpp"

#include <boost/json/value.hpp>

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace gossamer {

template <class T>
struct json_codec;

/// Returns the kind's name for error messages, such as `boolean`, or `nothing` for `none`.
[[nodiscard]] std::string_view name_of(json_kind kind);

namespace socketio {

/// While an object of this class exists, its thread's readers and writers keep the values that
/// plain JSON loses: NaN and the infinities, as `{"_number":"NaN"}`, and enumerators without a
/// name, as their numbers. Use it for a program's own values on their way between nodes, never for
/// the values of clients.
class lossless_scope {
 public:
  lossless_scope();
  ~lossless_scope();
  lossless_scope(const lossless_scope&) = delete;
  lossless_scope& operator=(const lossless_scope&) = delete;
  [[nodiscard]] static bool is_active();

 private:
  const bool was_active_;
};

}  // namespace socketio

/// Takes one value after the other from valid JSON text. A read that returns false has noted the
/// problem, and its callers add the path: `[0].quantity: expected integer, got string`.
class json_reader {
 public:
  /// `text` must be valid (see is_json). Empty text has no values.
  explicit json_reader(std::string_view text, std::span<const bytes> attachments = {})
      : cursor_(text.data()), end_(text.data() + text.size()), attachments_(attachments) {}

  /// Returns the kind of the next value without taking it, or `none` at the end.
  json_kind next();
  /// Takes the next value, of any kind, and returns its text.
  std::string_view take();
  /// Takes the value of a member that the struct does not have.
  void skip_unknown();
  /// Makes `skip_unknown` append the text of each such value to `values`.
  void note_unknown_in(std::vector<std::string_view>& values) { unknown_ = &values; }

  /// Reads a value of any type that has a `json_codec`.
  template <class T>
  bool value(T& output) {
    return json_codec<T>::read(*this, output);
  }
  bool boolean(bool& output);
  /// Takes a number, and sets `raw` to its text.
  bool number(std::string_view& raw, std::string_view expected_type = "number");
  bool number(double& output);
  bool string(std::string& output, std::string_view expected_type = "string");
  bool binary(bytes& output);
  bool json(boost::json::value& output);
  /// Calls `visit(index)` for each item of an array. `visit` must take the item or return false.
  template <class F>
  bool each_item(F&& visit, std::string_view expected_type = "array");
  /// Calls `visit(key)` for each member of an object. `visit` must take the value or return false.
  template <class F>
  bool each_member(F&& visit, std::string_view expected_type = "object");

  /// Notes `expected X, got Y` and returns false. Y is the kind of the next value.
  bool expected(std::string_view expected_type);
  /// Notes any other problem and returns false.
  bool fail(std::string problem);
  /// Notes an error again that `take_error` has returned, and returns false.
  bool fail(conversion_error error);
  /// These two add an item's index or a member's name to the error's path, and return false.
  bool inside_item(std::size_t index);
  bool inside_member(std::string_view name);
  [[nodiscard]] conversion_error take_error() { return std::move(error_); }

  /// A position to which the reader can rewind, for codecs that try one type after the other.
  using mark = const char*;
  [[nodiscard]] mark position() const { return cursor_; }
  void rewind(mark position) {
    cursor_ = position;
    error_ = {};
    while (unknown_ != nullptr && !unknown_->empty() && unknown_->back().data() >= position)
      unknown_->pop_back();
  }
  [[nodiscard]] std::span<const bytes> attachments() const { return attachments_; }

  /// Declares that the text is from outside. Its tabs then become spaces in `args`, where they
  /// would otherwise be marks (json_marks.hpp).
  void set_foreign() { is_foreign_ = true; }
  [[nodiscard]] bool is_foreign() const { return is_foreign_; }
  /// See `json_writer::is_in_message`.
  [[nodiscard]] bool is_in_message() const { return is_in_message_; }

 protected:
  bool is_in_message_ = false;

 private:
  /// In a lossless_scope, takes NaN or an infinity. Plain JSON writes these as `null`, which is
  /// read as NaN. For any other value, returns false without noting an error.
  bool non_finite(double& output);
  bool open(char bracket);
  /// Returns true if the open array or object has another value. Otherwise takes its `closing`
  /// bracket.
  bool more(char closing);
  bool take_key(std::string& key);

  const char* cursor_;
  const char* end_;
  std::span<const bytes> attachments_;
  conversion_error error_;
  std::vector<std::string_view>* unknown_ = nullptr;
  bool is_foreign_ = false;
};

template <class F>
bool json_reader::each_item(F&& visit, std::string_view expected_type) {
  if (next() != json_kind::array) return expected(expected_type);
  open('[');
  for (std::size_t index = 0; more(']'); ++index) {
    if (!visit(index)) return inside_item(index);
  }
  return true;
}

template <class F>
bool json_reader::each_member(F&& visit, std::string_view expected_type) {
  if (next() != json_kind::object) return expected(expected_type);
  open('{');
  std::string key;
  while (more('}')) {
    if (!take_key(key)) return false;
    if (!visit(std::string_view(key))) return inside_member(key);
  }
  return true;
}

/// True if `text` is exactly one JSON value.
[[nodiscard]] bool is_json(std::string_view text);

/// Appends JSON text to a buffer, and binary values to a list of attachments. Adds the commas.
/// Escapes text as JSON.stringify does, writes numbers in full, NaN and infinities as null, and
/// `bytes` as `{"_placeholder":true,"num":i}`, numbered in order. Once it has an attachment, it
/// marks all other members named `_placeholder` (json_marks.hpp).
class json_writer {
 public:
  /// The writer appends to `text` and `attachments`, which must outlive it.
  json_writer(std::string& text, std::vector<bytes>& attachments)
      : text_(text), attachments_(attachments) {}

  /// Writes a value of any type that has a `json_codec`.
  template <class T>
  void value(const T& input) {
    json_codec<T>::write(*this, input);
  }

  void null() { scalar("null"); }
  void boolean(bool input) { scalar(input ? "true" : "false"); }
  void integer(std::int64_t input);
  void unsigned_integer(std::uint64_t input);
  void number(double input);
  void number(float input);
  void string(std::string_view input);
  void binary(const bytes& attachment);
  /// Writes text that is valid JSON already. It must not refer to attachments.
  void raw(std::string_view json);
  void json(const boost::json::value& input);
  /// Writes all items of `arguments`, and renumbers their placeholders for this writer's
  /// attachments.
  void splice(const args_view& arguments);

  void begin_array() { open('['); }
  void end_array() { close(']'); }
  void begin_object() { open('{'); }
  void end_object() { close('}'); }
  void key(std::string_view name);

  /// Returns true if the text is a message between actors, which neither a client nor a database
  /// reads. It then keeps more: the bytes of a string that is not UTF-8, the sign of zero, the
  /// index of a variant, and that an optional member is empty.
  [[nodiscard]] bool is_in_message() const { return is_in_message_; }

 protected:
  bool is_in_message_ = false;

 private:
  void separate();
  void scalar(std::string_view json);
  void open(char bracket);
  void close(char bracket);
  void placeholder(std::size_t number);
  /// Adds an attachment, and returns its number.
  std::size_t attach(const bytes& attachment);
  /// Appends JSON text, and marks what only looks like a placeholder if there are attachments.
  void append_data(std::string_view json);
  void non_finite(double input);

  std::string& text_;
  std::vector<bytes>& attachments_;
  bool comma_ = false;  // True if the next value needs a comma before it.
};

namespace socketio {

/// A string to write JSON into. The thread's next `scratch_text` reuses its memory.
class scratch_text {
 public:
  scratch_text();
  ~scratch_text();
  scratch_text(const scratch_text&) = delete;
  scratch_text& operator=(const scratch_text&) = delete;
  [[nodiscard]] std::string& operator*() { return text_; }
  [[nodiscard]] const std::string& operator*() const { return text_; }

 private:
  std::string text_;
};

}  // namespace socketio

/// Builds arguments from C++ values, one after the other. `args` and `args_view` add all of their
/// items, and any other value is one item.
class args_builder {
 public:
  template <class... Ts>
  explicit args_builder(const Ts&... items) {
    (add(items), ...);
  }
  args_builder(const args_builder&) = delete;
  args_builder& operator=(const args_builder&) = delete;

  template <class T>
  args_builder& add(const T& input) {
    if constexpr (std::is_same_v<T, args> || std::is_same_v<T, args_view>) {
      writer_.splice(input);
      count_ += input.size();
    } else {
      writer_.value(input);
      ++count_;
    }
    return *this;
  }
  /// Returns a view of the arguments, which is valid until the next `add`.
  [[nodiscard]] args_view view() const { return {*text_, count_, attachments_}; }
  [[nodiscard]] args build() const { return view().keep(); }

 private:
  socketio::scratch_text text_;
  std::vector<bytes> attachments_;
  std::size_t count_ = 0;
  json_writer writer_{*text_, attachments_};
};

/// Converts C++ values to arguments: `make_args(1, "two", three)`.
template <class... Ts>
[[nodiscard]] args make_args(const Ts&... values) {
  return args_builder(values...).build();
}

}  // namespace gossamer
