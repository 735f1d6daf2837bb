#include "gateway/forwarding/session_forwarder.hpp"

#include "gateway/forwarding/forward_codec.hpp"
#include "gateway/http/connection.hpp"
#include "gateway/transport/answers.hpp"
#include "runtime/base/limits.hpp"
#include "runtime/base/wire.hpp"

#include <algorithm>
#include <limits>

namespace gossamer::detail {

using transport::forward_result;
using transport::session_request;
using transport::unknown_session;
using kind = session_request::kind;

namespace {

// Streams name requests, except those with one of these bits.
constexpr std::uint64_t relay_bit = std::uint64_t{1} << 63U;
constexpr std::uint64_t question_bit = std::uint64_t{1} << 62U;

constexpr milliseconds check_interval{1000};
constexpr milliseconds ask_again_after{100};
constexpr milliseconds news_take{1000};  // until all nodes know a new one

/// The name under which nodes report the sessions whose ids the program made. No namespace has it,
/// because that would begin with a slash.
std::string sessions_of(const std::string& engine) {
  return "sessions of " + engine;
}

const bytes* body_of(const cluster::message& m) {
  if (const auto* const asked = std::get_if<cluster::forward_request>(&m)) return &asked->body;
  if (const auto* const given = std::get_if<cluster::forward_answer>(&m)) return &given->body;
  return nullptr;
}

cluster::forward_request message_about(std::uint64_t stream, const forwarded_requests::asked& of,
                                       kind what) {
  return {stream, of.engine, of.session, parameters_of(notice(of.session, what)), {}};
}

/// Calls `what` when the lane has worked off its present queue, and has written the results: that
/// happens at the end of a turn.
template <class Call>
void after_writes(lane& on, Call what) {
  (void)on.post([what = std::move(what)](lane& here) mutable { (void)here.post(std::move(what)); });
}

}  // namespace

session_forwarder::session_forwarder(lane_group& lanes, std::shared_ptr<cluster::port> port,
                                     forward_limits at_most, later call_later)
    : lanes_(lanes),
      port_(std::move(port)),
      call_later_(std::move(call_later)),
      requests_(at_most) {
  port_->set_sessions(this);
}

void session_forwarder::close() {
  port_->set_sessions(nullptr);
  std::vector<forwarded_requests::served> left;
  {
    const std::lock_guard lock(mutex_);
    left = requests_.finish_all();
  }
  // Sessions that end leave some requests without an answer. A client that is here sees its
  // connection close.
  for (const auto& one : left) {
    port_->send_to(one.from, cluster::forward_close{one.stream, one.engine, false, false});
  }
}

void session_forwarder::end_clients() {
  relays_.close_connections(std::numeric_limits<std::size_t>::max());
  const std::lock_guard lock(mutex_);
  for (const auto& [stream, what] : requests_.abort_polls()) {
    abort_there(stream, what);
    answer_client(stream, what.engine, unknown_session(what.form));
  }
}

bool session_forwarder::is_idle() {
  const std::lock_guard lock(mutex_);
  const auto waits = [this](const auto& peer) { return port_->backlog_for(peer.first) != 0; };
  return relays_.links() == 0 && !bodies_.is_sending() &&
         std::none_of(sent_.begin(), sent_.end(), waits);
}

void session_forwarder::add(const engine_ptr& engine) {
  const std::lock_guard lock(engines_mutex_);
  engines_.push_back(engine);
}

session_forwarder::engine_ptr session_forwarder::find(std::string_view path) const {
  const std::lock_guard lock(engines_mutex_);
  for (const auto& one : engines_) {
    auto engine = one.lock();
    if (engine != nullptr && engine->path() == path) return engine;
  }
  return nullptr;
}

session_forwarder::counts session_forwarder::sent() const {
  const std::lock_guard lock(mutex_);
  return {sent_.begin(), sent_.end()};
}

std::shared_ptr<forward_counters> session_forwarder::counters_of(const node_id& peer) {
  constexpr std::size_t peers_max = 1024;
  auto& counters = sent_[peer];
  if (counters == nullptr) counters = std::make_shared<forward_counters>();
  auto found = counters;
  if (sent_.size() > peers_max) sent_.erase(sent_.begin());
  return found;
}

void session_forwarder::count(const node_id& peer, forward_refusal why) {
  const std::lock_guard lock(mutex_);
  counters_of(peer)->count(why);
}

// -- where a session is ---------------------------------------------------------------------------

bool session_forwarder::is_elsewhere(const session_id& id) const {
  const auto tags = port_->tags();
  if (tags == nullptr) return false;
  const auto tag = id.tag().value;
  if (tags->others.contains(tag)) return true;
  return !tags->own.contains(tag) && lane::current()->now() - tags->met_at < news_take;
}

void session_forwarder::generated_id_changed(const std::string& engine, const session_id& id,
                                             bool opened) {
  port_->room_changed(sessions_of(engine), id.text(), directory::joiner::members, opened);
}

std::optional<node_id> session_forwarder::owner_of(const transport::engine& engine,
                                                   const session_id& id) const {
  if (engine.options().generate_id) return sought_.known(id);
  const auto tags = port_->tags();
  const auto tag = id.tag().value;
  const auto found = tags->others.find(tag);
  if (found == tags->others.end()) return std::nullopt;  // its node has gone just now
  if (found->second.size() == 1 && !tags->own.contains(tag)) return found->second.front();
  return sought_.known(id);
}

void session_forwarder::with_owner(const transport::engine& engine, const session_id& id,
                                   const session_lookup::found_handler& then) {
  if (const auto known = owner_of(engine, id)) return then(known);
  // The node may be new.
  const bool is_unknown =
      !engine.options().generate_id && !port_->tags()->others.contains(id.tag().value);
  const auto question = sought_.seek(engine.path(), id, then, lane::current()->now(),
                                     is_unknown ? news_take / ask_again_after : 2);
  if (!question) return then(std::nullopt);
  check_time_later();
  if (*question != 0) ask_for(*question);
}

void session_forwarder::ask_for(std::uint64_t question) {
  const auto* const sought = sought_.find(question);
  const auto engine = sought == nullptr ? nullptr : find(sought->engine);
  if (engine == nullptr) return;
  if (engine->options().generate_id) {
    return port_->seek(sessions_of(sought->engine), sought->id.text(), question);
  }
  const auto tags = port_->tags();
  const auto tag = sought->id.tag().value;
  const auto others = tags->others.find(tag);
  std::vector<node_id> nodes;
  if (others != tags->others.end()) nodes = others->second;
  if (tags->own.contains(tag)) nodes.push_back(tags->self);
  ask_for(question, std::move(nodes));
}

void session_forwarder::found(std::uint64_t question, std::vector<node_id> nodes) {
  const std::lock_guard lock(mutex_);
  ask_for(question, std::move(nodes));
}

void session_forwarder::ask_for(std::uint64_t question, std::vector<node_id> nodes) {
  const auto* const sought = sought_.find(question);
  if (sought == nullptr) return;
  session_request find;
  find.what = kind::find;
  const cluster::forward_request what{
      question | question_bit, sought->engine, sought->id, parameters_of(find), {}};
  for (const node_id& one : nodes) port_->send_to(one, what);
  carry_out(sought_.asked(question, std::move(nodes)));
}

void session_forwarder::carry_out(const session_lookup::outcome& what) {
  if (what.ask_again != 0) {
    call_later_(ask_again_after, [weak = weak_from_this(), question = what.ask_again] {
      const auto self = weak.lock();
      if (self == nullptr) return;
      const std::lock_guard lock(self->mutex_);
      self->ask_for(question);
    });
  }
  for (const auto& then : what.waiting) then(what.at);
}

// -- requests of this node's clients --------------------------------------------------------------

forward_result session_forwarder::forward(const std::string& path, session_request&& request) {
  const auto stream = forwarded_requests::stream_of(request.from);
  const auto engine = find(path);
  if (engine == nullptr) return forward_result::no_owner;
  const std::lock_guard lock(mutex_);
  if (request.what == kind::aborted) {
    // Clients send a last message and close the connection.
    if (requests_.is_posted(stream)) return forward_result::sent;
    const auto asked = requests_.abort(stream);
    if (asked) abort_there(stream, *asked);
    return forward_result::sent;
  }
  // A poll may wait for the next ping, and the ping for a body that the client is sending.
  const auto& how = engine->options();
  duration patience = how.ping_timeout;
  const bool is_poll = request.what == kind::poll;
  request.is_confirmed_later = is_poll;
  if (is_poll) patience += how.ping_interval;
  const bool is_posted = request.what == kind::post || request.what == kind::post_body;
  if (!is_posted) patience += milliseconds(limits::http_body_ms_max);
  const auto owner = owner_of(*engine, *request.asked.sid);
  if ((owner && is_stuck(*owner)) ||
      !requests_.ask(stream,
                     {path, request.asked.form, *request.asked.sid, request.body.size(), is_posted,
                      lane::current()->now() + patience, std::nullopt, is_poll})) {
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
void session_forwarder::abort_there(std::uint64_t stream, const forwarded_requests::asked& what) {
  if (!what.at) return;
  port_->send_to(*what.at, message_about(stream, what, kind::aborted));
  send_all(*what.at, bodies_.forget_asked(*what.at, stream));
}

void session_forwarder::to_owner(const transport::engine& engine, std::optional<node_id> owner,
                                 std::uint64_t stream, const session_request& request) {
  const session_id id = *request.asked.sid;
  auto pass =
      [this, stream, is_poll = request.what == kind::poll,
       what = cluster::forward_request{stream, engine.path(), id, parameters_of(request),
                                       bytes(request.body)}](std::optional<node_id> at) mutable {
        if (!at) {
          if (!requests_.abort(stream)) return;
          answer_client(what.engine, {forwarded_requests::key_of(stream), {}, true});
        } else if (requests_.place(stream, *at)) {
          ++counters_of(*at)->requests;
          send(*at, std::move(what), is_poll);
        }
      };
  if (owner) return pass(owner);
  with_owner(engine, id, std::move(pass));
}

void session_forwarder::send(const node_id& to, cluster::message what, bool may_overtake) {
  const std::size_t size = body_of(what)->size();
  if (size != 0) counters_of(to)->bytes += size;
  // A client may send its next POST before the parts of the last one have arrived.
  auto* const asked = std::get_if<cluster::forward_request>(&what);
  if (!may_overtake && asked != nullptr && bodies_.follow(to, *asked)) return;
  if (!chunked_bodies::is_large(size)) return port_->send_to(to, std::move(what));
  send_all(to, bodies_.send(to, std::move(what)));
}

void session_forwarder::send_all(const node_id& to, std::vector<cluster::message> ready) {
  for (auto& each : ready) port_->send_to(to, std::move(each));
}

void session_forwarder::give_to_client(const node_id& from, const cluster::forward_answer& what) {
  std::unique_lock lock(mutex_);
  if ((what.stream & question_bit) != 0) {
    const auto question = what.stream & ~question_bit;
    return carry_out(sought_.answered(question, from, what.status == 200));
  }
  auto body = bodies_.complete(from, what);
  const auto asked = requests_.answered(what.stream, from);
  if (asked && asked->body_bytes != 0) {  // a refusal may come before the body has left
    send_all(from, bodies_.forget_asked(from, what.stream));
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
                                const forwarded_requests::asked& poll) {
  const auto key = std::pair(forwarded_requests::key_of(stream).front, to);
  const std::lock_guard lock(mutex_);
  const auto [streams, is_first] = to_confirm_.try_emplace(key);
  wire::put_varint(streams->second, stream);
  if (!is_first) return;
  (void)lanes_.at(key.first).post(
      [self = shared_from_this(), key,
       what = message_about(stream, poll, kind::passed_on)](lane& front) mutable {
        const std::lock_guard again(self->mutex_);
        what.body = bytes(self->to_confirm_.extract(key).mapped());
        // Their answers are in the lane's queue by now.
        after_writes(front, [port = self->port_, node = key.second, what = std::move(what)] {
          port->send_to(node, what);
        });
      });
}

/// The session's server has stopped, and others on that node have not.
void session_forwarder::no_server_at(const node_id& node, std::uint64_t stream) {
  std::unique_lock lock(mutex_);
  if ((stream & question_bit) != 0) {
    return carry_out(sought_.answered(stream & ~question_bit, node, false));
  }
  send_all(node, bodies_.forget_asked(node, stream));
  const auto asked = requests_.answered(stream, node);
  lock.unlock();
  if (!asked) return count(node, forward_refusal::unknown_stream);
  answer_client(stream, asked->engine, unknown_session(asked->form));
}

void session_forwarder::answer_client(std::uint64_t stream, const std::string& path,
                                      http::response&& content) {
  answer_client(path, {forwarded_requests::key_of(stream), std::move(content)});
}

void session_forwarder::answer_client(const std::string& path, transport::session_answer&& with) {
  const auto engine = find(path);
  if (engine == nullptr) return;
  transport::engine_base& base = *engine;
  base.answer(lanes_.service(), std::move(with));
}

void session_forwarder::check_time_later() {
  if (std::exchange(will_check_time_, true)) return;
  call_later_(check_interval, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->check_time();
  });
}

void session_forwarder::check_time() {
  const std::lock_guard lock(mutex_);
  const time_point now = lane::current()->now();
  for (const auto& [stream, what] : requests_.overdue(now)) {
    if (what.at) counters_of(*what.at)->count(forward_refusal::no_answer);
    abort_there(stream, what);
    answer_client(stream, what.engine, transport::empty_answer(504));
  }
  for (const auto& one : sought_.expire(now)) carry_out(one);
  will_check_time_ = false;
  if (!requests_.none_asked() || !sought_.empty()) check_time_later();
}

// -- WebSockets of this node's clients ------------------------------------------------------------

void session_forwarder::join(const std::string& path, lane& home, http::connection& on,
                             transport::websocket_request&& request) {
  const session_id id = *request.asked.sid;
  const auto engine = find(path);
  if (engine == nullptr) return on.abort();
  const auto& how = engine->options();
  // More than the session's node lets wait, also with what is not reported to it yet.
  const std::size_t queued_max = 2 * how.send_cap_bytes + transport::relay_unread_max;
  const auto way = std::make_shared<way_to_other_node>(
      relay_end{home, port_, ++last_relay_ | relay_bit, path}, queued_max);
  on.become(std::make_unique<transport::relay_front>(on, way, home.now() + how.ping_timeout));
  session_request asked;
  asked.asked = request.asked;
  const cluster::forward_request what{way->stream, path, id, parameters_of(asked),
                                      upgrade_fields_of(request)};
  const std::lock_guard lock(mutex_);
  with_owner(*engine, id, [self = shared_from_this(), way, what](std::optional<node_id> at) {
    transport::post_to_front(way->home, way, 0, [self, way, what, at](way_to_other_node& to) {
      if (at) return self->begin_relay(way, *at, what);
      const auto refused =
          engineio::refuse(engineio::errc::unknown_sid, engineio::request_form::upgrade);
      if (const auto refusing = self->find(what.engine)) {
        refusing->tell_refused(way->home, {.why = refused, .sid = what.session.text()});
      }
      to.front->send({transport::raw_refusal(refused)});
      to.front->end(false);
    });
  });
}

// Runs on the connection's lane.
void session_forwarder::begin_relay(const std::shared_ptr<way_to_other_node>& way,
                                    const node_id& at, const cluster::forward_request& what) {
  way->peer = at;
  relays_.add(way);
  const auto engine = find(what.engine);
  const std::lock_guard lock(mutex_);
  way->counters = counters_of(at);
  // The node may have been lost before the relay was there to be ended.
  if (engine == nullptr || owner_of(*engine, what.session) != at || is_stuck(at))
    return way->front->end(true);
  ++way->counters->websockets;
  port_->send_to(at, what);
  way->begin();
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
  const std::lock_guard lock(mutex_);
  if (requests_.expects(from, what.stream, what.to_session)) {
    return port_->send_to(from, bodies_.received(from, what));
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
  const std::lock_guard lock(mutex_);
  if (!bodies_.is_due(from, what)) return counters_of(from)->count(forward_refusal::malformed);
  send_all(from, bodies_.credited(from, what));
}

void session_forwarder::lost(const node_id& who) {
  relays_.lose(who);
  forwarded_requests::lost_requests all;
  {
    const std::lock_guard lock(mutex_);
    bodies_.lose(who);
    all = requests_.lose(who);
    // If only messages were lost, and not the node.
    for (const auto& [stream, what] : all.at_it) abort_there(stream, what);
    for (const auto& one : sought_.lose(who)) carry_out(one);
  }
  for (const auto& [stream, what] : all.at_it) {
    answer_client(stream, what.engine, unknown_session(what.form));
  }
  for (const auto& [number, what] : all.from_it) {
    auto gone = notice(what.session, kind::aborted);
    gone.from = {number, transport::other_node};
    to_session(what.engine, std::move(gone));
  }
}

}  // namespace gossamer::detail
