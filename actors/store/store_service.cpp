// Runs database work on background threads, and stops a node whose database is not that of the
// cluster. A *claim* is the message in which a node names its database.
#include "actors/store/store_service.hpp"

#include "runtime/base/check.hpp"
#include "runtime/base/field_codec.hpp"

namespace gossamer::detail {

store_service::store_service(std::shared_ptr<database> target, lane_group& lanes,
                             const std::shared_ptr<cluster::service_channel>& nodes,
                             std::size_t entity_threads, const logger& log,
                             std::function<void()> stop_server)
    : service_driver("store", lanes, nodes),
      sessions(target, log),
      entity_pool(entity_threads),
      database_(std::move(target)),
      log_(log),
      stop_server_(std::move(stop_server)) {
  if (database_->id != 0 && nodes != nullptr)
    obstacle_ = "the node compares its store with that of the cluster";
}

void store_service::run(session_pool::work work, done_handler done) {
  (void)threads_.run([this, work = std::move(work), done = std::move(done)]() mutable {
    std::optional<storage::fault> fault;
    try {
      sessions.use(work);
    } catch (const storage::error& error) {
      fault = error.kind;
    }
    (void)service_lane().post([fault, done = std::move(done)] { done(fault); });
  });
}

void store_service::close() {
  end_turns();
  sessions.set_admitted(false);
  for (blocking_pool* const pool : {&threads_, &prober_, &entity_pool})
    (void)pool->close(clock::now());
  for (blocking_pool* const pool : {&threads_, &prober_, &entity_pool}) pool->clear();
  sessions.close();
}

void store_service::probe() {
  GOSSAMER_CHECK(probed_at_.has_value());  // Only one probe runs at a time.
  probed_at_.reset();
  (void)prober_.run([this] {
    sessions.probe();
    (void)service_lane().post([this, self = shared_from_this()] {
      probed_at_ = service_lane().now();
      request_turn();
    });
  });
}

time_point store_service::turn(time_point now) {
  if (probed_at_ &&
      now >= *probed_at_ + (sessions.status().is_up ? probe_interval : outage_probe_interval))
    probe();
  if (own_claim_.id == 0 && database_->id != 0) {
    own_claim_ = {database_->id, wall_microseconds()};
    informed_peers_.clear();
  }
  if (own_claim_.id != 0 && roster_.has_joined && !has_given_way_) compare_stores(now);
  for (const auto& peer : roster_.peers) {
    if (peer.serves() && informed_peers_.insert(peer.id).second)
      send(peer.id, wire::write_fields(has_given_way_ ? storage::store_claim() : own_claim_));
  }
  return now + outage_probe_interval;
}

void store_service::compare_stores(time_point now) {
  constexpr seconds claim_timeout{3};
  std::vector<storage::store_claim> claims{own_claim_};
  for (const auto& peer : roster_.peers) {
    if (const auto claim = claims_.find(peer.id); claim != claims_.end()) {
      claims.push_back(claim->second);
    } else if (peer.serves() || peer.state == cluster::service_state::unknown) {
      if (!awaits_claims_until_) awaits_claims_until_ = now + claim_timeout;
      if (now < *awaits_claims_until_) return;
    }
  }
  awaits_claims_until_.reset();
  const std::uint64_t chosen_id = storage::chosen_store(claims);
  if (chosen_id == own_claim_.id && own_claim_.is_in_use) return;
  informed_peers_.clear();
  own_claim_.is_in_use = chosen_id == own_claim_.id;
  sessions.set_admitted(own_claim_.is_in_use);
  obstacle_ = own_claim_.is_in_use ? nullptr : "the cluster has another store";
  if (own_claim_.is_in_use) return log_.info("store id={}", own_claim_.id);
  has_given_way_ = true;
  log_.error(
      "this node stops, because the cluster has another store: its id is {}, and that of this "
      "node's is {}. "
      "All nodes need the same database, and a SQLite file serves only one host",
      chosen_id, own_claim_.id);
  stop_server_();
  if (database_->on_other_store) database_->on_other_store();
}

void store_service::on_roster(const cluster::roster& members) {
  if (members.self != roster_.self) informed_peers_.clear();
  roster_ = members;
  const auto has_gone = [&members](const node_id& id) {
    return members.find(id) == nullptr || !members.find(id)->serves();
  };
  std::erase_if(informed_peers_, has_gone);
  std::erase_if(claims_, [&](const auto& entry) { return has_gone(entry.first); });
  request_turn();
}

// A peer whose claim is new here may lack this node's claim too, so that claim is sent again.
void store_service::on_message(const node_id& sender, bytes message) {
  const auto claim = wire::read_fields<storage::store_claim>(message.view());
  if (claim && claims_.insert_or_assign(sender, *claim).second) informed_peers_.erase(sender);
  request_turn();
}

void store_service::on_lost(const node_id& peer_id) {
  informed_peers_.erase(peer_id);
}

}  // namespace gossamer::detail
