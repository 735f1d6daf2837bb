#include "runtime/redis/connection_hiredis.hpp"

#include "runtime/base/random.hpp"
#include "runtime/discovery/resolver_cares.hpp"
#include "runtime/redis/tls_hiredis.hpp"

#include <hiredis/async.h>
#include <hiredis/hiredis.h>

#include <algorithm>
#include <arpa/inet.h>
#include <array>
#include <sys/epoll.h>
#include <utility>

namespace gossamer::redis {
namespace {

constexpr duration first_pause = milliseconds(100);
constexpr duration longest_pause = seconds(5);
constexpr duration beat_interval = seconds(5);
constexpr duration silence_max = seconds(15);
constexpr duration connect_time_max = seconds(5);

std::string_view text_of(const redisReply& from) {
  return {from.str, from.len};
}

void add_values(const redisReply& from, answer& to) {
  switch (from.type) {
    case REDIS_REPLY_ERROR: to.error = text_of(from); return;
    case REDIS_REPLY_INTEGER: to.values.push_back(std::to_string(from.integer)); return;
    case REDIS_REPLY_ARRAY:
      for (std::size_t i = 0; i < from.elements; ++i) add_values(*from.element[i], to);
      return;
    case REDIS_REPLY_NIL: to.values.emplace_back(); return;
    default: to.values.emplace_back(text_of(from)); return;
  }
}

/// hiredis has no text for a handshake of TLS that failed.
std::string reason_of(const redisAsyncContext& ended) {
  const std::string text = ended.errstr;
  return text == "Success" ? "no TLS connection: is the server's certificate trusted here?" : text;
}

bool is_address(const std::string& host) {
  in6_addr ignored{};
  return ::inet_pton(AF_INET, host.c_str(), &ignored) == 1 ||
         ::inet_pton(AF_INET6, host.c_str(), &ignored) == 1;
}

}  // namespace

// -- one context ----------------------------------------------------------------------------------

struct connection::wire final : public pollable {
  explicit wire(connection& its_owner) : owner(its_owner) {}
  wire(const wire&) = delete;
  wire& operator=(const wire&) = delete;
  ~wire() {
    if (context != nullptr) redisAsyncFree(context);  // calls forget()
  }

  void want(std::uint32_t add, std::uint32_t remove) {
    const auto now = (events | add) & ~remove;
    if (now == events && watched) return;
    events = now;
    (void)(watched ? owner.home_.modify(fd, *this, events) : owner.home_.watch(fd, *this, events));
    watched = true;
  }
  void forget() {
    if (std::exchange(watched, false)) owner.home_.forget(fd, *this);
    context = nullptr;
  }
  void on_ready(std::uint32_t found) override {
    if ((found & ~std::uint32_t{EPOLLOUT}) != 0) redisAsyncHandleRead(context);
    if (context != nullptr && (found & EPOLLOUT) != 0) redisAsyncHandleWrite(context);
  }
  bool send(const std::vector<std::string_view>& words, redisCallbackFn* then, void* data) {
    std::vector<const char*> texts;
    std::vector<std::size_t> sizes;
    for (const auto word : words) {
      texts.push_back(word.data());
      sizes.push_back(word.size());
    }
    return context != nullptr &&
           redisAsyncCommandArgv(context, then, data, static_cast<int>(words.size()), texts.data(),
                                 sizes.data()) == REDIS_OK;
  }

