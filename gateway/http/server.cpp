// Starts and stops an HTTP server. Each lane has its own *part* of the server, with its
// connections.
#include "gateway/http/server.hpp"

#include "gateway/http/descriptor_share.hpp"
#include "gateway/http/lane_server.hpp"
#include "gateway/http/listener.hpp"
#include "runtime/base/check.hpp"

#include <algorithm>
#include <atomic>
#include <utility>

namespace gossamer::http {
namespace {

// This many connections beyond `connections_max` still get a 503. Further ones are closed at once.
constexpr std::size_t turned_away_max = 1'000;

// Polling clients leave gaps between their requests, after a broadcast all at once. So a server
// counts as full for this long after a connection has got a spare descriptor.
constexpr seconds full_time{1};

// Aborts the connections of a lane. If the lane ends first, the destructor closes them.
class cut_off_delivery final : public delivery {
 public:
  explicit cut_off_delivery(lane_server& part) : part_(&part) {}
  ~cut_off_delivery() override {
    if (part_ != nullptr) part_->connections().hang_up();
  }
  void run(lane&) noexcept override { std::exchange(part_, nullptr)->cut_off(); }

 private:
  lane_server* part_;
};

}  // namespace

server::server(lane_group& lanes, const route_table& routes, server_options options)
    : lanes_(lanes), routes_(routes), options_(std::move(options)) {
  buffers_->bounds = {options_.buffers_soft_bytes, options_.buffers_hard_bytes};
  buffers_->lane_count = lanes_.size();
  buffers_->log = options_.log;
  descriptors_.capacity = options_.connections_max;
  const auto add = [this](lane& home) {
    per_lane_.push_back(std::make_unique<lane_server>(options_, routes_, log_limiter_, home,
                                                      buffers_, descriptors_));
  };
  if (options_.on_service_lane) {
    add(lanes_.service());
  } else {
    for (std::size_t i = 0; i < lanes_.size(); ++i) add(lanes_.at(i));
  }
}

server::~server() = default;

result<endpoint> server::listen(const listen_options& settings) {
  // The service lane accepts, because no handler can block it.
  auto bindings = bind_listeners(*this, lanes_.service(), settings);
  if (!bindings) return bindings.error();
  for (const auto& binding : *bindings) {
    const auto outcome = binding.instance->start(/*keeps_file=*/true);
    if (outcome) continue;
    for (const auto& other_binding : *bindings) other_binding.instance->stop();
    return outcome.error();
  }
  for (auto& binding : *bindings) {
    options_.log.info("listening address={} port={} tls={}", binding.local_address.address,
                      binding.local_address.port, settings.tls != nullptr);
    listeners_.push_back(std::move(binding.instance));
  }
  return bindings->front().local_address;
}

void server::stop_listening() {
  for (auto& open_listener : listeners_) open_listener->stop();
}

void server::close_after_answers() {
  for (auto& part : per_lane_) part->close_after_answers();
}

void server::close_connections(milliseconds timeout, std::function<void()> done) {
  struct progress {
    std::atomic<std::size_t> lanes_left;
    std::function<void()> done;
  };
  auto closing = std::make_shared<progress>();
  closing->lanes_left = per_lane_.size();
  closing->done = std::move(done);
  const auto on_lane_done = [closing] {
    if (closing->lanes_left.fetch_sub(1) == 1 && closing->done) closing->done();
  };
  for (auto& part : per_lane_) {
    const auto outcome = part->home().post(
        [&part = *part, timeout, on_lane_done] { part.stop(timeout, on_lane_done); });
    if (outcome != post_result::accepted) on_lane_done();
  }
}

time_point server::readers_deadline() const {
  time_point deadline{};
  for (const auto& part : per_lane_) deadline = std::max(deadline, part->readers_deadline());
  return deadline;
}

void server::cut_off() {
  for (auto& part : per_lane_) {
    static_cast<void>(
        part->home().post(std::make_unique<cut_off_delivery>(*part), post_kind::control));
  }
}

void server::clear_lane(const lane& current_lane) {
  if (current_lane.is_service() != options_.on_service_lane) return;
  per_lane_[current_lane.is_service() ? 0 : static_cast<std::size_t>(current_lane.index())].reset();
}

connection_registry& server::registry(lane_index index) {
  return per_lane_[static_cast<std::size_t>(index)]->connections();
}

lane_server& server::part_of(const lane& home) {
  return options_.on_service_lane ? *per_lane_.front()
                                  : *per_lane_[static_cast<std::size_t>(home.index())];
}

admission server::admit(detached_connection& accepted, bool has_tls) {
  const std::size_t open_count = connection_count();
  const std::size_t count_max = options_.connections_max == 0 ? SIZE_MAX : options_.connections_max;
  const auto number = static_cast<std::uint64_t>(accepted.fd.get());
  const std::uint64_t files = files_max();
  const std::uint64_t first_spare = connections_within(files);
  // A server for operators is among the things that the spare descriptors are kept for.
  const bool is_spare = number >= first_spare && !options_.on_service_lane;
  const bool was_full = fitting_count_ != nullptr && clock::now() < full_until_;
  if (!was_full && fitting_count_.use_count() == 1) fitting_count_ = nullptr;
  if (is_spare && fitting_count_ == nullptr) {
    fitting_count_ = std::make_shared<const std::size_t>(
        open_count - std::min<std::size_t>(open_count, number - first_spare));
  }
  if (is_spare) full_until_ = clock::now() + full_time;
  const std::size_t capacity = std::min(count_max, fitting_count_ ? *fitting_count_ : SIZE_MAX);
  if (!is_spare && !was_full && open_count < capacity) return admission::begin;

  // Surplus connections cost the largest account nothing, and those who displace others may stay,
  // while either kind has at most half of the numbers for requests.
  const bool has_room = number < requests_within(files);
  const std::size_t half = (requests_within(files) - first_spare) / 2;
  const auto surplus_count = static_cast<std::size_t>(std::max(fitting_count_.use_count() - 1, 0L));
  const account_id largest = descriptors_.largest;
  const bool displaces =
      largest != connection_pool::nobody && largest != address_account(accepted.peer.bytes());
  const bool has_margin = !displaces && capacity != count_max;
  audit_connections(capacity + (has_margin ? half : std::min(surplus_count, half)));
  const std::size_t overhang_max = is_spare ? half : spare_share(capacity);
  if (has_room && displaces && open_count < capacity + surplus_count + overhang_max)
    return admission::begin;
  if (has_room && open_count < count_max) {
    accepted.surplus = is_spare ? fitting_count_ : std::make_shared<const std::size_t>();
    return admission::begin;
  }
  if (has_room && !has_tls && open_count - count_max < turned_away_max) return admission::turn_away;
  // Any lane may count the refusal, because the counters of all lanes are added up.
  per_lane_.front()->count(refusal::server_full);
  return admission::close;
}

void server::audit_connections(std::size_t capacity) {
  descriptors_.capacity = capacity;
  for (auto& part : per_lane_) part->request_audit();
}

connection_slot server::place_connection() {
  return options_.on_service_lane ? connection_slot(lanes_.service()) : lanes_.place_connection();
}

std::size_t server::connection_count() const {
  auto sum = static_cast<std::size_t>(under_way_.use_count() - 1);
  for (const auto& part : per_lane_) {
    const auto& counters = part->connections().counters();
    sum += counters.opened.load(std::memory_order_relaxed) -
           counters.closed.load(std::memory_order_relaxed);
  }
  return sum;
}

// Adds up the counters of all lanes. A ledger counts what each client address holds of a shared
// resource, and an eviction closes a connection when that resource runs out.
server_stats server::stats() const {
  server_stats sum;
  for (const auto& part : per_lane_) {
    if (part != nullptr) part->add_to(sum);
  }
  sum.buffer_bytes = buffers_->ledger.total();
  sum.buffer_evictions = buffers_->ledger.eviction_count();
  sum.connection_evictions = descriptors_.ledger.eviction_count();
  if (options_.addresses != nullptr) sum.addresses = options_.addresses->current_stats();
  return sum;
}

}  // namespace gossamer::http
