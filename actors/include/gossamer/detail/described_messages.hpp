// Lets a struct that Boost.Describe describes travel between the actors of two nodes, by the names
// of its members. It uses the JSON codecs, so one set of rules serves events, states and messages.
// docs/internals/wire/cluster.md describes the bytes.
#pragma once

#include "gossamer/detail/data_types.hpp"
#include "gossamer/detail/typed_actors.hpp"
#include "gossamer/json_codec.hpp"

#include <caf/actor_addr.hpp>
#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/deserializer.hpp>
#include <caf/detail/stringification_inspector.hpp>
#include <caf/group.hpp>
#include <caf/serializer.hpp>

#include <functional>
#include <memory>
#include <string>
#include <type_traits>

namespace gossamer {
namespace detail {

/// A described struct for which CAF has no form of its own.
template <class T>
concept travels_by_name =
    socketio::described_struct<T> && !std::is_const_v<T> && !std::is_empty_v<T> &&
    !caf::is_allowed_unsafe_message_type<T>::value && !caf::detail::is_iterable<T>::value &&
    !caf::detail::has_serialize<T>::value;

/// Refers to a described struct. The overloads of `inspect` below need this conversion, so any
/// `inspect` of the program is a better match.
struct described_message {
  template <travels_by_name T>
  described_message(T& message)  // NOLINT(google-explicit-constructor)
      : place(std::addressof(message)),
        reader(&socketio::reader_of<T>),
        writer(&socketio::writer_of<T>) {}

  void* place;
  const socketio::value_reader* reader;
  const socketio::value_writer* writer;
};

template <class T>
  requires is_actor_handle<T> || is_one_of<T, caf::actor_addr, caf::strong_actor_ptr, caf::group>
inline constexpr bool is_only_for_messages<T> = true;

/// These two functions carry a value as an attachment, in CAF's binary form.
/// Errors: outside of a message, writing throws std::invalid_argument, and reading fails.
void write_caf_value(json_writer& writer, const std::function<caf::error(caf::serializer&)>& save);
bool read_caf_value(json_reader& reader, const std::function<caf::error(caf::deserializer&)>& load);

}  // namespace detail

template <class T>
  requires detail::is_only_for_messages<T>
struct json_codec<T> {
  static std::string expects() { return "binary"; }
  static bool read(json_reader& reader, T& output) {
    return detail::read_caf_value(reader,
                                  [&output](caf::deserializer& source) { return source(output); });
  }
  static void write(json_writer& writer, const T& input) {
    detail::write_caf_value(writer, [&input](caf::serializer& sink) { return sink(input); });
  }
};

}  // namespace gossamer

// CAF finds these functions by the namespace of their first argument.
namespace caf {
error inspect(serializer& sink, gossamer::detail::described_message message);
error inspect(deserializer& source, gossamer::detail::described_message message);
namespace detail {
void inspect(stringification_inspector& printer, gossamer::detail::described_message message);
}
}  // namespace caf
