// Forwards to <gossamer/selection.hpp>, for programs that include this name.
#pragma once

#include "gossamer/selection.hpp"
