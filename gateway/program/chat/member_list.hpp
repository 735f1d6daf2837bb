// Answers the chat's event `nodes`, with which the page shows the cluster. Everybody may ask, so
// the answer has no addresses, and only the beginning of each id.
//
// Runs on: any thread.
#pragma once

#include <gossamer/server.hpp>

namespace chat {

void serve_member_list(gossamer::server& io);

}  // namespace chat
