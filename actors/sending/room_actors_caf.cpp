// Keeps the list of each room's actors on the room's home lane, and sends them the room's events.
#include "actors/sending/room_actors_caf.hpp"

#include "actors/sending/charged_message_caf.hpp"
#include "gossamer/actors.hpp"
#include "runtime/lanes/actors_caf.hpp"

#include <caf/actor.hpp>
#include <caf/attachable.hpp>
#include <caf/exit_reason.hpp>
#include <caf/make_message.hpp>
#include <caf/send.hpp>

#include <utility>
#include <vector>

namespace gossamer::detail {
namespace {

// Identifies a `death_watch` among an actor's attachables. CAF's own kinds have other numbers.
constexpr std::size_t watch_type = 0x676f7373;

class actor_list final : public rooms::subscriber_list {
 public:
  struct member {
    caf::strong_actor_ptr actor;
    std::shared_ptr<work_holder> unread;  // It counts this room's events in the actor's mailbox.
  };

  actor_list(server_core& room_server, rooms::room_ptr parent_room)
      : server(room_server), room(std::move(parent_room)) {}
  [[nodiscard]] bool has(const void* actor) const override { return members.contains(actor); }

  server_core& server;         // Only broadcasts may use it, because the list may outlive it.
  const rooms::room_ptr room;  // Keeps the room alive while it has subscribers.
  std::unordered_map<const void*, member> members;
};

// Removes an actor from a room when the actor ends. It is attached while the actor is in that room.
class death_watch final : public caf::attachable {
 public:
  death_watch(std::weak_ptr<room_actors> side, const nsp_ref& nsp, const rooms::room& room,
              const void* actor)
      : side_(std::move(side)), nsp_(nsp), name_(room.name()), key_(&room), actor_(actor) {}

  void actor_exited(const caf::error&, caf::execution_unit*) override {
    if (const auto side = side_.lock()) side->ended(nsp_, name_, actor_);
  }
  bool matches(const token& candidate) override {
    return candidate.subtype == watch_type && candidate.ptr == key_;
  }

 private:
  const std::weak_ptr<room_actors> side_;
  const nsp_ref nsp_;
  const std::string name_;
  const void* key_;
  const void* actor_;
};

void unwatch(const caf::strong_actor_ptr& actor, const rooms::room& room) {
  (void)actor->get()->detach(caf::attachable::token(watch_type, &room));
}

void report_full_mailbox(const actor_list& list, std::string_view nsp, caf::actor_id actor) {
  list.server.counts(list.room->home()).actor_overflows.add();
  if (!list.server.limiter().allows("mailbox", list.server.lanes().now())) return;
  list.server.log().error(
      "an actor does not keep up with its rooms, and misses events nsp={} room={} actor={} "
      "bytes_max={}",
      nsp, list.room->name(), actor, list.server.actor_mail->bytes_max() / 2);
}

}  // namespace

// An actor on its way into a room. Its `promise` makes broadcasts visit the room's home lane. That
// promise lasts until the actor leaves, or is withdrawn here if the join does not happen.
struct room_actors::pending_join {
  nsp_core& nsp;
  rooms::room_ptr room;
  caf::strong_actor_ptr joiner;
  bool joined = false;

