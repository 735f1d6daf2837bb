// Tells operators what the votes of hosts are, and what it means to declare hosts ended.
//
// Pure.
#pragma once

#include "runtime/quorum/host_votes.hpp"

#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace gossamer::control {

/// Returns the enumerator's name, such as `tied`.
[[nodiscard]] std::string_view side_name(quorum::standing side);
/// Returns one sentence each for what a side without a majority waits for, and for the way out.
/// Supervisors and scripts recognise the wait by the words `gossamer ended`.
[[nodiscard]] std::string wait_text(const quorum::vote_report& report);
/// Returns the lines below the table of members. A host that votes alone needs none.
[[nodiscard]] std::string votes_lines(const quorum::vote_report& report);
/// Returns why `host_votes::declare_ended` must not get these hosts, or nothing if it may. Until
/// the operator has confirmed the command, the reason is its risk.
[[nodiscard]] std::optional<std::string> refusal_to_end(const quorum::vote_report& report,
                                                        const std::set<std::string>& hosts,
                                                        bool is_confirmed);

}  // namespace gossamer::control
