#include "runtime/directory/key.hpp"

#include <boost/container/small_vector.hpp>

#include <cstddef>

namespace gossamer::directory {

/// Hashes the kind, the size of `first`, and both names. The size makes sure that different pairs
/// of names never give the same input.
std::uint64_t key_maker::make(kind key_kind, std::string_view first,
                              std::string_view second) const {
  constexpr std::size_t head_bytes = 5;
  boost::container::small_vector<char, 256> text(head_bytes + first.size() + second.size(),
                                                 boost::container::default_init);
  text[0] = static_cast<char>(key_kind);
  for (std::size_t i = 1; i < head_bytes; ++i)
    text[i] = static_cast<char>((first.size() >> (8 * (i - 1))) & 0xffU);
  first.copy(text.data() + head_bytes, first.size());
  second.copy(text.data() + head_bytes + first.size(), second.size());
  const std::uint64_t hash = siphash(secret_, {text.data(), text.size()});
  return hash == 0 ? 1 : hash;
}

room_key key_maker::room(std::string_view nsp, std::string_view name) const {
  room_key key{make(kind::room, nsp, name), {}};
  if (const auto id = socket_id::parse(name)) key.hint = id->tag();
  return key;
}

std::uint64_t key_maker::nsp(std::string_view name) const {
  return make(kind::nsp, name, {});
}
std::uint64_t key_maker::total(std::string_view name) const {
  return make(kind::total, name, {});
}

}  // namespace gossamer::directory
