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

const bytes* body_of(const cluster::message& m) {
  if (const auto* const asked = std::get_if<cluster::forward_request>(&m)) return &asked->body;
  if (const auto* const given = std::get_if<cluster::forward_answer>(&m)) return &given->body;
  return nullptr;
}

cluster::forward_request message_about(std::uint64_t stream,
                                       const forwarded_requests::sent_request& of, kind what) {
  return {stream, of.engine, of.session, parameters_of(notice(of.session, what)), {}};
}

/// Calls `what` when the lane has worked off its present queue, and has written the results: that
/// happens at the end of a turn.
template <class Call>
void after_writes(lane& on, Call what) {
  (void)on.post([what = std::move(what)](lane& here) mutable { (void)here.post(std::move(what)); });
}

}  // namespace

session_forwarder::session_forwarder(lane_group& lanes,
                                     std::shared_ptr<cluster::session_channel> port,
                                     forward_limits at_most, later call_later)
    : lanes_(lanes), port_(std::move(port)), call_later_(std::move(call_later)) {
  const auto used = std::make_shared<forward_usage>();
  for (std::size_t i = 0; i < shard_count; ++i) shards_.emplace_back(i, at_most, used);
  port_->set_sessions(this);
}

void session_forwarder::close() {
  port_->set_sessions(nullptr);
  // Sessions that end leave some requests without an answer. A client that is here sees its
  // connection close.
  for (shard& in : shards_) {
    const std::lock_guard lock(in.mutex);
    for (const auto& one : in.requests.finish_all()) {
      port_->send_to(one.from, cluster::forward_close{one.stream, one.engine, false, false});
    }
  }
}

void session_forwarder::end_clients() {
  relays_.close_connections(std::numeric_limits<std::size_t>::max());
  for (shard& in : shards_) {
    const std::lock_guard lock(in.mutex);
    for (const auto& [stream, what] : in.requests.abort_polls()) {
      abort_there(stream, what);
      answer_client(stream, what.engine, unknown_session(what.form));
    }
  }
}

bool session_forwarder::is_idle() {
  const auto is_sending = [](shard& in) {
    const std::lock_guard lock(in.mutex);
    return in.bodies.is_sending();
  };
  const auto waits = [this](const auto& peer) { return port_->backlog_for(peer.first) != 0; };
  return relays_.websocket_count() == 0 && std::ranges::none_of(shards_, is_sending) &&
         std::ranges::none_of(sent(), waits);
}

void session_forwarder::add(const engine_ptr& engine) {
  const std::lock_guard lock(tables_mutex_);
  engines_.push_back(engine);
}

session_forwarder::engine_ptr session_forwarder::find(std::string_view path) const {
  const std::shared_lock lock(tables_mutex_);
  for (const auto& one : engines_) {
    auto engine = one.lock();
    if (engine != nullptr && engine->path() == path) return engine;
  }
  return nullptr;
}

session_forwarder::counts session_forwarder::sent() const {
  const std::shared_lock lock(tables_mutex_);
  return {sent_.begin(), sent_.end()};
}

std::shared_ptr<forward_counters> session_forwarder::counters_of(const node_id& peer) {
  constexpr std::size_t peers_max = 1024;
  {
    const std::shared_lock lock(tables_mutex_);
    if (const auto known = sent_.find(peer); known != sent_.end()) return known->second;
  }
  const std::lock_guard lock(tables_mutex_);
  auto& counters = sent_[peer];
  if (counters == nullptr) counters = std::make_shared<forward_counters>();
  auto found = counters;
  if (sent_.size() > peers_max) sent_.erase(sent_.begin());
  return found;
}

void session_forwarder::count(const node_id& peer, forward_refusal why) {
  counters_of(peer)->count(why);
}

// -- requests of this node's clients --------------------------------------------------------------

