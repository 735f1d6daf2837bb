#include "gateway/control/votes_text.hpp"

#include "runtime/links/verdict.hpp"

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <ranges>

namespace gossamer::control {
namespace {

std::string listed(const std::vector<std::string>& hosts) {
  const auto printable = [](const std::string& name) { return links::printable(name); };
  return hosts.empty()
             ? "none"
             : fmt::format("{}", fmt::join(hosts | std::views::transform(printable), ", "));
}

}  // namespace

std::string_view side_name(quorum::standing side) {
  constexpr auto names =
      std::to_array<std::string_view>({"searching", "outnumbered", "keeping", "tied", "majority"});
  return names.at(static_cast<std::size_t>(side));
}

std::string wait_text(const quorum::vote_report& report) {
  return fmt::format(
      "the node reaches no majority of the {} (missing: {}). If those hosts {}, run: gossamer "
      "ended HOST...",
      report.votes.list.voters.empty() ? "seeds" : "voting hosts", listed(report.missing),
      report.votes.list.voters.empty() ? "will never come" : "have ended for good");
}

std::string votes_lines(const quorum::vote_report& report) {
  const quorum::verdict& votes = report.votes;
  // A new cluster that waits for no host is about to found its list.
  const bool is_simple = votes.list.voters.empty()
                             ? report.missing.empty()
                             : votes.list.voters.size() == 1 && votes.may_take();
  if (!votes.has_votes || is_simple) return {};
  std::string lines =
      fmt::format("\nvoters: {}\nmissing: {}\nside: {}\n", listed(votes.list.voters),
                  listed(report.missing), side_name(votes.side));
  if (!votes.may_take() && !report.missing.empty()) lines += wait_text(report) + "\n";
  return lines;
}

std::optional<std::string> refusal_to_end(const quorum::vote_report& report,
                                          const std::set<std::string>& hosts, bool is_confirmed) {
  if (!report.votes.has_votes) return "this cluster holds no votes, so it waits for no host";
  for (const std::string& name : hosts) {
    if (!std::ranges::contains(report.missing, name))
      return fmt::format("{} is not among the missing hosts, which are: {}", links::printable(name),
                         listed(report.missing));
  }
  // The first list has only the hosts that are present, so it leaves out every missing seed.
  if (hosts.empty() || (report.votes.list.voters.empty() && hosts.size() < report.missing.size()))
    return "name the missing hosts, which are: " + listed(report.missing);
  if (is_confirmed) return std::nullopt;
  return "nothing is done yet. This side would take over what those hosts own, and state that only "
         "they have would begin empty. If one of them still runs, there will be two owners, "
         "answered changes will be lost, and removals will be called complete falsely. Make sure "
         "that they are off, and repeat the command with --yes, on one side only";
}

}  // namespace gossamer::control
