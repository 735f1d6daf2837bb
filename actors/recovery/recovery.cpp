// Begins, stores, expires and resumes the sessions of connection state recovery, separately on each
// lane.
#include "actors/recovery/recovery.hpp"

#include "actors/handlers/dispatch.hpp"
#include "actors/recovery/lane_mover.hpp"
#include "actors/recovery/recovery_nodes.hpp"
#include "actors/recovery/recovery_parts.hpp"
#include "actors/socketio/read_back.hpp"
#include "actors/table/member_observer.hpp"
#include "runtime/base/accounts.hpp"
#include "runtime/base/check.hpp"
#include "runtime/base/random.hpp"

#include <algorithm>
#include <bit>
#include <fmt/format.h>
#include <unordered_set>
#include <utility>

namespace gossamer::detail {
namespace {

// The offset of a marker has this bit as its highest. The offsets of stored events are lower.
constexpr recovery_offset marker_bit = recovery_offset{1} << 62U;

// Returns a generator with the seed of the lanes, which only tests set, or else with a random seed.
seeded_random random_for(const lane_group& lanes) {
  const auto seed = lanes.options().seed;
  return seeded_random(seed ? *seed : kernel_random().next());
}

// `["a",1]` becomes `["a",1,"offset"]`.
std::string with_last_argument(std::string_view array, std::string_view offset) {
  const auto end = array.rfind(']');
  std::string longer;
  longer.reserve(array.size() + offset.size() + 3);
  longer += array.substr(0, end);
  longer += ",\"";
  longer += offset;
  longer += "\"]";
  return longer;
}

// Returns the frames of an event, with `offset` appended as its last argument.
socketio::frame_set with_offset(const nsp_core& nsp, const socketio::frame_set& frames,
                                recovery_offset offset) {
  const auto list = frames.frames();
  if (list.empty()) return frames;
  const auto text = to_text(offset);
  const bool is_plain = list.front().plain_only();
  if (nsp.address().parser == nullptr) {
    const auto payload = list.front().payload();  // The text of an event ends with its JSON array.
    auto first = shared_frame::make(frame_kind::text,
                                    {payload.substr(0, payload.rfind(']')), ",\"", text, "\"]"});
    if (is_plain) first.set_plain_only();
    if (list.size() == 1) return socketio::frame_set(std::move(first));
    std::vector<shared_frame> extended(list.begin(), list.end());
    extended.front() = std::move(first);
    return socketio::frame_set(std::move(extended));
  }
  // The messages of another parser cannot be extended, so the event is decoded and encoded again.
  const auto packet = socketio::read_back(frames, nsp.address().parser);
  if (!packet) return frames;
  auto longer = socketio::encode_packet(socketio::packet_type::event, nsp.address(), std::nullopt,
                                        with_last_argument(packet->payload, text),
                                        packet->args.attachments());
  if (is_plain) longer.set_plain_only();
  return longer;
}

// Returns true if the parser has written the event's offset into its frames.
bool shows_offset(const stored_event& event) {
  const std::string offset = to_text(event.offset);
  return std::ranges::any_of(event.frames.frames(), [&offset](const shared_frame& frame) {
    return frame.payload().rfind(offset) != std::string_view::npos;
  });
}

// A session is kept unless one side has disconnected it on purpose, or its input was malformed.
bool is_recoverable(disconnect_reason reason) {
  return reason != disconnect_reason::client_namespace_disconnect &&
         reason != disconnect_reason::server_namespace_disconnect &&
         reason != disconnect_reason::parse_error;
}

}  // namespace

recovery::recovery(server_core& server, const connection_state_recovery_options& options,
                   std::size_t lanes)
    : server_(server), options_(options), mover_(std::make_unique<lane_mover>(*this, lanes)) {
  // Each lane starts at a random offset. Clients keep their offsets across nodes and restarts, so
  // the offsets of all processes must differ.
  constexpr unsigned spare_bits = 8;
  auto random = random_for(server.lanes());
  const recovery_limits limits{options.max_disconnection_duration, options.session_events_max};
  for (std::size_t i = 0; i < lanes; ++i) {
    parts_.push_back(std::make_unique<lane_part>(
        *this, limits, lane_index{static_cast<std::uint8_t>(i)}, random.next() >> spare_bits));
  }
}

void recovery::enter_cluster() {
  if (server_.services == nullptr) return;
  auto random = random_for(server_.lanes());
  for (const auto& each_part : parts_) {
    node_sides_.push_back(std::make_unique<node_side>(*this, each_part->index, random.next()));
  }
  service_ = std::make_shared<node_service>(*this);
  service_->start();
}

recovery::~recovery() = default;

void recovery::clear_lane(lane_index lane) {
  auto& lane_state = part(lane);
  lane_state.cancel();
  mover_->clear(lane);
  if (!node_sides_.empty()) node_sides_[static_cast<std::size_t>(lane)]->clear();
  while (const auto* const session = lane_state.away.oldest()) (void)lane_state.take(session->pid);
}

void recovery::close() {
  for (const auto& each_part : parts_) clear_lane(each_part->index);
}

recovery_totals recovery::totals() const {
  const auto load = [](const auto& counter) { return counter.load(std::memory_order_relaxed); };
  recovery_totals sum{load(counts_.recovered), load(counts_.unknown),
                      load(counts_.gaps),      load(counts_.sessions_dropped),
                      load(stored_.dropped),   load(counts_.given),
                      load(counts_.taken)};
  for (const auto& each_part : parts_) sum.sessions += load(each_part->away_count);
  sum.events = load(stored_.events);
  sum.bytes = load(stored_.bytes);
  return sum;
}

recovery::lane_part& recovery::part(lane_index lane) const {
  return *parts_[static_cast<std::size_t>(lane)];
}

// -- making room ----------------------------------------------------------------------------------

void recovery::lane_part::on_timer(time_point) {
  armed_for = time_point::max();
  discard_due();
  sweep();
}

// Destroys revoked sessions first, and then expired sessions, until the turn's work is used up.
void recovery::lane_part::discard_due() {
  constexpr std::size_t steps_per_session = 100;
  for (std::size_t steps = 0; steps < steps_per_turn; steps += steps_per_session) {
    const auto* const session = revoked.empty() ? away.oldest() : away.find(revoked.back());
    if (revoked.empty() && (session == nullptr || session->until > now())) return;
    if (!revoked.empty()) revoked.pop_back();
    if (session == nullptr) continue;
    steps += session->tail.size();
    owner.discard(index, session->pid);
  }
}

void recovery::lane_part::sweep() {
  log().sweep(now(), steps_per_turn);
  const std::uint64_t dropped_count = owner.stored_.dropped;
  if (owner.logged_drop_count_.exchange(dropped_count) < dropped_count)
    owner.warn_of_limit("bytes_max");
  if (!events.is_shrinking() && std::exchange(is_shrinking, false)) --owner.shrinking_lanes_;
  arm();
}

void recovery::lane_part::arm() {
  time_point due = revoked.empty() ? events.wake() : now();
  if (const auto* const oldest = away.oldest()) due = std::min(due, oldest->until);
  due = std::max(due, now() + milliseconds(1));
  if (due < armed_for) home().arm(*this, armed_for = due);
}

// An event is freed when all lanes have dropped it. So near the limit, all lanes shrink by the same
// fraction, in small steps. A lane that finds the node over the limit cannot wait for the other
// lanes, and shrinks to an equal share at once.
void recovery::make_room(lane_part& lane_state) {
  if (lane_state.events.take_overflow()) warn_of_limit("session_events_max");
  const std::size_t total = stored_.bytes;
  if (total <= options_.bytes_max / 16 * 15) return lane_state.arm();
  const std::size_t target = options_.bytes_max / 8 * 7;
  const std::size_t share = target / parts_.size();
  const auto shrink = [share, ratio = static_cast<double>(target) /
                                      static_cast<double>(total)](lane_part& each_part) {
    each_part.is_shrinking = true;
    each_part.log().shrink_to(std::max(
        share, static_cast<std::size_t>(static_cast<double>(each_part.events.bytes()) * ratio)));
    each_part.sweep();
  };
  if (std::size_t none = 0; shrinking_lanes_.compare_exchange_strong(none, parts_.size())) {
    for (const auto& each_part : parts_) {
      if (each_part.get() != &lane_state)
        (void)each_part->home().post([shrink, &other = *each_part] { shrink(other); });
    }
    return shrink(lane_state);
  }
  if (total > options_.bytes_max &&
      lane_state.events.bytes() > options_.bytes_max / parts_.size()) {
    lane_state.log().shrink_to(share);
    lane_state.events.sweep(lane_state.now());
  }
  lane_state.sweep();
}

// -- sending --------------------------------------------------------------------------------------

void recovery::missed(lane_index lane) {
  part(lane).gap_count.fetch_add(1);
}

namespace {

// A selection in the form that away_sessions takes.
struct resolved_selection {
  std::vector<const void*> rooms, except;
  std::vector<socket_id> ids, except_ids;
  recovery_selection selection;