forward_result session_forwarder::forward(const std::string& path, session_request&& request) {
  shard& in = shard_of(*request.asked.sid);
  const auto stream = forwarded_requests::stream_of(request.from) | in.mark;
  const auto engine = find(path);
  if (engine == nullptr) return forward_result::no_owner;
  const std::lock_guard lock(in.mutex);
  if (request.what == kind::aborted) {
    // Clients send a last message and close the connection.
    if (in.requests.is_posted(stream)) return forward_result::sent;
    const auto asked = in.requests.abort(stream);
    if (asked) abort_there(stream, *asked);
    return forward_result::sent;
  }
  // A poll may wait for the next ping, and the ping for a body that the client is sending.
  const auto& how = engine->options();
  duration timeout = how.ping_timeout;
  const bool is_poll = request.what == kind::poll;
  request.is_confirmed_later = is_poll;
  if (is_poll) timeout += how.ping_interval;
  const bool is_posted = request.what == kind::post || request.what == kind::post_body;
  if (!is_posted) timeout += milliseconds(limits::http_body_ms_max);
  const auto owner = owner_of(*engine, *request.asked.sid);
  if ((owner && is_stuck(*owner)) ||
      !in.requests.ask(
          stream, {path, request.asked.form, *request.asked.sid, request.body.size(), is_posted,
                   lane::current()->now() + timeout, std::nullopt, is_poll, request.account})) {
    counters_of(owner.value_or(port_->tags()->self))->count(forward_refusal::full);
    return forward_result::busy;
  }
  check_time_later();
  // The session learns of a POST before a WebSocket can overtake its body.
  if (request.what == kind::post && chunked_bodies::is_large(request.body.size())) {
    to_owner(*engine, owner, stream, without_body(request, kind::post_begins));
    request.what = kind::post_body;
  }
  to_owner(*engine, owner, stream, request);
  return forward_result::sent;
}

/// The session cannot go on with a request that has lost its client, or its answer.
void session_forwarder::abort_there(std::uint64_t stream,
                                    const forwarded_requests::sent_request& what) {
  if (!what.at) return;
  port_->send_to(*what.at, message_about(stream, what, kind::aborted));
  send_all(*what.at, shard_of(stream).bodies.forget_asked(*what.at, stream));
}

void session_forwarder::to_owner(const transport::engine& engine, std::optional<node_id> owner,
                                 std::uint64_t stream, const session_request& request) {
  const session_id id = *request.asked.sid;
  auto pass =
      [this, stream, is_poll = request.what == kind::poll,
       what = cluster::forward_request{stream, engine.path(), id, parameters_of(request, entrance_),
                                       bytes(request.body)}](std::optional<node_id> at) mutable {
        shard& in = shard_of(stream);
        if (!at) {
          if (!in.requests.abort(stream)) return;
          answer_client(what.engine, {forwarded_requests::key_of(unmarked(stream)), {}, true});
        } else if (in.requests.place(stream, *at)) {
          ++counters_of(*at)->requests;
          send(in, *at, std::move(what), is_poll);
        }
      };
  if (owner) return pass(owner);
  with_owner(engine, id, std::move(pass));
}

void session_forwarder::send(shard& in, const node_id& to, cluster::message what,
                             bool may_overtake) {
  const std::size_t size = body_of(what)->size();
  if (size != 0) counters_of(to)->bytes += size;
  // A client may send its next POST before the parts of the last one have arrived.
  auto* const asked = std::get_if<cluster::forward_request>(&what);
  if (!may_overtake && asked != nullptr && in.bodies.follow(to, *asked)) return;
  if (!chunked_bodies::is_large(size)) return port_->send_to(to, std::move(what));
  send_all(to, in.bodies.send(to, std::move(what)));
}

void session_forwarder::send_all(const node_id& to, std::vector<cluster::message> ready) {
  for (auto& each : ready) port_->send_to(to, std::move(each));
}

void session_forwarder::give_to_client(const node_id& from, const cluster::forward_answer& what) {
  shard& in = shard_of(what.stream);
  std::unique_lock lock(in.mutex);
  if ((what.stream & lookup_bit) != 0) {
    return execute(in, in.lookup.answered(unmarked(what.stream), from, what.status == 200));
  }
  auto body = in.bodies.complete(from, what);
  const auto asked = in.requests.answered(what.stream, from);
  if (asked && asked->body_bytes != 0) {  // a refusal may come before the body has left
    send_all(from, in.bodies.forget_asked(from, what.stream));
  }
  lock.unlock();
  if (!asked) return count(from, forward_refusal::unknown_stream);
  if (!body || what.status < 200 || what.status > 599) {
    count(from, body ? forward_refusal::malformed : forward_refusal::too_large);
    port_->send_to(from, message_about(what.stream, *asked, kind::aborted));
    return answer_client(what.stream, asked->engine, transport::empty_answer(502));
  }
  http::response content;
  content.status = what.status;
  content.compressible = what.compressible;
  content.headers = fields_in(what.head.view());
  content.body = std::move(*body);
  answer_client(what.stream, asked->engine, std::move(content));
  if (asked->is_poll) confirm(from, what.stream, *asked);
}

