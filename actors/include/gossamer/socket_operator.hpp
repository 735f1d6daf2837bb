// Forwards to <gossamer/operators.hpp>, for programs that include this name.
#pragma once

#include "gossamer/operators.hpp"
