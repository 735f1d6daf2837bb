// Keeps the members of a JSON text that the reader's structs do not have, and puts them into the
// text that is later written from those structs. So an old program does not erase what a newer one
// has added to a state.
//
// A member returns to the object that has the same path of names. An item of a list is the same if
// its known members are. Otherwise it is the same if it has kept its index and its first member.
//
// Pure.
#pragma once

#include "gossamer/json_codec.hpp"

#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::socketio {

class unknown_members {
 public:
  /// Works like `from_json`, and keeps the unknown members. It keeps the whole text if it has any.
  template <class T>
  [[nodiscard]] converted<void> read(std::string_view json, std::span<const bytes> attachments,
                                     T& output) {
    return read(json, attachments, &output, reader_of<T>);
  }
  /// Works like `to_json`, and adds the unknown members. `attachments` must be empty.
  template <class T>
  [[nodiscard]] std::string write(const T& input, std::vector<bytes>& attachments) const {
    return write(&input, writer_of<T>, attachments);
  }

 private:
  struct source;
  class merger;
  converted<void> read(std::string_view json, std::span<const bytes> attachments, void* output,
                       const value_reader& type);
  std::string write(const void* input, const value_writer& type,
                    std::vector<bytes>& attachments) const;

  std::shared_ptr<const source> source_;  // Null if all members are known.
};

}  // namespace gossamer::socketio