/// One message confirms all answers that a lane writes together.
void session_forwarder::confirm(const node_id& to, std::uint64_t stream,
                                const forwarded_requests::sent_request& poll) {
  const auto key = std::pair(forwarded_requests::key_of(unmarked(stream)).front, to);
  shard& in = shards_[static_cast<std::size_t>(key.first) % shard_count];
  const std::lock_guard lock(in.mutex);
  const auto [streams, is_first] = in.to_confirm.try_emplace(key);
  wire::put_varint(streams->second, stream);
  if (!is_first) return;
  (void)lanes_.at(key.first).post(
      [self = shared_from_this(), &in, key,
       what = message_about(stream, poll, kind::passed_on)](lane& front) mutable {
        const std::lock_guard again(in.mutex);
        what.body = bytes(in.to_confirm.extract(key).mapped());
        // Their answers are in the lane's queue by now.
        after_writes(front, [port = self->port_, node = key.second, what = std::move(what)] {
          port->send_to(node, what);
        });
      });
}

/// The session's server has stopped, and others on that node have not.
void session_forwarder::no_server_at(const node_id& node, std::uint64_t stream) {
  shard& in = shard_of(stream);
  std::unique_lock lock(in.mutex);
  if ((stream & lookup_bit) != 0)
    return execute(in, in.lookup.answered(unmarked(stream), node, false));
  send_all(node, in.bodies.forget_asked(node, stream));
  const auto asked = in.requests.answered(stream, node);
  lock.unlock();
  if (!asked) return count(node, forward_refusal::unknown_stream);
  answer_client(stream, asked->engine, unknown_session(asked->form));
}

void session_forwarder::answer_client(std::uint64_t stream, const std::string& path,
                                      http::response&& content) {
  answer_client(path, {forwarded_requests::key_of(unmarked(stream)), std::move(content)});
}

void session_forwarder::answer_client(const std::string& path, transport::session_answer&& with) {
  const auto engine = find(path);
  if (engine == nullptr) return;
  transport::engine_base& base = *engine;
  base.answer(lanes_.service(), std::move(with));
}

void session_forwarder::check_time_later() {
  if (will_check_time_ || will_check_time_.exchange(true)) return;
  call_later_(check_interval, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->check_time();
  });
}

void session_forwarder::check_time() {
  const time_point now = lane::current()->now();
  will_check_time_ = false;
  for (shard& in : shards_) {
    const std::lock_guard lock(in.mutex);
    for (const auto& [stream, what] : in.requests.overdue(now)) {
      if (what.at) counters_of(*what.at)->count(forward_refusal::no_answer);
      abort_there(stream, what);
      answer_client(stream, what.engine, transport::empty_answer(504));
    }
    for (const auto& one : in.lookup.expire(now)) execute(in, one);
    if (!in.requests.none_asked() || !in.lookup.empty()) check_time_later();
  }
}

// -- WebSockets of this node's clients ------------------------------------------------------------

void session_forwarder::join(const std::string& path, lane& home, http::connection& on,
                             transport::websocket_request&& request) {
  const session_id id = *request.asked.sid;
  const auto engine = find(path);
  if (engine == nullptr) return on.abort();
  const auto& how = engine->options();
  // More than the session's node lets wait, also with what is not reported to it yet.
  const std::size_t queued_max = 2 * how.send_cap_bytes + transport::stream_window_bytes;
  const auto channel = std::make_shared<channel_to_other_node>(
      relay_end{home, port_, ++last_relay_ | relay_bit | shared_frames_bit, path}, queued_max);
  on.become(std::make_unique<transport::relay_front>(on, channel, home.now() + how.ping_timeout));
  session_request asked;
  asked.asked = request.asked;
  const cluster::forward_request what{channel->stream, path, id, parameters_of(asked, entrance_),
                                      upgrade_fields_of(request)};
  const std::lock_guard lock(shard_of(id).mutex);
  with_owner(*engine, id, [self = shared_from_this(), channel, what](std::optional<node_id> at) {
    transport::post_to_front(
        channel->home, channel, 0, [self, channel, what, at](channel_to_other_node& to) {
          if (at) return self->begin_relay(channel, *at, what);
          const auto refused =
              engineio::refuse(engineio::errc::unknown_sid, engineio::request_form::upgrade);
          if (const auto refusing = self->find(what.engine)) {
            refusing->tell_refused(channel->home, {.why = refused, .sid = what.session.text()});
          }
          to.front->send({transport::raw_refusal(refused)});
          to.front->end(false);
        });
  });
}

