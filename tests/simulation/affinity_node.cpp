#include "tests/simulation/affinity_node.hpp"

#include "runtime/base/check.hpp"
#include "runtime/base/field_codec.hpp"

namespace gossamer::simulation {
namespace {

constexpr const char* keys_service = "keys";
using keys_message = std::variant<affinity::key_update, affinity::key_change>;

}  // namespace

struct affinity_node::service final : cluster::service {
  explicit service(affinity_node& owner) : host(owner) {}
  void on_roster(const cluster::roster& members) override {
    host.has_news_ = true;
    host.roster_ = members;
    host.table_.set_roster(members, host.now());
  }
  void on_message(const node_id& sender, bytes encoded) override {
    host.has_news_ = true;
    const auto message = wire::read_message<keys_message>(encoded.view()).value();
    if (const auto* const update = std::get_if<affinity::key_update>(&message)) {
      host.table_.receive(sender, *update, host.now());
    } else if (host.application_ != nullptr) {
      host.application_->on_note(sender, std::get<affinity::key_change>(message));
    }
  }
  void on_lost(const node_id& peer_id) override {
    host.has_news_ = true;
    host.table_.lost(peer_id);
  }
  [[nodiscard]] bool is_relayed() const override { return true; }
  [[nodiscard]] bool follows_votes() const override { return true; }

  affinity_node& host;
};

affinity_node::affinity_node(environment& env, const boot_info& boot, const wired_options& options,
                             time_point now, application& owner)
    : service_node(env, boot, options, now), machine_(env), application_(&owner) {
  table_.set_members_min(options.members_min);
}

affinity_node::~affinity_node() {
  if (application_ != nullptr) application_->on_ended();
}

void affinity_node::start(time_point now) {
  hub().add(keys_service, std::make_shared<service>(*this));
  wired_node::start(now);
}

void affinity_node::leave(time_point now) {
  if (ends_at_) return;
  ends_at_ = now + stop_time;
  application_->on_stopping();
}

void affinity_node::run_turn(time_point now, const std::function<void()>& action) {
  begin_turn(now);
  action();
  settle();
}

void affinity_node::settle() {
  const bool is_ending = ends_at_ && *ends_at_ <= now();
  if (is_ending) {
    ends_at_ = time_point::max();
    std::exchange(application_, nullptr)->on_ended();
    table_.set_phase(affinity::node_phase::stopping);
    table_.release_all(now());
  }
  do {
    has_news_ = false;
    flush_at_ = table_.flush(now());
    wired_node::settle();
  } while (has_news_);
  if (is_ending) wired_node::leave(now());
}

void affinity_node::send(const node_id& target, const affinity::key_update& update) {
  hub().send(keys_service, target, wire::write_message(keys_message(update)));
}

void affinity_node::send_note(const node_id& target, const affinity::key_change& note) {
  hub().send(keys_service, target, wire::write_message(keys_message(note)));
}

void affinity_node::on_located(std::uint64_t number, affinity::lookup_result result,
                               const node_id& holder) {
  if (application_ != nullptr) application_->on_located(number, result, holder);
}

void affinity_node::on_taken(const std::string& key, const affinity::tenure& terms) {
  GOSSAMER_CHECK(application_ != nullptr);
  application_->on_taken(key, terms);
}

void affinity_node::on_displaced(const std::string& key, const node_id& holder, bool is_conflict) {
  GOSSAMER_CHECK(application_ != nullptr);
  application_->on_displaced(key, holder, is_conflict);
}

void affinity_node::on_message(cluster::exchange_effects::delivery delivery) {
  exchange().consumed(delivery.from, delivery.place, now());
}

void affinity_node::on_unreadable(error_code error) {
  GOSSAMER_CHECK(!error);  // No batch is damaged in this scenario.
}

time_point affinity_node::load_wake() const {
  return std::min(flush_at_, ends_at_.value_or(time_point::max()));
}

}  // namespace gossamer::simulation
