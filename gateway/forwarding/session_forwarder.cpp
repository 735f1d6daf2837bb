// Forwards a client's requests and WebSockets to the *owner*, the node that has its session, so
// that a load balancer needs no sticky sessions. Here a *shard* is a part of the state with its own
// mutex.
#include "gateway/forwarding/session_forwarder.hpp"

#include "gateway/forwarding/forward_codec.hpp"
#include "gateway/http/connection.hpp"
#include "gateway/transport/answers.hpp"
#include "gateway/transport/lane_sessions.hpp"
#include "runtime/base/limits.hpp"
#include "runtime/base/wire.hpp"
#include "runtime/cluster/message_routing.hpp"

#include <algorithm>
#include <limits>
#include <utility>

namespace gossamer::forwarding {

using transport::forward_result;
using transport::session_request;
using transport::unknown_session;
using kind = session_request::kind;

namespace {

constexpr milliseconds check_interval{1000};

const bytes* body_of(const cluster::message& message) {
  if (const auto* const request = std::get_if<cluster::forward_request>(&message))
    return &request->body;
  if (const auto* const response = std::get_if<cluster::forward_answer>(&message))
    return &response->body;
  return nullptr;
}

// Makes a message that tells the owner what has become of an earlier request.
cluster::forward_request message_about(std::uint64_t stream,
                                       const forwarded_requests::sent_request& request, kind type) {
  return {
      stream, request.engine, request.session, parameters_of(notice(request.session, type)), {}};
}

}  // namespace

session_forwarder::session_forwarder(lane_group& lanes,
                                     std::shared_ptr<cluster::session_channel> port,
                                     forward_limits bounds, later call_later)
    : lanes_(lanes), port_(std::move(port)), call_later_(std::move(call_later)) {
  const auto usage = std::make_shared<forward_usage>();
  for (std::size_t i = 0; i < shard_count; ++i) shards_.emplace_back(i, bounds, usage);
  port_->set_sessions(this);
}

void session_forwarder::close() {
  port_->set_sessions(nullptr);
  // Sessions that end leave some requests without an answer. A client of this node sees its
  // connection close, but the node of any other client must be told.
  for (shard& each_shard : shards_) {
    const std::lock_guard lock(each_shard.mutex);
    for (const auto& request : each_shard.requests.finish_all()) {
      port_->send_to(request.sender,
                     cluster::forward_close{request.stream, request.engine, /*to_session=*/false,
                                            /*at_once=*/false});
    }
  }
}

bool session_forwarder::release_polls() {
  bool has_polls = false;
  for (shard& each_shard : shards_) {
    const std::lock_guard lock(each_shard.mutex);
    for (const auto& [stream, poll] : each_shard.requests.waiting_polls()) {
      port_->send_to(*poll.owner, message_about(stream, poll, kind::release));
      has_polls = true;
    }
  }
  return has_polls;
}

void session_forwarder::end_clients() {
  relays_.close_connections(std::numeric_limits<std::size_t>::max());
  for (shard& each_shard : shards_) {
    const std::lock_guard lock(each_shard.mutex);
    for (const auto& [stream, request] : each_shard.requests.abort_polls()) {
      abort_at_owner(stream, request);
      answer_client(stream, request.engine, unknown_session(request.form));
    }
  }
}

bool session_forwarder::is_idle() {
  return relays_.websocket_count() == 0 && !has_output(1);
}

bool session_forwarder::has_large_output() {
  return has_output(relays_.websocket_count() == 0 ? backlog_max : transport::stream_step_bytes);
}

// True if a body is on its way in parts, or a link has a backlog of this size.
bool session_forwarder::has_output(std::size_t backlog_bytes) {
  const auto is_sending = [](shard& each_shard) {
    const std::lock_guard lock(each_shard.mutex);
    return each_shard.bodies.is_sending();
  };
  const auto has_backlog = [this, backlog_bytes](const auto& peer) {
    return port_->backlog_for(peer.first) >= backlog_bytes;
  };
  return std::ranges::any_of(shards_, is_sending) || std::ranges::any_of(sent(), has_backlog);
}

void session_forwarder::add(const engine_ptr& engine) {
  const std::lock_guard lock(tables_mutex_);
  engines_.push_back(engine);
}

session_forwarder::engine_ptr session_forwarder::find_engine(std::string_view path) const {
  const std::shared_lock lock(tables_mutex_);
  for (const auto& weak_engine : engines_) {
    auto engine = weak_engine.lock();
    if (engine != nullptr && engine->path() == path) return engine;
  }
  return nullptr;
}

session_forwarder::counts session_forwarder::sent() const {
  const std::shared_lock lock(tables_mutex_);
  return {counters_.begin(), counters_.end()};
}

std::shared_ptr<forward_counters> session_forwarder::counters_of(const node_id& peer) {
  constexpr std::size_t peers_max = 1024;
  {
    const std::shared_lock lock(tables_mutex_);
    if (const auto entry = counters_.find(peer); entry != counters_.end()) return entry->second;
  }
  const std::lock_guard lock(tables_mutex_);
  auto& counters = counters_[peer];
  if (counters == nullptr) counters = std::make_shared<forward_counters>();
  auto kept_counters = counters;
  if (counters_.size() > peers_max) counters_.erase(counters_.begin());
  return kept_counters;
}

void session_forwarder::count_refusal(const node_id& peer, forward_refusal reason) {
  counters_of(peer)->count(reason);
}

// -- requests of this node's clients --------------------------------------------------------------

forward_result session_forwarder::forward(const std::string& path, session_request&& request) {
  shard& own_shard = shard_of(*request.parameters.sid);
  const auto stream = forwarded_requests::stream_of(request.key) | own_shard.mark;
  const auto engine = find_engine(path);
  if (engine == nullptr) return forward_result::no_owner;
  const std::lock_guard lock(own_shard.mutex);
  if (request.type == kind::aborted) {
    // A complete POST is still delivered, because clients send a last message and then close the
    // connection.
    if (own_shard.requests.is_posted(stream)) return forward_result::sent;
    const auto aborted_request = own_shard.requests.abort(stream);
    if (aborted_request) abort_at_owner(stream, *aborted_request);
    return forward_result::sent;
  }
  // The timeout must allow for a poll that waits for the next ping, and for a ping that waits for a
  // body that the client is still sending.
  const auto& options = engine->options();
  duration timeout = options.ping_timeout;
  const bool is_poll = request.type == kind::poll;
  request.is_confirmed_later = is_poll;
  if (is_poll) timeout += options.ping_interval;
  const bool is_posted = request.type == kind::post || request.type == kind::post_body;
  if (!is_posted) timeout += milliseconds(limits::http_body_ms_max);
  const auto owner = owner_of(*engine, *request.parameters.sid);
  if ((owner && is_stuck(*owner)) ||
      !own_shard.requests.add_sent(
          stream,
          {path, request.parameters.form, *request.parameters.sid, request.body.size(), is_posted,
           lane::current()->now() + timeout, std::nullopt, is_poll, request.account})) {
    counters_of(owner.value_or(port_->tags()->self))->count(forward_refusal::full);
    return forward_result::busy;
  }
  check_timeouts_later();
  // A large POST is announced first, so that the session learns of it before WebSocket data can
  // overtake its body.
  if (request.type == kind::post && chunked_bodies::is_large(request.body.size())) {
    send_to_owner(*engine, owner, stream, without_body(request, kind::post_begins));
    request.type = kind::post_body;
  }
  send_to_owner(*engine, owner, stream, request);
  return forward_result::sent;
}

/// Tells the session's node that a request has lost its client or its answer. The session cannot go
/// on with such a request.
void session_forwarder::abort_at_owner(std::uint64_t stream,
                                       const forwarded_requests::sent_request& request) {
  if (!request.owner) return;
  port_->send_to(*request.owner, message_about(stream, request, kind::aborted));
  send_all(*request.owner, shard_of(stream).bodies.forget_sent(*request.owner, stream));
}

void session_forwarder::send_to_owner(const transport::engine& engine, std::optional<node_id> owner,
                                      std::uint64_t stream, const session_request& request) {
  const session_id id = *request.parameters.sid;
  auto send_request = [this, stream, is_poll = request.type == kind::poll,
                       message = cluster::forward_request{
                           stream, engine.path(), id, parameters_of(request, entrance_),
                           bytes(request.body)}](std::optional<node_id> target) mutable {
    shard& own_shard = shard_of(stream);
    if (!target) {
      if (!own_shard.requests.abort(stream)) return;
      answer_client(message.engine,
                    {forwarded_requests::key_of(unmarked(stream)), {}, /*is_unknown=*/true});
    } else if (own_shard.requests.set_owner(stream, *target)) {
      ++counters_of(*target)->requests;
      send(own_shard, *target, std::move(message), is_poll);
    }
  };
  if (owner) return send_request(owner);
  with_owner(engine, id, std::move(send_request));
}

void session_forwarder::send(shard& own_shard, const node_id& target, cluster::message message,
                             bool may_overtake) {
  const std::size_t size = body_of(message)->size();
  if (size != 0) counters_of(target)->bytes += size;
  // A client may send its next POST before the parts of the last one have arrived.
  auto* const request = std::get_if<cluster::forward_request>(&message);
  if (!may_overtake && request != nullptr && own_shard.bodies.queue_behind_body(target, *request))
    return;
  if (!chunked_bodies::is_large(size)) return port_->send_to(target, std::move(message));
  send_all(target, own_shard.bodies.send(target, std::move(message)));
}

void session_forwarder::send_all(const node_id& target, std::vector<cluster::message> ready) {
  for (auto& message : ready) port_->send_to(target, std::move(message));
}

// Handles another node's answer, which is for a lookup or for a client's request.
void session_forwarder::give_to_client(const node_id& sender,
                                       const cluster::forward_answer& message) {
  shard& own_shard = shard_of(message.stream);
  std::unique_lock lock(own_shard.mutex);
  if ((message.stream & lookup_bit) != 0) {
    return execute(own_shard, own_shard.lookup.on_answer(unmarked(message.stream), sender,
                                                         message.status == 200));
  }
  auto body = own_shard.bodies.complete(sender, message);
  const auto request = own_shard.requests.take_answered(message.stream, sender);
  // A refusal may arrive before the whole body of the request has left.
  if (request && request->body_bytes != 0) {
    send_all(sender, own_shard.bodies.forget_sent(sender, message.stream));
  }
  lock.unlock();
  if (!request) return count_refusal(sender, forward_refusal::unknown_stream);
  if (!body || message.status < 200 || message.status > 599) {
    count_refusal(sender, body ? forward_refusal::malformed : forward_refusal::too_large);
    port_->send_to(sender, message_about(message.stream, *request, kind::aborted));
    return answer_client(message.stream, request->engine, transport::empty_answer(502));
  }
  http::response content;
  content.status = message.status;
  content.compressible = message.compressible;
  content.headers = fields_in(message.head.view());
  content.body = std::move(*body);
  transport::session_answer response{forwarded_requests::key_of(unmarked(message.stream)),
                                     std::move(content)};
  if (request->is_poll) {
    response.on_write = [self = shared_from_this(), sender, stream = message.stream,
                         poll = *request](bool is_written) {
      if (is_written) return self->confirm(sender, stream, poll);
      self->port_->send_to(sender, message_about(stream, poll, kind::aborted));
    };
  }
  answer_client(request->engine, std::move(response));
}

/// Tells the session's node that the answer to a poll has been written to the client; see
/// unconfirmed_polls.hpp. One message confirms all answers that a lane writes together.
void session_forwarder::confirm(const node_id& target, std::uint64_t stream,
                                const forwarded_requests::sent_request& poll) {
  const auto key = std::pair(forwarded_requests::key_of(unmarked(stream)).front, target);
  shard& own_shard = shards_[static_cast<std::size_t>(key.first) % shard_count];
  const std::lock_guard lock(own_shard.mutex);
  const auto [streams, is_first] = own_shard.to_confirm.try_emplace(key);
  wire::put_varint(streams->second, stream);
  if (!is_first) return;
  (void)lanes_.at(key.first).post(
      [self = shared_from_this(), &own_shard, key,
       message = message_about(stream, poll, kind::passed_on)](lane& front) mutable {
        const std::lock_guard shard_lock(own_shard.mutex);
        message.body = bytes(own_shard.to_confirm.extract(key).mapped());
        // The answers to these polls leave by the end of this turn.
        (void)front.post([port = self->port_, node = key.second, message = std::move(message)] {
          port->send_to(node, message);
        });
      });
}

/// Ends a request or a lookup whose server on `node` has stopped, while other servers on that node
/// still run.
void session_forwarder::on_server_stopped(const node_id& node, std::uint64_t stream) {
  shard& own_shard = shard_of(stream);
  std::unique_lock lock(own_shard.mutex);
  if ((stream & lookup_bit) != 0)
    return execute(own_shard,
                   own_shard.lookup.on_answer(unmarked(stream), node, /*has_session=*/false));
  send_all(node, own_shard.bodies.forget_sent(node, stream));
  const auto request = own_shard.requests.take_answered(stream, node);
  lock.unlock();
  if (!request) return count_refusal(node, forward_refusal::unknown_stream);
  answer_client(stream, request->engine, unknown_session(request->form));
}

void session_forwarder::answer_client(std::uint64_t stream, const std::string& path,
                                      http::response&& content) {
  answer_client(path, {forwarded_requests::key_of(unmarked(stream)), std::move(content)});
}

void session_forwarder::answer_client(const std::string& path,
                                      transport::session_answer&& response) {
  const auto engine = find_engine(path);
  if (engine == nullptr) return;
  transport::engine_base& base = *engine;
  base.answer(lanes_.service(), std::move(response));
}

void session_forwarder::check_timeouts_later() {
  if (will_check_timeouts_ || will_check_timeouts_.exchange(true)) return;
  call_later_(check_interval, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->check_timeouts();
  });
}

