// The children exchange their workers' usage only when an operator asks, by the server event
// `usage`. Its answer has the resident bytes, and then the restarts if they are counted.
#include "gateway/program/npm_child/worker_usage.hpp"

#include "actors/socketio/image.hpp"
#include "gateway/cluster/cluster_side.hpp"
#include "gateway/control/inventory.hpp"
#include "gateway/ops/metrics.hpp"
#include "gateway/ops/process_stats.hpp"
#include "gateway/ops/scrape_prometheus.hpp"
#include "gossamer/detail/operations.hpp"
#include "runtime/base/small_file.hpp"
#include "runtime/node/cluster_view.hpp"

#include <cstdlib>
#include <fmt/format.h>
#include <prometheus/collectable.h>
#include <unistd.h>

namespace gossamer::npm_child {
namespace {

control::worker_usage read_worker_usage() {
  constexpr int decimal = 10;
  control::worker_usage usage;
  const auto line = read_whole_file(fmt::format("/proc/{}/stat", ::getppid()));
  if (const auto stat = line ? ops::parse_proc_stat(*line) : std::nullopt)
    usage.resident_bytes = stat->resident_pages * static_cast<std::uint64_t>(::getpagesize());
  if (const char* const digits = ::secure_getenv("GOSSAMER_INTERNAL_RESTARTS"))
    usage.restart_count = std::strtoull(digits, nullptr, decimal);
  return usage;
}

class usage_collector final : public prometheus::Collectable {
 public:
  [[nodiscard]] std::vector<prometheus::MetricFamily> Collect() const override {
    const auto [resident_bytes, restart_count] = read_worker_usage();
    ops::scrape output;
    output.gauge("gossamer_worker_resident_memory_bytes",
                 "Resident memory of the application's process.", ops::number(resident_bytes));
    if (restart_count) {
      output.counter("gossamer_worker_restarts_total",
                     "Replacements of this worker since the last reload.",
                     ops::number(*restart_count));
    }
    return output.take();
  }
};

control::usages_by_id usages_in(const cluster::request_outcome& outcome) {
  control::usages_by_id usages;
  for (const auto& [sender, parts] : outcome.answers) {
    const auto* const answer =
        parts.empty() ? nullptr : std::get_if<cluster::server_answer>(&parts.front());
    if (answer == nullptr) continue;
    const args values = socketio::args_in(answer->json, {});
    const auto resident_bytes = values.get<std::uint64_t>(0);
    if (!resident_bytes) continue;
    control::worker_usage& usage = usages[sender.id.text()] = {*resident_bytes};
    if (const auto count = values.get<std::uint64_t>(1)) usage.restart_count = *count;
  }
  return usages;
}

}  // namespace

void report_worker_usage(detail::server_core& server, const detail::server_inside& inside) {
  static constexpr milliseconds answer_time{500};
  inside.metrics->add(std::make_shared<usage_collector>());
  detail::nsp_on_server_event(server.ref_of("/"), "usage", [](const args&, const auto& answer) {
    const control::worker_usage usage = read_worker_usage();
    answer(usage.restart_count ? make_args(usage.resident_bytes, *usage.restart_count)
                               : make_args(usage.resident_bytes));
  });
  inside.application->ask_usages = [&membership = *inside.cluster](const auto& done) {
    const auto view = membership.view();
    if (view == nullptr || view->members.empty()) return done({});
    const auto finish = [own_id = view->members.front().record.id.text(),
                         done](const cluster::request_outcome& outcome) {
      auto usages = usages_in(outcome);
      usages[own_id] = read_worker_usage();
      done(usages);
    };
    // A request would wait for the end of the join.
    if (view->is_joining) return finish({});
    cluster::server_emit_ack question{{}, answer_time, socketio::image_of("/", "usage", args())};
    if (membership.adapter()->ask(std::move(question), answer_time, finish)) finish({});
  };
}

}  // namespace gossamer::npm_child