  pending_join(nsp_core& room_nsp, rooms::room_ptr target, caf::strong_actor_ptr actor)
      : nsp(room_nsp), room(std::move(target)), joiner(std::move(actor)) {
    room->promise(room->home());
  }
  pending_join(const pending_join&) = delete;
  pending_join& operator=(const pending_join&) = delete;
  ~pending_join() {
    if (!joined) room->withdraw(room->home());
  }
};

bool room_actors::join(const room_group& group, caf::strong_actor_ptr actor) {
  const std::shared_lock lock(mutex_);
  if (server_ == nullptr || actor == nullptr) return false;
  auto pending = std::make_shared<pending_join>(*group.nsp_, group.room_, std::move(actor));
  auto& home = server_->lanes().at(group.room_->home());
  return home.post([self = shared_from_this(), pending = std::move(pending),
                    token = group.queued_.add()] { self->add(*pending); },
                   delivery_cost) == post_result::accepted;
}

bool room_actors::leave(const room_group& group, const void* actor) {
  const std::shared_lock lock(mutex_);
  if (server_ == nullptr) return false;
  auto& home = server_->lanes().at(group.room_->home());
  return home.post(
             [room = group.room_, actor, token = group.queued_.add()] { remove(*room, actor); },
             delivery_cost) == post_result::accepted;
}

void room_actors::ended(const nsp_ref& nsp, const std::string& room, const void* actor) {
  const nsp_use pinned_nsp(nsp);  // The namespace is always pinned before the mutex is locked.
  const std::shared_lock lock(mutex_);
  if (!pinned_nsp || server_ == nullptr) return;
  if (auto target = nsp.core->rooms().find(room)) {
    auto& home = server_->lanes().at(target->home());
    (void)home.post([target = std::move(target), actor] { remove(*target, actor); }, delivery_cost);
  }
}

void room_actors::add(pending_join& pending) {
  std::unique_ptr<actor_list> new_list;
  std::shared_ptr<work_holder> unread;
  {
    const std::shared_lock lock(mutex_);
    if (server_ == nullptr) return;
    server_->lanes().at(pending.room->home()).check();
    new_list = std::make_unique<actor_list>(*server_, pending.room);
    unread = std::make_shared<work_holder>(server_->actor_mail, account_id{pending.joiner->id()});
  }
  const void* key = pending.joiner.get();
  if (pending.room->subscribers() != nullptr && pending.room->subscribers()->has(key)) return;
  pending.room->change_subscribers([&](std::unique_ptr<rooms::subscriber_list>& subscribers) {
    if (subscribers == nullptr) subscribers = std::move(new_list);
    static_cast<actor_list&>(*subscribers).members[key] = {pending.joiner, std::move(unread)};
  });
  pending.joined = true;
  // If the actor has already ended, this calls `actor_exited` at once.
  pending.joiner->get()->attach(
      std::make_unique<death_watch>(weak_from_this(), pending.nsp.ref(), *pending.room, key));
}

void room_actors::remove(rooms::room& room, const void* actor) {
  caf::strong_actor_ptr removed;  // The actor must be released outside of the table's lock.
  std::unique_ptr<rooms::subscriber_list> emptied;
  room.change_subscribers([&](std::unique_ptr<rooms::subscriber_list>& subscribers) {
    if (subscribers == nullptr) return;
    auto& list = static_cast<actor_list&>(*subscribers);
    const auto found = list.members.find(actor);
    if (found == list.members.end()) return;
    removed = std::move(found->second.actor);
    found->second.unread->close();
    list.members.erase(found);
    if (list.members.empty()) emptied = std::move(subscribers);
  });
  if (removed == nullptr) return;
  room.withdraw(room.home());
  unwatch(removed, room);
}

void room_actors::remove_all(rooms::room& room) {
  std::unique_ptr<rooms::subscriber_list> removed;
  room.change_subscribers([&](std::unique_ptr<rooms::subscriber_list>& subscribers) {
    removed = std::move(subscribers);
  });
  if (removed == nullptr) return;
  for (const auto& [key, member] : static_cast<actor_list&>(*removed).members) {
    room.withdraw(room.home());
    unwatch(member.actor, room);
    caf::anon_send_exit(member.actor, caf::exit_reason::user_shutdown);
  }
}

// -- messages that are no events ------------------------------------------------------------------

void room_actors::set_other_nodes(std::weak_ptr<other_nodes> nodes) {
  const std::unique_lock lock(mutex_);
  other_nodes_ = std::move(nodes);
}

nsp_ref room_actors::find_nsp(const room_address& room) const {
  const std::shared_lock lock(mutex_);
  return server_ == nullptr || server_->scope != room.scope ? nsp_ref()
                                                            : server_->find_ref(room.nsp);
}

// An actor promises the room's home lane from its join on.
bool room_actors::may_have_actors(const room_address& room) const {
  const nsp_ref nsp = find_nsp(room);
  const nsp_use pinned_nsp(nsp);
  const auto target = pinned_nsp ? nsp.core->rooms().find(room.name) : rooms::room_ptr();
  return target && !target->idle_on(target->home());
}

bool room_actors::deliver(const room_address& room, caf::strong_actor_ptr sender,
                          caf::message content, std::size_t size_bytes,
                          std::shared_ptr<void> token) const {
  const nsp_ref nsp = find_nsp(room);
  const nsp_use pinned_nsp(nsp);
  auto target = pinned_nsp ? nsp.core->rooms().find(room.name) : rooms::room_ptr();
  if (!target) return true;
  lane& home = nsp.core->server().lanes().at(target->home());
  const auto hand_over = [target = std::move(target), sender = std::move(sender),
                          content = std::move(content), token = std::move(token)] {
    if (target->subscribers() == nullptr) return;
    for (const auto& [key, member] : static_cast<const actor_list&>(*target->subscribers()).members)
      member.actor->enqueue(sender, caf::make_message_id(), content, nullptr);
  };
  return home.post(hand_over, delivery_cost + size_bytes, post_kind::data) != post_result::full;
}

std::vector<caf::strong_actor_ptr> room_actors::members_of(const room_address& room) const {
  std::vector<caf::strong_actor_ptr> members;
  const nsp_ref nsp = find_nsp(room);
  const nsp_use pinned_nsp(nsp);
  const auto target = pinned_nsp ? nsp.core->rooms().find(room.name) : rooms::room_ptr();
  if (!target) return members;
  target->read_subscribers([&](const rooms::subscriber_list& subscribers) {
    for (const auto& [key, member] : static_cast<const actor_list&>(subscribers).members)
      members.push_back(member.actor);
  });
  return members;
}

// As in CAF, the members get the value at once, ahead of what its sender sends them next. But it
// must not overtake a join, a leave or an event.
void room_actors::send_value(const room_address& room, const queued_operations& queued,
                             const caf::strong_actor_ptr& sender, const caf::message& content) {
  bool is_delivered = true;
  if (queued.empty()) {
    for (const auto& actor : members_of(room))
      actor->enqueue(sender, caf::make_message_id(), content, nullptr);
  } else {
    is_delivered = deliver(room, sender, content, text_bytes_of(content), queued.add());
  }
  std::shared_lock lock(mutex_);
  const auto nodes = other_nodes_.lock();
  const bool warns = !is_delivered && server_ != nullptr &&
                     server_->limiter().allows("group", server_->lanes().now());
  const logger log = warns ? server_->log() : logger();
  lock.unlock();
  if (warns)
    log.error("message of an actor not sent nsp={} room={} reason=a lane's queue is full", room.nsp,
              room.name);
  if (nodes != nullptr) nodes->send_to_room(room, sender, content);
}

void room_actors::close() {
  std::vector<rooms::room_ptr> released;
  {
    const std::unique_lock lock(mutex_);
    if (std::exchange(server_, nullptr) == nullptr) return;
    for (const auto& [key, group] : groups_) {
      released.push_back(std::exchange(group->room_, {}));
    }
    groups_.clear();
  }
}

void dismiss_actors(lane_group& lanes, std::vector<rooms::room_ptr> all_rooms) {
  for (auto& room : all_rooms) {
    auto& home = lanes.at(room->home());
    (void)home.post([room = std::move(room)] { room_actors::remove_all(*room); });
  }
}

void hand_to_actors(const rooms::room& target, const room_notification& notification,
                    const std::vector<rooms::room_ptr>& except, const void* sender) {
  const auto& list = static_cast<const actor_list&>(*target.subscribers());
  const auto event =
      caf::make_message(room_event{notification.nsp, std::string(target.name()), notification.name,
                                   notification.arguments, notification.sender_id});
  constexpr std::size_t message_bytes = 384;  // The size of a room_event and its mailbox element.
  const std::size_t size_bytes =
      message_bytes + notification.name.size() + argument_bytes(notification.arguments.view());
  for (const auto& [key, member] : list.members) {
    if (key == sender) continue;
    bool is_excluded = false;
    for (const auto& room : except) is_excluded = is_excluded || room->has_subscriber(key);
    if (is_excluded) continue;
    if (list.server.actor_mail->has_half(account_id{member.actor->id()})) {
      report_full_mailbox(list, notification.nsp, member.actor->id());
      continue;
    }
    member.actor->enqueue(charged_message<work_charge>::make(nullptr, caf::make_message_id(), event,
                                                             member.unread, size_bytes),
                          nullptr);
  }
}

}  // namespace gossamer::detail
