// Presents rooms as CAF groups. An actor that joins such a group gets the room's events. An
// `emit_event` sent to the group is broadcast to the room, and any other message goes to its
// actors. This file also configures a program's actor system for that.
#include "actors/sending/message_types_caf.hpp"
#include "actors/sending/room_actors_caf.hpp"
#include "gossamer/actors.hpp"
#include "runtime/lanes/actor_runtime_caf.hpp"
#include "runtime/lanes/lane_caf.hpp"
#include "runtime/links/basp/node_identity_caf.hpp"

#include <caf/actor_system.hpp>
#include <caf/deserializer.hpp>
#include <caf/expected.hpp>
#include <caf/group_manager.hpp>
#include <caf/sec.hpp>
#include <caf/serializer.hpp>

#include <string>
#include <utility>

namespace gossamer {
namespace detail {

// -- the module -----------------------------------------------------------------------------------

namespace {

// Lets CAF write our errors in words: `transport close` instead of `error(2, 'sio')`.
void add_error_texts(caf::actor_system_config& config) {
  config.add_error_category(caf::atom("sio"),
                            [](std::uint8_t code, caf::atom_value, const caf::message&) {
                              return std::string(text(static_cast<disconnect_reason>(code - 1)));
                            });
  config.add_error_category(caf::atom("gossamer"),
                            [](std::uint8_t code, caf::atom_value, const caf::message& context) {
                              if (context.match_elements<std::string>()) {
                                return context.get_as<std::string>(0);
                              }
                              return make_error_code(static_cast<errc>(code)).message();
                            });
}

void add_room_groups(caf::actor_system_config& config) {
  // CAF does not pass the system to a group module. The scheduler's factory gets it and runs
  // earlier.
  const auto made_for = std::make_shared<caf::actor_system*>(nullptr);
  auto& scheduler = config.module_factories.back();
  scheduler = [made_for, make = std::move(scheduler)](caf::actor_system& system) {
    *made_for = &system;
    return make(system);
  };
  config.group_module_factories.emplace_back([made_for] { return new room_module(**made_for); });
}

}  // namespace

void add_actor_types(caf::actor_system_config& config) {
  add_room_groups(config);
  add_message_types(config);
  add_error_texts(config);
}

room_module* room_module::of(caf::actor_system& system) {
  auto found = system.groups().get_module("room");
  return found ? dynamic_cast<room_module*>(&*found) : nullptr;
}

void room_module::serve(const std::shared_ptr<room_actors>& side) {
  const std::lock_guard lock(mutex_);
  std::erase_if(sides_, [](const auto& weak_side) { return weak_side.expired(); });
  sides_.push_back(side);
}

caf::group room_module::find(std::optional<std::string_view> scope, std::string_view nsp,
                             std::string_view room) {
  std::vector<std::weak_ptr<room_actors>> sides;
  {
    const std::lock_guard lock(mutex_);
    sides = sides_;
  }
  for (const auto& weak_side : sides) {
    const auto side = weak_side.lock();
    if (side == nullptr || (scope && *scope != side->scope())) continue;
    if (auto group = side->group_of(nsp, room)) return group;
  }
  return {};
}

caf::expected<caf::group> room_module::get(const std::string& name) {
  const std::string_view full_name(name);
  if (const auto comma = name.find(','); comma != std::string::npos) {
    if (auto group = find({}, full_name.substr(0, comma), full_name.substr(comma + 1)))
      return group;
  }
  return caf::make_error(caf::sec::runtime_error, "no such namespace: <namespace>,<room> expected");
}

// A missing namespace is not made, because clients could then enter it without its middleware.
caf::error room_module::load(caf::deserializer& source, caf::group& group) {
  std::string scope;
  std::string nsp;
  std::string room;
  if (auto error = source(scope, nsp, room)) return error;
  group = find(scope, nsp, room);
  if (group) return {};
  return caf::make_error(caf::sec::runtime_error,
                         "the receiving node lacks the namespace of a room's group: " + nsp);
}

// -- groups of a server ---------------------------------------------------------------------------

room_actors::room_actors(server_core& server, caf::actor_system& system)
    : system_(system), module_(room_module::of(system)), server_(&server) {
  if (module_ != nullptr) return;
  own_module_ = std::make_unique<room_module>(system);
  module_ = own_module_.get();
}

std::shared_ptr<room_actors> make_room_actors(server_core& server) {
  auto& system = unit(server.lanes().at(std::size_t{0})).system();
  auto side = std::make_shared<room_actors>(server, system);
  if (auto* module = room_module::of(system)) module->serve(side);
  return side;
}

void close_room_actors(room_actors& side) {
  side.close();
}

std::string room_actors::scope() const {
  const std::shared_lock lock(mutex_);
  return server_ == nullptr ? std::string() : server_->scope;
}

caf::group room_actors::group_of(nsp_core& nsp, std::string_view room) {
  auto target = rooms::room_ptr();
  const std::unique_lock lock(mutex_);
  if (server_ == nullptr) return {};
  target = nsp.rooms().find_or_create(room);
  auto& group_entry = groups_[target.get()];
  if (group_entry != nullptr && group_entry->try_ref()) {
    return caf::group(caf::abstract_group_ptr(group_entry, /*add_ref=*/false));
  }
  auto created = caf::make_counted<room_group>(*module_, shared_from_this(), nsp, target);
  group_entry = created.get();
  return caf::group(caf::abstract_group_ptr(std::move(created)));
}

caf::group room_actors::group_of(std::string_view nsp, std::string_view room) {
  nsp_ref nsp_handle;
  {
    const std::shared_lock lock(mutex_);
    if (server_ != nullptr) nsp_handle = server_->find_ref(nsp);
  }
  const nsp_use pinned_nsp(nsp_handle);  // A child namespace may have ended meanwhile.
  return pinned_nsp ? group_of(*nsp_handle.core, room) : caf::group();
}

bool room_actors::send(const room_group& group, const caf::message& message,
                       const caf::strong_actor_ptr& sender) {
  std::shared_lock lock(mutex_);
  if (server_ == nullptr) return false;
  if (!message.match_elements<emit_event>()) {
    const room_address room{server_->scope, group.nsp_->name(), std::string(group.room_->name())};
    lock.unlock();
    send_value(room, group.queued_, sender, message);
    return true;
  }
  const auto& event = message.get_as<emit_event>(0);
  auto frames =
      socketio::encode_event(group.nsp_->address(), std::nullopt, event.name, event.arguments);
  const error_code error = frames ? broadcast_by_actor(*group.nsp_, group.room_->name(),
                                                       std::move(*frames), sender.get())
                                  : frames.error();
  if (const lane_index home = group.room_->home(); !error && !group.room_->idle_on(home))
    (void)server_->lanes().at(home).post([token = group.queued_.add()] {}, delivery_cost);
  // A full queue refuses many events in a row.
  if (!error || (frames && !server_->limiter().allows("group", server_->lanes().now())))
    return true;
  const auto log = server_->log();
  const std::string nsp = group.nsp_->name();
  const std::string room(group.room_->name());
  lock.unlock();  // The log is code of the application, which must not run under the lock.
  log.error("event of an actor not sent nsp={} room={} event={} reason={}", nsp, room, event.name,
            error.message());
  return true;
}

void room_actors::forget(const room_group& group) {
  const auto found = groups_.find(group.key_);
  if (found != groups_.end() && found->second == &group) groups_.erase(found);
}

// -- one group ------------------------------------------------------------------------------------

room_group::room_group(room_module& module, std::shared_ptr<room_actors> side, nsp_core& nsp,
                       rooms::room_ptr room)
    : caf::abstract_group(module, nsp.name() + "," + std::string(room->name()),
                          module.system().node()),
      side_(std::move(side)),
      nsp_size_(nsp.name().size()),
      nsp_(&nsp),
      room_(std::move(room)),
      key_(room_.get()) {}

caf::error room_group::save(caf::serializer& sink) const {
  std::string scope = side_->scope();
  std::string nsp = identifier().substr(0, nsp_size_);
  std::string room = identifier().substr(nsp_size_ + 1);
  return sink(scope, nsp, room);
}

bool room_group::subscribe(caf::strong_actor_ptr actor) {
  return side_->join(*this, std::move(actor));
}

void room_group::unsubscribe(const caf::actor_control_block* actor) {
  (void)side_->leave(*this, actor);
}

void room_group::enqueue(caf::strong_actor_ptr sender, caf::message_id, caf::message message,
                         caf::execution_unit*) {
  (void)side_->send(*this, message, sender);
}

bool room_group::try_ref() const noexcept {
  auto count = rc_.load(std::memory_order_relaxed);
  while (count != 0) {
    if (rc_.compare_exchange_weak(count, count + 1, std::memory_order_relaxed)) return true;
  }
  return false;
}

// CAF calls this with one reference left (not `decremented`) or with none. In the first case,
// `group_of` may have taken another reference meanwhile, and the group must then stay.
void room_group::request_deletion(bool decremented) const noexcept {
  const auto side = side_;  // This copy keeps the mutex alive.
  {
    const std::unique_lock lock(side->mutex_);
    if (!decremented && rc_.fetch_sub(1, std::memory_order_acq_rel) != 1) return;
    side->forget(*this);
    room_ = {};  // The room is released under the lock, so that its server still exists.
  }
  delete this;
}

}  // namespace detail

// -- public functions -----------------------------------------------------------------------------

void configure(caf::actor_system_config& config, const system_options& settings) {
  lane_options options;
  options.lanes = settings.lanes;
  if (settings.polled) options.drive = lane_drive::polled;
  options.pin_cpus = settings.pin_cpus;
  options.lane_inbox_bytes_max = settings.lane_inbox_bytes_max;
  options.slow_handler = settings.slow_handler;
  options.log = settings.log;
  configure(config, std::move(options));
  detail::add_actor_types(config);
  if (settings.cluster) links::configure(config);
}

void configure(caf::actor_system_config& config, std::size_t lanes) {
  system_options settings;
  settings.lanes = lanes;
  configure(config, settings);
}

caf::group room_of(const nsp& space, std::string_view room) {
  const detail::nsp_use pinned_nsp(space.ref());
  if (!pinned_nsp) return {};
  const auto& side = space.core().server().actors;
  return side == nullptr ? caf::group() : side->group_of(space.core(), room);
}

room_handle::operator caf::group() const {
  return room_of(gossamer::nsp(nsp_), name_);
}

}  // namespace gossamer