// Runs on the connection's lane.
void session_forwarder::begin_relay(const std::shared_ptr<channel_to_other_node>& channel,
                                    const node_id& at, const cluster::forward_request& what) {
  channel->peer = at;
  relays_.add(channel);
  const auto engine = find(what.engine);
  const std::lock_guard lock(shard_of(what.session).mutex);
  channel->counters = counters_of(at);
  // The node may have been lost before the relay was there to be ended.
  if (engine == nullptr || owner_of(*engine, what.session) != at || is_stuck(at))
    return channel->front->end(true);
  ++channel->counters->websockets;
  port_->send_to(at, what);
  channel->begin();
}

// -- messages of other nodes ----------------------------------------------------------------------

void session_forwarder::receive(const node_id& from, cluster::message what) {
  if (is_stuck(from)) {
    count(from, forward_refusal::full);
    return lost(from);
  }
  if (auto* const asked = std::get_if<cluster::forward_request>(&what)) {
    serve(from, std::move(*asked));
  } else if (const auto* const given = std::get_if<cluster::forward_answer>(&what)) {
    give_to_client(from, *given);
  } else if (const auto* const data = std::get_if<cluster::forward_data>(&what)) {
    take(from, *data);
  } else if (const auto* const frames = std::get_if<cluster::forward_frames>(&what)) {
    relays_.receive(from, *frames);
  } else if (const auto* const credit = std::get_if<cluster::forward_credit>(&what)) {
    take(from, *credit);
  } else if (const auto* const close = std::get_if<cluster::forward_close>(&what)) {
    if ((close->stream & relay_bit) == 0) return no_server_at(from, close->stream);
    relays_.receive(from, *close);  // both ends say it, so the second one finds no relay
  }
}

void session_forwarder::take(const node_id& from, const cluster::forward_data& what) {
  if ((what.stream & relay_bit) != 0) {
    if (!relays_.receive(from, what)) count(from, forward_refusal::unknown_stream);
    return;
  }
  shard& in = shard_of(what.stream);
  const std::lock_guard lock(in.mutex);
  if (in.requests.expects(from, what.stream, what.to_session)) {
    return port_->send_to(from, in.bodies.received(from, what));
  }
  counters_of(from)->count(forward_refusal::unknown_stream);
  port_->send_to(from, cluster::forward_credit{what.stream, what.engine, !what.to_session,
                                               chunked_bodies::all_credit});
}

void session_forwarder::take(const node_id& from, const cluster::forward_credit& what) {
  if ((what.stream & relay_bit) != 0) {
    if (!relays_.receive(from, what)) count(from, forward_refusal::unknown_stream);
    return;
  }
  shard& in = shard_of(what.stream);
  const std::lock_guard lock(in.mutex);
  if (!in.bodies.is_due(from, what)) return counters_of(from)->count(forward_refusal::malformed);
  send_all(from, in.bodies.credited(from, what));
}

void session_forwarder::lost(const node_id& who) {
  relays_.lose(who);
  for (shard& in : shards_) {
    std::unique_lock lock(in.mutex);
    in.bodies.lose(who);
    const auto all = in.requests.lose(who);
    // If only messages were lost, and not the node.
    for (const auto& [stream, what] : all.at_it) abort_there(stream, what);
    for (const auto& one : in.lookup.lose(who)) execute(in, one);
    lock.unlock();
    for (const auto& [stream, what] : all.at_it) {
      answer_client(stream, what.engine, unknown_session(what.form));
    }
    for (const auto& [number, what] : all.from_it) {
      auto gone = notice(what.session, kind::aborted);
      gone.from = {number | in.mark, transport::other_node};
      to_session(what.engine, std::move(gone));
    }
  }
}

// -- lookup ---------------------------------------------------------------------------------------

// How a forwarder finds the node of a session.

