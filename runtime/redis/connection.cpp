// Keeps two connections to the primary Redis server, one for subscriptions and one for commands.
// Heartbeats and role checks detect a silent server or a failover, after which both connect again.
#include "runtime/redis/connection.hpp"

#include "runtime/base/random.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::redis {
namespace {

constexpr duration first_pause = milliseconds(100);
constexpr duration longest_pause = seconds(5);
constexpr duration check_interval = seconds(1);
constexpr duration heartbeat_interval = seconds(5);
constexpr duration silence_max = seconds(15);

}  // namespace

// -- life -----------------------------------------------------------------------------------------

connection::connection(lane& home, url location, tls_context tls, std::string heartbeat,
                       owner& handler)
    : home_(home),
      location_(std::move(location)),
      tls_(std::move(tls)),
      heartbeat_(std::move(heartbeat)),
      owner_(handler) {
  channels_.insert(heartbeat_);
}

connection::~connection() {
  timer::cancel();
  close();
}

void connection::start() {
  pause_ = first_pause;
  on_timer(home_.now());
}

lane_dialer& connection::dial(decltype(lane_dialer::handlers::on_found) on_found) {
  const auto give_up = [this](const failure& error) {
    dialer_.reset();
    if (!is_up()) fail(error.text);
  };
  dialer_ = std::make_unique<lane_dialer>(home_, location_, tls_,
                                          lane_dialer::handlers{std::move(on_found), give_up});
  return *dialer_;
}

void connection::on_server(const found_server& new_server, lane_stream::owned commands) {
  server_ = new_server;
  commands_ = std::move(commands);
  commands_->set_handlers({[this](const reply& answer) { on_reply(answer); },
                           [this](const failure& error) { fail(error.text); }});
  dial([this](const found_server&, lane_stream::owned second) {
    become_up(std::move(second));
  }).log_in(server_.destination);
}

void connection::become_up(lane_stream::owned subscriptions) {
  dialer_.reset();
  subscriptions_ = std::move(subscriptions);
  subscriptions_->set_handlers({[this](const reply& message) { on_message(message); },
                                [this](const failure& error) { on_subscriber_closed(error); }});
  phase_ = phase::up;
  is_proven_ = false;
  heard_at_ = answered_at_ = heartbeat_at_ = home_.now();
  // Patterns come first. Other servers count this node by its channel subscriptions, and once they
  // count it, it must already receive the events that its patterns match.
  for (const auto& pattern : patterns_) change_subscription("PSUBSCRIBE", pattern);
  for (const auto& channel : channels_) change_subscription("SUBSCRIBE", channel);
  publish_early();
  home_.arm(*this, check_interval);
  after_subscriptions([this] {
    if (is_up()) heartbeat();
  });
}

/// Closes both connections, and reports a failure for the publications and commands that wait.
void connection::close() {
  phase_ = phase::waiting;
  dialer_.reset();
  subscriptions_.reset();
  commands_.reset();
  pending_bytes_ = 0;
  for (const pending_command& pending : std::exchange(pending_, {})) {
    if (pending.purpose == pending_command::kind::publication)
      owner_.on_published(/*is_confirmed=*/false);
    if (pending.purpose == pending_command::kind::callers)
      pending.done({.error = "the connection to Redis broke"});
  }
  publish_early();
  confirm_subscriptions(subscribed_ - confirmed_);
}

void connection::fail(const std::string& reason) {
  if (std::exchange(phase_, phase::waiting) == phase::waiting) return;
  const auto jitter = static_cast<duration::rep>(
      home_.random().below(static_cast<std::uint64_t>(pause_.count() / 2) + 1));
  home_.arm(*this, pause_ - duration(jitter));
  pause_ = std::min(2 * pause_, longest_pause);
  owner_.on_down(reason);
  close();
}

/// Finds out why Redis has closed the subscribers' connection, as it gives no reason. If Redis
/// still answers on the other connection, it is running, and has probably hit its output limit.
void connection::on_subscriber_closed(const failure& error) {
  if (error.code != boost::system::errc::connection_reset) return fail(error.text);
  subscriptions_.reset();
  const auto explain = [this](const reply&) {
    fail(
        "Redis has closed only the subscriber's connection, probably because too much waited for "
        "it: raise `client-output-buffer-limit pubsub` in Redis");
  };
  send({"PING"}, {pending_command::kind::own, explain});
  home_.arm(*this, check_interval);
}

// -- checks ---------------------------------------------------------------------------------------

void connection::on_timer(time_point now) {
  if (phase_ == phase::waiting) {
    phase_ = phase::connecting;
    return dial([this](const found_server& new_server, lane_stream::owned first) {
             on_server(new_server, std::move(first));
           })
        .find();
  }
  if (subscriptions_ == nullptr) return fail("Redis has closed the connection");
  if (now - std::min(heard_at_, answered_at_) >= silence_max) return fail("Redis is silent");
  home_.arm(*this, check_interval);
  if (now - heartbeat_at_ >= heartbeat_interval) heartbeat();
  check_primary();
}

