#include "runtime/node/partial_partition.hpp"

#include <charconv>
#include <fmt/format.h>
#include <tuple>

namespace gossamer::links {
namespace {

constexpr std::string_view unlinked_key = " unlinked=";

}  // namespace

std::string metadata_of(std::string_view version, std::size_t unlinked) {
  return unlinked == 0 ? std::string(version)
                       : fmt::format("{}{}{}", version, unlinked_key, unlinked);
}

std::string_view version_in(std::string_view metadata) {
  return metadata.substr(0, metadata.find(unlinked_key));
}

std::size_t unlinked_in(std::string_view metadata) {
  const std::size_t at = metadata.find(unlinked_key);
  if (at == std::string_view::npos) return 0;
  metadata.remove_prefix(at + unlinked_key.size());
  std::size_t count = 0;
  std::from_chars(metadata.data(), metadata.data() + metadata.size(), count);
  return count;
}

bool yields_to(const membership::member_record& self, const membership::member_record& other) {
  const std::size_t ours = unlinked_in(self.metadata);
  const std::size_t theirs = unlinked_in(other.metadata);
  if (theirs == 0 || other.leaving) return false;
  return std::tie(ours, self.name, self.id) > std::tie(theirs, other.name, other.id);
}

}  // namespace gossamer::links
