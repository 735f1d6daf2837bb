// Makes, finds and destroys a server's namespaces, and gives each socket a slot in the table of its
// lane.
#include "actors/table/server_core.hpp"

#include "runtime/base/check.hpp"

#include <algorithm>
#include <cstdio>
#include <cstdlib>

namespace gossamer::detail {
namespace {

std::string with_slash(std::string_view name) {
  return name.starts_with('/') ? std::string(name) : "/" + std::string(name);
}

// With recovery, ids do not name lanes: a socket that comes back keeps its id, even on another
// lane.
socketio_options with_implied_options(socketio_options options) {
  if (options.connection_state_recovery) options.ids_name_lanes = false;
  return options;
}

}  // namespace

server_core::server_core(lane_group& lanes, socketio_options options, logger log)
    : work(std::make_shared<work_budget>(options.work_bytes_max)),
      actor_mail(std::make_shared<work_budget>(options.work_bytes_max)),
      lanes_(lanes),
      lane_count_(lanes.size()),
      options_(with_implied_options(std::move(options))),
      log_(std::move(log)),
      slots_(std::make_unique<lane_slots[]>(lanes.size())),
      counts_(std::make_unique<lane_counts[]>(lanes.size())) {}

server_core::~server_core() {
  retire_all();
}

nsp_core& server_core::of(std::string_view name) {
  return *find_or_make(name).core;
}

nsp_ref server_core::ref_of(std::string_view name) {
  return find_or_make(name).ref;
}

server_core::nsp_and_ref server_core::find_or_make(std::string_view name) {
  auto full_name = with_slash(name);
  nsp_core* created = nullptr;
  nsp_and_ref outcome{};
  {
    const std::lock_guard lock(mutex_);
    auto& nsp_entry = namespaces_[full_name];
    if (nsp_entry == nullptr) {
      nsp_entry = make(std::move(full_name));
      created = nsp_entry.get();
      lasting_.push_back(created);
    }
    outcome = {nsp_entry.get(), nsp_entry->ref()};
  }
  announce(created);
  return outcome;
}

nsp_core& server_core::of(nsp_matcher matcher) {
  const std::lock_guard lock(mutex_);
  parents_.push_back(make("/_" + std::to_string(parents_.size())));
  parents_.back()->matcher = std::move(matcher);
  lasting_.push_back(parents_.back().get());
  return *parents_.back();
}

nsp_ptr server_core::make(std::string name) {
  auto created = make_nsp(*this, std::move(name), lanes_, lane_count_);
  if (closed_) retire(*created);
  return created;
}

void server_core::on_new_namespace(nsp_handler handler) {
  const std::lock_guard lock(mutex_);
  new_namespace_.push_back(std::make_shared<const nsp_handler>(std::move(handler)));
}

void server_core::announce(nsp_core* created) {
  if (created == nullptr) return;
  std::vector<std::shared_ptr<const nsp_handler>> handlers;
  {
    const std::lock_guard lock(mutex_);
    handlers = new_namespace_;
  }
  for (const auto& handler : handlers) (*handler)(*created);
}

nsp_core* server_core::find(std::string_view name) const {
  const std::lock_guard lock(mutex_);
  const auto found = namespaces_.find(name);
  return found == namespaces_.end() ? nullptr : found->second.get();
}

nsp_ref server_core::find_ref(std::string_view name) const {
  const std::lock_guard lock(mutex_);
  const auto found = namespaces_.find(name);
  return found == namespaces_.end() ? nsp_ref() : found->second->ref();
}

std::vector<nsp_core*> server_core::parents() const {
  const std::lock_guard lock(mutex_);
  std::vector<nsp_core*> listed;
  listed.reserve(parents_.size());
  for (const auto& nsp : parents_) listed.push_back(nsp.get());
  return listed;
}

std::vector<nsp_core*> server_core::children(const nsp_core& parent) const {
  const std::lock_guard lock(mutex_);
  return parent.children;
}

std::vector<nsp_core*> server_core::namespaces() const {
  const std::lock_guard lock(mutex_);
  std::vector<nsp_core*> listed;
  for (const auto& [name, nsp] : namespaces_) listed.push_back(nsp.get());
  return listed;
}

std::vector<nsp_counts> server_core::count_namespaces(std::size_t names_max,
                                                      nsp_counts& others) const {
  std::vector<nsp_counts> totals;
  const std::lock_guard lock(mutex_);
  for (const auto* nsp : lasting_) {
    const auto sockets = nsp->socket_count() + nsp->sockets_below();
    const auto rooms = nsp->rooms().populated() + nsp->rooms_below();
    if (totals.size() < names_max) {
      totals.push_back({nsp->name(), sockets, rooms});
    } else {
      others.sockets += sockets;
      others.rooms += rooms;
    }
  }
  return totals;
}

std::size_t server_core::child_count() const {
  const std::lock_guard lock(mutex_);
  return child_count_;
}

void server_core::started() {
  running_.store(true, std::memory_order_release);
}

void server_core::each_namespace(const std::function<void(const nsp_core&)>& visit) const {
  const std::lock_guard lock(mutex_);
  for (const auto& [name, nsp] : namespaces_) visit(*nsp);
}

std::vector<rooms::room_ptr> server_core::rooms() const {
  std::vector<rooms::room_ptr> all_rooms;
  const auto add = [&all_rooms](const nsp_ptr& nsp) {
    for (auto& room : nsp->rooms().all()) all_rooms.push_back(std::move(room));
  };
  const std::lock_guard lock(mutex_);
  for (const auto& [name, nsp] : namespaces_) add(nsp);
  std::for_each(parents_.begin(), parents_.end(), add);
  std::for_each(ending_.begin(), ending_.end(), add);
  return all_rooms;
}

void server_core::retire_all() {
  {
    const std::lock_guard lock(mutex_);
    if (std::exchange(closed_, true)) return;
    for (const auto& [name, nsp] : namespaces_) retire(*nsp);
    for (const auto& nsp : parents_) retire(*nsp);
  }
  await_outsiders();
}

namespace {
// The child for which this thread is calling the handlers for new namespaces. That child has no
// sockets yet, so its handlers can be replaced without the lanes' queues.
thread_local const nsp_core* announced_here = nullptr;
}  // namespace

void server_core::publish(nsp_core& nsp, const std::shared_ptr<const nsp_handlers>& handlers) {
  for (std::size_t i = 0; i < lane_count_; ++i) {
    const lane_index index{static_cast<std::uint8_t>(i)};
    if (!running_.load(std::memory_order_acquire) || announced_here == &nsp) {
      nsp.shard(index).handlers = handlers;
      continue;
    }
    (void)lanes_.at(i).post([&nsp, index, handlers] { nsp.shard(index).handlers = handlers; });
  }
}

// -- child namespaces, which come and go ----------------------------------------------------------
//
//     last socket released, no room left ──> taken out: no longer found, its handles are stale
//       ──> service lane: all other threads have left it
//       ──> each lane has run two deliveries: no lane is in it or on its way into it ──> destroyed

nsp_core* server_core::enter(std::string_view name) {
  const std::lock_guard lock(mutex_);
  const auto found = namespaces_.find(name);
  if (found == namespaces_.end() || found->second->is_new) return nullptr;
  ++found->second->users;
  return found->second.get();
}

server_core::entered_child server_core::enter_child(nsp_core& parent, std::string_view name,
                                                    std::function<void()> retry) {
  nsp_core* entered = nullptr;
  {
    const std::lock_guard lock(mutex_);
    const auto nsp_entry = namespaces_.find(name);
    if (nsp_entry != namespaces_.end() && nsp_entry->second->is_new) {
      nsp_entry->second->waiting_joins.push_back(std::move(retry));
      return {nullptr, /*is_late=*/true};
    }
    if (nsp_entry != namespaces_.end()) {
      ++nsp_entry->second->users;
      return {nsp_entry->second.get()};
    }
    if (child_count_ >= options_.child_namespaces_max) end_unused();
    if (child_count_ >= options_.child_namespaces_max) return {};
    auto created = make(std::string(name));
    created->users = 1;
    created->is_new = true;
    created->adopt(parent);
    created->place_in_parent = parent.children.size();
    parent.children.push_back(created.get());
    ++child_count_;
    entered = created.get();
    namespaces_.emplace(std::string(name), std::move(created));
  }
  announced_here = entered;
  announce(entered);
  announced_here = nullptr;
  std::vector<std::function<void()>> waiting;
  {
    const std::lock_guard lock(mutex_);
    entered->is_new = false;
    waiting.swap(entered->waiting_joins);
  }
  for (const auto& join : waiting) join();
  return {entered};
}

void server_core::hold(nsp_core& nsp) {
  if (nsp.parent == nullptr) return;
  const std::lock_guard lock(mutex_);
  GOSSAMER_CHECK(nsp.users != 0);
  ++nsp.users;
}

void server_core::leave(nsp_core& nsp) {
  if (nsp.parent == nullptr) return;
  const std::lock_guard lock(mutex_);
  GOSSAMER_CHECK(nsp.users != 0);
  --nsp.users;
  if (options_.cleanup_empty_child_namespaces && is_unused(nsp)) take_out(nsp);
}

bool server_core::is_unused(const nsp_core& child) const {
  return child.users == 0 && child.rooms().size() == 0 && !closed_;
}

void server_core::end_unused() {
  const auto now = lane::current()->now();
  if (now - swept_at_ < seconds(1)) return;
  swept_at_ = now;
  std::vector<nsp_core*> unused;
  for (const auto& [name, nsp] : namespaces_) {
    if (nsp->parent != nullptr && is_unused(*nsp)) unused.push_back(nsp.get());
  }
  for (auto* nsp : unused) take_out(*nsp);
}

void server_core::take_out(nsp_core& child) {
  GOSSAMER_CHECK(child.users == 0 && !child.is_new);
  auto& siblings = child.parent->children;
  GOSSAMER_CHECK(child.place_in_parent < siblings.size() &&
                 siblings[child.place_in_parent] == &child);
  siblings[child.place_in_parent] = siblings.back();
  siblings[child.place_in_parent]->place_in_parent = child.place_in_parent;
  siblings.pop_back();
  --child_count_;
  auto found = namespaces_.find(child.name());
  GOSSAMER_CHECK(found != namespaces_.end() && found->second.get() == &child);
  ending_.push_back(std::move(found->second));
  namespaces_.erase(found);
  retire(child);
  end_later(child);
}

struct server_core::grace {
  server_core& server;
  nsp_core& ending;
  std::atomic<std::size_t> lanes_left{0};
  int rounds_left = 2;

