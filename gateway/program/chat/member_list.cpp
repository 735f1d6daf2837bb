// Chooses the members that a visitor sees.
#include "member_list.hpp"

#include <boost/describe/class.hpp>

#include <algorithm>
#include <chrono>
#include <gossamer/cluster.hpp>
#include <string>
#include <vector>

namespace chat {

struct listed_member {
  std::string name;
  std::string id;  // It is new after a restart, which may be over between two requests.
  std::string state;
  bool here = false;
};
BOOST_DESCRIBE_STRUCT(listed_member, (), (name, id, state, here))

struct member_list {
  bool ok = true;
  std::vector<listed_member> nodes;
};
BOOST_DESCRIBE_STRUCT(member_list, (), (ok, nodes))

namespace {

/// A supervisor restarts a node so fast that a visitor would otherwise miss its end.
constexpr std::chrono::seconds ended_member_time{10};
constexpr std::size_t id_digits = 8;

/// `members` begins with this node.
member_list list_of(const std::vector<gossamer::member>& members,
                    std::chrono::system_clock::time_point now) {
  using gossamer::member_state;
  member_list list;
  for (const gossamer::member& member : members) {
    const auto is_successor = [&member](const gossamer::member& other) {
      return other.name == member.name && other.state <= member_state::suspect;
    };
    const bool has_ended =
        member.state == member_state::left ||
        (member.state == member_state::down && std::ranges::any_of(members, is_successor));
    if (has_ended && now - member.since > ended_member_time) continue;
    // A supervisor may append the node's address to its name.
    list.nodes.push_back({member.name.substr(0, member.name.find('@')),
                          member.id.substr(0, id_digits), std::string(text(member.state)),
                          &member == members.data()});
  }
  std::ranges::stable_sort(list.nodes, {}, &listed_member::name);
  return list;
}

}  // namespace

void serve_member_list(gossamer::server& io) {
  io.sockets().on("nodes", [&io](const gossamer::socket&) {
    return list_of(io.cluster().members(), std::chrono::system_clock::now());
  });
}

}  // namespace chat
