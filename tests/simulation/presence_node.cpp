#include "tests/simulation/presence_node.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::simulation {
namespace {

constexpr const char* presence_service = "presence";

}  // namespace

struct presence_node::service final : cluster::service {
  explicit service(presence_node& its_node) : of(its_node) {}
  void on_roster(const cluster::roster& now) override {
    has_news = true;
    of.tracker_.set_roster(now, of.now());
  }
  void on_message(const node_id& from, bytes message) override {
    auto read = room_presence::decode_presence_message(message.view());
    if (!read) return of.heard_.wrong(of, "cannot read a message");
    has_news = true;
    of.tracker_.receive(from, std::move(*read), of.now());
  }
  void on_lost(const node_id& who) override {
    has_news = true;
    of.tracker_.lost(who);
  }
  [[nodiscard]] bool is_paced() const override { return true; }

  presence_node& of;
  bool has_news = false;
};

presence_node::presence_node(environment& env, const boot_info& boot, const wired_options& options,
                             time_point now, listener heard)
    : service_node(env, boot, options, now),
      heard_(std::move(heard)),
      service_(std::make_shared<service>(*this)) {}

void presence_node::start(time_point now) {
  hub().add(presence_service, service_);
  wired_node::start(now);
}

// Some leave before their last update is on its way.
void presence_node::leave(time_point now) {
  if (leaves_at_) return;
  begin_turn(now);
  leaves_at_ = now + milliseconds(random().below(2) * 100);
  for (const auto& key : std::exchange(sockets_, {})) tracker_.remove_socket(key, now);
  heard_.closes(*this);
  settle();
}

void presence_node::connect(time_point now, const room_presence::user_key& key,
                            const std::string& info) {
  begin_turn(now);
  sockets_.insert(key);
  tracker_.add_socket(key, bytes(info));
  tracker_.want_publication();
  settle();
}

void presence_node::disconnect(time_point now, const room_presence::user_key& key) {
  begin_turn(now);
  sockets_.extract(key);
  tracker_.remove_socket(key, now);
  settle();
}

void presence_node::set_info(time_point now, const room_presence::user_key& key,
                             const std::string& info) {
  begin_turn(now);
  tracker_.set_info(key, bytes(info));
  settle();
}

void presence_node::settle() {
  do {
    wired_node::settle();
    service_->has_news = false;
    const auto orders = tracker_.tick(now());
    for (const auto& [to, message] : orders.messages)
      hub().send(presence_service, to, encode(message));
    if (orders.published) {
      for (const auto& change : *orders.published) apply(change);
      tracker_.audit();
      heard_.published(*this);
    }
    hub().settle(now());
    if (leaves_at_ && *leaves_at_ <= now()) {
      leaves_at_ = time_point::max();
      own_core().leave(now());
    }
  } while (service_->has_news || exchange().wake() <= now());
}

void presence_node::apply(const presence_change& change) {
  bool fits = true;
  for (const auto& user : change.left) fits &= listed_.erase({change.room, user}) == 1;
  for (const auto* list : {&change.joined, &change.updated}) {
    for (const auto& one : *list) {
      const bool is_new = listed_.insert_or_assign({change.room, one.user}, one.info_json).second;
      fits &= is_new == (list == &change.joined);
    }
  }
  std::vector<present_user> users;
  for (const auto& [key, info] : listed_) {
    if (key.room == change.room) users.push_back({key.user, info});
  }
  const presence_list list = tracker_.users().list(change.room, listed_.size());
  if (fits && list.users == users && change.count == users.size()) return;
  heard_.wrong(*this, "publishes a change that does not fit the list of " + change.room);
}

void presence_node::on_message(cluster::exchange_effects::delivery d) {
  exchange().consumed(d.from, d.place, now());
}

time_point presence_node::load_wake() const {
  return std::min(tracker_.wake(), leaves_at_.value_or(time_point::max()));
}

}  // namespace gossamer::simulation