  grace(server_core& owner, nsp_core& taken_out) : server(owner), ending(taken_out) {}

  static void begin(const std::shared_ptr<grace>& self) {
    (void)self->server.lanes_.service().post([self] {
      if (outsiders_have_left()) return next_round(self);
      begin(self);  // Try again after the lane's other work.
    });
  }

  // A stopped lane refuses the delivery. The round then never ends, and the namespace ends with the
  // server.
  static void next_round(const std::shared_ptr<grace>& self) {
    if (self->rounds_left-- == 0) return self->server.destroy(self->ending);
    const auto count = self->server.lane_count_;
    self->lanes_left = count;
    for (std::size_t i = 0; i < count; ++i) {
      (void)self->server.lanes_.at(i).post([self] {
        if (--self->lanes_left == 0) next_round(self);
      });
    }
  }
};

void server_core::end_later(nsp_core& taken_out) {
  grace::begin(std::make_shared<grace>(*this, taken_out));
}

void server_core::destroy(nsp_core& ended) {
  nsp_ptr last;  // The namespace is destroyed after the mutex is released.
  const std::lock_guard lock(mutex_);
  // If a handle to one of its rooms is left, the namespace stays until the server ends.
  if (!ended.rooms().all().empty()) return;
  const auto found = std::find_if(ending_.begin(), ending_.end(),
                                  [&](const nsp_ptr& nsp) { return nsp.get() == &ended; });
  GOSSAMER_CHECK(found != ending_.end() && ended.socket_count() == 0);
  last = std::move(*found);
  *found = std::move(ending_.back());
  ending_.pop_back();
}

// -- sockets -------------------------------------------------------------------------------------

void server_core::enlist(socket_core& socket) {
  auto& home = socket.session->home();
  auto& table = slots_[static_cast<std::size_t>(home.index())];
  if (table.free.empty()) {
    table.free.push_back(static_cast<std::uint32_t>(table.slots.size()));
    table.slots.emplace_back();
  }
  socket.slot = table.free.back();
  table.free.pop_back();
  auto& socket_slot = table.slots[socket.slot];
  GOSSAMER_CHECK(socket_slot.socket == nullptr && socket.state == socket_state::connecting);
  socket_slot.socket = &socket;
  socket.generation = socket_slot.generation;
  // Clients of revision 3 know only the id of their session.
  if (socket.session->revision() == 3) {
    socket.id = *socket_id::parse(socket.session->id().text());
    socket.has_old_name = socket.nsp.name() != "/";
  } else {
    socket.id = socket_id(home.random(), lanes_.tag(), home.index());
  }
}

void server_core::delist(socket_core& socket) {
  auto& table = slots_[static_cast<std::size_t>(socket.home().index())];
  auto& socket_slot = table.slots[socket.slot];
  GOSSAMER_CHECK(socket_slot.socket == &socket);
  GOSSAMER_CHECK(socket.state == socket_state::closed && socket.memberships().empty());
  socket_slot.socket = nullptr;
  ++socket_slot.generation;
  table.free.push_back(socket.slot);
}

socket_core* server_core::find(const socket_ref& socket_handle) const {
  const auto& table = slots_[static_cast<std::size_t>(socket_handle.home)];
  if (socket_handle.slot >= table.slots.size()) return nullptr;
  const auto& socket_slot = table.slots[socket_handle.slot];
  return socket_slot.generation == socket_handle.generation ? socket_slot.socket : nullptr;
}

error_code server_core::to_error(post_result posted) {
  switch (posted) {
    case post_result::accepted: return {};
    case post_result::full: return errc::lane_full;
    case post_result::closed: break;
  }
  return errc::server_stopped;
}

// A call on the wrong thread is the application's mistake, so it gets advice instead of a failed
// check.
socket_core* on_lane(const socket_ref& socket_handle) {
  const nsp_use pinned_nsp(socket_handle);
  if (!pinned_nsp) return nullptr;
  auto& server = socket_handle.nsp->server();
  if (server.lanes().at(socket_handle.home).is_current()) return server.find(socket_handle);
  std::fputs(
      "gossamer: rooms, data, handshake, on or another method of a socket that only its lane may "
      "call was called on another thread. Call it in a handler of that socket, or go there by "
      "socket.post or co_await gossamer::switch_to; docs/threads.md says what any thread may "
      "call.\n",
      stderr);
  std::abort();
}

}  // namespace gossamer::detail
