#include "runtime/base/timeouts.hpp"

#include <cstdlib>

namespace gossamer::timeouts {

int factor() {
  static const int value = [] {
    const char* const text = std::getenv(factor_variable);  // NOLINT(concurrency-mt-unsafe)
    return text != nullptr && text[0] >= '2' && text[0] <= '9' && text[1] == 0 ? text[0] - '0' : 1;
  }();
  return value;
}

}  // namespace gossamer::timeouts