// Runs each second while anything is open. Answers overdue requests with 504, and ends old lookups.
void session_forwarder::check_timeouts() {
  const time_point now = lane::current()->now();
  will_check_timeouts_ = false;
  for (shard& each_shard : shards_) {
    const std::lock_guard lock(each_shard.mutex);
    for (const auto& [stream, request] : each_shard.requests.abort_overdue(now)) {
      if (request.owner) counters_of(*request.owner)->count(forward_refusal::no_answer);
      abort_at_owner(stream, request);
      answer_client(stream, request.engine, transport::empty_answer(504));
    }
    for (const auto& outcome : each_shard.lookup.expire(now)) execute(each_shard, outcome);
    if (!each_shard.requests.has_no_sent() || !each_shard.lookup.empty()) check_timeouts_later();
  }
}

// -- WebSockets of this node's clients ------------------------------------------------------------

void session_forwarder::join(const std::string& path, lane& home, http::connection& connection,
                             transport::websocket_request&& request) {
  const session_id id = *request.parameters.sid;
  const auto engine = find_engine(path);
  if (engine == nullptr) return connection.abort();
  const auto& options = engine->options();
  // This bound is above the limit that the session's node applies to a slow client, even with the
  // bytes that are not yet reported to that node.
  const std::size_t queued_max = 2 * options.send_cap_bytes + transport::stream_window_bytes;
  const auto channel = std::make_shared<channel_to_other_node>(
      relay_end{home, port_, ++last_relay_ | relay_bit | shared_frames_bit, path}, queued_max);
  connection.become(std::make_unique<transport::relay_front>(connection, channel,
                                                             home.now() + options.ping_timeout));
  session_request upgrade;
  upgrade.parameters = request.parameters;
  const cluster::forward_request message{
      channel->stream, path, id, parameters_of(upgrade, entrance_), upgrade_fields_of(request)};
  const std::lock_guard lock(shard_of(id).mutex);
  with_owner(
      *engine, id, [self = shared_from_this(), channel, message](std::optional<node_id> owner) {
        transport::post_to_front(
            channel->home, channel, 0,
            [self, channel, message, owner](channel_to_other_node& front_channel) {
              if (owner) return self->begin_relay(channel, *owner, message);
              const auto refusal =
                  engineio::refuse(engineio::errc::unknown_sid, engineio::request_form::upgrade);
              if (const auto refusing_engine = self->find_engine(message.engine)) {
                refusing_engine->report_refusal(
                    channel->home, {.refusal = refusal, .sid = message.session.text()});
              }
              front_channel.front->send({transport::raw_refusal(refusal)});
              front_channel.front->end(/*at_once=*/false);
            });
      });
}

