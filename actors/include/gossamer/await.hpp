// Forwards to <gossamer/waiting.hpp>, for programs that include this name.
#pragma once

#include "gossamer/waiting.hpp"