namespace {

constexpr milliseconds ask_again_after{100};
constexpr milliseconds spread_time{1000};  // until all nodes know a new one

/// The name under which nodes report the sessions whose ids the program made. No namespace has it,
/// because that would begin with a slash.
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

std::optional<node_id> session_forwarder::owner_of(const transport::engine& engine,
                                                   const session_id& id) {
  const session_lookup& lookup = shard_of(id).lookup;
  if (engine.options().generate_id) return lookup.known(id);
  const auto tags = port_->tags();
  const auto tag = id.tag().value;
  const auto found = tags->others.find(tag);
  if (found == tags->others.end()) return std::nullopt;  // its node has gone just now
  if (found->second.size() == 1 && !tags->own.contains(tag)) return found->second.front();
  return lookup.known(id);
}

void session_forwarder::with_owner(const transport::engine& engine, const session_id& id,
                                   const session_lookup::found_handler& then) {
  if (const auto known = owner_of(engine, id)) return then(known);
  // An unknown tag may belong to a new node, so the lookup is then repeated for longer.
  const bool is_unknown =
      !engine.options().generate_id && !port_->tags()->others.contains(id.tag().value);
  shard& in = shard_of(id);
  const auto number = in.lookup.seek(engine.path(), id, then, lane::current()->now(),
                                     is_unknown ? spread_time / ask_again_after : 2);
  if (!number) return then(std::nullopt);
  check_time_later();
  if (*number != 0) look_up(in, *number);
}

void session_forwarder::look_up(shard& in, std::uint64_t number) {
  const auto* const sought = in.lookup.find(number);
  const auto engine = sought == nullptr ? nullptr : find(sought->engine);
  if (engine == nullptr) return;
  if (engine->options().generate_id) {
    return port_->seek(sessions_of(sought->engine), sought->id.text(), number | in.mark);
  }
  const auto tags = port_->tags();
  const auto tag = sought->id.tag().value;
  const auto others = tags->others.find(tag);
  std::vector<node_id> nodes;
  if (others != tags->others.end()) nodes = others->second;
  if (tags->own.contains(tag)) nodes.push_back(tags->self);
  look_up(in, number, std::move(nodes));
}

void session_forwarder::found(std::uint64_t number, std::vector<node_id> nodes) {
  shard& in = shard_of(number);
  const std::lock_guard lock(in.mutex);
  look_up(in, unmarked(number), std::move(nodes));
}

void session_forwarder::look_up(shard& in, std::uint64_t number, std::vector<node_id> nodes) {
  const auto* const sought = in.lookup.find(number);
  if (sought == nullptr) return;
  transport::session_request find;
  find.what = transport::session_request::kind::find;
  const cluster::forward_request what{
      number | in.mark | lookup_bit, sought->engine, sought->id, parameters_of(find), {}};
  for (const node_id& one : nodes) port_->send_to(one, what);
  execute(in, in.lookup.asked(number, std::move(nodes)));
}

void session_forwarder::execute(shard& in, const session_lookup::outcome& what) {
  if (what.ask_again != 0) {
    call_later_(ask_again_after, [weak = weak_from_this(), &in, number = what.ask_again] {
      const auto self = weak.lock();
      if (self == nullptr) return;
      const std::lock_guard lock(in.mutex);
      self->look_up(in, number);
    });
  }
  for (const auto& then : what.waiting) then(what.at);
}

// -- serving --------------------------------------------------------------------------------------

// The session's side of forwarding: requests and WebSockets that have arrived at other nodes.

void session_forwarder::serve(const node_id& from, cluster::forward_request&& what) {
  auto request = request_with(what.head.view());
  if (!request) return count(from, forward_refusal::malformed);
  if (request->what == kind::passed_on) return serve_confirmations(from, what.body.view());
  if (const auto entrance = entrance_in(what.head.view());
      !entrance.empty() && entrance != entrance_)
    what.session = {};  // No session has this id.
  request->asked.sid = what.session;
  if (request->asked.upgrade()) return serve_websocket(from, what, *request);
  std::optional<std::string> body;
  {
    shard& in = shard_of(what.stream);
    const std::lock_guard lock(in.mutex);
    body = in.bodies.complete(from, what);
    const auto number = in.requests.serve(
        {from, what.stream, what.engine, what.session, request->is_confirmed_later});
    request->from = {number | in.mark, transport::other_node};
    if (request->what == kind::aborted) {
      send_all(from, in.bodies.forget_served(from, what.stream));
      (void)in.requests.finish(number);
    }
  }
  const auto engine = find(what.engine);
  if (!body || (engine != nullptr && body->size() > engine->options().max_http_buffer_size)) {
    count(from, forward_refusal::too_large);
    return refuse(what.engine, std::move(*request), 413);
  }
  request->body = std::move(*body);
  to_session(what.engine, std::move(*request));
}

void session_forwarder::serve_confirmations(const node_id& from, std::string_view streams) {
  std::map<std::pair<lane*, engine_ptr>, std::vector<session_request>> by_lane;
  for (wire::reader rest(streams); rest.left() != 0 && !rest.failed();) {
    const std::uint64_t stream = rest.varint(~std::uint64_t{0});
    shard& in = shard_of(stream);
    const std::lock_guard lock(in.mutex);
    const auto number = in.requests.number_of(from, stream);
    const auto poll = in.requests.finish(number);
    if (!poll) counters_of(from)->count(forward_refusal::unknown_stream);
    const auto engine = poll ? find(poll->engine) : nullptr;
    if (engine == nullptr) continue;
    auto& all = by_lane[{&home_of(lanes_, *engine, poll->session), engine}];
    all.emplace_back(notice(poll->session, kind::passed_on)).from = {number | in.mark,
                                                                     transport::other_node};
  }
  for (auto& one : by_lane) {
    (void)one.first.first->post(
        [engine = one.first.second, all = std::move(one.second)](lane& here) mutable {
          for (auto& each : all) engine->sessions_of(here).handle(std::move(each));
        });
  }
}

void session_forwarder::serve_websocket(const node_id& from, const cluster::forward_request& what,
                                        const session_request& asked) {
  transport::websocket_request request;
  request.asked = asked.asked;
  if (!read_upgrade_fields(what.body.view(), request))
    return count(from, forward_refusal::malformed);
  const auto engine = find(what.engine);
  if (engine == nullptr) {
    return port_->send_to(from, cluster::forward_close{what.stream, what.engine, false, true});
  }
  lane& home = home_of(lanes_, *engine, what.session);
  const bool shares = (what.stream & shared_frames_bit) != 0;
  const auto channel = std::make_shared<channel_to_front_node>(
      relay_end{home, port_, what.stream, what.engine, from, counters_of(from)},
      shares ? relays_.frames_for(from, lanes_.size()) : nullptr);
  relays_.add(channel);
  (void)home.post([engine, channel, request = std::move(request)](lane& here) {
    engine->sessions_of(here).join_relayed(channel, request);
  });
}

/// An id that names no lane is refused by the first one.
lane& session_forwarder::home_of(lane_group& lanes, transport::engine& in, const session_id& id) {
  lane* const known = in.lane_of(id);
  return known == nullptr ? lanes.at(std::size_t{0}) : *known;
}

void session_forwarder::to_session(const std::string& path, session_request&& request) {
  const auto engine = find(path);
  if (engine == nullptr) {
    return answer(path, request.from.number, unknown_session(request.asked.form));
  }
  lane& owner = home_of(lanes_, *engine, *request.asked.sid);
  const std::size_t cost = 256 + request.body.size();
  const auto how = request.body.empty() ? post_kind::control : post_kind::data;
  auto head = without_body(request, request.what);
  const auto posted =
      owner.post([engine, request = std::move(request)](
                     lane& here) mutable { engine->sessions_of(here).handle(std::move(request)); },
                 cost, how);
  if (posted != post_result::accepted) refuse(path, std::move(head), 503);
}

/// A session cannot continue without this body. It ends as if the client had aborted the POST.
void session_forwarder::refuse(const std::string& path, session_request&& request,
                               unsigned status) {
  const auto number = request.from.number;
  if (const auto engine = find(path)) {
    lane& home = home_of(lanes_, *engine, *request.asked.sid);
    (void)home.post([engine, request = std::move(request)](lane& here) {
      auto& sessions = engine->sessions_of(here);
      if (request.what == kind::post) sessions.handle(without_body(request, kind::post_begins));
      sessions.handle(without_body(request, kind::aborted));
    });
  }
  answer(path, number, transport::empty_answer(status));
}

void session_forwarder::answer(const std::string& engine, std::uint64_t number,
                               http::response&& content) {
  shard& in = shard_of(number);
  const std::lock_guard lock(in.mutex);
  const auto asked = in.requests.answer(unmarked(number));
  if (!asked) return;
  const auto body = content.shared ? content.shared.payload() : std::string_view(content.body);
  send(in, asked->from,
       cluster::forward_answer{asked->stream, engine, static_cast<std::uint16_t>(content.status),
                               content.compressible, bytes(content.headers.text()), bytes(body)});
}

}  // namespace gossamer::forwarding