// Runs on the connection's lane.
void session_forwarder::begin_relay(const std::shared_ptr<channel_to_other_node>& channel,
                                    const node_id& owner, const cluster::forward_request& message) {
  channel->peer = owner;
  relays_.add(channel);
  const auto engine = find_engine(message.engine);
  const std::lock_guard lock(shard_of(message.session).mutex);
  channel->counters = counters_of(owner);
  // If the owner was lost before this relay was registered, `lost` could not end the relay.
  if (engine == nullptr || owner_of(*engine, message.session) != owner || is_stuck(owner))
    return channel->front->end(/*at_once=*/true);
  ++channel->counters->websockets;
  port_->send_to(owner, message);
  channel->begin();
}

// -- messages of other nodes ----------------------------------------------------------------------

void session_forwarder::receive(const node_id& sender, cluster::message message) {
  if (is_stuck(sender)) {
    count_refusal(sender, forward_refusal::full);
    return lost(sender);
  }
  if (auto* const request = std::get_if<cluster::forward_request>(&message)) {
    serve(sender, std::move(*request));
  } else if (const auto* const response = std::get_if<cluster::forward_answer>(&message)) {
    give_to_client(sender, *response);
  } else if (const auto* const data = std::get_if<cluster::forward_data>(&message)) {
    receive_on_stream(sender, *data);
  } else if (const auto* const frames = std::get_if<cluster::forward_frames>(&message)) {
    relays_.receive(sender, *frames);
  } else if (const auto* const credit = std::get_if<cluster::forward_credit>(&message)) {
    last_credit_at_.store(clock::now(), std::memory_order_relaxed);
    receive_on_stream(sender, *credit);
  } else if (const auto* const close = std::get_if<cluster::forward_close>(&message)) {
    if ((close->stream & relay_bit) == 0) return on_server_stopped(sender, close->stream);
    // Both ends of a relay send a close, so it is no error if the relay has gone.
    relays_.receive(sender, *close);
  }
}

