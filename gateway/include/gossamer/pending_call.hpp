// Forwards to <gossamer/server.hpp>, for programs that include this name.
#pragma once

#include "gossamer/server.hpp"
