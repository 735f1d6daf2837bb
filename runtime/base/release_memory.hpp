// Empties a string or a vector, and frees its memory. Assigning an empty one may keep the capacity.
#pragma once

namespace gossamer {

template <class Container>
void release_memory(Container& container) noexcept {
  Container().swap(container);
}

}  // namespace gossamer
