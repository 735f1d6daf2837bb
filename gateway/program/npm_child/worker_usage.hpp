// Reports the memory and the restarts of the worker, which is the parent of this process, in the
// metrics and in `gossamer members`. The child reads both itself, so a blocked worker has them too.
#pragma once

#include "actors/table/server_core.hpp"
#include "gateway/server/server_inside.hpp"

namespace gossamer::npm_child {

/// Call it once, before the node joins its cluster. Runs on: the main thread.
void report_worker_usage(detail::server_core& server, const detail::server_inside& inside);

}  // namespace gossamer::npm_child
