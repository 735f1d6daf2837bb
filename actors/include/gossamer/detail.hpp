// Forwards to <gossamer/detail/operations.hpp>, for programs that include this name.
#pragma once

#include "gossamer/detail/operations.hpp"
