// Keeps the pages of other sites out of the chat, which has no login.
//
// Runs on: any thread.
#pragma once

#include <gossamer/options.hpp>
#include <span>
#include <string>

namespace chat {

/// Sets `allow_request` to refuse pages of other origins, unless `allowed_origins` has them or `*`.
/// `hosts` are the addresses on which the server listens. If all are loopback addresses and no
/// proxy is trusted, it also refuses a request for a domain name that is not among those origins,
/// because any site can point its own name at 127.0.0.1 (DNS rebinding). The first refusal is
/// logged.
void refuse_other_pages(gossamer::options& options, std::span<const std::string> hosts,
                        std::span<const std::string> allowed_origins = {});

}  // namespace chat
