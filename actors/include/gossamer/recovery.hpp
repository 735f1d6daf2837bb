// Forwards to <gossamer/session.hpp>, for programs that include this name.
#pragma once

#include "gossamer/session.hpp"
