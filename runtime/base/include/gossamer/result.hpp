// The return type of functions that can fail because of a client, another node, the network or
// Redis.
//
// `result<T>` holds either the value or the error. Each folder declares its own `enum class errc`
// with an error category. For our own defects use GOSSAMER_CHECK; if the program cannot start,
// throw an exception.
#pragma once

// Every header that a program begins with includes this one.
#if __cplusplus <= 202002L
#error "gossamer: C++23 is needed: -std=c++23, or in CMake a link to gossamer::gossamer"
#endif

#include <boost/system/error_code.hpp>
#include <boost/system/result.hpp>

namespace gossamer {

using error_code = boost::system::error_code;

template <class T>
using result = boost::system::result<T>;

}  // namespace gossamer
