#include "actors/remote/actor_router_caf.hpp"

#include "gossamer/actors.hpp"

#include <caf/actor_registry.hpp>
#include <caf/binary_deserializer.hpp>
#include <caf/binary_serializer.hpp>
#include <caf/make_actor.hpp>

#include <algorithm>
#include <stdexcept>

namespace gossamer::detail {

using cluster::priority;

namespace {

constexpr auto any_number = ~std::uint64_t{0};

std::string frame_of(actor_frame kind) {
  return {static_cast<char>(kind)};
}

std::string frame_of(actor_frame kind, std::uint64_t number) {
  auto frame = frame_of(kind);
  wire::put_varint(frame, number);
  return frame;
}

void put_name(std::string& frame, const named_actor& one) {
  wire::put_varint(frame, one.actor);
  wire::put_text(frame, one.name);
}

}  // namespace

actor_router::actor_router(caf::actor_system& system, lane_group& lanes)
    : system_(system),
      service_(lanes.service().shared_from_this()),
      view_(wall_microseconds()),
      view_now_(view_.now()),
      proxies_(system, *this) {
  unit_.system_ptr(&system);
  unit_.proxy_registry_ptr(&proxies_);
}

// -- names ----------------------------------------------------------------------------------------

void actor_router::add(const std::string& name, const caf::actor& who) {
  const auto handle = caf::actor_cast<caf::strong_actor_ptr>(who);
  const char* wrong = nullptr;
  if (name.empty() || name.size() > actor_names::name_bytes_max) {
    wrong = "an actor's name has 1 to 256 bytes";
  } else if (handle == nullptr) {
    wrong = "the actor to be registered is an empty handle";
  } else if (dynamic_cast<const remote_proxy*>(handle->get()) != nullptr) {
    wrong = "only the actor's own node can register it";
  }
  if (wrong != nullptr) throw std::invalid_argument(std::string("gossamer: ") + wrong);
  const std::shared_lock open(gate_);
  if (ended_) return;
  known_.add(handle);
  if (!names_.add(name, handle)) return;
  // CAF calls the function at once if the actor has ended already.
  handle->get()->attach_functor([weak = weak_from_this(), id = handle->id()] {
    if (const auto self = weak.lock()) self->names_.remove_all(id);
  });
}

std::vector<caf::actor> actor_router::find_all(const std::string& name) {
  return find(name, ~std::size_t{0});
}

caf::actor actor_router::find(const std::string& name) {
  const auto found = find(name, 1);
  return found.empty() ? caf::actor() : found.front();
}

std::vector<caf::actor> actor_router::find(const std::string& name, std::size_t at_most) {
  std::vector<caf::actor> all;
  const std::shared_lock open(gate_);
  if (ended_) return all;
  const auto take = [&](const caf::strong_actor_ptr& found) {
    if (found != nullptr) all.push_back(caf::actor_cast<caf::actor>(found));
  };
  const auto holders = names_.find(name);
  if (holders.here != 0) take(own_actor(holders.here));
  for (const auto& [node, actor] : holders.elsewhere) {
    if (all.size() >= at_most) break;
    take(proxies_.get_or_put(node, actor));
  }
  return all;
}

caf::strong_actor_ptr actor_router::own_actor(caf::actor_id who) {
  if (auto known = known_.find(who)) return known;
  return system_.registry().get(who);  // CAF notes those whose handles were in messages
}

caf::strong_actor_ptr actor_router::make_proxy(caf::node_id node, caf::actor_id actor) {
  const auto home = names_.member_with(node);
  if (!home) return nullptr;  // it has gone, or this node does not know it yet
  push(*home, frame_of(actor_frame::watch, actor));
  caf::actor_config config;
  return caf::make_actor<remote_proxy, caf::strong_actor_ptr>(actor, node, &system_, config,
                                                              shared_from_this(), *home);
}

// -- telling --------------------------------------------------------------------------------------

void actor_router::announce(const named_actor& one) {
  auto frame = frame_of(actor_frame::names);
  put_name(frame, one);
  push_to_all(frame);
}

/// Sends a frame that is not an envelope. After a gap both nodes tell each other everything again.
void actor_router::tell(const node_id& to, const bytes& frame) {
  if (peers_.contains(to)) (void)node_.send(to, frame, priority::control, false);
}

void actor_router::tell_all(const node_id& to, bool asks) {
  std::vector<char> frame{static_cast<char>(actor_frame::hello), static_cast<char>(asks)};
  caf::binary_serializer sink(&unit_, frame);
  auto own = system_.node();
  (void)sink(view_.now(), own);
  tell(to, bytes(frame.data(), frame.size()));
  constexpr std::size_t frame_bytes = 32U << 10U;
  auto names = frame_of(actor_frame::names);
  names_.each([&](const named_actor& one) {
    put_name(names, one);
    if (names.size() < frame_bytes) return;
    tell(to, bytes(std::exchange(names, frame_of(actor_frame::names))));
  });
  tell(to, bytes(names));
  tell(to, bytes(frame_of(actor_frame::told)));
  for (const auto& one : proxies_.get_all(names_.system_of(to))) {
    // CAF also notes those that could not be made.
    if (one != nullptr) tell(to, bytes(frame_of(actor_frame::watch, one->id())));
  }
}

// -- members --------------------------------------------------------------------------------------

void actor_router::open(const node_id& self, node_side node) {
  renewed(self);
  node_ = std::move(node);
  caf::binary_serializer sink(&unit_, own_node_);
  auto own = system_.node();
  (void)sink(own);
  is_open_ = true;
}

/// With its new id this node is new to the others, so it tells them everything again.
void actor_router::renewed(const node_id& self) {
  names_.renewed(self);
  for (const auto& [who, about] : peers_) tell_all(who, true);
}

void actor_router::changed() {
  view_.changed(wall_microseconds());
  view_now_ = view_.now();
  push_to_all(frame_of(actor_frame::new_view, view_.now()));
}

void actor_router::met(const node_id& who) {
  changed();
  peers_[who] = {};
  tell_all(who, true);  // what it has told before this moment was dropped
}

void actor_router::gone(const node_id& who) {
  if (peers_.erase(who) == 0) return;
  changed();
  if (const auto its_system = names_.forget(who)) proxies_.erase(its_system);
  for (const auto& open : known_.lose(who)) {
    answer_with(caf::sec::request_receiver_down, open.requester, open.id);
  }
}

void actor_router::close() {
  is_open_ = false;
  outbox_.close();
  for (int pass = 0; pass < 2; ++pass) {  // what it has taken, and what waits
    for (const outgoing_frame& one : sending_) node_.pressure->withdraw(one.admitted_bytes);
    outbox_.take(sending_);
  }
  next_ = 0;
  peers_.clear();
  names_.forget_members();
  proxies_.clear();
  {
    const std::unique_lock alone(gate_);
    ended_ = true;
  }
  known_.clear();
}

// -- receiving ------------------------------------------------------------------------------------

void actor_router::receive(const node_id& from, std::string_view bytes_of_frame) {
  if (!peers_.contains(from)) return;
  wire::reader frame(bytes_of_frame);
  switch (static_cast<actor_frame>(frame.u8())) {
    case actor_frame::envelope: return envelope_arrived(from, bytes_of_frame.substr(1));
    case actor_frame::watch: return watch(from, frame.varint(any_number));
    case actor_frame::hello: return hello(from, frame);
    case actor_frame::new_view: return view_.heard(frame.varint(any_number));
    case actor_frame::ended: {
      const auto who = frame.varint(any_number);
      const auto code = frame.u8();
      const auto category = static_cast<caf::atom_value>(frame.fixed(8));
      const bool has_reason = static_cast<std::uint64_t>(category) != 0;
      return proxies_.erase(names_.system_of(from), who,
                            has_reason ? caf::error(code, category) : caf::error());
    }
    case actor_frame::names: {
      std::vector<named_actor> names;
      while (frame.left() != 0) {
        const auto actor = frame.varint(any_number);
        std::string name(frame.text(actor_names::name_bytes_max));
        if (!frame.failed()) names.push_back({std::move(name), actor});
      }
      return names_.hear(from, std::move(names));
    }
    case actor_frame::told: return names_.complete(from);
  }
}

void actor_router::hello(const node_id& from, wire::reader frame) {
  const bool asks = frame.u8() != 0;
  const auto rest = frame.take(frame.left());
  std::uint64_t number = 0;
  caf::node_id its_system;
  caf::binary_deserializer source(&unit_, rest.data(), rest.size());
  if (source(number, its_system) || !its_system) return;
  // The member takes this node for alive, so it has no owner that this one replaces unknowingly.
  view_.heard(number);
  changed();
  const auto before = names_.begin(from, its_system);
  if (before && before != its_system) proxies_.erase(before);
  if (asks) tell_all(from, false);
}

void actor_router::watch(const node_id& from, caf::actor_id who) {
  const auto tell_end = [weak = weak_from_this(), from, who](const caf::error& why) {
    const auto self = weak.lock();
    if (self == nullptr) return;
    auto frame = frame_of(actor_frame::ended, who);
    // An actor that has done its work ends without a reason.
    wire::put_u8(frame, why ? why.code() : 0);
    wire::put_fixed(frame, why ? static_cast<std::uint64_t>(why.category()) : 0, 8);
    (void)self->push({.to = from, .frame = bytes(frame), .ended = who});
  };
  const auto found = own_actor(who);
  if (found == nullptr) return tell_end(caf::exit_reason::unknown);
  if (peers_[from].watched.insert(who).second) found->get()->attach_functor(tell_end);
}

std::shared_ptr<remote_actors> make_remote_actors(caf::actor_system& system, lane_group& lanes) {
  return std::make_shared<actor_router>(system, lanes);
}

// -- envelopes ------------------------------------------------------------------------------------

// The messages between actors of two nodes, and the outbox in which all frames keep their order.

namespace {

/// Answers up to this size are never refused for backpressure.
constexpr std::size_t urgent_bytes_max = 4096;

}  // namespace

// -- sending --------------------------------------------------------------------------------------

void actor_router::send(const remote_proxy& to, caf::mailbox_element_ptr what) {
  const auto id = what->mid;
  outgoing_frame one{.to = to.home(), .id = id};
  if (id.is_request()) one.requester = what->sender;
  if (to.has_ended()) {
    if (!id.is_response()) ++refused_;  // nobody misses a late answer
    return answer_with(caf::sec::request_receiver_down, one.requester, id);
  }
  std::vector<char> frame;
  auto wrong = encode_envelope(system_, to, *what, frame);
  if (!wrong && frame.size() > envelope_bytes_max) {
    wrong = error_with(errc::message_too_large, std::to_string(frame.size()) + " bytes");
  }
  const bool is_urgent = id.is_response() || what->is_high_priority();
  if (wrong || !is_urgent || frame.size() > urgent_bytes_max) {
    one.how = priority::data;
    if (id.is_response()) one.requester = to.ctrl();  // a short error can take its place
  }
  if (wrong) return refuse_to(one, wrong);
  if (is_here(what->sender)) {
    known_.add(what->sender);
    if (id.is_request()) known_.asks({what->sender, id, to.home(), clock::now()});
  }
  one.frame = bytes(frame.data(), frame.size());
  // An envelope that is refused is not moved.
  // NOLINTNEXTLINE(bugprone-use-after-move)
  if (!push(std::move(one))) refuse_to(one, error_with(errc::link_full, "to another node"));
}

void actor_router::refuse_to(const outgoing_frame& one, const caf::error& why) {
  refuse(why, one.requester, one.id);
  if (one.requester != nullptr) return;
  std::unique_lock lock(gaps_mutex_);
  if (!gaps_.insert(one.to).second) return;
  lock.unlock();
  (void)push({.to = one.to});
}

void actor_router::tell_unlinked() {
  if (!log_limiter_.allows("link", clock::now())) return;
  service_->log().warn("an actor of another node cannot be linked to: monitor it");
}

/// Nobody can answer a plain message, so it is only counted, and the log says why.
void actor_router::refuse(const caf::error& why, const caf::strong_actor_ptr& requester,
                          caf::message_id id) {
  ++refused_;
  const auto text = system_.render(why);
  if (log_limiter_.allows(text.substr(0, 64), clock::now())) {
    service_->log().warn("a message between actors of two nodes was refused: {}", text);
  }
  answer_with(why, requester, id);
  if (is_here(requester)) known_.answered(requester->id(), id);
}

// -- the outbox -----------------------------------------------------------------------------------

bool actor_router::push(outgoing_frame&& one) {
  if (!is_open_) return true;  // there are no others
  const std::size_t size = one.frame.size();
  const bool is_envelope = one.is_envelope();
  if (is_envelope && !node_.pressure->admit(size, one.how)) return false;
  const std::size_t admitted = one.admitted_bytes = is_envelope ? size : 0;
  const handoff pushed =
      outbox_.push(std::move(one), size, is_envelope ? outbox_bytes_max : outbox_.unlimited);
  if (pushed == handoff::first) (void)service_->post([self = shared_from_this()] { self->run(); });
  if (pushed == handoff::full || pushed == handoff::closed) node_.pressure->withdraw(admitted);
  return pushed != handoff::full;
}

/// A part of the outbox in each turn, because the lane has other work.
void actor_router::run() {
  constexpr std::size_t frames_per_turn = 1000;
  if (next_ == sending_.size()) {
    outbox_.take(sending_);
    next_ = 0;
  }
  const std::size_t end = std::min(sending_.size(), next_ + frames_per_turn);
  for (; next_ < end; ++next_) execute(std::exchange(sending_[next_], {}));
  if (!outbox_.runs_again(next_ < sending_.size())) return;
  (void)service_->post([self = shared_from_this()] { self->run(); });
}

void actor_router::execute(const outgoing_frame& one) {
  node_.pressure->passed_on(one.admitted_bytes);
  if (one.frame.empty()) {
    const std::lock_guard lock(gaps_mutex_);
    gaps_.erase(one.to);
    node_.dropped_for(one.to);
  } else if (one.to == node_id{}) {
    for (const auto& [who, about] : peers_) tell(who, one.frame);
  } else if (one.ended != 0) {
    const auto at = peers_.find(one.to);
    if (at == peers_.end()) return;  // it has gone
    at->second.watched.erase(one.ended);
    tell(one.to, one.frame);
  } else if (!one.is_envelope()) {
    tell(one.to, one.frame);
  } else if (!peers_.contains(one.to)) {
    refuse(caf::exit_reason::remote_link_unreachable, one.requester, one.id);
    node_.dropped_for(one.to);
  } else if (const auto failed = node_.send(one.to, one.frame, one.how, true)) {
    refuse(error_with(errc::link_full, failed.message()), one.requester, one.id);
  } else {
    ++sent_;
  }
}

// -- receiving ------------------------------------------------------------------------------------

arrived_envelope::counter actor_router::unread_of(caf::actor_id who) {
  if (unread_.size() >= forget_unread_at_) {
    std::erase_if(unread_, [](const auto& one) { return one.second->load() == 0; });
    forget_unread_at_ = std::max<std::size_t>(1024, 2 * unread_.size());
  }
  auto& found = unread_[who];
  if (found == nullptr) found = std::make_shared<std::atomic<std::size_t>>(0);
  return found;
}

void actor_router::envelope_arrived(const node_id& from, std::string_view frame) {
  // CAF looks for the actors of this node only in its registry.
  for (const auto who : handles_in(frame, {own_node_.data(), own_node_.size()})) {
    if (const auto found = known_.find(who)) system_.registry().put(who, found);
  }
  envelope in;
  const auto wrong = decode_envelope(unit_, names_.system_of(from), wire::reader(frame), in);
  if (in.from_here != 0) {
    in.from = own_actor(in.from_here);
    if (in.id.is_request()) known_.answered(in.from_here, in.id);  // it is answered on this node
  }
  const auto to = own_actor(in.to);
  if (wrong && in.id.is_async()) node_.dropped_from(from);
  if (wrong) return refuse(wrong, in.id.is_response() ? to : in.from, in.id);
  if (in.id.is_response()) known_.answered(in.to, in.id);
  const std::size_t size = frame.size();
  if (to == nullptr) {
    // The actor's proxy will learn that the actor has ended. Nobody waits for a late answer.
    if (!in.id.is_response()) refuse(caf::sec::request_receiver_down, in.from, in.id);
    return;
  }
  const auto unread = unread_of(in.to);
  if (*unread + size > unread_bytes_max && !in.id.is_response()) {
    if (in.id.is_async()) node_.dropped_from(from);
    return refuse(error_with(errc::link_full, "the actor does not read its messages"), in.from,
                  in.id);
  }
  ++received_;
  to->enqueue(caf::mailbox_element_ptr(new arrived_envelope(std::move(in.from), in.id,
                                                            std::move(in.content), size, unread)),
              nullptr);
}

}  // namespace gossamer::detail
