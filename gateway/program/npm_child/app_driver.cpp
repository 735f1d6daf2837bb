// Dispatches the messages that the application sends over the link, and closes the clients if the
// application's event loop stays blocked.
#include "gateway/program/npm_child/app_driver.hpp"

#include "gateway/cluster/cluster_side.hpp"
#include "gateway/control/members_text.hpp"
#include "gateway/forwarding/session_forwarder.hpp"
#include "gateway/http/server.hpp"
#include "gateway/ops/health.hpp"
#include "gateway/ops/metrics.hpp"
#include "gateway/program/npm_child/host_ops.hpp"
#include "gateway/program/npm_child/worker_usage.hpp"
#include "gossamer/cluster.hpp"
#include "runtime/node/node_metadata.hpp"
#include "runtime/node/node_port.hpp"

#include <cstdlib>
#include <fcntl.h>
#include <grp.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <sysexits.h>

namespace gossamer::npm_child {
namespace {

/// An application hangs if its event loop has made no progress for longer than this.
constexpr seconds stall_max{50};

bool reports_progress(const from_app::message& message) {
  const auto* const query = std::get_if<from_app::query>(&message);
  return query != nullptr && query->number == 0;
}

/// Gives the message to the part that executes its kind.
template <class Message, class Part, class... Others>
void execute_in(Message& message, Part& part, Others&... others) {
  if constexpr (requires { part.execute(message); }) {
    part.execute(message);
  } else {
    execute_in(message, others...);
  }
}

}  // namespace

app_driver::app_driver(server& io, const detail::server_inside& inside,
                       const child_arguments& arguments, event_parts& parts, seconds silence_max)
    : io_(io),
      membership_(*inside.cluster),
      core_(io.sockets().ref().core->server()),
      home_(inside.lanes->at(lane_index{})),
      metrics_(*inside.metrics),
      forwarder_(inside.forwarder),
      silence_max_(silence_max),
      serves_(!arguments.only_emits),
      parts_(parts),
      retired_(::eventfd(0, EFD_CLOEXEC)),
      confirmations_(::fcntl(upgrades_fd, F_DUPFD_CLOEXEC, 0)),
      link_(home_, link_fd, *arguments.board, *this),
      requests_(link_, inside.connections->part_of(home_)),
      descriptors_(home_, arguments.folder),
      pipes_(home_, link_),
      websockets_(link_, pipes_, *inside.connections, home_, arguments.server),
      sockets_(link_, core_, *inside.traces, arguments.has_default_parser),
      cluster_(link_, io, sockets_, parts, arguments.server),
      redis_(link_, core_, inside.redis_adapter),
      operator_events_(link_, core_, sockets_) {
  *inside.application = {arguments.identity, operator_events_.emit_function()};
  descriptors_.on_upgrade = std::bind_front(&passed_websockets::adopt, &websockets_);
  descriptors_.on_pipe_link = std::bind_front(&pipe_links::open, &pipes_);
  if (arguments.has_affinity)
    affinity_.emplace(io, inside, arguments, link_, sockets_.sessions(), descriptors_);
  if (affinity_) sockets_.serve_moves();
  if (forwarder_ != nullptr) forwarder_->set_entrance(arguments.server);
  if (const auto port = std::dynamic_pointer_cast<node::node_port>(membership_.adapter()))
    port->copy_alone_to(arguments.board->is_alone);
  membership_.set_serves_worker(serves_);
  if (!serves_) cluster_.end_all();
  if (serves_) core_.writer = this;
  if (serves_) report_worker_usage(core_, inside);
  core_.on_missed_removals = [this, end_own_sessions = core_.on_missed_removals] {
    end_own_sessions();
    (void)home_.post([this] { sockets_.sessions().close_guests(); });
  };
  io.mount_engine("/node", sockets_.sessions());
  io.cluster().on_gap([this](const gap& report) {
    unreported_gaps_.emplace(report.cause, report.node, report.affects_clients);
    link_.request_turn();
    if (report.affects_clients && core_.gaps_end_sessions()) sockets_.sessions().close_guests();
  });
  *core_.has_gap_handler = false;  // Only a listener of the application counts.
  (void)home_.post([this] { on_timer(home_.now()); });
}

std::future<void> app_driver::start(bool is_first_worker) {
  auto ended = ended_.get_future();
  (void)home_.post([this, is_first_worker] {
    if (serves_) descriptors_.listen(core_.lanes().tag());
    descriptors_.add_source(unique_fd(upgrades_fd), source_number::application);
    link_.send(to_app::ready{is_first_worker, redis_.is_used()});
    link_.start_reading();
  });
  return ended;
}

void app_driver::confirm_retirement() {
  (void)home_.post([this] {
    if (retire_number_ != 0) link_.send(to_app::outcome{retire_number_, /*is_complete=*/true});
  });
}

bool app_driver::await_piped_output() {
  return pipes_.await_written(clock::now() + silence_max_);
}

std::string app_driver::obstacle() const {
  if (stall_.load() > stall_max) return std::string(hang_obstacle);
  if (affinity_ && affinity_->is_stopping()) return std::string(handover_obstacle);
  if (is_leaving_) return std::string(leaving_obstacle);
  // The application answers once a second, so the first second is no sign of a fault.
  if (silence_.load() - seconds(1) >= metrics_.inputs().lane_hangs_after)
    return "the application's event loop is blocked";
  return ops::check_readiness(metrics_.inputs()).missing;
}

void app_driver::on_message(from_app::message& message) {
  if (reports_progress(message)) return stall_.store({}, std::memory_order_relaxed);
  silence_.store({}, std::memory_order_relaxed);
  std::visit(
      [this]<class Kind>(Kind& content) {
        if constexpr (std::same_as<Kind, from_app::query>) {
          answer(content);
        } else if constexpr (std::same_as<Kind, from_app::change_room>) {
          last_change_ = content;
          last_change_.room = last_room_ = content.room;
          change_room(content.socket);
        } else if constexpr (std::same_as<Kind, from_app::repeat_change>) {
          change_room(content.socket);
        } else if constexpr (std::same_as<Kind, from_app::alive>) {
          link_.confirm_input();
          if (affinity_) affinity_->confirm_input();
        } else if constexpr (std::same_as<Kind, from_app::retire>) {
          retire_number_ = content.number;
          stop_serving();
          (void)::eventfd_write(retired_.get(), 1);
        } else if constexpr (std::same_as<Kind, from_app::credentials>) {
          take_credentials(content);
        } else if constexpr (std::same_as<Kind, from_app::listen_for_gaps>) {
          *core_.has_gap_handler = content.is_listening;
        } else if constexpr (std::same_as<Kind, from_app::serve_keys>) {
          is_leaving_ = content.is_stopping;
          if (affinity_) affinity_->execute(content);
        } else if constexpr (requires(app_affinity part) { part.execute(content); }) {
          if (affinity_) affinity_->execute(content);
        } else {
          if constexpr (requires { content.selection.is_local; }) {
            if (affinity_ && affinity_->names_lost_key(content.selection.rooms))
              content.selection.is_local = true;
          }
          if constexpr (std::same_as<Kind, from_app::command>) {
            if (affinity_ && affinity_->names_lost_key(content.rooms))
              content.selection.is_local = true;
          }
          execute_in(content, sockets_.sessions(), sockets_, cluster_, requests_, websockets_,
                     pipes_, redis_, operator_events_);
        }
      },
      message);
}

void app_driver::on_event(const std::vector<std::string>& rooms) {
  if (link_.is_backed_up()) overtaken_.add(rooms, home_.now());
}

// Makes the last change of rooms for this socket.
void app_driver::change_room(std::uint64_t socket) {
  last_change_.socket = socket;
  if (last_change_.joins &&
      overtaken_.has_missed(last_room_, time_point(milliseconds(last_change_.made_at_ms))))
    core_.on_gap({gap_cause::blocked_lane, {}, /*affects_clients=*/true}, 1);
  sockets_.execute(last_change_);
}

void app_driver::check_paths() {
  if (home_.now() < checks_paths_at_) return;
  checks_paths_at_ = home_.now() + foreign_hosts::interval;
  const auto view = membership_.view();
  if (view == nullptr) return;
  for (const std::string& name : foreign_hosts_.check(view->members)) {
    home_.log().warn(
        "cluster: the host of {} has another Socket.IO path, so no events pass between it and this "
        "host; give all hosts the same path, or each application its own secret and ports",
        name);
  }
}

// The application's thread waits for this answer, which therefore does not queue in the link.
void app_driver::confirm_sent(std::uint64_t number) const {
  const auto confirm = [fd = confirmations_.get(), text = std::to_string(number)] {
    (void)::send(fd, text.data(), text.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
  };
  const auto port = std::dynamic_pointer_cast<node::node_port>(membership_.adapter());
  // The service lane writes to its links at the end of its turn, and runs a post in the next turn.
  const bool is_queued = port != nullptr && !port->is_alone() &&
                         port->call_in_order([confirm] { (void)lane::current()->post(confirm); });
  if (!is_queued) confirm();
}

void app_driver::answer(const from_app::query& message) {
  if (message.kind == query_kind::sent) return confirm_sent(message.number);
  if (message.kind == query_kind::acks)
    return link_.send(to_app::outcome{message.number, !sockets_.owes_ack(message.session)});
  if (message.kind == query_kind::metrics)
    return link_.send(to_app::outcome{message.number, /*is_complete=*/true, {metrics_.text()}});
  if (message.kind == query_kind::obstacle)
    return link_.send(to_app::outcome{message.number, /*is_complete=*/true, {obstacle()}});
  if (message.kind == query_kind::members) {
    const auto view = membership_.view();
    to_app::outcome list{message.number, /*is_complete=*/true};
    if (view == nullptr) return link_.send(std::move(list));
    std::vector<member> members;  // `list.items` has views into these members.
    const auto foreigners = foreign_hosts::members_of(view->members);
    for (const node::member_view& candidate : view->members) {
      if (members.empty() ||
          (!node::only_emits(candidate.record) && !foreigners.contains(&candidate)))
        members.push_back(control::public_member(candidate));
    }
    for (const member& worker : members)
      list.items.insert(list.items.end(), {worker.name, worker.address, text(worker.state)});
    return link_.send(std::move(list));
  }
  if (message.kind == query_kind::round_trip || core_.nodes == nullptr)
    return link_.send(to_app::outcome{message.number, /*is_complete=*/true});
  core_.nodes->when_published([this, number = message.number](const name_list& missing) {
    link_.send(to_app::outcome{number, missing.empty(), {}, missing});
  });
}

// Switches to the application's new user and groups. The groups come first, because the new user
// may not change them.
void app_driver::take_credentials(const from_app::credentials& message) const {
  const bool has_followed =
      (::geteuid() != 0 || ::setgroups(message.groups.size(), message.groups.data()) == 0) &&
      ::setgid(message.group) == 0 && ::setuid(message.user) == 0;
  if (!has_followed) {
    home_.log().warn("the application now runs as user {}, but this process cannot follow it: {}",
                     message.user, last_error().message());
  }
}

void app_driver::stop_serving() {
  serves_ = false;
  descriptors_.stop_listening();
  if (affinity_) affinity_->end();
  sockets_.end_all();
  cluster_.end_all();
}

void app_driver::on_writable() {
  sockets_.reports().send_all();
  for (const auto& [cause, node, affects_clients] : std::exchange(unreported_gaps_, {}))
    link_.send(to_app::gap_found{text(cause), node, affects_clients});
}

// Runs each second. The application's silence is counted in calls and not by the clock, so that a
// pause of the whole machine closes no client.
void app_driver::on_timer(time_point) {
  home_.arm(*this, seconds(1));
  if (!link_.is_blocked()) {
    sockets_.reports().send_all();
    link_.send(to_app::alive{/*is_periodic=*/true, sockets_.reports().change_count(),
                             forwarder_ == nullptr ? 0 : forwarder_->relayed()});
  }
  parts_.expire(home_.now());
  sockets_.expire_acks(home_.now());
  if (affinity_) affinity_->on_second();
  // A closed server still forwards the polls on its last connections, and waits for their answers.
  if (!serves_ && forwarder_ != nullptr) (void)forwarder_->release_polls();
  if (!link_.is_reading() || !serves_) return;
  descriptors_.listen(core_.lanes().tag());
  if (!link_.is_backed_up()) overtaken_.clear();
  check_paths();
  count_stall();
  silence_ = silence_.load() + seconds(1);
  if (silence_.load() != silence_max_) return;
  home_.log().warn(
      "the application's event loop has been blocked for {} s, so its clients are closed",
      silence_max_.count());
  sockets_.sessions().close_unanswered();
}

// While this process or a peer is behind, the application may be blocked in an emit, or its reports
// may wait in the link. That time does not count.
void app_driver::count_stall() {
  if (!link_.has_caught_up() || stall_.exchange(stall_.load() + seconds(1)) != stall_max) return;
  home_.log().error(
      "the application's event loop has hung for {} s, so its process needs a restart",
      stall_max.count());
}

void app_driver::on_end(bool is_malformed) {
  if (is_malformed) {
    home_.log().error("the application has sent a message that this program cannot execute");
    std::quick_exit(EX_SOFTWARE);
  }
  cancel();
  stop_serving();
  // Only through another node can a repeated poll still reach a session.
  if (forwarder_ != nullptr) requests_.end();
  redis_.end();
  operator_events_.end();
  ended_.set_value();
}

}  // namespace gossamer::npm_child