  connection& owner;
  redisAsyncContext* context = nullptr;
  int fd = -1;
  std::uint32_t events = 0;
  bool watched = false;
  std::function<void()> connected;
  std::size_t unanswered_bytes = 0;
  bool abandoned = false;  // nobody listens to it any more
};

// What hiredis calls. An exception must not pass through its C code.
struct connection::callbacks {
  struct pending {
    wire& on;
    answered done;
    std::size_t size = 0;
    bool is_own = false;  // `done` is the connection's own: only an answer that came is for it
    bool is_publication = false;
  };
  template <class Call>
  static void guarded(wire& on, Call&& call) noexcept {
    try {
      call();
    } catch (...) {
      on.owner.home_.report_exception();
    }
  }
  static void on_connect(const redisAsyncContext* context, int status) {
    auto& on = *static_cast<wire*>(context->data);
    if (on.abandoned) return;
    guarded(on, [&] {
      if (status != REDIS_OK) return on.owner.failed(reason_of(*context));
      on.connected();
    });
  }
  static void on_disconnect(const redisAsyncContext* context, int status) {
    auto& on = *static_cast<wire*>(context->data);
    if (on.abandoned) return;
    guarded(on, [&] {
      on.owner.failed(status == REDIS_OK ? "Redis has closed the connection" : reason_of(*context));
    });
  }
  static void on_reply(redisAsyncContext*, void* reply, void* data) {
    const std::unique_ptr<pending> asked(static_cast<pending*>(data));
    auto& on = asked->on;
    on.unanswered_bytes -= asked->size;
    const bool has_come = reply != nullptr && !on.abandoned;
    if (has_come) on.owner.answered_at_ = on.owner.home_.now();
    if (asked->is_publication) {
      const auto* const said = static_cast<const redisReply*>(reply);
      return on.owner.owner_.on_published(said != nullptr && said->type == REDIS_REPLY_INTEGER);
    }
    if (asked->is_own && !has_come) return;
    guarded(on, [&] {
      answer found;
      if (reply == nullptr) {
        found.error = "the connection to Redis broke";
      } else {
        add_values(*static_cast<const redisReply*>(reply), found);
      }
      asked->done(std::move(found));
    });
  }
  static void on_message(redisAsyncContext*, void* reply, void* data) {
    auto& on = *static_cast<wire*>(data);
    const auto* const what = static_cast<const redisReply*>(reply);
    if (what == nullptr || on.abandoned) return;  // null: the connection ends
    guarded(on, [&] {
      if (what->type == REDIS_REPLY_ERROR) return on.owner.failed(std::string(text_of(*what)));
      if (what->type != REDIS_REPLY_ARRAY || what->elements < 3) return;
      const auto kind = text_of(*what->element[0]);
      const auto last = what->elements - 1;
      auto& owner = on.owner;
      if (kind == "subscribe" || kind == "psubscribe") return owner.confirmed(1);
      if (what->element[last]->type != REDIS_REPLY_STRING || !kind.ends_with("message")) return;
      owner.heard_at_ = owner.home_.now();
      const auto channel = text_of(*what->element[last - 1]);
      if (channel != owner.beat_) {
        owner.owner_.on_message(text_of(*what->element[1]), channel, text_of(*what->element[last]));
      } else if (!std::exchange(owner.is_proven_, true)) {
        owner.pause_ = first_pause;
        owner.owner_.on_up();
      }
    });
  }
};

std::unique_ptr<connection::wire> connection::open(const endpoint& server) {
  auto made = std::make_unique<wire>(*this);
  redisAsyncContext* const context = server.is_path
                                         ? redisAsyncConnectUnix(server.host.c_str())
                                         : redisAsyncConnect(server.host.c_str(), server.port);
  if (context == nullptr || context->err != 0) {
    const std::string why = context == nullptr ? "no memory" : context->errstr;
    if (context != nullptr) redisAsyncFree(context);
    failed(why);
    return nullptr;
  }
  if (where_.tls) {
    if (const auto why = start_tls(context->c, where_.at.front().host); !why.empty()) {
      redisAsyncFree(context);
      failed(why);
      return nullptr;
    }
  }
  made->context = context;
  made->fd = context->c.fd;
  context->data = made.get();
  context->ev.data = made.get();
  context->ev.addRead = [](void* on) { static_cast<wire*>(on)->want(EPOLLIN, 0); };
  context->ev.delRead = [](void* on) { static_cast<wire*>(on)->want(0, EPOLLIN); };
  context->ev.addWrite = [](void* on) { static_cast<wire*>(on)->want(EPOLLOUT, 0); };
  context->ev.delWrite = [](void* on) { static_cast<wire*>(on)->want(0, EPOLLOUT); };
  context->ev.cleanup = [](void* on) { static_cast<wire*>(on)->forget(); };
  redisAsyncSetConnectCallback(context, callbacks::on_connect);
  redisAsyncSetDisconnectCallback(context, callbacks::on_disconnect);
  return made;
}

// -- life -----------------------------------------------------------------------------------------

connection::connection(lane& home, url where, std::string beat, owner& to)
    : home_(home), where_(std::move(where)), beat_(std::move(beat)), owner_(to) {
  channels_.insert(beat_);
}

connection::~connection() {
  timer::cancel();
  phase_ = phase::waiting;  // the end of the contexts is no failure
  give_up_waiting();
}

void connection::start() {
  pause_ = first_pause;
  connect();
}

void connection::connect() {
  phase_ = phase::connecting;
  logged_in_ = 0;
  home_.arm(*this, home_.now() + connect_time_max);
  if (!where_.master.empty()) return ask_sentinel();
  resolve(where_.at.front(), [this](const endpoint& at) { connect_to(at); });
}

void connection::resolve(const endpoint& server, std::function<void(const endpoint&)> then) {
  if (server.is_path || is_address(server.host)) return then(server);
  resolver_ = std::make_unique<links::resolver_cares>(
      home_, "", std::vector<links::dns_name>{{server.host, server.port, false}},
      [this, port = server.port, name = server.host,
       then = std::move(then)](const links::seed_answer& found) {
        const auto done = std::move(resolver_);
        if (found.found.empty()) return failed("there is no address for " + name);
        auto text = found.found.front().text();
        text.resize(text.rfind(':'));
        if (text.starts_with('[')) text = text.substr(1, text.size() - 2);
        then({text, port});
      });
}

void connection::connect_to(const endpoint& server) {
  for (auto* const which : {&subscriptions_, &commands_}) {
    *which = open(server);
    if (*which == nullptr) return;
    (*which)->connected = [this, which] {
      log_in(**which, [this] {
        if (++logged_in_ == 2) become_up();
      });
    };
  }
}

void connection::ask_sentinel() {
  const auto found_master = [this](const answer& found) {
    if (found.values.size() != 2) {
      return failed(found.error.empty() ? "the sentinel does not know " + where_.master
                                        : found.error);
    }
    const endpoint server{found.values[0],
                          static_cast<std::uint16_t>(std::atoi(found.values[1].c_str()))};
    abandon(commands_);
    resolve(server, [this](const endpoint& at) { connect_to(at); });
  };
  resolve(where_.at[next_sentinel_++ % where_.at.size()], [this, found_master](const endpoint& at) {
    commands_ = open(at);
    if (commands_ == nullptr) return;
    commands_->connected = [this, found_master] {
      send_command({"SENTINEL", "get-master-addr-by-name", where_.master}, found_master, true);
    };
  });
}

void connection::log_in(wire& on, std::function<void()> then) {
  const bool is_ping = where_.user.empty() && where_.password.empty();
  const auto check = [this, is_ping, then = std::move(then)](const answer& found) {
    if (!found.error.empty()) return failed(found.error);
    // hiredis ends the process if something else answers to SUBSCRIBE.
    const std::vector<std::string> expected{is_ping ? "PONG" : "OK"};
    if (found.values != expected) return failed("it is no Redis server");
    then();
  };
  std::vector<std::string_view> words{"AUTH"};
  if (!where_.user.empty()) words.push_back(where_.user);
  words.push_back(where_.password);
  if (is_ping) words = {"PING"};
  auto asked = std::make_unique<callbacks::pending>(callbacks::pending{on, check, 0, true});
  if (on.send(words, callbacks::on_reply, asked.get())) {
    (void)asked.release();
  } else {
    failed("Redis has closed the connection");
  }
}

void connection::become_up() {
  // A user may be forbidden to ask. Redis Cluster would then refuse the subscriptions.
  const auto proceed = [this](const answer& found) {
    const bool is_cluster = !found.values.empty() &&
                            found.values.front().find("cluster_enabled:1") != std::string::npos;
    if (is_cluster) {
      return failed("Redis Cluster is not supported: give one server, or Redis Sentinel");
    }
    phase_ = phase::up;
    is_proven_ = false;
    heard_at_ = answered_at_ = home_.now();
    send_subscriptions();
    publish_early();
    home_.arm(*this, home_.now() + beat_interval);
    after_subscriptions([this] {
      if (is_up()) beat(home_.now());
    });
  };
  send_command({"INFO", "cluster"}, proceed, true);
}

void connection::abandon(std::unique_ptr<wire>& which) {
  if (which == nullptr) return;
  which->abandoned = true;
  ended_.push_back(std::move(which));
}

void connection::failed(const std::string& reason) {
  if (phase_ == phase::waiting) return;
  phase_ = phase::waiting;
  abandon(subscriptions_);
  abandon(commands_);
  resolver_.reset();
  const auto by_chance = static_cast<duration::rep>(
      home_.random().below(static_cast<std::uint64_t>(pause_.count() / 2) + 1));
  home_.arm(*this, home_.now() + pause_ - duration(by_chance));
  pause_ = std::min(2 * pause_, longest_pause);
  owner_.on_down(reason);
  give_up_waiting();
}

void connection::give_up_waiting() {
  publish_early();
  confirmed(subscribed_ - confirmed_);
}

void connection::on_timer(time_point now) {
  ended_.clear();
  switch (phase_) {
    case phase::waiting: return connect();
    case phase::connecting: return failed("Redis does not answer");
    case phase::up: return beat(now);
  }
}

void connection::beat(time_point now) {
  if (now - std::min(heard_at_, answered_at_) >= silence_max) return failed("Redis is silent");
  home_.arm(*this, now + beat_interval);
  const auto check = [this](const answer& found) {
    if (!found.error.empty()) failed("it refuses to publish: " + found.error);
  };
  send_command({"PUBLISH", beat_, ""}, check, true);
}

// -- commands -------------------------------------------------------------------------------------

void connection::change_subscription(std::string_view command, const std::string& name) {
  if (!is_up()) return;
  if (!command.ends_with("UNSUBSCRIBE")) ++subscribed_;
  (void)subscriptions_->send({command, name}, callbacks::on_message, subscriptions_.get());
}

void connection::after_subscriptions(std::function<void()> then) {
  waiting_.emplace_back(subscribed_, std::move(then));
  confirmed(0);
}

void connection::confirmed(std::uint64_t count) {
  confirmed_ += count;
  while (!waiting_.empty() && waiting_.front().first <= confirmed_) {
    const auto then = std::move(waiting_.front().second);
    waiting_.pop_front();
    then();
  }
}

/// Others can count only the subscribers of channels. So a node that they count has its patterns.
void connection::send_subscriptions() {
  for (const auto& one : patterns_) change_subscription("PSUBSCRIBE", one);
  for (const auto& one : channels_) change_subscription("SUBSCRIBE", one);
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
  if (!is_up() || commands_->unanswered_bytes + size > unsent_max) {
    return owner_.on_published(false);
  }
  auto asked = std::make_unique<callbacks::pending>(
      callbacks::pending{.on = *commands_, .done = {}, .size = size, .is_publication = true});
  if (!commands_->send({"PUBLISH", channel, payload}, callbacks::on_reply, asked.get())) {
    return owner_.on_published(false);
  }
  commands_->unanswered_bytes += asked.release()->size;
}

void connection::publish_early() {
  is_first_attempt_ = false;
  for (const auto& [channel, payload] : std::exchange(early_, {})) publish(channel, payload);
}

void connection::command(std::vector<std::string> words, answered done) {
  after_subscriptions([this, words = std::move(words), done = std::move(done)] {
    if (!is_up()) return done({{}, "there is no connection to Redis"});
    send_command(words, done, false);
  });
}

void connection::send_command(const std::vector<std::string>& words, answered done, bool is_own) {
  const std::vector<std::string_view> views(words.begin(), words.end());
  auto asked = std::make_unique<callbacks::pending>(
      callbacks::pending{*commands_, std::move(done), 0, is_own});
  if (commands_->send(views, callbacks::on_reply, asked.get())) {
    (void)asked.release();
  } else {
    asked->done({{}, "the connection to Redis broke"});
  }
}

}  // namespace gossamer::redis
