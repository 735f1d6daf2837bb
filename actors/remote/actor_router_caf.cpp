// Sends and receives the frames between the actors of two nodes, on the service lane. An envelope
// is a frame with an actor's message, a proxy stands for a remote actor, and a hello begins the
// list of a node's names.
#include "actors/remote/actor_router_caf.hpp"

#include "actors/remote/addressed_actor_caf.hpp"
#include "actors/remote/socket_messages_caf.hpp"
#include "actors/remote/stream_failures_caf.hpp"
#include "gossamer/actors.hpp"
#include "runtime/cluster/bounds.hpp"
#include "runtime/lanes/running_actor_caf.hpp"
#include "runtime/node/node_port.hpp"

#include <caf/actor_registry.hpp>
#include <caf/binary_deserializer.hpp>
#include <caf/binary_serializer.hpp>
#include <caf/make_actor.hpp>

#include <algorithm>
#include <stdexcept>
#include <thread>

namespace gossamer::detail {

using cluster::priority;

namespace {

constexpr auto any_number = ~std::uint64_t{0};
/// The release that has last added frames. A node gets those frames only if its hello ends with at
/// least this byte.
constexpr std::uint8_t own_release = 9;

std::string frame_of(actor_frame kind) {
  return {static_cast<char>(kind)};
}

std::string frame_of(actor_frame kind, std::uint64_t number) {
  auto frame = frame_of(kind);
  wire::put_varint(frame, number);
  return frame;
}

void put_name(std::string& frame, const named_actor& entry) {
  wire::put_varint(frame, entry.actor);
  wire::put_text(frame, entry.name);
}

/// Returns the envelope in a `measured` frame, which is all that release 0.8 knows.
bytes without_sizes(const bytes& measured) {
  wire::reader frame(measured.view().substr(1));
  (void)frame.text(any_number);
  return bytes(frame.take(frame.left()));
}

remote_proxy& as_proxy(const caf::strong_actor_ptr& proxy) {
  return static_cast<remote_proxy&>(*proxy->get());
}

/// Appends the address of `actor`, if that is a socket of this node or the proxy of a socket.
void put_address_of(std::string& frame, std::string_view node, const caf::strong_actor_ptr& actor) {
  if (actor == nullptr) return;
  if (const auto* const local_socket = dynamic_cast<const addressed_actor*>(actor->get())) {
    if (const auto address = local_socket->socket_address_now())
      put_address(frame, {node, actor->id()}, *address);
  } else if (const auto* const proxy = dynamic_cast<const remote_proxy*>(actor->get())) {
    if (proxy->socket() != nullptr) put_address(frame, {node, actor->id()}, *proxy->socket());
  }
}

/// Decodes CAF's id of a node. The result is empty if the bytes are damaged.
caf::node_id node_in(caf::actor_system& system, std::string_view encoded_node) {
  caf::node_id node;
  caf::binary_deserializer source(system, encoded_node.data(), encoded_node.size());
  return source(node) ? caf::node_id() : node;
}

}  // namespace

actor_router::actor_router(caf::actor_system& system, lane_group& lanes)
    : system_(system),
      lanes_(lanes),
      virtual_time_(lanes.options().time),
      is_driven_(lanes.driven() || virtual_time_ != nullptr),
      service_(lanes.service().shared_from_this()),
      view_(wall_microseconds()),
      view_now_(view_.now()),
      proxies_(system, *this) {
  unit_.system_ptr(&system);
  unit_.proxy_registry_ptr(&proxies_);
}

// -- names ----------------------------------------------------------------------------------------

void actor_router::add(const std::string& name, const caf::actor& actor) {
  const auto handle = caf::actor_cast<caf::strong_actor_ptr>(actor);
  const char* problem = nullptr;
  if (name.empty() || name.size() > actor_names::name_bytes_max) {
    problem = "an actor's name has 1 to 256 bytes";
  } else if (handle == nullptr) {
    problem = "the actor to be registered is an empty handle";
  } else if (dynamic_cast<const remote_proxy*>(handle->get()) != nullptr) {
    problem = "only the actor's own node can register it";
  }
  if (problem != nullptr) throw std::invalid_argument(std::string("gossamer: ") + problem);
  const std::shared_lock gate_lock(gate_);
  if (ended_) return;
  known_actors_.add(handle);
  auto addresses = frame_of(actor_frame::sockets);
  put_address_of(addresses, {}, handle);
  if (addresses.size() > 1) push_to_all(addresses);
  if (const auto frame = interface_frame({name, handle->id()}, handle); !frame.empty())
    push_to_all(frame);
  if (!names_.add(name, handle)) return;
  // CAF calls the function at once if the actor has ended already.
  handle->get()->attach_functor([weak = weak_from_this(), id = handle->id()] {
    if (const auto self = weak.lock()) self->names_.remove_all(id);
  });
}

std::string actor_router::interface_frame(const named_actor& holder,
                                          const caf::strong_actor_ptr& actor) {
  if (actor == nullptr) return {};
  const actor_interface hashes = interface_with(actor->get()->message_types());
  if (hashes.empty()) return {};
  auto frame = frame_of(actor_frame::interface);
  actor_interfaces::put(frame, holder, hashes);
  return frame;
}

caf::strong_actor_ptr actor_router::own_actor(caf::actor_id actor) {
  if (auto handle = known_actors_.find(actor)) return handle;
  // CAF's registry has the actors whose handles were sent in messages.
  return system_.registry().get(actor);
}

caf::strong_actor_ptr actor_router::new_proxy(caf::node_id node, caf::actor_id actor,
                                              const node_id& home) {
  caf::actor_config config;
  return caf::make_actor<remote_proxy, caf::strong_actor_ptr>(actor, std::move(node), &system_,
                                                              config, shared_from_this(), home);
}

caf::strong_actor_ptr actor_router::make_proxy(caf::node_id node, caf::actor_id actor) {
  if (!node || actor == 0) return nullptr;  // This is how CAF writes an empty handle.
  if (const auto home = names_.member_with(node)) {
    push(*home, frame_of(actor_frame::watch, actor));
    return new_proxy(node, actor, *home);
  }
  // The actor's node has gone. Its name is then not found, but its handle in a message has ended.
  if (!service_->is_current()) return nullptr;
  unknown_nodes_.push_back(node);
  auto proxy = new_proxy(node, actor, {});
  as_proxy(proxy).kill_proxy(nullptr, caf::exit_reason::remote_link_unreachable);
  return proxy;
}

// -- sockets --------------------------------------------------------------------------------------

void actor_router::add_port(std::shared_ptr<node::node_port> port) {
  const std::unique_lock gate_lock(gate_);
  if (!ended_ && !std::ranges::contains(ports_, port)) ports_.push_back(std::move(port));
}

void actor_router::remove_port(const std::shared_ptr<node::node_port>& port) {
  const std::unique_lock gate_lock(gate_);
  std::erase(ports_, port);
}

std::shared_ptr<node::node_port> actor_router::port_for(const remote_proxy& target) {
  const socket_address* const address = target.socket();
  return address == nullptr || target.has_exited() ? nullptr : port_for(address->scope);
}

std::shared_ptr<node::node_port> actor_router::port_for(std::string_view scope) {
  if (!is_open_) return nullptr;
  const std::shared_lock gate_lock(gate_);
  const auto port = std::ranges::find_if(
      ports_, [&](const auto& candidate) { return candidate->has_scope(scope); });
  return port == ports_.end() ? nullptr : *port;
}

void actor_router::send_by_id(node::node_port& port, remote_proxy& target,
                              caf::mailbox_element& message) {
  // The sender's earlier envelopes and links must not be overtaken.
  if (!outbox_.is_idle())
    (void)port.call_in_order([self = shared_from_this()] { self->flush_outbox(); });
  const auto answer = promised_answer::to(message, target.ctrl());
  if (answer != nullptr) answer->keep(target.delay_exit());
  const auto home = target.has_ended() ? std::nullopt : std::optional(target.home());
  const error_code error = send_to_socket(port, *target.socket(), home, message.content(),
                                          time_on(virtual_time_.get()), answer);
  if (!error) return;
  refuse(actor_request::error_of(error), nullptr, {});
  if (answer != nullptr) return answer->settle(error);
  if (error == errc::link_full || error == errc::message_too_large)
    report_drop(target.home(), /*affects_clients=*/true);
}

void actor_router::append_addresses(const caf::node_id& target_system,
                                    const caf::strong_actor_ptr& sender, std::vector<char>& frame) {
  std::string addresses;
  if (is_local(sender)) put_address_of(addresses, {}, sender);
  for (const encoded_handle& handle : handles_in({frame.data(), frame.size()}, own_node_)) {
    if (handle.node == own_node_) {
      put_address_of(addresses, {}, own_actor(handle.actor));
      continue;
    }
    const caf::node_id node = node_in(system_, handle.node);
    auto proxy = proxies_.get(node, handle.actor);
    if (proxy == nullptr || as_proxy(proxy).socket() == nullptr) {
      if (const auto lost = lost_sockets_.of(node, handle.actor); !lost.empty())
        proxy = lost.front();
    }
    if (node != target_system) put_address_of(addresses, handle.node, proxy);
  }
  frame.insert(frame.end(), addresses.begin(), addresses.end());
}

void actor_router::learn_addresses(const node_id& sender, wire::reader addresses) {
  for (addressed_handle& entry : addresses_in(addresses)) {
    const caf::node_id node =
        entry.handle.node.empty() ? names_.system_of(sender) : node_in(system_, entry.handle.node);
    if (const auto proxy = proxies_.get_or_put(node, entry.handle.actor))
      as_proxy(proxy).set_socket(std::move(entry.address));
  }
  for (const caf::node_id& node : std::exchange(unknown_nodes_, {})) lose_proxies(node);
}

void actor_router::lose_proxies(const caf::node_id& node) {
  for (const auto& proxy : proxies_.get_all(node)) {
    if (proxy != nullptr && as_proxy(proxy).socket() != nullptr) lost_sockets_.add(proxy);
  }
  proxies_.erase(node);
}

// -- links ----------------------------------------------------------------------------------------

void actor_router::send_link(actor_frame kind, const remote_proxy& target,
                             caf::actor_id local_actor) {
  auto frame = frame_of(kind, target.id());
  wire::put_varint(frame, local_actor);
  push(target.home(), frame);
}

void actor_router::on_link(const node_id& sender, actor_frame kind, wire::reader frame) {
  const auto local_actor = own_actor(frame.varint(any_number));
  const caf::actor_id remote_actor = frame.varint(any_number);
  // If the actor here has ended, the other node learns that from its proxy.
  if (local_actor == nullptr || frame.failed()) return;
  const auto proxy = proxies_.get_or_put(names_.system_of(sender), remote_actor);
  if (proxy == nullptr) return;
  if (kind == actor_frame::link) return as_proxy(proxy).accept_link(local_actor);
  as_proxy(proxy).drop_link(local_actor);
}

// -- announcing names -----------------------------------------------------------------------------

void actor_router::announce(const named_actor& entry) {
  auto frame = frame_of(actor_frame::names);
  put_name(frame, entry);
  push_to_all(frame);
}

/// Sends a frame that is not an envelope. Its loss does no harm, because after a gap both nodes
/// send their hello again.
void actor_router::send_control(const node_id& target, const bytes& frame) {
  if (peers_.contains(target))
    (void)node_.send(target, frame, priority::control, /*is_envelope=*/false);
}

void actor_router::send_hello(const node_id& target, bool wants_reply) {
  if (!peers_.contains(target)) return;
  std::vector<char> frame{static_cast<char>(actor_frame::hello), static_cast<char>(wants_reply)};
  caf::binary_serializer sink(&unit_, frame);
  auto system_id = system_.node();
  (void)sink(view_.now(), system_id, peers_[target].own_meeting);
  frame.push_back(static_cast<char>(own_release));
  send_control(target, bytes(frame.data(), frame.size()));
  constexpr std::size_t frame_bytes = 32U << 10U;
  auto names = frame_of(actor_frame::names);
  std::vector<named_actor> named;
  names_.each([&](const named_actor& entry) {
    named.push_back(entry);
    put_name(names, entry);
    if (names.size() < frame_bytes) return;
    send_control(target, bytes(std::exchange(names, frame_of(actor_frame::names))));
  });
  send_control(target, bytes(names));
  for (const named_actor& holder : named) {
    const caf::strong_actor_ptr actor = own_actor(holder.actor);
    if (const auto interface = interface_frame(holder, actor); !interface.empty())
      send_control(target, bytes(interface));
    auto addresses = frame_of(actor_frame::sockets);
    put_address_of(addresses, {}, actor);
    if (addresses.size() > 1) send_control(target, bytes(addresses));
  }
  send_control(target, bytes(frame_of(actor_frame::told)));
  for (const auto& proxy : proxies_.get_all(names_.system_of(target))) {
    // CAF's registry has null entries for the proxies that could not be made.
    if (proxy != nullptr) send_control(target, bytes(frame_of(actor_frame::watch, proxy->id())));
  }
}

// -- members --------------------------------------------------------------------------------------

void actor_router::open(const node_id& self, node_side node) {
  renewed(self);
  node_ = std::move(node);
  std::vector<char> encoded_node;
  caf::binary_serializer sink(&unit_, encoded_node);
  auto system_id = system_.node();
  (void)sink(system_id);
  own_node_.assign(encoded_node.begin(), encoded_node.end());
  is_open_ = true;
}

/// With its new id this node is unknown to its peers, so it sends each of them a hello again.
void actor_router::renewed(const node_id& self) {
  names_.renewed(self);
  for (const auto& [member_id, peer_state] : peers_) send_hello(member_id, /*wants_reply=*/true);
}

// Raises and announces the number of this node's view of the members, which orders the successive
// owners of a key.
void actor_router::changed() {
  view_.changed(wall_microseconds());
  view_now_ = view_.now();
  push_to_all(frame_of(actor_frame::new_view, view_.now()));
}

void actor_router::met(const node_id& member_id) {
  changed();
  peers_[member_id] = {.watched = {}, .own_meeting = view_.now()};
  // The member must reply, because `receive` has dropped its frames until now.
  send_hello(member_id, /*wants_reply=*/true);
}

void actor_router::gone(const node_id& member_id) {
  if (peers_.erase(member_id) == 0) return;
  changed();
  {
    const std::lock_guard lock(mutex_);
    interfaces_.forget(member_id);
  }
  if (const auto peer_system = names_.forget(member_id)) lose_proxies(peer_system);
  for (const auto& request : known_actors_.take_requests_to(member_id)) {
    answer_with(request.is_to_target
                    ? error_with(errc::outcome_unknown, "the actor's node has gone")
                    : caf::error(caf::sec::request_receiver_down),
                request.requester, request.id);
  }
}

void actor_router::close() {
  is_open_ = false;
  outbox_.close();
  // The first pass covers the frames in `sending_`, and the second those that were still in the
  // outbox.
  for (int pass = 0; pass < 2; ++pass) {
    for (const outgoing_frame& outgoing : sending_)
      node_.pressure->withdraw(outgoing.admitted_bytes);
    outbox_.take(sending_);
  }
  next_ = 0;
  // CAF's `clear` is not safe while other threads look for proxies.
  for (const auto& [member_id, peer_state] : std::exchange(peers_, {}))
    proxies_.erase(names_.forget(member_id));
  std::vector<std::shared_ptr<node::node_port>> released;
  {
    const std::unique_lock gate_lock(gate_);
    ended_ = true;
    released.swap(ports_);
  }
  known_actors_.clear();
}

// -- receiving ------------------------------------------------------------------------------------

void actor_router::receive(const node_id& sender, std::string_view bytes_of_frame) {
  if (!peers_.contains(sender)) return;
  wire::reader frame(bytes_of_frame);
  auto kind = static_cast<actor_frame>(frame.u8());
  std::string_view sizes;
  if (kind == actor_frame::measured) {
    sizes = frame.text(any_number);
    kind = static_cast<actor_frame>(frame.u8());
  }
  switch (kind) {
    case actor_frame::measured: return;  // The frame is damaged.
    case actor_frame::envelope:
    case actor_frame::staged_envelope:
      return on_envelope(sender,
                         {frame.take(frame.left()), sizes, kind == actor_frame::staged_envelope});
    case actor_frame::room_envelope: return on_room_envelope(sender, frame, sizes);
    case actor_frame::interface: {
      const std::lock_guard lock(mutex_);
      return interfaces_.hear(sender, frame);
    }
    case actor_frame::watch: return on_watch(sender, frame.varint(any_number));
    case actor_frame::hello: return on_hello(sender, frame);
    case actor_frame::new_view: return view_.heard(frame.varint(any_number));
    case actor_frame::ended: return on_ended(sender, frame);
    case actor_frame::sockets: return learn_addresses(sender, frame);
    case actor_frame::link:
    case actor_frame::unlink: return on_link(sender, kind, frame);
    case actor_frame::names: return on_names(sender, frame);
    case actor_frame::told: return names_.complete(sender);
  }
}

void actor_router::on_names(const node_id& sender, wire::reader frame) {
  std::vector<named_actor> names;
  while (frame.left() != 0) {
    const auto actor = frame.varint(any_number);
    std::string name(frame.text(actor_names::name_bytes_max));
    if (frame.failed()) break;
    names.push_back({std::move(name), actor});
    const std::lock_guard lock(mutex_);
    interfaces_.renamed(sender, names.back());
  }
  names_.hear(sender, std::move(names));
}

void actor_router::on_ended(const node_id& sender, wire::reader frame) {
  const auto actor = frame.varint(any_number);
  const auto code = frame.u8();
  const auto category = static_cast<caf::atom_value>(frame.fixed(8));
  const bool has_reason = static_cast<std::uint64_t>(category) != 0;
  caf::message context = decode_context(unit_, frame.take(frame.left()));
  learn_addresses(sender, wire::reader({}));
  const caf::node_id peer_system = names_.system_of(sender);
  if (const auto proxy = proxies_.get(peer_system, actor)) as_proxy(proxy).mark_as_exited();
  for (const auto& proxy : lost_sockets_.of(peer_system, actor)) as_proxy(proxy).mark_as_exited();
  lost_sockets_.erase(peer_system, actor);
  proxies_.erase(peer_system, actor,
                 has_reason ? caf::error(code, category, std::move(context)) : caf::error());
}

void actor_router::on_hello(const node_id& sender, wire::reader frame) {
  const bool wants_reply = frame.u8() != 0;
  const auto rest = frame.take(frame.left());
  std::uint64_t number = 0;
  caf::node_id peer_system;
  std::uint64_t meeting = 0;
  std::uint8_t release = 0;
  caf::binary_deserializer source(&unit_, rest.data(), rest.size());
  if (source(number, peer_system, meeting, release) || !peer_system) return;
  peers_[sender].takes_sizes = release >= own_release;
  // A hello shows that the sender counts this node as a member. This node's view now gets a higher
  // number than the sender's, so that a new owner of a key here outranks an old owner there.
  view_.heard(number);
  changed();
  const auto old_system = names_.begin(sender, peer_system);
  if (old_system && old_system != peer_system) proxies_.erase(old_system);
  if (wants_reply) send_hello(sender, /*wants_reply=*/false);
  // A sender that meets this node anew had lost it, and has ended its side of their links.
  if (std::exchange(peers_[sender].peer_meeting, meeting) != meeting) {
    for (const auto& proxy : proxies_.get_all(peer_system)) {
      if (proxy != nullptr) as_proxy(proxy).break_accepted_links();
    }
  }
  // New proxies ask the sender to report the ends of these sockets.
  for (const auto& lost : lost_sockets_.of(peer_system)) {
    if (const auto proxy = proxies_.get_or_put(peer_system, lost->id()))
      as_proxy(proxy).set_socket(*as_proxy(lost).socket());
  }
}

// The sender has made a proxy for an actor of this node, and must be told when that actor ends.
void actor_router::on_watch(const node_id& sender, caf::actor_id actor) {
  const auto report_end = [weak = weak_from_this(), sender, actor](const caf::error& reason) {
    const auto self = weak.lock();
    if (self == nullptr) return;
    auto frame = frame_of(actor_frame::ended, actor);
    // An actor that has done its work ends without a reason.
    wire::put_u8(frame, reason ? reason.code() : 0);
    wire::put_fixed(frame, reason ? static_cast<std::uint64_t>(reason.category()) : 0, 8);
    if (self->is_open_) frame += encode_context(self->system_, reason);
    (void)self->push({.target = sender, .frame = bytes(frame), .ended_actor = actor});
  };
  const auto handle = own_actor(actor);
  if (handle == nullptr) return report_end(caf::exit_reason::unknown);
  // The handle has come without an address if the socket was still connecting.
  if (auto* const local_socket = dynamic_cast<addressed_actor*>(handle->get())) {
    local_socket->when_addressed([weak = weak_from_this(), sender, actor](const auto& address) {
      auto frame = frame_of(actor_frame::sockets);
      put_address(frame, {{}, actor}, address);
      if (const auto self = weak.lock()) self->push(sender, frame);
    });
  }
  if (peers_[sender].watched.insert(actor).second) handle->get()->attach_functor(report_end);
}

std::shared_ptr<remote_actors> make_remote_actors(caf::actor_system& system, lane_group& lanes) {
  return std::make_shared<actor_router>(system, lanes);
}

// -- envelopes ------------------------------------------------------------------------------------

// The functions below carry the messages of actors. Frames keep their order in one outbox. Only an
// answer for a socket waits in the port, so that it keeps its place among that socket's events.

namespace {

/// Answers up to this size are never refused for backpressure.
constexpr std::size_t urgent_bytes_max = 4096;

}  // namespace

// -- sending --------------------------------------------------------------------------------------

void actor_router::send(remote_proxy& target, caf::mailbox_element_ptr message) {
  const auto id = message->mid;
  const auto port = port_for(target);
  const auto& content = message->content();
  if (port != nullptr && !id.is_response() &&
      (is_socket_message(content) || content.match_elements<caf::exit_msg>()))
    return send_by_id(*port, target, *message);
  outgoing_frame outgoing{.target = target.home(), .id = id};
  if (id.is_request()) outgoing.requester = message->sender;
  if (target.has_ended()) {
    if (!id.is_response()) ++refused_count_;  // A late answer is no loss, so it does not count.
    report_missing_receiver(target.socket() == nullptr ? "remote" : "socket", target.id(), id,
                            content);
    return answer_with(caf::sec::request_receiver_down, outgoing.requester, id);
  }
  if (id.is_downstream_message()) note_message_to_sink(target, content);
  const auto kind = message->stages.empty() ? actor_frame::envelope : actor_frame::staged_envelope;
  std::vector<char> frame{static_cast<char>(kind)};
  std::string sizes;
  auto error = encode_envelope(system_, target.id(), target.node(), *message, frame, sizes);
  if (!error && frame.size() > envelope_bytes_max) {
    error = error_with(errc::message_too_large, std::to_string(frame.size()) + " bytes");
  }
  if (!error) append_addresses(target.node(), message->sender, frame);
  // Only the batches of a stream are large. Its other messages must arrive, or it would hang.
  const bool is_urgent = id.is_response() || message->is_high_priority() || id.is_stream_message();
  if (error || !is_urgent || frame.size() > urgent_bytes_max) {
    outgoing.urgency = priority::data;
    // If a large or faulty answer is refused, the actor that waits for it gets a short error
    // instead.
    if (id.is_response()) outgoing.requester = target.ctrl();
  }
  if (error) {
    abort_stream(target, *message, error);
    return refuse_outgoing(outgoing, error);
  }
  if (is_local(message->sender)) {
    known_actors_.add(message->sender);
    if (id.is_request())
      known_actors_.add_request(
          {message->sender, id, target.home(), clock::now(), target.is_target()});
  }
  outgoing.frame = measured_frame(sizes, frame);
  // `push` does not move from an envelope that it refuses.
  if (push(std::move(outgoing), id.is_response() ? port.get() : nullptr)) return;
  error = error_with(errc::link_full, "to another node");
  abort_stream(target, *message, error);
  refuse_outgoing(outgoing, error);  // NOLINT(bugprone-use-after-move)
}

void actor_router::report_missing_receiver(std::string_view name, caf::actor_id receiver,
                                           caf::message_id id,
                                           const caf::type_erased_tuple& content) {
  if (!is_open_ || id.is_response() || id.is_stream_message() ||
      content.match_elements<caf::exit_msg>() || content.match_elements<caf::down_msg>())
    return;
  lanes_.faults().report(service_->log(), actor_fault::no_receiver, name, receiver,
                         message_type::of(content).text());
}

// -- rooms ----------------------------------------------------------------------------------------

void actor_router::add_rooms(const std::shared_ptr<room_actors>& rooms) {
  rooms->set_other_nodes(weak_from_this());
  const std::lock_guard lock(mutex_);
  rooms_.push_back(rooms);
}

// The frame waits in the port, so that it keeps its place among the sender's events for the room.
void actor_router::send_to_room(const room_address& room, const caf::strong_actor_ptr& sender,
                                const caf::message& content) {
  const auto port = port_for(room.scope);
  if (port == nullptr || port->is_alone()) return;
  auto head = frame_of(actor_frame::room_envelope);
  for (const std::string& name : {room.scope, room.nsp, room.name}) wire::put_text(head, name);
  std::vector<char> frame(head.begin(), head.end());
  const auto message = caf::make_mailbox_element(sender, caf::make_message_id(), {}, content);
  std::string sizes;
  auto error = encode_envelope(system_, 0, {}, *message, frame, sizes);
  if (!error && frame.size() > envelope_bytes_max)
    error = error_with(errc::message_too_large, std::to_string(frame.size()) + " bytes");
  if (!error) append_addresses({}, sender, frame);
  outgoing_frame outgoing{.urgency = priority::data};
  if (!error) outgoing.frame = measured_frame(sizes, frame);
  if (!error && !node_.pressure->admit(outgoing.frame.size(), priority::data))
    error = error_with(errc::link_full, "to another node");
  if (!error) outgoing.admitted_bytes = outgoing.frame.size();
  if (is_local(sender)) known_actors_.add(sender);
  const bool is_queued =
      port->call_when_joined([self = shared_from_this(), port = port.get(), room, outgoing, error] {
        self->send_room_frame(*port, room, outgoing, error);
      });
  if (!is_queued) node_.pressure->withdraw(outgoing.admitted_bytes);
}

// An error counts only if another node may have members, and that node then gets a gap.
void actor_router::send_room_frame(node::node_port& port, const room_address& room,
                                   outgoing_frame outgoing, const caf::error& error) {
  if (!is_open_) return node_.pressure->withdraw(outgoing.admitted_bytes);
  flush_outbox();
  node_.pressure->passed_on(std::exchange(outgoing.admitted_bytes, 0));
  for (const node_id& member_id : port.nodes_with(room.nsp, room.name)) {
    outgoing.target = member_id;
    if (error) {
      refuse_outgoing(outgoing, error);
    } else {
      send_frame(outgoing);
    }
  }
  // The link counts the frame as lost, and its member reports a gap when it returns.
  for (const node_id& member_id : error ? std::vector<node_id>() : node_.held())
    (void)node_.send(member_id, outgoing.frame, priority::data, /*is_envelope=*/true);
}

void actor_router::on_room_envelope(const node_id& sender, wire::reader frame,
                                    std::string_view sizes) {
  room_address room;
  for (std::string* const name : {&room.scope, &room.nsp, &room.name})
    *name = frame.text(cluster::bounds::room_bytes_max);
  std::unique_lock lock(mutex_);
  const auto servers = rooms_;
  lock.unlock();
  for (const auto& weak_rooms : servers) {
    const auto rooms = weak_rooms.lock();
    // A node without such actors need not know the message's type.
    if (frame.failed() || rooms == nullptr || !rooms->may_have_actors(room)) continue;
    envelope incoming;
    caf::error error = decode(sender, {wire::reader(frame).take(frame.left()), sizes}, incoming);
    if (!error && !rooms->deliver(room, std::move(incoming.sender), std::move(incoming.content),
                                  frame.left()))
      error = error_with(errc::lane_full, "for the actors of a room");
    if (!error) {
      ++received_count_;
      continue;
    }
    node_.dropped_from(sender);
    refuse(error, nullptr, {});
  }
}

void actor_router::refuse_outgoing(const outgoing_frame& outgoing, const caf::error& error) {
  refuse(error, outgoing.requester, outgoing.id);
  if (outgoing.requester == nullptr) report_drop(outgoing.target, /*affects_clients=*/false);
}

void actor_router::report_drop(const node_id& target, bool affects_clients) {
  std::unique_lock lock(mutex_);
  const auto [entry, is_new] = gaps_.try_emplace(target, false);
  entry->second = entry->second || affects_clients;
  lock.unlock();
  if (is_new) (void)push({.target = target});
}

/// A message that is no request has nobody to get the error. It is only counted and logged.
void actor_router::refuse(const caf::error& error, const caf::strong_actor_ptr& requester,
                          caf::message_id id) {
  ++refused_count_;
  const auto text = system_.render(error);
  if (log_limiter_.allows(text.substr(0, 64), clock::now())) {
    service_->log().warn("a message between actors of two nodes was refused: {}", text);
  }
  answer_with(error, requester, id);
  if (is_local(requester)) known_actors_.end_request(requester->id(), id);
}

// -- the outbox -----------------------------------------------------------------------------------

bool actor_router::push(outgoing_frame&& outgoing, node::node_port* port) {
  if (!is_open_) return true;  // Without a cluster, there is no node to send to.
  const std::size_t size = outgoing.frame.size();
  const bool is_envelope = outgoing.is_envelope();
  if (is_envelope && !node_.pressure->admit(size, outgoing.urgency)) return false;
  const std::size_t admitted = outgoing.admitted_bytes = is_envelope ? size : 0;
  if (port != nullptr && port->call_in_order([self = shared_from_this(), outgoing] {
        if (!self->is_open_) return self->node_.pressure->withdraw(outgoing.admitted_bytes);
        self->flush_outbox();
        self->send_frame(outgoing);
      }))
    return true;
  const handoff pushed =
      outbox_.push(std::move(outgoing), size, is_envelope ? outbox_bytes_max : outbox_.unlimited);
  if (pushed == handoff::first)
    (void)service_->post([self = shared_from_this()] { self->drain_outbox(); });
  if (pushed == handoff::full || pushed == handoff::closed) node_.pressure->withdraw(admitted);
  return pushed != handoff::full;
}

/// Sends only a part of the outbox in each turn, because the service lane has other work.
void actor_router::drain_outbox() {
  constexpr std::size_t frames_per_turn = 1000;
  service_->check();
  if (next_ == sending_.size()) {
    outbox_.take(sending_);
    next_ = 0;
  }
  const std::uint64_t sent_before = sent_count_;
  const std::size_t end = std::min(sending_.size(), next_ + frames_per_turn);
  for (; next_ < end; ++next_) send_frame(std::exchange(sending_[next_], {}));
  const auto drain_again = [self = shared_from_this()] { self->drain_outbox(); };
  const bool has_rest = next_ < sending_.size();
  const time_point now = service_->read_clock();
  if (!has_rest && !is_driven_ && bursts_.pauses(now, sent_count_, received_count_))
    return service_->call_at(now + burst_rule::pause, drain_again);
  if (outbox_.runs_again(has_rest)) {
    (void)service_->post(drain_again);
  } else if (sent_count_ != sent_before) {
    await_answer(remote_answer_, received_count_);
  }
}

void actor_router::flush_outbox() {
  const auto send_taken = [this] {
    for (; next_ < sending_.size(); ++next_) send_frame(std::exchange(sending_[next_], {}));
  };
  send_taken();
  outbox_.take(sending_);
  next_ = 0;
  send_taken();
}

void actor_router::send_frame(const outgoing_frame& outgoing) {
  node_.pressure->passed_on(outgoing.admitted_bytes);
  if (outgoing.frame.empty()) {
    std::unique_lock lock(mutex_);
    const bool affects_clients = gaps_.extract(outgoing.target).mapped();
    lock.unlock();
    node_.dropped_for(outgoing.target, affects_clients);
  } else if (outgoing.target == node_id{}) {
    for (const auto& [member_id, peer_state] : peers_) send_control(member_id, outgoing.frame);
  } else if (outgoing.ended_actor != 0) {
    const auto peer_entry = peers_.find(outgoing.target);
    if (peer_entry == peers_.end()) return;  // The node that watched the actor has gone.
    peer_entry->second.watched.erase(outgoing.ended_actor);
    send_control(outgoing.target, outgoing.frame);
  } else if (outgoing.changes_link() && peers_.contains(outgoing.target)) {
    // No hello repeats the links of actors, so the loss of this frame must be a gap.
    (void)node_.send(outgoing.target, outgoing.frame, priority::control, /*is_envelope=*/true);
  } else if (!outgoing.is_envelope()) {
    send_control(outgoing.target, outgoing.frame);
  } else if (!peers_.contains(outgoing.target)) {
    refuse(caf::exit_reason::remote_link_unreachable, outgoing.requester, outgoing.id);
    node_.dropped_for(outgoing.target, /*affects_clients=*/false);
  } else if (const auto error =
                 node_.send(outgoing.target,
                            peers_[outgoing.target].takes_sizes ? outgoing.frame
                                                                : without_sizes(outgoing.frame),
                            outgoing.urgency,
                            /*is_envelope=*/true)) {
    refuse(error_with(errc::link_full, error.message()), outgoing.requester, outgoing.id);
  } else {
    ++sent_count_;
  }
}

// -- receiving ------------------------------------------------------------------------------------

arrived_envelope::counter actor_router::unread_of(caf::actor_id actor) {
  if (unread_.size() >= forget_unread_at_) {
    std::erase_if(unread_, [](const auto& entry) { return entry.second->load() == 0; });
    forget_unread_at_ = std::max<std::size_t>(1024, 2 * unread_.size());
  }
  auto& counter = unread_[actor];
  if (counter == nullptr) counter = std::make_shared<std::atomic<std::size_t>>(0);
  return counter;
}

std::size_t actor_router::unread_bytes_for_names() const {
  std::size_t sum = 0;
  names_.each([&](const named_actor& holder) {
    const auto entry = unread_.find(holder.actor);
    if (entry != unread_.end()) sum += entry->second->load();
  });
  return sum;
}

// CAF decodes a handle to an actor of this node only if the actor is in its registry. An ended
// actor is replaced there by a proxy for the time of the decoding. If an actor ends meanwhile, the
// decoding is repeated.
caf::error actor_router::decode(const node_id& sender, const encoded_envelope& input,
                                envelope& output) {
  auto& registry = system_.registry();
  auto own_handles = handles_in(input.fields, own_node_);
  std::erase_if(own_handles, [this](const auto& handle) { return handle.node != own_node_; });
  const auto is_missing = [&](const auto& handle) { return registry.get(handle.actor) == nullptr; };
  std::vector<caf::strong_actor_ptr> ended_actors;
  caf::error error;
  do {
    for (const encoded_handle& handle : own_handles) {
      if (const auto actor = known_actors_.find(handle.actor)) registry.put(handle.actor, actor);
      if (!is_missing(handle)) continue;
      ended_actors.push_back(new_proxy(system_.node(), handle.actor, {}));
      as_proxy(ended_actors.back()).mark_as_exited();
      registry.put(handle.actor, ended_actors.back());
    }
    error = decode_envelope(unit_, names_.system_of(sender), input, output);
  } while (std::ranges::any_of(own_handles, is_missing));
  for (const auto& actor : ended_actors)
    as_proxy(actor).kill_proxy(nullptr, caf::exit_reason::unknown);
  learn_addresses(sender, wire::reader(output.addresses));
  return error;
}

void actor_router::on_envelope(const node_id& sender, const encoded_envelope& input) {
  envelope incoming;
  const auto error = decode(sender, input, incoming);
  if (incoming.local_sender != 0) {
    incoming.sender = own_actor(incoming.local_sender);
    // A request that has come back to its own node will be answered here, without this router.
    if (incoming.id.is_request()) known_actors_.end_request(incoming.local_sender, incoming.id);
  }
  const auto receiver = own_actor(incoming.receiver);
  if (error && is_one_way(incoming.id)) node_.dropped_from(sender);
  if (error)
    return refuse(error, incoming.id.is_response() ? receiver : incoming.sender, incoming.id);
  if (incoming.id.is_response()) known_actors_.end_request(incoming.receiver, incoming.id);
  const std::size_t size = input.fields.size();
  if (receiver == nullptr) {
    // The receiver has ended, which its proxy will learn. Only an answer is dropped silently,
    // because nobody waits for it.
    if (incoming.id.is_response()) return;
    ++refused_count_;
    report_missing_receiver("remote", incoming.receiver, incoming.id, incoming.content);
    answer_with(caf::sec::request_receiver_down, incoming.sender, incoming.id);
    return;
  }
  const auto unread = unread_of(incoming.receiver);
  // The receiver of a stream limits it by its own credit.
  if (*unread + size > unread_bytes_max && !incoming.id.is_response() &&
      !incoming.id.is_stream_message()) {
    if (is_one_way(incoming.id)) node_.dropped_from(sender);
    return refuse(error_with(errc::link_full, "the actor does not read its messages"),
                  incoming.sender, incoming.id);
  }
  ++received_count_;
  if (incoming.id.is_upstream_message()) note_message_to_source(receiver, incoming.content);
  receiver->enqueue(caf::mailbox_element_ptr(new arrived_envelope(
                        std::move(incoming.sender), incoming.id, std::move(incoming.stages),
                        std::move(incoming.content), size, unread)),
                    nullptr);
  await_answer(local_answer_, sent_count_);
}

void actor_router::await_answer(answer_wait& wait, const std::atomic<std::uint64_t>& answer_count) {
  if (!is_driven_ && wait.begins(service_->read_clock(), answer_count))
    stay_awake(wait, answer_count);
}

// A lane with a delivery does not sleep, and does its other work meanwhile. The actor's lane may be
// waiting for this core.
void actor_router::stay_awake(answer_wait& wait, const std::atomic<std::uint64_t>& answer_count) {
  (void)service_->post([self = shared_from_this(), &wait, &answer_count] {
    if (!wait.continues(self->service_->read_clock(), answer_count)) return;
    if (self->outbox_.is_idle()) std::this_thread::yield();
    self->stay_awake(wait, answer_count);
  });
}

}  // namespace gossamer::detail
