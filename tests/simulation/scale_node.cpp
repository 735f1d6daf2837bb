#include "tests/simulation/scale_node.hpp"

#include "tests/simulation/room_load.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

namespace gossamer::simulation {

using directory::joiner;
using session_recovery::fetch_result;
using session_recovery::session_batch;

namespace {

std::string user_room(std::size_t machine, std::size_t number) {
  return fmt::format("user:{:04}-{:05}", machine, number);
}

}  // namespace

struct scale_node::session_service final : cluster::service {
  static constexpr const char* name = "sessions";

  explicit session_service(scale_node& its_node) : of(its_node) {}
  void on_roster(const cluster::roster& now) override {
    of.cursors_.set_roster(now, of.now());
    of.handover_.set_roster(now, of.now());
  }
  void on_message(const node_id& from, bytes message) override {
    of.later_.emplace_back([this, from, message = std::move(message)] {
      of.handover_.receive(from, session_recovery::decode_session_message(message.view()).value(),
                           of.now());
    });
  }
  void on_lost(const node_id&) override { of.fail(); }
  [[nodiscard]] bool is_paced() const override { return true; }

  scale_node& of;
};

struct scale_node::presence_service final : cluster::service {
  static constexpr const char* name = "presence";

  explicit presence_service(scale_node& its_node) : of(its_node) {}
  void on_roster(const cluster::roster& now) override {
    of.tracker_has_news_ = true;
    of.tracker_.set_roster(now, of.now());
  }
  void on_message(const node_id& from, bytes message) override {
    of.tracker_has_news_ = true;
    of.tracker_.receive(from, room_presence::decode_presence_message(message.view()).value(),
                        of.now());
  }
  void on_lost(const node_id&) override { of.fail(); }
  [[nodiscard]] bool is_paced() const override { return true; }

