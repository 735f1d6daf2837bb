// Includes `fmt::format` and `fmt::join`, which programs get from our headers with any version of
// fmt.
#pragma once

#include <fmt/format.h>

// fmt 11 has moved `fmt::join`. With earlier versions, that header stays out, because its
// formatters of ranges could clash with those of a program.
#if FMT_VERSION >= 110000
#include <fmt/ranges.h>
#endif
