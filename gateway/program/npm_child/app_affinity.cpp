// Connects the application with the table of keys and with the other workers. A note is a message
// between two applications, and the roster lists the other nodes.
#include "gateway/program/npm_child/app_affinity.hpp"

#include "gateway/cluster/cluster_side.hpp"
#include "gateway/control/draining_workers.hpp"
#include "gateway/control/inventory.hpp"
#include "gateway/http/server.hpp"
#include "gateway/program/npm_child/descriptor_exchange.hpp"
#include "gateway/program/npm_child/limit_log.hpp"
#include "gateway/trace/recorder.hpp"
#include "gateway/transport/handshake.hpp"
#include "gossamer/cluster.hpp"
#include "runtime/base/accounts.hpp"

#include <algorithm>
#include <array>
#include <charconv>

namespace gossamer::npm_child {
namespace {

/// Reads the result of `node_id::text`, by which the application names workers.
node_id worker_id_of(std::string_view text) {
  constexpr std::size_t half_length = 16;
  constexpr int hexadecimal = 16;
  node_id id;
  if (text.size() != 2 * half_length) return id;
  (void)std::from_chars(text.data(), text.data() + half_length, id.high, hexadecimal);
  (void)std::from_chars(text.data() + half_length, text.data() + text.size(), id.low, hexadecimal);
  return id;
}

}  // namespace

app_affinity::app_affinity(server& io, const detail::server_inside& inside,
                           const child_arguments& arguments, app_link& link, app_sessions& sessions,
                           descriptor_exchange& descriptors)
    : io_(io),
      core_(io.sockets().ref().core->server()),
      membership_(*inside.cluster),
      home_(inside.lanes->at(lane_index{})),
      link_(link),
      sessions_(sessions),
      traces_(*inside.traces),
      proxies_(inside.connections->options().proxies),
      channel_(home_, arguments.folder.empty() ? nullptr : core_.services, descriptors,
               arguments.server, *this),
      fronts_(link, sessions, channel_, arguments.has_default_parser),
      guests_(home_, link, sessions, channel_) {
  sessions.set_router(fronts_);
  add_affinity_metrics(*inside.metrics, counts_);
  inside.application->find_key = [this](std::string key, std::function<void(std::string)> done) {
    (void)home_.post([this, key = std::move(key), done = std::move(done)] {
      const auto holder = table_.holder_of(key);
      done(holder ? name_of(*holder) : "");
    });
  };
  channel_.start();
}

std::string app_affinity::name_of(const node_id& node) const {
  if (node != channel_.roster().self && core_.nodes != nullptr) return core_.nodes->name_of(node);
  const std::string own_name = io_.cluster().self().name;
  return own_name.empty() ? "this process" : own_name;
}

std::shared_ptr<const handshake_info> app_affinity::identify(const client_origin& origin) const {
  http::request request;
  request.peer = http::read_peer(origin.address).value_or(http::peer_address());
  if (!origin.forwarded_for.empty()) request.headers.add("X-Forwarded-For", origin.forwarded_for);
  proxies_.identify_client(request);
  return transport::make_handshake(request, static_cast<std::int64_t>(wall_time_us() / 1000));
}

// -- keys -----------------------------------------------------------------------------------------

void app_affinity::execute(const from_app::serve_keys& message) {
  is_stopping_ = message.is_stopping || has_ended_;
  table_.set_limit(message.keys_max);
  table_.set_has_store(message.has_store);
  table_.set_phase(is_stopping_ ? affinity::node_phase::stopping : affinity::node_phase::serving);
  report_drain();
  channel_.request_flush();
}

void app_affinity::execute(const from_app::locate_key& message) {
  // The application stores the account with its key, and JavaScript's integers have 53 bits.
  constexpr unsigned dropped_bits = 16;
  if (has_ended_ || (message.only_finds && !table_.holder_of(std::string(message.key))))
    return on_located(message.number, affinity::lookup_result::unavailable, {});
  const account_id account = message.user.empty()
                                 ? address_account(identify(message.origin)->address())
                                 : user_account(message.user);
  if (message.mode == affinity::lookup_mode::make) lost_keys_.emplace(message.key);
  table_.locate(std::string(message.key),
                {message.number, message.mode, static_cast<std::uint64_t>(account) >> dropped_bits},
                home_.now());
  channel_.request_flush();
}

bool app_affinity::names_lost_key(const name_list& rooms) const {
  return !lost_keys_.empty() && std::ranges::any_of(rooms, [this](std::string_view room) {
    if (room.starts_with('\0')) room.remove_prefix(1);  // A room that is a number begins with NUL.
    return lost_keys_.contains(room);
  });
}

void app_affinity::execute(const from_app::hold_key& message) {
  lost_keys_.erase(std::string(message.key));
  if (!has_ended_)
    table_.hold(std::string(message.key), message.terms, home_.now(), message.is_lapsed);
  channel_.request_flush();
}

void app_affinity::execute(const from_app::release_key& message) {
  if (lost_keys_.erase(std::string(message.key)) == 0) trace_change(message.key, "released");
  table_.release(std::string(message.key), home_.now());
  channel_.request_flush();
}

void app_affinity::send(const node_id& target, const affinity::key_update& update) {
  channel_.send(target, update);
}

void app_affinity::on_located(std::uint64_t number, affinity::lookup_result result,
                              const node_id& node) {
  link_.send(to_app::key_located{number, result, node.text()});
}

void app_affinity::on_taken(const std::string& key, const affinity::tenure& terms) {
  lost_keys_.erase(key);
  trace_change(key, "taken");
  link_.send(to_app::key_taken{key, terms});
}

void app_affinity::on_displaced(const std::string& key, const node_id& holder, bool is_conflict) {
  link_.send(to_app::key_lost{key});
  if (!is_conflict) return;
  lost_keys_.insert(key);
  execute(from_app::key_report{key_event::conflict, key, {}, {}, holder.text()});
}

void app_affinity::on_lapsed(const std::string& key) {
  link_.send(to_app::key_lost{key, /*is_lapsed=*/true});
}

void app_affinity::on_abandoned(std::size_t key_count) {
  counts_->abandoned += key_count;
  home_.log().warn("affinity: {} keys begin without state, because their worker has not returned",
                   key_count);
}

void app_affinity::receive_update(const node_id& sender, const affinity::key_update& update) {
  const affinity::node_phase old_phase = table_.phase_of(sender);
  table_.receive(sender, update, home_.now());
  if (table_.phase_of(sender) != old_phase) report_workers();
  channel_.request_flush();
}

void app_affinity::before_flush() {
  const time_point wake = table_.flush(home_.now());
  if (wake == time_point::max()) {
    cancel();
  } else {
    home_.arm(*this, wake);
  }
  counts_->keys.store(table_.held_count(), std::memory_order_relaxed);
  counts_->guests.store(guests_.count(), std::memory_order_relaxed);
}

void app_affinity::end() {
  has_ended_ = is_stopping_ = true;
  lost_keys_.clear();
  table_.set_phase(affinity::node_phase::stopping);
  table_.release_all(home_.now());
  before_flush();  // A peer must know that the keys are free before it tries a request again.
  while (!correspondents_.empty()) refuse_notes(node_id(*correspondents_.begin()));
  channel_.flush_before_leaving(seconds(1));
}

// -- other workers --------------------------------------------------------------------------------

void app_affinity::on_roster() {
  if (const auto view = membership_.view()) table_.set_members_min(view->members_min);
  table_.set_roster(channel_.roster(), home_.now());
  report_workers();
  report_lease();
}

// After a pause, the roster is outdated until the service lane has run, and has posted a new one.
void app_affinity::report_lease() {
  if (channel_.roster().host.empty() || link_.is_full()) return;
  const time_point now = home_.read_clock();
  const bool was_paused = now >= core_.services->pause_deadline()->load();
  (void)home_.post([this, now, was_paused] {
    const quorum::verdict& votes = channel_.roster().votes;
    const auto now_ms = static_cast<std::uint64_t>(now.time_since_epoch() / milliseconds(1));
    link_.send(to_app::key_lease{votes.may_keep() && !was_paused ? now_ms : 0,
                                 votes.side == quorum::standing::outnumbered});
  });
}

void app_affinity::report_workers() {
  const cluster::roster& members = channel_.roster();
  to_app::workers report{members.self.text()};
  for (const auto& member : members.peers) {
    if (!member.serves()) {
      ++report.other_count;
      continue;
    }
    // A tag marks a node's session ids. A shared tag could name another worker of this host.
    const bool has_own_tag =
        member.tag && member.tag != core_.lanes().tag() &&
        std::ranges::count(members.peers, member.tag, &cluster::roster::peer::tag) == 1;
    const affinity::node_phase phase = table_.phase_of(member.id);
    report.peers.push_back({member.id.text(), has_own_tag ? socket_name_of(home_, *member.tag) : "",
                            phase == affinity::node_phase::starting,
                            phase == affinity::node_phase::stopping});
  }
  link_.send(std::move(report));
}

void app_affinity::on_second() {
  fronts_.expire(home_.now());
  report_lease();
  report_drain();
}

void app_affinity::report_drain() {
  if (is_stopping_ && !has_ended_) {
    const to_worker::drain_report report{table_.held_count(), sessions_.count()};
    drains_[channel_.roster().self] = report;
    for (const auto& member : channel_.roster().peers) {
      if (member.serves() && channel_.has_room(member.id, sizeof report))
        channel_.send(member.id, report);
    }
  }
  if (!drains_.empty()) publish_drains();
}

void app_affinity::publish_drains() {
  const cluster::roster& members = channel_.roster();
  std::erase_if(drains_, [this, &members](const auto& entry) {
    if (entry.first == members.self) return !is_stopping_ || has_ended_;
    return table_.phase_of(entry.first) != affinity::node_phase::stopping ||
           !std::ranges::contains(members.peers, entry.first, &cluster::roster::peer::id);
  });
  control::drains_by_id counts;
  for (const auto& [id, report] : drains_)
    counts[id.text()] = {report.key_count, report.client_count};
  control::draining_workers::of_process().set(std::move(counts));
}

void app_affinity::on_message(const node_id& sender, const to_worker::message& message) {
  std::visit(
      [this, &sender]<class Kind>(const Kind& content) {
        if constexpr (std::same_as<Kind, affinity::key_update>) {
          receive_update(sender, content);
        } else if constexpr (std::same_as<Kind, to_worker::note>) {
          receive_note(sender, content.payload);
        } else if constexpr (std::same_as<Kind, to_worker::notes_refused>) {
          end_notes(sender);
        } else if constexpr (std::same_as<Kind, to_worker::drain_report>) {
          drains_[sender] = content;
          publish_drains();
        } else if constexpr (requires(front_sessions part) { part.receive(sender, content); }) {
          fronts_.receive(sender, content);
        } else if constexpr (requires(guest_sessions part) { part.receive(sender, content); }) {
          guests_.receive(sender, content);
        }
      },
      message);
}

void app_affinity::on_lost(const node_id& peer_id) {
  table_.lost(peer_id);
  fronts_.lose(peer_id);
  guests_.lose(peer_id);
  end_notes(peer_id);
}

void app_affinity::execute(const from_app::tell_worker& message) {
  const node_id target = worker_id_of(message.worker);
  correspondents_.insert(target);
  if (has_ended_ || !channel_.has_room(target, message.payload.size())) return refuse_notes(target);
  channel_.send(target, to_worker::note{message.payload});
}

void app_affinity::receive_note(const node_id& sender, std::string_view payload) {
  if (link_.is_full())
    log_limit(home_, "64 MiB wait for the application, so other workers' requests are ended");
  if (has_ended_ || link_.is_full()) return refuse_notes(sender);
  correspondents_.insert(sender);
  link_.send(to_app::worker_note{sender.text(), payload});
}

void app_affinity::refuse_notes(const node_id& peer_id) {
  channel_.send(peer_id, to_worker::notes_refused{});
  end_notes(peer_id);
}

void app_affinity::end_notes(const node_id& peer_id) {
  if (correspondents_.erase(peer_id) != 0) link_.send(to_app::worker_lost{peer_id.text()});
}

void app_affinity::execute(const from_app::open_guest& message) {
  guests_.open(message, worker_id_of(message.front), identify(message.origin));
}

void app_affinity::execute(const from_app::route_socket& message) {
  if (!guests_.execute(message)) fronts_.execute(message);
}

// -- metrics and traces ---------------------------------------------------------------------------

void app_affinity::trace_change(std::string_view key, std::string_view change) const {
  if (traces_.has_watches())
    traces_.add({.kind = "key", .details = {{"key", key}, {"change", change}}});
}

void app_affinity::execute(const from_app::key_report& message) {
  struct event_form {
    std::atomic<std::uint64_t> ops::affinity_counts::* counter;
    const char* kind;
    const char* field;
    const char* value;  // If it is null, the field has the name of the holder.
  };
  // The rows are in the order of `key_event`.
  static constexpr std::array<event_form, 7> forms{{
      {nullptr, "key", "change", "joined"},
      {&ops::affinity_counts::handovers, "key", "change", "restored"},
      {&ops::affinity_counts::moves, "move", "holder", nullptr},
      {&ops::affinity_counts::conflicts, "conflict", "holder", nullptr},
      {&ops::affinity_counts::rule_refusals, "refusal", "reason", "a rule of affinity has failed"},
      {&ops::affinity_counts::limit_refusals, "refusal", "reason", "too many keys"},
      {&ops::affinity_counts::unavailable_refusals, "refusal", "reason", "the key is unavailable"},
  }};
  const event_form& form = forms.at(static_cast<std::size_t>(message.event));
  if (form.counter != nullptr) ++(*counts_.*form.counter);
  if (!traces_.has_watches()) return;
  trace_note note{form.kind, std::string(message.user), std::string(message.socket_id)};
  if (!message.key.empty()) note.details["key"] = message.key;
  note.details[form.field] =
      form.value == nullptr ? name_of(worker_id_of(message.holder)) : form.value;
  traces_.add(note);
}

}  // namespace gossamer::npm_child