void session_forwarder::receive_on_stream(const node_id& sender,
                                          const cluster::forward_data& message) {
  if ((message.stream & relay_bit) != 0) {
    if (!relays_.receive(sender, message)) count_refusal(sender, forward_refusal::unknown_stream);
    return;
  }
  shard& own_shard = shard_of(message.stream);
  const std::lock_guard lock(own_shard.mutex);
  if (own_shard.requests.expects(sender, message.stream, message.to_session)) {
    return port_->send_to(sender, own_shard.bodies.on_part(sender, message));
  }
  counters_of(sender)->count(forward_refusal::unknown_stream);
  port_->send_to(sender, cluster::forward_credit{message.stream, message.engine,
                                                 !message.to_session, chunked_bodies::all_credit});
}

void session_forwarder::receive_on_stream(const node_id& sender,
                                          const cluster::forward_credit& message) {
  if ((message.stream & relay_bit) != 0) {
    if (!relays_.receive(sender, message)) count_refusal(sender, forward_refusal::unknown_stream);
    return;
  }
  shard& own_shard = shard_of(message.stream);
  const std::lock_guard lock(own_shard.mutex);
  if (!own_shard.bodies.is_due(sender, message))
    return counters_of(sender)->count(forward_refusal::malformed);
  send_all(sender, own_shard.bodies.on_credit(sender, message));
}