void connection::heartbeat() {
  heartbeat_at_ = home_.now();
  const auto check = [this](const reply& answer) {
    if (!answer.error.empty()) fail("it refuses to publish: " + answer.error_text());
  };
  send({"PUBLISH", heartbeat_, ""}, {pending_command::kind::own, check});
}

void connection::check_primary() {
  const auto check_role = [this](const reply& answer) {
    if (!server_.has_changed_role(answer)) return;
    fail(server_.destination.address.text() +
         (server_.is_replica ? " has become the primary" : " has become a replica"));
  };
  if (!server_.role_command.empty())
    send(server_.role_command, {pending_command::kind::own, check_role});
  if (dialer_ != nullptr || (location_.master.empty() && !server_.is_replica)) return;
  dial([this](const found_server& new_server, lane_stream::owned) {
    fail("the primary is now " + new_server.destination.address.text());
  }).find_other_than(server_.destination.address);
}

// -- what arrives ---------------------------------------------------------------------------------

void connection::on_reply(const reply& answer) {
  if (pending_.empty())
    return fail(answer.error.empty() ? "it is no Redis server" : answer.error_text());
  answered_at_ = home_.now();
  const pending_command pending = std::move(pending_.front());
  pending_.pop_front();
  pending_bytes_ -= pending.size;
  if (pending.purpose != pending_command::kind::publication) return pending.done(answer);
  owner_.on_published(answer.is_number && !server_.is_replica);
}

void connection::on_message(const reply& message) {
  if (message.error.starts_with("NOPERM"))
    return fail(message.error_text() + " (a server needs allchannels)");
  if (!message.error.empty()) return fail(message.error_text());
  const auto& parts = message.values;
  if (parts.size() < 3) return;
  if (parts[0] == "subscribe" || parts[0] == "psubscribe") {
    return confirm_subscriptions(confirmed_ < subscribed_ ? 1 : 0);
  }
  if (!parts[0].ends_with("message")) return;
  heard_at_ = home_.now();
  const auto channel = parts[parts.size() - 2];
  if (channel != heartbeat_) {
    owner_.on_message(parts[1], channel, parts.back());
  } else if (!std::exchange(is_proven_, true)) {
    pause_ = first_pause;
    owner_.on_up();
  }
}

// -- commands -------------------------------------------------------------------------------------

void connection::change_subscription(std::string_view command, const std::string& name) {
  if (!is_up()) return;
  if (!command.ends_with("UNSUBSCRIBE")) ++subscribed_;
  if (subscriptions_ != nullptr) subscriptions_->send({command, name});
}

void connection::after_subscriptions(std::function<void()> action) {
  waiting_.emplace_back(subscribed_, std::move(action));
  confirm_subscriptions(0);
}

void connection::confirm_subscriptions(std::uint64_t count) {
  confirmed_ += count;
  while (!waiting_.empty() && waiting_.front().first <= confirmed_) {
    const auto action = std::move(waiting_.front().second);
    waiting_.pop_front();
    action();
  }
}

void connection::subscribe(const std::string& channel) {
  if (channels_.insert(channel).second) change_subscription("SUBSCRIBE", channel);
}
void connection::subscribe_pattern(const std::string& pattern) {
  if (patterns_.insert(pattern).second) change_subscription("PSUBSCRIBE", pattern);
}
void connection::unsubscribe(const std::string& channel) {
  if (channels_.erase(channel) != 0) change_subscription("UNSUBSCRIBE", channel);
}
void connection::unsubscribe_pattern(const std::string& pattern) {
  if (patterns_.erase(pattern) != 0) change_subscription("PUNSUBSCRIBE", pattern);
}

void connection::publish(std::string_view channel, std::string_view payload) {
  const std::size_t size = channel.size() + payload.size();
  if (is_first_attempt_ && early_bytes_ + size <= unsent_max) {
    early_bytes_ += size;
    early_.emplace_back(channel, payload);
    return;
  }
  if (!is_up() || pending_bytes_ + size > unsent_max)
    return owner_.on_published(/*is_confirmed=*/false);
  send({"PUBLISH", channel, payload},
       {.purpose = pending_command::kind::publication, .size = size});
}

void connection::publish_early() {
  is_first_attempt_ = false;
  for (const auto& [channel, payload] : std::exchange(early_, {})) publish(channel, payload);
}

void connection::command(std::vector<std::string> words, answered done) {
  after_subscriptions([this, words = std::move(words), done = std::move(done)] {
    if (!is_up()) return done({.error = "there is no connection to Redis"});
    send({words.begin(), words.end()}, {pending_command::kind::callers, done});
  });
}

void connection::send(const std::vector<std::string_view>& words, pending_command pending) {
  pending_bytes_ += pending.size;
  pending_.push_back(std::move(pending));
  commands_->send(words);
}

}  // namespace gossamer::redis
