#include "runtime/node/partial_partition.hpp"

#include "runtime/node/node_metadata.hpp"

#include <tuple>

namespace gossamer::node {

bool yields_to(const membership::member_record& self, const membership::member_record& other) {
  const std::size_t own_unlinked = unlinked_in(self.metadata);
  const std::size_t other_unlinked = unlinked_in(other.metadata);
  if (other_unlinked == 0 || other.leaving) return false;
  return std::tie(own_unlinked, self.name, self.id) >
         std::tie(other_unlinked, other.name, other.id);
}

}  // namespace gossamer::node