// Runs when a node, or messages between it and this node, are lost. Ends all streams with that
// node.
void session_forwarder::lost(const node_id& peer_id) {
  relays_.lose(peer_id);
  for (shard& each_shard : shards_) {
    std::unique_lock lock(each_shard.mutex);
    each_shard.bodies.lose(peer_id);
    const auto requests = each_shard.requests.lose(peer_id);
    // The peer may be alive although messages were lost, so it is told to abort the requests.
    for (const auto& [stream, request] : requests.sent) abort_at_owner(stream, request);
    for (const auto& outcome : each_shard.lookup.lose(peer_id)) execute(each_shard, outcome);
    lock.unlock();
    for (const auto& [stream, request] : requests.sent) {
      answer_client(stream, request.engine, unknown_session(request.form));
    }
    for (const auto& [number, request] : requests.served) {
      auto abort_notice = notice(request.session, kind::aborted);
      abort_notice.key = {number | each_shard.mark, transport::other_node};
      post_to_session(request.engine, std::move(abort_notice));
    }
  }
}

// -- lookup ---------------------------------------------------------------------------------------

namespace {

constexpr milliseconds ask_again_after{100};
constexpr milliseconds spread_time{1000};  // The time until all nodes know of a new node.

/// Returns the name under which nodes report the sessions whose ids the program made. It cannot
/// clash with a namespace, because the name of a namespace begins with a slash.
std::string sessions_of(const std::string& engine) {
  return "sessions of " + engine;
}

}  // namespace

