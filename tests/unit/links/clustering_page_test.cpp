// docs/reference/log-messages.md has every log line about members, with what to do.
#include "runtime/node/membership_log.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <sstream>

namespace gossamer::links {
namespace {

using namespace gossamer::node;

using membership::notice_kind;
using membership::refusal;

constexpr const char* nothing = "nothing";

struct row {
  notice_kind kind;
  std::string cure;
  refusal why = refusal::other;
};

const std::vector<row>& rows() {
  static const std::vector<row> all{
      {notice_kind::up, nothing},
      {notice_kind::joined, nothing},
      {notice_kind::left, nothing},
      {notice_kind::replaced, nothing},
      {notice_kind::left_cluster, nothing},
      {notice_kind::suspected, "wait: it is `up` again or `down` within seconds"},
      {notice_kind::recovered, "nothing, if it is rare: its network or its process was slow"},
      {notice_kind::down, "look at its log; if it lives, at the network between"},
      {notice_kind::found_down, "the same; it was already down when this node learnt of it"},
      {notice_kind::refuted, "if it is not rare: fewer clients on this node, or a better network"},
      {notice_kind::renewed, "look at the network: this node was cut off"},
      {notice_kind::paused, "look for a suspended machine, or for memory that is swapped"},
      {notice_kind::udp_blocked, "open UDP as well as TCP; or the nodes have different keys"},
      {notice_kind::name_conflict, "as it says"},
      {notice_kind::name_taken, "as it says, or stop the other node"},
      {notice_kind::outdated, "[as it says](cluster.md#older-releases), or stop that node"},
      {notice_kind::stays_out, "as it says; this node then joins by itself"},
      {notice_kind::address_contest,
       "give each node its own. Behind a port mapping, "
       "[set it to the host's address](../cluster.md#the-address-of-a-node)"},
      {notice_kind::refused, "start NTP; the node joins by itself", refusal::clock},
      {notice_kind::refused, "as it says, then start the node again", refusal::epoch},
      {notice_kind::refused, "as it says", refusal::versions},
      {notice_kind::refused, "make several clusters", refusal::full},
      {notice_kind::refused_by, "start NTP; this node joins by itself", refusal::clock},
      {notice_kind::refused_by, "as it says, then start this node again", refusal::epoch},
      {notice_kind::refused_by, "as it says", refusal::versions},
      {notice_kind::refused_by, "make several clusters", refusal::full},
  };
  return all;
}

membership::notice notice_of(const row& of) {
  membership::notice n{of.kind, {}, of.why, std::chrono::hours(-2)};
  n.subject.name = "b";
  n.subject.endpoint = membership::address::v4(0x0a000002, 7946);
  return n;
}

std::string lines() {
  std::string out;
  for (const row& one : rows()) {
    const auto said = log_line_of(notice_of(one));
    out += "| `cluster: " + said.text + "` | " + one.cure + " |\n";
  }
  return out;
}

TEST(ClusteringPage, HasEveryLineAboutMembers) {
  for (int kind = 0; kind <= static_cast<int>(notice_kind::refused_by); ++kind) {
    const auto which = static_cast<notice_kind>(kind);
    const bool is_logged = log_line_of(notice_of({which, ""})).level >= log_level::info;
    const bool has_row = std::any_of(rows().begin(), rows().end(),
                                     [&](const row& one) { return one.kind == which; });
    EXPECT_EQ(is_logged, has_row) << text_of(which);
  }
  const std::string path = GOSSAMER_SOURCE_DIR "/docs/reference/log-messages.md";
  std::stringstream page;
  page << std::ifstream(path).rdbuf();
  const auto text = page.str();
  const std::string head = "| Line | What to do |\n|---|---|\n";
  const auto begin = text.find(head) + head.size();
  if (std::getenv("GOLDEN_REWRITE") != nullptr) {
    const auto end = text.find("| `peer ", begin);
    std::ofstream(path) << text.substr(0, begin) << lines() << text.substr(end);
    return;
  }
  EXPECT_EQ(text.substr(begin, lines().size()), lines())
      << "GOLDEN_REWRITE=1 writes the lines anew";
}

}  // namespace
}  // namespace gossamer::links
