// Lets whatever waits on behalf of a client count against that client's budget of unfinished work.
// Applications do not use this header directly.
#pragma once

#include <memory>

namespace gossamer::detail {

class work_charge;
/// Makes a client's packet count as unfinished work for as long as a copy exists.
using shared_work = std::shared_ptr<const work_charge>;

/// Returns the charge of the packet on whose behalf this thread runs, or null. Any thread.
[[nodiscard]] shared_work current_work();

}  // namespace gossamer::detail