bool session_forwarder::is_elsewhere(const session_id& id) const {
  const auto tags = port_->tags();
  if (tags == nullptr) return false;
  const auto tag = id.tag().value;
  if (tags->others.contains(tag)) return true;
  return !tags->own.contains(tag) && lane::current()->now() - tags->met_at < spread_time;
}

void session_forwarder::generated_id_changed(const std::string& engine, const session_id& id,
                                             bool opened) {
  port_->session_changed(sessions_of(engine), id.text(), opened);
}

// Returns the session's node if it is known without asking other nodes.
std::optional<node_id> session_forwarder::owner_of(const transport::engine& engine,
                                                   const session_id& id) {
  const session_lookup& lookup = shard_of(id).lookup;
  if (engine.options().generate_id) return lookup.known_owner(id);
  const auto tags = port_->tags();
  const auto tag = id.tag().value;
  const auto entry = tags->others.find(tag);
  if (entry == tags->others.end()) return std::nullopt;  // The tag's node has just gone.
  if (entry->second.size() == 1 && !tags->own.contains(tag)) return entry->second.front();
  return lookup.known_owner(id);
}

void session_forwarder::with_owner(const transport::engine& engine, const session_id& id,
                                   const session_lookup::found_handler& on_found) {
  if (const auto owner = owner_of(engine, id)) return on_found(owner);
  // An unknown tag may belong to a new node, so the lookup is then repeated for longer.
  const bool is_unknown =
      !engine.options().generate_id && !port_->tags()->others.contains(id.tag().value);
  shard& own_shard = shard_of(id);
  const auto number = own_shard.lookup.seek(engine.path(), id, on_found, lane::current()->now(),
                                            is_unknown ? spread_time / ask_again_after : 2);
  if (!number) return on_found(std::nullopt);
  check_timeouts_later();
  if (*number != 0) look_up(own_shard, *number);
}

void session_forwarder::look_up(shard& own_shard, std::uint64_t number) {
  const auto* const lookup = own_shard.lookup.find(number);
  const auto engine = lookup == nullptr ? nullptr : find_engine(lookup->engine);
  if (engine == nullptr) return;
  if (engine->options().generate_id) {
    return port_->seek(sessions_of(lookup->engine), lookup->id.text(), number | own_shard.mark);
  }
  const auto tags = port_->tags();
  const auto tag = lookup->id.tag().value;
  const auto entry = tags->others.find(tag);
  std::vector<node_id> nodes;
  if (entry != tags->others.end()) nodes = entry->second;
  if (tags->own.contains(tag)) nodes.push_back(tags->self);
  look_up(own_shard, number, std::move(nodes));
}

