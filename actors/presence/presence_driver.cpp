#include "actors/presence/presence_driver.hpp"

#include "actors/table/callback_scope.hpp"
#include "actors/table/server_core.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::detail {
namespace {

constexpr std::size_t presence_info_bytes_max = std::size_t{64} << 10U;
// A program with short lists may still rely on complete differences in rooms up to this size.
constexpr std::size_t complete_diffs_users_max = 1000;

bool is_presence_name(std::string_view text) {
  constexpr std::size_t bytes_max = 1024;
  return !text.empty() && text.size() <= bytes_max;
}

std::size_t cost_of(const std::vector<present_user>& users) {
  std::size_t sum = 0;
  for (const auto& one : users) sum += sizeof(one) + one.user.size() + one.info_json.size();
  return sum;
}

std::size_t cost_of(const std::vector<presence_change>& changes) {
  std::size_t sum = delivery_cost;
  for (const auto& one : changes) {
    sum += sizeof(one) + cost_of(one.joined) + cost_of(one.updated) +
           one.left.size() * sizeof(std::string);
  }
  return sum;
}

std::size_t cost_of(const presence_publication& publication) {
  std::size_t sum = cost_of(publication.diffs);
  for (const auto& one : publication.lists) sum += cost_of(one.users);
  for (const auto& one : publication.renewed_lists) sum += cost_of(one.users);
  return sum;
}

}  // namespace

presence_driver::presence_driver(std::string name, milliseconds linger,
                                 std::size_t snapshot_users_max, bool sends_updates,
                                 lane_group& lanes, std::shared_ptr<cluster::service_channel> nodes)
    : service_driver("presence " + name, lanes, std::move(nodes)),
      name_(std::move(name)),
      snapshot_users_max_(snapshot_users_max),
      core_(linger),
      limiter_(std::max(snapshot_users_max, complete_diffs_users_max), sends_updates) {
  for (std::size_t i = 0; i < lanes.size(); ++i) parts_.push_back({lanes.at(i).shared_from_this()});
}

void presence_driver::close() {
  std::vector<change_handler> ended;  // after the lock
  const std::lock_guard lock(mutex_);
  is_closed_ = true;
  ended.swap(handlers_);
  end_turns();
}

void presence_driver::add_handler(change_handler handler) {
  const std::lock_guard lock(mutex_);
  if (!is_closed_) handlers_.push_back(std::move(handler));
}

presence_list presence_driver::list(std::string_view room, std::size_t limit) const {
  const std::lock_guard lock(mutex_);
  return core_.users().list(room, limit);
}

// -- sockets --------------------------------------------------------------------------------------

template <class Step>
void presence_driver::change(Step step) {
  const std::lock_guard lock(mutex_);
  step();
  if (!is_closed_) request_turn();
}

presence_driver::lane_part& presence_driver::part_of(const socket_ref& who) {
  return parts_.at(static_cast<std::size_t>(who.home));
}

presence_driver::socket_rooms* presence_driver::enter(const socket_ref& who) {
  const auto* const socket = on_lane(who);
  if (socket == nullptr || socket->state != socket_state::connected) return nullptr;
  const auto [at, is_new] = part_of(who).sockets.try_emplace(who.slot);
  if (!is_new) return &at->second;
  on_disconnect(who, [this, self = shared_from_this()](const socket_ref& gone, disconnect_reason) {
    const auto rooms = part_of(gone).sockets.extract(gone.slot);
    for (const auto& [room, user] : rooms.mapped()) end_entry(gone, room, user);
  });
  return &at->second;
}

void presence_driver::end_entry(const socket_ref& who, const std::string& room,
                                const std::string& user) {
  auto& part = part_of(who);
  part.subscribers.remove(who, room);
  if (!user.empty()) change([&] { core_.remove_socket({room, user}, part.home->now()); });
}

error_code presence_driver::track(const socket_ref& who, std::string_view room,
                                  std::string_view user, std::string_view info) {
  if (!is_presence_name(room) || !is_presence_name(user)) return errc::bad_arguments;
  if (info.size() > presence_info_bytes_max) return errc::message_too_large;
  auto* const rooms = enter(who);
  if (rooms == nullptr) return errc::disconnected;
  const std::string name(room);
  const std::string before = std::exchange((*rooms)[name], std::string(user));
  if (before == user) return {};
  change([&] {
    if (!before.empty()) core_.remove_socket({name, before}, part_of(who).home->now());
    core_.add_socket({name, std::string(user)}, bytes(info));
  });
  return {};
}

