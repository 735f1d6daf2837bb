// Makes an instrumented program write its profile at `std::quick_exit` too, with which the child of
// a Node application ends.
#include <cstdlib>

// NOLINTNEXTLINE(bugprone-reserved-identifier,readability-identifier-naming): g++ chooses the name
extern "C" void __gcov_dump();

namespace {

[[maybe_unused]] const int registration = std::at_quick_exit(__gcov_dump);

}  // namespace