// Continues a lookup with the nodes that may have a session whose id the program made.
void session_forwarder::found(std::uint64_t number, std::vector<node_id> nodes) {
  shard& own_shard = shard_of(number);
  const std::lock_guard lock(own_shard.mutex);
  look_up(own_shard, unmarked(number), std::move(nodes));
}

void session_forwarder::look_up(shard& own_shard, std::uint64_t number,
                                std::vector<node_id> nodes) {
  const auto* const lookup = own_shard.lookup.find(number);
  if (lookup == nullptr) return;
  transport::session_request query;
  query.type = transport::session_request::kind::find;
  const cluster::forward_request message{
      number | own_shard.mark | lookup_bit, lookup->engine, lookup->id, parameters_of(query), {}};
  for (const node_id& target : nodes) port_->send_to(target, message);
  execute(own_shard, own_shard.lookup.on_asked(number, std::move(nodes)));
}

void session_forwarder::execute(shard& own_shard, const session_lookup::outcome& outcome) {
  if (outcome.ask_again != 0) {
    call_later_(ask_again_after, [weak = weak_from_this(), &own_shard, number = outcome.ask_again] {
      const auto self = weak.lock();
      if (self == nullptr) return;
      const std::lock_guard lock(own_shard.mutex);
      self->look_up(own_shard, number);
    });
  }
  for (const auto& on_found : outcome.waiting) on_found(outcome.owner);
}

// -- serving --------------------------------------------------------------------------------------

// The session's side of forwarding: requests and WebSockets that have arrived at other nodes.

void session_forwarder::serve(const node_id& sender, cluster::forward_request&& message) {
  auto request = request_with(message.head.view());
  if (!request) return count_refusal(sender, forward_refusal::malformed);
  if (request->type == kind::passed_on) return serve_confirmations(sender, message.body.view());
  if (const auto entrance = entrance_in(message.head.view());
      !entrance.empty() && entrance != entrance_)
    message.session = {};  // No session has this id.
  request->parameters.sid = message.session;
  if (request->type == kind::release) return post_to_session(message.engine, std::move(*request));
  if (request->parameters.upgrade()) return serve_websocket(sender, message, *request);
  std::optional<std::string> body;
  {
    shard& own_shard = shard_of(message.stream);
    const std::lock_guard lock(own_shard.mutex);
    body = own_shard.bodies.complete(sender, message);
    const auto number = own_shard.requests.serve(
        {sender, message.stream, message.engine, message.session, request->is_confirmed_later});
    request->key = {number | own_shard.mark, transport::other_node};
    if (request->type == kind::aborted) {
      send_all(sender, own_shard.bodies.forget_served(sender, message.stream));
      (void)own_shard.requests.finish(number);
    }
  }
  const auto engine = find_engine(message.engine);
  if (!body || (engine != nullptr && body->size() > engine->options().max_http_buffer_size)) {
    count_refusal(sender, forward_refusal::too_large);
    return refuse(message.engine, std::move(*request), 413);
  }
  request->body = std::move(*body);
  post_to_session(message.engine, std::move(*request));
}

// Tells the sessions that `sender` has written the answers of these polls to their clients.
void session_forwarder::serve_confirmations(const node_id& sender, std::string_view streams) {
  std::map<std::pair<lane*, engine_ptr>, std::vector<session_request>> by_lane;
  for (wire::reader reader(streams); reader.left() != 0 && !reader.failed();) {
    const std::uint64_t stream = reader.varint(~std::uint64_t{0});
    shard& own_shard = shard_of(stream);
    const std::lock_guard lock(own_shard.mutex);
    const auto number = own_shard.requests.number_of(sender, stream);
    const auto poll = own_shard.requests.finish(number);
    if (!poll) counters_of(sender)->count(forward_refusal::unknown_stream);
    const auto engine = poll ? find_engine(poll->engine) : nullptr;
    if (engine == nullptr) continue;
    auto& notices = by_lane[{&home_of(lanes_, *engine, poll->session), engine}];
    notices.emplace_back(notice(poll->session, kind::passed_on)).key = {number | own_shard.mark,
                                                                        transport::other_node};
  }
  for (auto& entry : by_lane) {
    (void)entry.first.first->post([engine = entry.first.second,
                                   notices = std::move(entry.second)](lane& current_lane) mutable {
      for (auto& confirmation : notices)
        engine->sessions_of(current_lane).handle(std::move(confirmation));
    });
  }
}

