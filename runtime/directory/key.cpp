#include "runtime/directory/key.hpp"

#include <cstddef>
#include <string>

namespace gossamer::directory {

/// The text begins with the size of the first part, so that different pairs never give the same
/// text.
std::uint64_t key_maker::make(kind k, std::string_view first, std::string_view second) const {
  std::string text;
  text.reserve(9 + first.size() + second.size());
  text.push_back(static_cast<char>(k));
  for (unsigned shift = 0; shift < 32; shift += 8) {
    text.push_back(static_cast<char>((first.size() >> shift) & 0xffU));
  }
  text += first;
  text += second;
  const std::uint64_t hash = siphash(secret_, text);
  return hash == 0 ? 1 : hash;
}

room_key key_maker::room(std::string_view nsp, std::string_view name) const {
  room_key made{make(kind::room, nsp, name), {}};
  if (const auto id = socket_id::parse(name)) made.hint = id->tag();
  return made;
}

std::uint64_t key_maker::nsp(std::string_view name) const {
  return make(kind::nsp, name, {});
}
std::uint64_t key_maker::total(std::string_view what) const {
  return make(kind::total, what, {});
}

}  // namespace gossamer::directory
