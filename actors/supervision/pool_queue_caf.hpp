// The one queue of a supervisor, from which its actors, the *members*, take their messages.
//
// A member's mailbox gets no messages, but empty *tickets*. A ticket becomes the oldest message of
// the queue only when the actor begins to handle it. So no message waits behind a slow actor while
// another is idle, and none is lost with an actor that has not seen it.
//
//     push ──> queue <── take ── ticket in the mailbox of a member
//
// While a message waits, each member that is not known to be idle has a ticket, or will get one.
//
// Runs on: any thread. One thread at a time calls the functions from `add` to `close`. A
// std::shared_ptr must own it.
// Limits: a request is refused if `requests_max` messages or `request_bytes_max` bytes of strings
// wait. Nobody would learn of the refusal of a message without an answer, so its bounds are
// `one_way_factor` times as high. A `gossamer::request` is dropped when its time has run out.
#pragma once

#include "gossamer/errc.hpp"
#include "runtime/base/time.hpp"
#include "runtime/lanes/actor_census_caf.hpp"
#include "runtime/lanes/log_limiter.hpp"

#include <caf/mailbox_element.hpp>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace gossamer::detail {

class pool_queue : public std::enable_shared_from_this<pool_queue> {
 public:
  static constexpr std::size_t requests_max = 65'536;
  static constexpr std::size_t request_bytes_max = std::size_t{32} << 20U;
  static constexpr std::size_t one_way_factor = 16;

  /// `handle` is the id by which the log calls the supervisor.
  pool_queue(caf::actor_system& system, std::string name, caf::actor_id handle,
             std::shared_ptr<supervisor_tally> tally)
      : system_(system), name_(std::move(name)), handle_(handle), tally_(std::move(tally)) {}

  /// Urgent messages, answers and the parts of streams go to the members in rotation, at once.
  void push(caf::mailbox_element_ptr message, caf::execution_unit* unit);
  /// Returns true if a request waits, or a member has not answered one yet.
  [[nodiscard]] bool has_requests();
  [[nodiscard]] supervisor_tally& tally() const { return *tally_; }
  /// Returns true if no member takes new messages, as during a restart.
  [[nodiscard]] bool is_vacant();
  /// Sets the listener with this key. It runs on the supervisor's thread when `is_vacant` changes.
  void on_vacancy_change(const void* key, std::function<void()> listener);

  /// While `is_held` returns true, the members take no message until the next `resume`. It runs on
  /// their threads, under the queue's lock.
  void hold_while(std::function<bool()> is_held);
  void resume() { wake(std::unique_lock(mutex_), SIZE_MAX, nullptr); }
  /// Refuses all messages that no member has taken yet, because a successor may run elsewhere.
  void fence();

  void add(const caf::strong_actor_ptr& actor);
  /// Removes a member that has ended, and returns how many messages it has taken.
  std::size_t remove(const caf::actor_addr& actor);
  /// Updates `is_vacant`, and drops the requests whose time has run out while no member ran.
  void refresh();
  /// Refuses further messages. Each member gets an exit message from `supervisor` once the queue is
  /// empty, and keeps the supervisor alive until then.
  void end(const caf::strong_actor_ptr& supervisor, const caf::error& reason);
  /// Refuses the waiting messages too, and releases the members.
  void close();

 private:
  struct member;
  class ticket;
  using member_ptr = std::shared_ptr<member>;
  using message_list = std::vector<caf::mailbox_element_ptr>;
  struct waiting_message {
    caf::mailbox_element_ptr message;
    time_point deadline;
    std::size_t size_bytes;
  };

  /// Gives tickets to members until `idle_count` of them were idle, or no message waits. It takes
  /// the lock from its caller, and releases it.
  void wake(std::unique_lock<std::mutex> lock, std::size_t idle_count, caf::execution_unit* unit);
  /// Redeems a ticket. Returns null if nothing waits.
  [[nodiscard]] caf::mailbox_element_ptr take(const member_ptr& reader);
  void refuse(const caf::mailbox_element& message, errc code, const char* cause);
  void refuse_expired(const message_list& expired);

  // The caller of these functions holds the lock.
  [[nodiscard]] member_ptr next_in_rotation();
  [[nodiscard]] caf::mailbox_element_ptr take_oldest();
  [[nodiscard]] message_list take_expired();

  caf::actor_system& system_;
  const std::string name_;
  const caf::actor_id handle_;
  const std::shared_ptr<supervisor_tally> tally_;
  log_limiter slow_lines_;

  // The lock is never held during a call to an actor, nor while a message is destroyed, because
  // both may run the program's code.
  std::mutex mutex_;
  std::deque<waiting_message> waiting_;
  std::size_t waiting_bytes_ = 0;
  std::map<caf::actor_addr, member_ptr> members_;
  std::deque<member_ptr> ticketless_;  // The members without a ticket, in rotation.
  caf::actor_addr last_in_rotation_;
  std::map<const void*, std::function<void()>> vacancy_listeners_;
  std::function<bool()> is_held_;
  bool is_fenced_ = false;
  bool is_vacant_ = false;
  bool is_ending_ = false;
  bool is_closed_ = false;
};

}  // namespace gossamer::detail
