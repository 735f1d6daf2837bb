// Prefixes names with their server's *scope*, so that servers which share a node do not get each
// other's messages, and hashes rooms into the keys by which messages are routed.
#include "runtime/node/port_scope.hpp"

#include "runtime/cluster/exact_selection.hpp"
#include "runtime/cluster/message_routing.hpp"
#include "runtime/cluster/service.hpp"

namespace gossamer::node {

std::string port_scope::scoped(std::string_view plain_name) const {
  std::string scoped_name;
  scoped_name.reserve(scope_.size() + 1 + plain_name.size());
  scoped_name += scope_;
  scoped_name += cluster::after_scope;
  scoped_name += plain_name;
  return scoped_name;
}

bool port_scope::contains(std::string_view scoped_name) const {
  return scoped_name.starts_with(scope_) &&
         scoped_name.substr(scope_.size()).starts_with(cluster::after_scope);
}

void port_scope::add_to(cluster::message& content) const {
  if (std::string* const field = scoped_name_of(content)) *field = scoped(*field);
}

void port_scope::remove_from(cluster::message& content) const {
  if (std::string* const field = scoped_name_of(content)) field->erase(0, scope_.size() + 1);
}

std::vector<directory::room_key> port_scope::keys_of(std::string_view nsp,
                                                     const std::vector<std::string>& rooms) const {
  if (rooms.empty()) return {{keys_.nsp(nsp), {}}};
  std::vector<directory::room_key> keys;
  keys.reserve(rooms.size());
  for (const std::string& room : rooms) keys.push_back(keys_.room(nsp, room));
  return keys;
}

std::vector<directory::room_key> port_scope::keys_of(cluster::message& content) const {
  const cluster::selection* const selection = selection_of(content);
  if (selection == nullptr) return {};
  const std::string& nsp = *scoped_name_of(content);
  auto keys = keys_of(nsp, selection->rooms);
  // The request that confirms a join takes the same way as the join.
  const auto* const count = std::get_if<cluster::count_sockets>(&content);
  const bool concerns_join = count != nullptr
                                 ? count->purpose == cluster::count_purpose::published
                                 : std::holds_alternative<cluster::sockets_join>(content);
  if (concerns_join && !selection->rooms.empty())
    keys.push_back(keys_.room(nsp, cluster::undecided_mark));
  return keys;
}

}  // namespace gossamer::node
