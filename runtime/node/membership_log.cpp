// Words the changes of membership for the operator's log, with the likely cause and the remedy
// where there is one.
#include "runtime/node/membership_log.hpp"

#include "runtime/links/verdict.hpp"
#include "runtime/node/node_metadata.hpp"

#include <fmt/format.h>
#include <utility>

namespace gossamer::node {

using membership::notice;
using membership::notice_kind;
using membership::refusal;

namespace {

std::string clock_text(seconds ahead) {
  return fmt::format("{} {}", rough_time(std::chrono::abs(ahead)),
                     ahead < seconds(0) ? "behind" : "ahead");
}

std::string refused(const notice& change, const std::string& subject) {
  switch (change.reason) {
    case refusal::clock:
      return fmt::format("clock of {} is {}: refused until one of the two clocks is corrected",
                         subject, clock_text(change.clock_ahead));
    case refusal::epoch:
      return fmt::format("{} refused: its boot epoch is damaged; remove its cluster_state_dir",
                         subject);
    case refusal::versions:
      return fmt::format("{} refused: no common protocol version; update the older node", subject);
    case refusal::full: return fmt::format("{} refused: this node has too many members", subject);
    case refusal::other: break;
  }
  return fmt::format("{} refused", subject);
}

std::string refused_by(const notice& change, const std::string& subject) {
  switch (change.reason) {
    case refusal::clock:
      return fmt::format("{} refuses this node: this clock is {}; correct one of the two", subject,
                         clock_text(-change.clock_ahead));
    case refusal::epoch:
      return fmt::format(
          "{} refuses this node: its boot epoch is damaged; remove cluster_state_dir", subject);
    case refusal::versions:
      return fmt::format("{} refuses this node: no common protocol version; update the older node",
                         subject);
    case refusal::full:
      return fmt::format("{} refuses this node: it has too many members", subject);
    case refusal::other: break;
  }
  return fmt::format("{} refuses this node", subject);
}

std::string name_taken(const std::string& name, const std::string& holder) {
  return fmt::format(
      "the name {} belongs to the node at {}, so this node is unready and stays out until that one "
      "has gone: give it another cluster_name",
      name, holder);
}

std::string outdated(const std::string& subject) {
  return fmt::format("{0} refused: its release is older than {1}; upgrade it to {1} first", subject,
                     release_min);
}

std::string stays_out(const std::string& subject) {
  return fmt::format(
      "{0} is older than release {1}, so this node is unready and stays out until that one has "
      "gone: upgrade the whole cluster to {1} first",
      subject, release_min);
}

}  // namespace

std::string rough_time(seconds time) {
  if (time >= std::chrono::hours(2)) return fmt::format("{} h", time / std::chrono::hours(1));
  if (time >= std::chrono::minutes(2)) return fmt::format("{} min", time / std::chrono::minutes(1));
  return fmt::format("{} s", time.count());
}

log_line log_line_of(const notice& change) {
  const std::string name = links::printable(change.subject.name);
  const std::string address_text = change.subject.endpoint.text();
  const std::string subject = fmt::format("{} at {}", name, address_text);
  switch (change.kind) {
    case notice_kind::up: return {log_level::info, fmt::format("member {} is up", subject)};
    case notice_kind::suspected:
      return {log_level::warn,
              fmt::format("member {} is suspect: it does not answer probes", subject)};
    case notice_kind::recovered:
      return {log_level::info, fmt::format("member {} answers again", subject)};
    case notice_kind::down:
      return {
          log_level::warn,
          fmt::format("member {} is down: nobody could reach it, and it did not object", subject)};
    case notice_kind::found_down:
      return {log_level::info, fmt::format("member {} is down, as another node reports", subject)};
    case notice_kind::left: return {log_level::info, fmt::format("member {} has left", subject)};
    case notice_kind::replaced:
      return {log_level::info, fmt::format("member {} was restarted", subject)};
    case notice_kind::updated:
      return {log_level::debug, fmt::format("member {} has changed", subject)};
    case notice_kind::joined:
      return {log_level::info, fmt::format("{} has joined the cluster", name)};
    case notice_kind::refuted:
      return {log_level::warn,
              "others suspected this node: is it overloaded, or does its network lose datagrams?"};
    case notice_kind::tag_changed:
      return {log_level::debug, "an earlier node has the same tag: new ids get another one"};
    case notice_kind::renewed:
      return {log_level::warn, "others have given up this node: it joins again with a new id"};
    case notice_kind::paused:
      return {log_level::warn, "this process stood still: others may have suspected it"};
    case notice_kind::resolve_seeds: return {log_level::debug, "looks for seeds again"};
    case notice_kind::left_cluster: return {log_level::info, "left the cluster"};
    case notice_kind::name_conflict:
      return {log_level::error,
              fmt::format("the node at {} has this node's name, {}: give each its own cluster_name",
                          address_text, name)};
    case notice_kind::name_taken: return {log_level::error, name_taken(name, address_text)};
    case notice_kind::outdated: return {log_level::warn, outdated(subject)};
    case notice_kind::stays_out: return {log_level::error, stays_out(subject)};
    case notice_kind::address_contest:
      return {log_level::error,
              fmt::format("another process says that it is at {} too: do two nodes have the same "
                          "cluster_advertise?",
                          address_text)};
    case notice_kind::udp_blocked:
      return {log_level::warn,
              fmt::format("members answer on links, but not by UDP: does a firewall block UDP port "
                          "{}?",
                          change.subject.endpoint.port)};
    case notice_kind::refused: return {log_level::warn, refused(change, subject)};
    case notice_kind::refused_by: return {log_level::warn, refused_by(change, subject)};
  }
  return {};
}

}  // namespace gossamer::node