error_code presence_driver::update(const socket_ref& who, std::string_view room,
                                   std::string_view info) {
  if (info.size() > presence_info_bytes_max) return errc::message_too_large;
  const auto* const rooms = enter(who);
  if (rooms == nullptr) return errc::disconnected;
  const auto found = rooms->find(room);
  if (found == rooms->end() || found->second.empty()) return errc::bad_arguments;
  change([&] { core_.set_info({found->first, found->second}, bytes(info)); });
  return {};
}

presence_subscribers::list_request presence_driver::list_request() {
  return [this](std::string_view room) {
    std::uint64_t number = 0;
    change([&] {
      wanted_lists_.emplace(room);
      core_.want_publication();
      number = last_publication_ + 1;
    });
    return number;
  };
}

error_code presence_driver::subscribe(const socket_ref& who, std::string_view room) {
  if (!is_presence_name(room)) return errc::bad_arguments;
  auto* const rooms = enter(who);
  if (rooms == nullptr) return errc::disconnected;
  rooms->try_emplace(std::string(room));
  part_of(who).subscribers.add(who, room, list_request());
  return {};
}

void presence_driver::leave(const socket_ref& who, std::string_view room) {
  if (on_lane(who) == nullptr) return;
  auto& sockets = part_of(who).sockets;
  const auto rooms = sockets.find(who.slot);
  if (rooms == sockets.end()) return;
  const auto gone = rooms->second.extract(std::string(room));
  if (!gone.empty()) end_entry(who, gone.key(), gone.mapped());
}

// -- the service lane -----------------------------------------------------------------------------

time_point presence_driver::turn(time_point now) {
  std::unique_lock lock(mutex_);
  if (is_closed_) return time_point::max();
  if (limiter_.wake() <= now) core_.want_publication();
  auto orders = core_.tick(now);
  const auto publication = orders.published ? publication_of(*orders.published, now) : nullptr;
  // A publication that the limiter has asked for is part of the tracker's time.
  const time_point due =
      limiter_.wake() <= now ? core_.wake() : std::min(core_.wake(), limiter_.wake());
  lock.unlock();
  for (const auto& [to, message] : orders.messages) send(to, encode(message));
  if (publication != nullptr) {
    publish(publication);
    call_handlers(std::move(*orders.published));
  }
  return due;
}

std::shared_ptr<const presence_publication> presence_driver::publication_of(
    const std::vector<presence_change>& changes, time_point now) {
  auto made = std::make_shared<presence_publication>();
  made->number = ++last_publication_;
  auto [diffs, rooms_to_list] = limiter_.pass(changes, now);
  made->diffs = std::move(diffs);
  for (const auto& room : rooms_to_list) {
    made->renewed_lists.push_back(core_.users().list(room, snapshot_users_max_));
  }
  for (const auto& room : std::exchange(wanted_lists_, {})) {
    made->lists.push_back(core_.users().list(room, snapshot_users_max_));
  }
  made->size_bytes = cost_of(*made);
  return made;
}

void presence_driver::publish(const std::shared_ptr<const presence_publication>& publication) {
  for (auto& part : parts_) {
    const auto posted = part.home->post(
        [this, self = shared_from_this(), &part, publication] {
          if (part.subscribers.push(publication)) send_slices(part);
        },
        publication->size_bytes, post_kind::data);
    // The number of the next publication tells the lane what it has missed.
    if (posted == post_result::full) change([this] { core_.want_publication(); });
  }
}

void presence_driver::send_slices(lane_part& part) {
  const callback_scope scope(*part.home);
  bool has_rest = true;
  try {
    has_rest = part.subscribers.send_slice(list_request());
  } catch (...) {  // A parser of the application may throw.
    part.home->report_exception();
  }
  if (!has_rest) return;
  (void)part.home->post([this, self = shared_from_this(), &part] { send_slices(part); });
}

void presence_driver::call_handlers(std::vector<presence_change> changes) {
  const auto handlers = [this] {
    const std::lock_guard lock(mutex_);
    return handlers_;
  };
  if (changes.empty() || handlers().empty()) return;
  const std::size_t cost = cost_of(changes);
  (void)parts_.front().home->post(
      [self = shared_from_this(), handlers, changes = std::move(changes)](lane& here) {
        const callback_scope scope(here);
        for (const auto& handler : handlers()) {
          for (const auto& one : changes) handler(one);
        }
      },
      cost);
}

void presence_driver::on_roster(const cluster::roster& members) {
  change([&] { core_.set_roster(members, service_lane().now()); });
}

void presence_driver::on_message(const node_id& from, bytes message) {
  auto read = room_presence::decode_presence_message(message.view());
  // One turn follows all messages that have come together, because it looks at each peer.
  if (read) change([&] { core_.receive(from, std::move(*read), service_lane().now()); });
}

void presence_driver::on_lost(const node_id& who) {
  change([&] { core_.lost(who); });
}

}  // namespace gossamer::detail