void session_forwarder::serve_websocket(const node_id& sender,
                                        const cluster::forward_request& message,
                                        const session_request& upgrade) {
  transport::websocket_request request;
  request.parameters = upgrade.parameters;
  if (!read_upgrade_fields(message.body.view(), request))
    return count_refusal(sender, forward_refusal::malformed);
  const auto engine = find_engine(message.engine);
  if (engine == nullptr) {
    return port_->send_to(sender, cluster::forward_close{message.stream, message.engine,
                                                         /*to_session=*/false, /*at_once=*/true});
  }
  lane& home = home_of(lanes_, *engine, message.session);
  const bool shares_frames = (message.stream & shared_frames_bit) != 0;
  const auto channel = std::make_shared<channel_to_front_node>(
      relay_end{home, port_, message.stream, message.engine, sender, counters_of(sender)},
      shares_frames ? relays_.frames_for(sender, lanes_.size()) : nullptr);
  relays_.add(channel);
  (void)home.post([engine, channel, request = std::move(request)](lane& current_lane) {
    engine->sessions_of(current_lane).join_relayed(channel, request);
  });
}

/// Returns the session's lane. For an id that names no lane, returns the first lane, which will
/// refuse the request.
lane& session_forwarder::home_of(lane_group& lanes, transport::engine& engine,
                                 const session_id& id) {
  lane* const home = engine.lane_of(id);
  return home == nullptr ? lanes.at(std::size_t{0}) : *home;
}

void session_forwarder::post_to_session(const std::string& path, session_request&& request) {
  const auto engine = find_engine(path);
  if (engine == nullptr) {
    return answer(path, request.key.number, unknown_session(request.parameters.form));
  }
  lane& owner = home_of(lanes_, *engine, *request.parameters.sid);
  const std::size_t cost = 256 + request.body.size();
  const auto queue_kind = request.body.empty() ? post_kind::control : post_kind::data;
  auto head = without_body(request, request.type);
  const auto outcome = owner.post(
      [engine, request = std::move(request)](lane& current_lane) mutable {
        engine->sessions_of(current_lane).handle(std::move(request));
      },
      cost, queue_kind);
  if (outcome != post_result::accepted) refuse(path, std::move(head), 503);
}

/// Answers another node's request with `status`. The session cannot continue without the request's
/// body, so it ends as if the client had aborted the POST.
void session_forwarder::refuse(const std::string& path, session_request&& request,
                               unsigned status) {
  const auto number = request.key.number;
  if (const auto engine = find_engine(path)) {
    lane& home = home_of(lanes_, *engine, *request.parameters.sid);
    (void)home.post([engine, request = std::move(request)](lane& current_lane) {
      auto& sessions = engine->sessions_of(current_lane);
      if (request.type == kind::post) sessions.handle(without_body(request, kind::post_begins));
      sessions.handle(without_body(request, kind::aborted));
    });
  }
  answer(path, number, transport::empty_answer(status));
}

void session_forwarder::answer(const std::string& engine, std::uint64_t number,
                               http::response&& content) {
  shard& own_shard = shard_of(number);
  const std::lock_guard lock(own_shard.mutex);
  const auto request = own_shard.requests.answer(unmarked(number));
  if (!request) return;
  const auto body = content.shared ? content.shared.payload() : std::string_view(content.body);
  send(own_shard, request->sender,
       cluster::forward_answer{request->stream, engine, static_cast<std::uint16_t>(content.status),
                               content.compressible, bytes(content.headers.text()), bytes(body)});
}

}  // namespace gossamer::forwarding