  scale_node& of;
};

scale_node::scale_node(environment& env, const boot_info& boot, const wired_options& options,
                       time_point now, std::size_t node_count, scale_tally& tally)
    : service_node(env, boot, options, now),
      tally_(tally),
      team_size_(
          std::min(team_nodes_max, node_count - boot.machine / team_nodes_max * team_nodes_max)),
      team_prefix_(fmt::format("team:{:03}-", boot.machine / team_nodes_max)),
      handover_(*this, lane_index{0}, env.random().next() >> 8U) {}

void scale_node::start(time_point now) {
  hub().add(session_service::name, std::make_shared<session_service>(*this));
  hub().add(presence_service::name, std::make_shared<presence_service>(*this));
  wired_node::start(now);
}

// -- operations -----------------------------------------------------------------------------------

void scale_node::add_users(std::size_t user_count) {
  staying_count_ = oldest_user_ = user_count / 2;
  while (next_user_ < user_count) {
    change_room(user_room(boot().machine, next_user_++), true);
    change_sockets(true);
  }
  await_publication(now());
}

void scale_node::add_members(std::size_t present_count) {
  while (next_member_ < present_count) join_team();
  await_publication(now());
}

void scale_node::connect() {
  change_room(user_room(boot().machine, next_user_++), true);
  change_sockets(true);
  await_publication(now());
  change_room(user_room(boot().machine, oldest_user_++), false);
  change_sockets(false);
}

session_id scale_node::drop_client() {
  const session_id pid(random(), core().self().tag, lane_index{0});
  away_.emplace(pid, user_room(boot().machine, oldest_user_++));
  change_sockets(false);
  return pid;
}

void scale_node::recover(const session_id& pid) {
  ++tally_.awaited_count;
  claimed_at_.emplace(++last_waiter_, now());
  handover_.fetch({"/", pid, 0}, last_waiter_, now());
}

void scale_node::change_presence() {
  join_team();
  await_publication(now());
  const room_presence::user_key gone = team_member(oldest_member_++);
  change_room(gone.room, false);
  tracker_.remove_socket(gone, now());
}

void scale_node::notify_user_of(std::size_t machine) {
  static const bytes event(fmt::format(R"(["note","{:89}"])", ""));
  const std::string room = user_room(machine, random().below(staying_count_));
  const directory::room_key key = room_load::keys().room("/", room);
  cluster::message m = cluster::broadcast{{"/", event, {}, false, true}, {{room}, {}}, {}};
  ++tally_.awaited_count;
  if (!own_core().publish(now(), {&key, 1}, m, cluster::priority::data)) fail();
}

void scale_node::change_room(const std::string& room, bool joined) {
  own_core().change_interest(now(), room_load::keys().room("/", room), joiner::members, joined);
}

void scale_node::change_sockets(bool joined) {
  const std::uint64_t nsp = room_load::keys().nsp("/");
  own_core().change_interest(now(), {nsp, {}}, joiner::members, joined);
  execute(directory().adjust(now(), nsp, joined ? 1 : -1, {}, directory::count_readers::prompt));
  if (joined) gaps().client_arrived(now());
}

void scale_node::await_publication(time_point began) {
  ++tally_.awaited_count;
  const auto confirmed = [this, began](const std::vector<std::string>& missing) {
    if (!missing.empty()) fail();
    --tally_.awaited_count;
    tally_.longest_wait = std::max(tally_.longest_wait, now() - began);
  };
  own_core().when_published(now(), {confirmed});
}

room_presence::user_key scale_node::team_member(std::size_t number) const {
  return {team_prefix_ + std::to_string(number), user_room(boot().machine, number)};
}

// Each node of the team must list the user.
void scale_node::join_team() {
  const room_presence::user_key key = team_member(next_member_++);
  tally_.awaited_count += static_cast<std::int64_t>(team_size_);
  change_room(key.room, true);
  tracker_.add_socket(key, bytes(R"({"name":"Ada Lovelace"})"));
  tracker_.want_publication();
  tracker_has_news_ = true;
}

// -- turns ----------------------------------------------------------------------------------------

void scale_node::act(time_point now, const std::function<void(scale_node&)>& what) {
  begin_turn(now);
  what(*this);
  own_core().publish_interest(now);
  settle();
}

void scale_node::settle() {
  do {
    for (; !later_.empty(); later_.pop_front()) later_.front()();
    if (handover_.wake() <= now()) handover_.tick(now());
    if (std::exchange(tracker_has_news_, false) || tracker_.wake() <= now()) tick_tracker();
    wired_node::settle();
  } while (tracker_has_news_ || !later_.empty());
}

void scale_node::tick_tracker() {
  const auto orders = tracker_.tick(now());
  for (const auto& [to, message] : orders.messages) {
    own_core().flush_interest(now());
    hub().send(presence_service::name, to, encode(message));
  }
  if (!orders.published) return;
  for (const auto& change : *orders.published) {
    if (change.room.starts_with(team_prefix_)) tally_.awaited_count -= std::ssize(change.joined);
  }
}

void scale_node::on_message(cluster::exchange_effects::delivery d) {
  if (const auto* const serial = serial_of(d.content)) cursors_.hear(d.from, *serial);
  if (const auto* const event = std::get_if<cluster::broadcast>(&d.content)) {
    const std::string& room = event->to.rooms.at(0);
    if (std::stoul(room.substr(room.find(':') + 1)) == boot().machine) --tally_.awaited_count;
  } else if (const auto* const mark = std::get_if<cluster::barrier>(&d.content)) {
    later_.emplace_back([this, from = d.from, number = mark->number, serial = mark->serial] {
      handover_.barrier(from, number, 0, now(), {{from, serial}});
    });
  }
  exchange().consumed(d.from, d.place, now());
}

time_point scale_node::load_wake() const {
  return std::min(handover_.wake(), tracker_.wake());
}

// -- the host of the handover ---------------------------------------------------------------------

std::variant<session_recovery::offered_session, fetch_result> scale_node::reserve(
    const session_recovery::session_claim& claim) {
  const auto found = away_.extract(claim.pid);
  if (!found) return fetch_result::absent;
  return session_recovery::offered_session{
      claim.pid, socket_id::parse(claim.pid.text()).value(), {found.mapped()}, 0};
}

std::optional<session_recovery::session_states> scale_node::take(
    const session_batch& batch, const session_recovery::barrier_stamps&, const node_id&) {
  change_room(batch.sessions.at(0).rooms.at(0), false);
  session_recovery::session_states states;
  states.sessions.emplace_back().is_whole = true;
  return states;
}

// The socket's id has the tag of another node, so its room enters the directory too.
fetch_result scale_node::prepare(const session_batch& batch, bool) {
  const session_recovery::offered_session& one = batch.sessions.at(0);
  own_core().change_interest(now(), room_load::keys().room("/", one.id.text()), joiner::own_id,
                             true);
  change_room(one.rooms.at(0), true);
  return fetch_result::arrived;
}

void scale_node::fetched(std::uint64_t waiter, fetch_result how) {
  if (how != fetch_result::arrived) return fail();
  --tally_.awaited_count;
  change_sockets(true);
  tally_.longest_wait = std::max(tally_.longest_wait, now() - claimed_at_.extract(waiter).mapped());
}

void scale_node::send(const node_id& to, const session_recovery::session_message& message) {
  own_core().flush_interest(now());
  hub().send(session_service::name, to, encode(message));
}

void scale_node::request_barrier(const node_id& origin, const cluster::barrier_request& what) {
  own_core().flush_interest(now());
  if (exchange().send(origin, what, cluster::priority::paced, now())) fail();
}

void scale_node::send_barrier(const node_id& to, const std::string& nsp, std::uint64_t its_number,
                              std::uint64_t own_number) {
  const cluster::barrier mark{nsp, its_number, gaps().serial()};
  if (exchange().send(to, mark, cluster::priority::paced, now())) fail();
  later_.emplace_back(
      [this, own_number] { handover_.barrier(self(), own_number, 0, now(), cursors_.heard()); });
}

}  // namespace gossamer::simulation
