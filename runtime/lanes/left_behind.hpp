// Objects that an unclean stop leaves behind. They may still be in use, so they are never
// destroyed.
//
// They are not even destroyed at the end of the process, because other threads may still run then.
#pragma once

#include <memory>

namespace gossamer {

/// Keeps `object` until the process has ended. Any thread.
void leave_for_ever(std::shared_ptr<const void> object);

}  // namespace gossamer
