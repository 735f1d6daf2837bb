// Forwards to <gossamer/nsp.hpp>, for programs that include this name.
#pragma once

#include "gossamer/nsp.hpp"
