#include "gateway/cluster/node_loads.hpp"

#include <utility>
#include <vector>

namespace gossamer::detail {

void node_loads::hear(const std::string& node, load_report report, time_point now) {
  std::erase_if(nodes_, [now](const auto& one) { return now - one.second.at >= report_lasts; });
  nodes_.insert_or_assign(node, entry{std::move(report), now});
}

std::optional<std::string> node_loads::assign(
    time_point now, std::uint64_t random,
    const std::function<bool(const std::string&)>& is_reachable) {
  std::vector<load_report*> ready;
  for (auto& [name, one] : nodes_) {
    if (one.said.ready && now - one.at < report_lasts && is_reachable(name))
      ready.push_back(&one.said);
  }
  if (ready.empty()) return std::nullopt;
  const auto count = ready.size();
  load_report* chosen = ready[random % count];
  if (count > 1) {
    load_report* other = ready[(random % count + 1 + random / count % (count - 1)) % count];
    if (other->sessions < chosen->sessions) chosen = other;
  }
  ++chosen->sessions;
  return chosen->url;
}

}  // namespace gossamer::detail