  explicit resolved_selection(const selection_job& job) {
    for (const auto& room : job.rooms) rooms.push_back(room.get());
    for (const auto& room : job.except) except.push_back(room.get());
    for (const auto& own_room : job.ids) {
      if (!own_room.old_name) ids.push_back(own_room.id);
    }
    for (const auto& own_room : job.except_ids) {
      if (!own_room.old_name) except_ids.push_back(own_room.id);
    }
    if (job.sender) except_ids.push_back(job.sender->id);
    selection = {&job.nsp, job.whole_nsp, rooms, ids, except, except_ids};
  }
};

}  // namespace

recovery::recorder::recorder(recovery& owner, const nsp_core& nsp, lane_index current_lane,
                             const socketio::frame_set& frames, const event_stamp& stamp)
    : part_(owner.part(current_lane)), nsp_(nsp), frames_(frames), stamp_(stamp) {}

recovery::recorder::~recorder() {
  if (stored_ == nullptr) return;
  part_.events.finish(added_);
  part_.owner.make_room(part_);
}

void recovery::recorder::store() {
  const auto make = [this] {
    const auto offset = part_.events.next_offset();
    return std::make_shared<const stored_event>(
        offset, stamp_,
        part_.owner.is_for_stops_only ? frames_ : with_offset(nsp_, frames_, offset));
  };
  if (job_ != nullptr) job_->stored_once([&] { job_->stored = make(); });
  event_ptr event = job_ != nullptr ? job_->stored : make();
  stored_ = event.get();
  added_ = part_.log().add(std::move(event), part_.now());
}

bool recovery::recorder::record(recovery_session& session) {
  if (!session.cursors.empty() && skips(session.cursors, stamp_.origin, stamp_.serial))
    return false;
  if (stored_ == nullptr) store();
  part_.events.record(session.tail, added_);
  return true;
}

bool recovery::recorder::concerns_connected() const {
  return !part_.owner.is_for_stops_only || part_.with_cursors_count != 0;
}

bool recovery::recorder::record(const socket_core& socket) {
  recovery_session* const session = part_.slot_of(socket).session.get();
  if (part_.owner.is_for_stops_only)
    return session == nullptr || !skips(session->cursors, stamp_.origin, stamp_.serial);
  if (stored_ == nullptr) store();
  return session == nullptr || record(*session);
}

void recovery::recorder::record_away(const selection_job& job) {
  job_ = &job;
  if (part_.away.size() == 0) return;
  part_.away.select(resolved_selection(job).selection,
                    [this](recovery_session& session) { record(session); });
}

bool recovery::recorder::record_away(const socket_id& id) {
  part_.away.select({.nsp = &nsp_, .ids = {&id, 1}},
                    [this](recovery_session& session) { record(session); });
  return stored_ != nullptr;
}

// -- ending sessions ------------------------------------------------------------------------------

void recovery::discard(lane_index current_lane, const session_id& pid) {
  if (const auto session = part(current_lane).take(pid)) router_.forget(session->pid, session->id);
}

// Destroying many sessions takes long. So all are marked at once, and destroyed over several turns.
void recovery::discard(lane_index current_lane, const selection_job& job,
                       const std::optional<std::vector<std::string>>& left_rooms) {
  auto& lane_state = part(current_lane);
  if (lane_state.away.size() == 0) return;
  std::unordered_set<std::string_view> names;
  if (left_rooms) names.insert(left_rooms->begin(), left_rooms->end());
  const auto is_left = [&names](const rooms::room_ptr& room) {
    return names.contains(room->name());
  };
  lane_state.away.select(resolved_selection(job).selection, [&](recovery_session& session) {
    if (left_rooms && !names.contains(session.id.text()) &&
        std::ranges::none_of(away_state::of(session).rooms, is_left))
      return;
    if (!std::exchange(session.is_revoked, true)) lane_state.revoked.push_back(session.pid);
  });
  lane_state.discard_due();
  lane_state.arm();
}

void recovery::revoke_all(lane_index current_lane) {
  auto& lane_state = part(current_lane);
  for (const auto& [pid, socket] : lane_state.connected)
    lane_state.slot_of(*socket).session->is_revoked = true;
  lane_state.away.each([&](recovery_session& session) {
    if (!std::exchange(session.is_revoked, true)) lane_state.revoked.push_back(session.pid);
    return true;
  });
  lane_state.arm();
}

bool recovery::has_ended(const recovery_session& session) const {
  using session_recovery::cursor_state;
  const auto ends_session = [this](const auto& cursor) {
    const cursor_state state = cursor->state;
    return state == cursor_state::lacks_removals ||
           (state == cursor_state::lacks_events && server_.gaps_end_sessions());
  };
  return session.is_revoked || std::ranges::any_of(session.cursors, ends_session);
}

// Only connected sessions are visited. A session that is away fails when it is claimed or offered.
void recovery::close_ended(lane_index current_lane) {
  auto& lane_state = part(current_lane);
  lane_state.home().check();
  lane_state.will_close_ended = false;
  std::vector<socket_ref> ended;
  for (const auto& [pid, socket] : lane_state.connected) {
    if (has_ended(*lane_state.slot_of(*socket).session)) ended.push_back(socket->ref());
  }
  for (const socket_ref& socket_handle : ended) (void)close_connection(socket_handle);
}

// -- sockets --------------------------------------------------------------------------------------

void recovery::begin(socket_core& socket, recovery_offset start) {
  begin(socket, start, {socket.home().random(), server_.lanes().tag(), socket.home_lane});
}

void recovery::begin(socket_core& socket, recovery_offset start, const session_id& pid) {
  auto& lane_state = part(socket.home_lane);
  GOSSAMER_CHECK(lane_state.slot_of(socket).session == nullptr);
  lane_state.slot_of(socket) = {
      pid, std::make_unique<recovery_session>(lane_state.log(), pid, socket.id, start)};
  lane_state.slot_of(socket).session->connected_at = lane_state.now();
  update_account(socket);
  lane_state.connected[pid] = &socket;
}

const session_id& recovery::pid_of(const socket_core& socket) const {
  return part(socket.home_lane).slot_of(socket).pid;
}

void recovery::update_account(const socket_core& socket) {
  if (const auto& session = part(socket.home_lane).slot_of(socket).session)
    session->tail.account = socket.session->account();
}

void recovery::pinged(const socket_core& socket) {
  update_account(socket);
  auto& lane_state = part(socket.home_lane);
  if (const auto& session = lane_state.slot_of(socket).session)
    lane_state.log().pinged(session->tail);
}

void recovery::ponged(const socket_core& socket) {
  auto& lane_state = part(socket.home_lane);
  if (const auto& session = lane_state.slot_of(socket).session)
    lane_state.log().ponged(session->tail);
}

void recovery::stopping(const socket_core& socket) {
  auto& lane_state = part(socket.home_lane);
  auto& slot = lane_state.slot_of(socket);
  if (!is_for_stops_only || slot.session == nullptr) return;
  const recovery_offset offset = marker_bit | lane_state.events.next_offset();
  lane_state.log().restart(slot.session->tail, offset);
  slot.has_marker = true;
  const auto marker =
      socketio::encode_packet(socketio::packet_type::event, socket.nsp.address(), std::nullopt,
                              with_last_argument(R"(["gossamer:moving"])", to_text(offset)));
  (void)socket.session->send(marker.frames());
}

bool recovery::leave(const socket_core& socket, disconnect_reason reason) {
  auto& lane_state = part(socket.home_lane);
  update_account(socket);
  const bool may_lack_events = is_for_stops_only && !lane_state.slot_of(socket).has_marker;
  session_ptr session = std::exchange(lane_state.slot_of(socket), {}).session;
  if (session == nullptr) return false;
  lane_state.connected.erase(session->pid);
  if (!session->cursors.empty()) --lane_state.with_cursors_count;
  if (!is_recoverable(reason) || session->is_revoked || may_lack_events) {
    router_.forget(session->pid, socket.id);
    return false;
  }
  session->has_left_own_room = socket.has_left_own_room;
  session->until = lane_state.now() + options_.max_disconnection_duration;
  std::vector<rooms::room_ptr> rooms;
  for (const auto& membership : socket.memberships()) rooms.push_back(membership.joined_room);
  session->resources =
      std::make_shared<away_state>(socket.nsp, socket.home_lane, socket.id, std::move(rooms));
  put_away(socket.home_lane, std::move(session));
  evict_surplus(lane_state);
  return true;
}

void recovery::store_data(socket_core& socket, const session_id& pid) {
  if (socket.extras == nullptr) return;
  const auto* session = part(socket.home_lane).away.find(pid);
  if (session == nullptr) return;
  auto& state = away_state::of(*session);
  state.data = {socket.extras->data, socket.extras->typed_data};
}

void recovery::put_away(lane_index current_lane, session_ptr session) {
  GOSSAMER_CHECK(away_state::of(*session).home == current_lane);
  auto& lane_state = part(current_lane);
  (void)lane_state.take(session->pid);
  recovery_log::disconnected(session->tail);
  lane_state.index_away(std::move(session));
  lane_state.arm();
}

// Slots are reused, so their number is the most sockets that the lane has had at once, and a client
// cannot raise it by reconnecting. The factor leaves space for the sessions of clients that have
// come back without recovering.
std::size_t recovery::sessions_max_of(const lane_part& lane_state) const {
  if (options_.sessions_max != 0)
    return std::max<std::size_t>(1, options_.sessions_max / parts_.size());
  return base_session_count / parts_.size() + 2 * lane_state.sockets.size();
}

void recovery::warn(std::string_view text) const {
  if (server_.limiter().allows(text, server_.lanes().now()))
    server_.log().warn("recovery: {}", text);
}

void recovery::warn_of_limit(std::string_view option) const {
  warn(fmt::format("connection_state_recovery_{} is reached, so some clients may not recover",
                   option));
}

void recovery::evict_surplus(lane_part& lane_state, const session_id& arriving) {
  while (lane_state.away.total_weight() > sessions_max_of(lane_state)) {
    // A moving session is about to leave, or has not brought its account from another node yet.
    const auto* const session =
        lane_state.away.next_to_evict([&](const recovery_session& candidate) {
          return !away_state::of(candidate).is_moving && candidate.pid != arriving;
        });
    if (session == nullptr) return;
    discard(lane_state.index, session->pid);
    counts_.sessions_dropped.fetch_add(1, std::memory_order_relaxed);
    warn_of_limit("sessions_max");
  }
}

void recovery::lane_part::index_away(session_ptr session) {
  const auto& state = away_state::of(*session);
  std::vector<const void*> rooms;
  rooms.reserve(state.rooms.size());
  // Clients choose the names of rooms, so a session with very long names counts as several
  // sessions.
  constexpr std::size_t name_bytes_per_session = 8U << 10U;
  std::size_t name_bytes = 0;
  for (const auto& room : state.rooms) {
    rooms.push_back(room.get());
    name_bytes += room->name().size();
  }
  // The node that these sessions come from has bounded them, and this node may have no clients yet.
  const bool is_exempt =
      owner.options_.sessions_max == 0 && (state.is_inherited || state.is_moving);
  away.put(std::move(session), &state.nsp, rooms,
           is_exempt ? 0 : 1 + name_bytes / name_bytes_per_session);
  away_count.store(away.size(), std::memory_order_relaxed);
}

void recovery::join(lane_index current_lane, const selection_job& job,
                    std::span<const rooms::room_ptr> joined, bool is_late) {
  auto& lane_state = part(current_lane);
  if (lane_state.away.size() == 0) return;
  std::vector<recovery_session*> selected;
  lane_state.away.select(resolved_selection(job).selection,
                         [&](recovery_session& session) { selected.push_back(&session); });
  for (recovery_session* const session : selected) {
    auto& state = away_state::of(*session);
    std::unordered_set<const rooms::room*> new_rooms;
    for (const auto& room : joined) new_rooms.insert(room.get());
    for (const auto& room : state.rooms) new_rooms.erase(room.get());
    if (new_rooms.empty()) continue;
    if (is_late || state.is_offered) {
      if (!std::exchange(session->is_revoked, true)) lane_state.revoked.push_back(session->pid);
      continue;
    }
    for (const auto& room : joined) {
      if (new_rooms.erase(room.get()) == 0) continue;
      state.join(room);
      if (member_observer* const observer = state.nsp.observer)
        observer->on_joined_away(state.data.typed, room->name());
    }
    lane_state.index_away(lane_state.take(session->pid));
  }
  lane_state.arm();
}

// -- returning clients ----------------------------------------------------------------------------

bool recovery::may_know(recovery_offset offset) const {
  return !is_for_stops_only || std::bit_floor(offset) == marker_bit;
}

bool recovery::can_resume(lane_index current_lane, const return_ticket& ticket) {
  auto& lane_state = part(current_lane);
  auto* const session = lane_state.away.find(ticket.pid);
  if (session == nullptr || session->until <= lane_state.now() || has_ended(*session)) return false;
  if (server_.nodes != nullptr && server_.nodes->may_miss_messages()) return false;
  if (!lane_state.log().confirm(session->tail, ticket.offset)) return false;
  if (!has_events_without_offsets) return true;
  const stored_event* const doubtful = lane_state.events.first_sent_unconfirmed(session->tail);
  return doubtful == nullptr || shows_offset(*doubtful);
}

bool recovery::finish_claim(lane_index current_lane, const return_ticket& ticket) {
  if (can_resume(current_lane, ticket)) return true;
  const auto lost = part(current_lane).take(ticket.pid);
  if (lost) router_.forget(lost->pid, lost->id);
  auto& counter = lost ? counts_.gaps : counts_.unknown;
  counter.fetch_add(1, std::memory_order_relaxed);
  return false;
}

void recovery::claim(nsp_core& nsp, lane_index current_lane, const return_ticket& ticket,
                     std::function<bool()> is_waiting, std::function<void(bool)> done) {
  if (!node_sides_.empty()) {
    return node_sides_[static_cast<std::size_t>(current_lane)]->claim(
        nsp, ticket, std::move(is_waiting), std::move(done));
  }
  mover_->claim(nsp, current_lane, ticket, std::move(is_waiting), std::move(done));
}

void recovery::give_up(lane_index current_lane, const session_id& pid) {
  const auto* session = part(current_lane).away.find(pid);
  if (session == nullptr) return;
  auto& state = away_state::of(*session);
  state.is_claimed = state.is_offered = false;
}

void recovery::prepare(socket_core& socket, const session_id& pid) {
  auto* const session = part(socket.home_lane).away.find(pid);
  if (session == nullptr) return;
  auto& state = away_state::of(*session);
  socket.id = session->id;
  socket.recovered = true;
  // The session's user is charged here, because the middleware that named the user may be skipped.
  if (is_user(session->tail.account)) socket.session->charge_to(session->tail.account);
  part(socket.home_lane).slot_of(socket).pid = pid;
  if (member_observer* const observer = state.nsp.observer)
    observer->on_recovering(state.data.typed);
  if (state.data.untyped.empty() && state.data.typed.empty()) return;
  socket.extra().data = state.data.untyped;
  socket.extra().typed_data = state.data.typed;
}

std::vector<rooms::room_ptr> recovery::rooms_of(lane_index current_lane,
                                                const session_id& pid) const {
  const auto* const session = part(current_lane).away.find(pid);
  return session == nullptr ? std::vector<rooms::room_ptr>() : away_state::of(*session).rooms;
}

std::optional<recovery::resumed_session> recovery::resume(socket_core& socket,
                                                          const return_ticket& ticket) {
  if (!finish_claim(socket.home_lane, ticket)) return std::nullopt;
  auto& lane_state = part(socket.home_lane);
  session_ptr session = lane_state.take(ticket.pid);
  resumed_session resumed;
  resumed.missed = lane_state.events.resume(session->tail);
  resumed.rooms = away_state::of(*session).rooms;
  resumed.resources = std::move(session->resources);
  // The connection is dated near the start of this attempt, however long the admission took. So
  // `is_outdated` does not reject an attempt that clearly began later.
  session->connected_at =
      std::min<time_point>(lane_state.now(), ticket.presented_at + 2 * clock_error);
  GOSSAMER_CHECK(lane_state.slot_of(socket).session == nullptr);
  if (!session->cursors.empty()) ++lane_state.with_cursors_count;
  lane_state.slot_of(socket) = {ticket.pid, std::move(session)};
  lane_state.connected[ticket.pid] = &socket;
  counts_.recovered.fetch_add(1, std::memory_order_relaxed);
  return resumed;
}

}  // namespace gossamer::detail
