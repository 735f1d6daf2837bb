#include "gateway/cluster/node_loads.hpp"

#include <utility>
#include <vector>

namespace gossamer::detail {

void node_loads::hear(const std::string& node, load_report report, time_point now) {
  std::erase_if(nodes_,
                [now](const auto& load) { return now - load.second.reported_at >= report_lasts; });
  nodes_.insert_or_assign(node, entry{std::move(report), now});
}

std::optional<std::string> node_loads::assign(
    time_point now, std::uint64_t random,
    const std::function<bool(const std::string&)>& is_reachable) {
  std::vector<load_report*> ready;
  for (auto& [name, load] : nodes_) {
    if (load.report.ready && now - load.reported_at < report_lasts && is_reachable(name))
      ready.push_back(&load.report);
  }
  if (ready.empty()) return std::nullopt;
  const auto count = ready.size();
  load_report* choice = ready[random % count];
  if (count > 1) {
    load_report* rival = ready[(random % count + 1 + random / count % (count - 1)) % count];
    if (rival->sessions < choice->sessions) choice = rival;
  }
  ++choice->sessions;
  return choice->url;
}

}  // namespace gossamer::detail
