// The sockets of one lane that get the events of presence.
//
// Publications are numbered. A socket gets the list from the first publication after it has
// subscribed, and the changes from the later ones.
//
// Runs on: its lane.
#pragma once

#include "gossamer/detail/operations.hpp"
#include "gossamer/presence_list.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace gossamer::detail {

struct presence_publication {
  std::uint64_t number = 0;
  std::vector<presence_change> diffs;
  std::vector<presence_list> lists;          // of the rooms with new subscribers
  std::vector<presence_list> renewed_lists;  // for the earlier subscribers, instead of a difference
};

class presence_subscribers {
 public:
  /// Asks for the list of a room, and returns the number of the publication that will have it.
  using list_request = std::function<std::uint64_t(std::string_view room)>;

  /// Does nothing for a socket that has subscribed.
  void add(const socket_ref& who, std::string_view room, const list_request& ask);
  void remove(const socket_ref& who, std::string_view room);
  /// If an earlier publication is missing, all sockets get their lists again. Call it in a callback
  /// scope.
  void deliver(const presence_publication& publication, const list_request& ask);

 private:
  struct subscriber {
    socket_ref who;
    std::uint64_t first = 0;  // publication
  };
  template <class Wants, class Content>
  void send(std::string_view event, const Content& publication, const Wants& wants) const;

  std::map<std::string, std::unordered_map<std::uint32_t, subscriber>, std::less<>> rooms_;
  std::uint64_t last_ = 0;
};

}  // namespace gossamer::detail
