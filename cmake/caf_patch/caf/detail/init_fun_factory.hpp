// Wraps the header of CAF 0.17 that has the same name.
//
// When CAF spawns an actor from a function without further arguments, it dereferences a null
// pointer to the empty tuple of these arguments. libstdc++'s assertions, which are on in
// unoptimised programs, end the program there.
//
// FindCAF.cmake and gossamer.pc put this file before CAF's, so it also reaches source files that
// include no header of gossamer. It changes no layout and no result, so a program may link objects
// that are compiled without it, such as CAF's libraries.
#pragma once
#pragma GCC system_header

#include <memory>
#include <tuple>

namespace caf::detail {

/// CAF's templates prefer this overload to the pointer's own operator, which is const.
inline std::tuple<>& operator*(std::shared_ptr<std::tuple<>>& /*null_pointer*/) noexcept {
  static std::tuple<> no_arguments;
  return no_arguments;
}

}  // namespace caf::detail

#include_next <caf/detail/init_fun_factory.hpp>
