// A node's connections to a Redis server: one for subscriptions, and one for everything else,
// because a server of Redis 6 sends only messages on the first.
//
//     connecting -- both answer, subscriptions are sent --> up -- an error, or silence --> waiting
//
// It connects again by itself, after 0.1 s, then twice as long each time up to 5 s, less up to half
// by chance. It publishes a beat to itself when Redis has confirmed its subscriptions, and then
// every 5 s. The first beat that comes back shows that it may publish and subscribe. Only then does
// it call `on_up`, but `publish` works as soon as it subscribes. If one of the connections is
// silent for 15 s, it connects again.
//
// Runs on: one lane, that of the service.
// Owns: hiredis's contexts and their sockets.
// Limits: `unsent_max` bytes wait for Redis. What is published beyond them is refused.
// Errors: one log line for each change, by the caller.
#pragma once

#include "runtime/base/time.hpp"
#include "runtime/lanes/lane.hpp"
#include "runtime/lanes/timer_wheel.hpp"
#include "runtime/redis/url.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace gossamer::links {
class resolver_cares;
}

namespace gossamer::redis {

/// The answer to a command: its texts and numbers in order, or an error.
struct answer {
  std::vector<std::string> values;
  std::string error;  // empty if it is none
};

class connection final : private timer {
 public:
  static constexpr std::size_t unsent_max = std::size_t{64} << 20U;

  class owner {
   public:
    virtual void on_up() = 0;
    /// `reason` is a sentence. Also after an attempt that failed.
    virtual void on_down(const std::string& reason) = 0;
    /// `subscribed` is the channel or the pattern of the subscription.
    virtual void on_message(std::string_view subscribed, std::string_view channel,
                            std::string_view payload) = 0;
    /// With false, Redis is away, is too slow, has refused the message or has not confirmed it.
    virtual void on_published(bool is_confirmed) noexcept = 0;

   protected:
    ~owner() = default;
  };

  /// `beat` is a channel that only this connection uses.
  connection(lane& home, url where, std::string beat, owner& to);
  connection(const connection&) = delete;
  connection& operator=(const connection&) = delete;
  ~connection() override;

  void start();
  [[nodiscard]] bool is_up() const { return phase_ == phase::up; }

  /// They last until they are taken back, also over new connections.
  void subscribe(const std::string& channel);
  void subscribe_pattern(const std::string& pattern);
  void unsubscribe(const std::string& channel);
  void unsubscribe_pattern(const std::string& pattern);

  /// `on_published` follows once. A message waits for the first attempt to connect, but not for
  /// later ones.
  void publish(std::string_view channel, std::string_view payload);
  /// It is sent when Redis has confirmed all earlier subscriptions. `done` is called once, also if
  /// the connection breaks. It may take longer than the caller can wait.
  using answered = std::function<void(answer)>;
  void command(std::vector<std::string> words, answered done);

 private:
  struct wire;  // one context of hiredis
  struct callbacks;
  void on_timer(time_point now) override;
  void connect();
  void resolve(const endpoint& server, std::function<void(const endpoint&)> then);
  void connect_to(const endpoint& server);
  void ask_sentinel();
  void log_in(wire& on, std::function<void()> then);
  void become_up();
  void send_subscriptions();
  void change_subscription(std::string_view command, const std::string& name);
  /// Subscriptions and commands travel on two connections, so either may overtake the other.
  /// `then` is also called if the connection ends first.
  void after_subscriptions(std::function<void()> then);
  void confirmed(std::uint64_t count);
  void publish_early();
  void give_up_waiting();
  void failed(const std::string& reason);
  void abandon(std::unique_ptr<wire>& which);
  void beat(time_point now);
  void send_command(const std::vector<std::string>& words, answered done, bool is_own);
  [[nodiscard]] std::unique_ptr<wire> open(const endpoint& server);

  lane& home_;
  const url where_;
  const std::string beat_;
  owner& owner_;
  std::set<std::string> channels_;
  std::set<std::string> patterns_;
  std::uint64_t subscribed_ = 0;  // subscriptions that were sent
  std::uint64_t confirmed_ = 0;   // of these, confirmed or given up
  /// Each function waits until `confirmed_` reaches its number.
  std::deque<std::pair<std::uint64_t, std::function<void()>>> waiting_;
  bool is_first_attempt_ = true;
  std::vector<std::pair<std::string, std::string>> early_;  // published during it
  std::size_t early_bytes_ = 0;
  std::unique_ptr<wire> subscriptions_;
  std::unique_ptr<wire> commands_;
  std::vector<std::unique_ptr<wire>> ended_;  // until the next timer: hiredis may be calling
  std::unique_ptr<links::resolver_cares> resolver_;
  enum class phase : std::uint8_t { waiting, connecting, up };
  phase phase_ = phase::waiting;
  std::size_t logged_in_ = 0;  // connections of this attempt
  duration pause_{};
  std::size_t next_sentinel_ = 0;
  bool is_proven_ = false;    // a beat has come back
  time_point heard_at_{};     // by the connection for subscriptions
  time_point answered_at_{};  // on the other one
};

}  // namespace gossamer::redis
