// Implements the tickets, and hands them to the members of a supervisor's queue.
#include "actors/supervision/pool_queue_caf.hpp"

#include "actors/remote/remote_proxy_caf.hpp"
#include "actors/sending/request_time_caf.hpp"
#include "actors/supervision/request_tracker_caf.hpp"
#include "actors/supervision/stable_handle_caf.hpp"
#include "runtime/lanes/actors_caf.hpp"
#include "runtime/lanes/scheduler_caf.hpp"

#include <caf/detail/type_erased_tuple_view.hpp>
#include <caf/scheduled_actor.hpp>
#include <caf/system_messages.hpp>

#include <algorithm>
#include <atomic>
#include <optional>
#include <utility>

namespace gossamer::detail {
namespace {

/// A member with a long queue gets this many tickets at a time, because a lane runs as many
/// messages in one batch.
constexpr std::size_t tickets_max = 3;
constexpr const char* fence_cause = "its node reaches no majority of the hosts";

/// Reads a member of CAF's class that is meant for derived classes.
struct awaiting_actor : caf::scheduled_actor {
  /// Returns true if the actor puts off all messages until an answer has come.
  static bool is(const caf::scheduled_actor& actor) {
    return !(actor.*&awaiting_actor::awaited_responses_).empty();
  }
};

}  // namespace

struct pool_queue::member {
  const std::shared_ptr<pool_queue> queue;
  const caf::strong_actor_ptr actor;
  const caf::strong_actor_ptr tracker = request_tracker::make(actor);
  /// It is null for other kinds, such as blocking actors and supervisors. These cannot read
  /// tickets, and get their messages at once.
  const caf::scheduled_actor* const scheduled = dynamic_cast<caf::scheduled_actor*>(actor->get());
  /// True if the actor would not read a ticket at once. A stale value only delays a message.
  std::atomic<bool> is_busy{false};
  // The queue's lock guards the members below.
  std::size_t ticket_count = 0;
  std::size_t taken_count = 0;
  caf::mailbox_element_ptr exit;  // It is set from `end` until the actor takes it.
};

// CAF calls the mutable `content` first when it handles a message, and only then. It does not call
// it while the actor awaits an answer, or when it clears the mailbox of an actor that has ended.
class pool_queue::ticket final : public caf::mailbox_element {
 public:
  explicit ticket(member_ptr reader) : reader_(std::move(reader)) {}
  ~ticket() override {
    if (!is_read_) return;
    reader_->is_busy.store(awaiting_actor::is(*reader_->scheduled), std::memory_order_relaxed);
    if (began_at_) report_if_slow(clock::now() - *began_at_);
  }

  caf::type_erased_tuple& content() override {
    if (!std::exchange(is_read_, true)) read();
    if (message_ == nullptr) return blank_;
    // The actor may have put the message off, so its time counts from the last call.
    if (reader_->scheduled->getf(caf::abstract_actor::is_detached_flag)) began_at_ = clock::now();
    return message_->content();
  }
  [[nodiscard]] const caf::type_erased_tuple& content() const override {
    return message_ == nullptr ? blank_ : std::as_const(*message_).content();
  }
  caf::message move_content_to_message() override {
    return message_ == nullptr ? caf::message() : message_->move_content_to_message();
  }
  [[nodiscard]] caf::message copy_content_to_message() const override {
    return message_ == nullptr ? caf::message() : message_->copy_content_to_message();
  }

 private:
  void read() {
    message_ = reader_->queue->take(reader_);
    if (message_ == nullptr) return;
    sender = std::move(message_->sender);
    mid = message_->mid;
    stages = std::move(message_->stages);
    type_ = message_type::of(std::as_const(*message_).content());
    if (running_actor* const running = lane_unit::running_here()) running->set(type_);
  }

  // No lane watches a detached actor.
  void report_if_slow(duration elapsed) const {
    pool_queue& queue = *reader_->queue;
    lane_scheduler* const scheduler = lane_scheduler::of(queue.system_);
    if (scheduler == nullptr) return;
    const lane_options& options = scheduler->lanes().options();
    if (elapsed < options.slow_handler || !queue.slow_lines_.allows(type_.text(), clock::now()))
      return;
    options.log.warn("actor '{}' (id {}) blocked its own thread for {} ms{}", queue.name_,
                     reader_->actor->id(), elapsed / milliseconds(1), type_.phrase());
  }

  const member_ptr reader_;
  caf::mailbox_element_ptr message_;
  message_type type_;
  std::optional<time_point> began_at_;
  bool is_read_ = false;
  /// An empty ticket is a timeout that the actor has never set, which CAF ignores.
  caf::timeout_msg no_timeout_{caf::receive_atom::value, 0};
  caf::detail::type_erased_tuple_view<caf::timeout_msg> blank_{no_timeout_};
};

// -- messages -------------------------------------------------------------------------------------

void pool_queue::push(caf::mailbox_element_ptr message, caf::execution_unit* unit) {
  const caf::message_id id = message->mid;
  const auto time_left = request_time::in(id);
  const time_point deadline = time_left ? system_.clock().now() + *time_left : time_point::max();
  const std::size_t size = text_bytes_of(message->content());
  const bool cannot_wait = id.is_response() || id.is_stream_message();
  std::unique_lock lock(mutex_);
  if (cannot_wait || (id.is_urgent_message() && !is_ending_ && !is_fenced_)) {
    if (const member_ptr receiver = next_in_rotation()) {
      request_tracker::of(receiver->tracker).track(*message);
      lock.unlock();
      return receiver->actor->enqueue(std::move(message), unit);
    }
    if (cannot_wait) return lock.unlock();  // It was meant for an actor that has ended.
  }
  const message_list expired = take_expired();
  const std::size_t factor = id.is_request() ? 1 : one_way_factor;
  if (is_closed_) {
    lock.unlock();
    answer_with(caf::sec::request_receiver_down, message->sender, id);
  } else if (is_ending_ || is_fenced_) {
    const char* const cause = is_fenced_ ? fence_cause : "it has ended";
    lock.unlock();
    refuse(*message, errc::actor_unavailable, cause);
  } else if (waiting_.size() >= factor * requests_max ||
             waiting_bytes_ >= factor * request_bytes_max) {
    lock.unlock();
    refuse(*message, errc::link_full, "too many messages wait for it");
  } else {
    waiting_.push_back({std::move(message), deadline, size});
    waiting_bytes_ += size;
    tally_->backlog.fetch_add(1, std::memory_order_relaxed);
    wake(std::move(lock), 1, unit);
  }
  refuse_expired(expired);
}

void pool_queue::wake(std::unique_lock<std::mutex> lock, std::size_t idle_count,
                      caf::execution_unit* unit) {
  while (!ticketless_.empty() && (!waiting_.empty() || is_ending_)) {
    member_ptr reader = std::move(ticketless_.front());
    ticketless_.pop_front();
    reader->ticket_count = 1;
    lock.unlock();
    if (!reader->is_busy.load(std::memory_order_relaxed) && !is_ending(reader->actor)) --idle_count;
    if (reader->scheduled != nullptr) {
      reader->actor->enqueue(caf::mailbox_element_ptr(new ticket(reader)), unit);
    } else {
      while (auto message = take(reader)) reader->actor->enqueue(std::move(message), unit);
    }
    if (idle_count == 0) return;
    reader = nullptr;
    lock.lock();
  }
}

caf::mailbox_element_ptr pool_queue::take(const member_ptr& reader) {
  std::unique_lock lock(mutex_);
  if (is_ending(reader->actor) || is_closed_) {
    wake(std::move(lock), 1, nullptr);
    return nullptr;
  }
  if (reader->scheduled != nullptr && is_held_ && is_held_()) {
    if (--reader->ticket_count == 0) ticketless_.push_back(reader);
    return nullptr;
  }
  const message_list expired = take_expired();
  caf::mailbox_element_ptr message;
  if (!waiting_.empty()) {
    message = take_oldest();
    request_tracker::of(reader->tracker).track(*message);
    ++reader->taken_count;
  } else {
    message = std::move(reader->exit);
  }
  reader->is_busy.store(message != nullptr && reader->scheduled != nullptr,
                        std::memory_order_relaxed);
  // The next tickets are sent now, because nothing reports that an actor puts this message off.
  // Another kind of actor is fed by one thread until the queue is empty, which keeps the order.
  std::size_t new_count = 0;
  const bool is_last =
      reader->scheduled == nullptr ? message == nullptr : --reader->ticket_count == 0;
  if (is_last && (!waiting_.empty() || reader->exit != nullptr)) {
    new_count = reader->ticket_count =
        std::clamp<std::size_t>(waiting_.size() / members_.size(), 1, tickets_max);
  } else if (is_last && !is_ending_) {
    ticketless_.push_back(reader);
  }
  lock.unlock();
  for (; new_count != 0; --new_count)
    reader->actor->enqueue(caf::mailbox_element_ptr(new ticket(reader)), nullptr);
  refuse_expired(expired);
  return message;
}

pool_queue::member_ptr pool_queue::next_in_rotation() {
  auto entry = members_.upper_bound(last_in_rotation_);
  for (std::size_t count = members_.size(); count != 0; --count, ++entry) {
    if (entry == members_.end()) entry = members_.begin();
    if (is_ending(entry->second->actor)) continue;
    last_in_rotation_ = entry->first;
    return entry->second;
  }
  return nullptr;
}

caf::mailbox_element_ptr pool_queue::take_oldest() {
  caf::mailbox_element_ptr message = std::move(waiting_.front().message);
  waiting_bytes_ -= waiting_.front().size_bytes;
  waiting_.pop_front();
  tally_->backlog.fetch_sub(1, std::memory_order_relaxed);
  return message;
}

pool_queue::message_list pool_queue::take_expired() {
  message_list expired;
  if (waiting_.empty() || waiting_.front().deadline == time_point::max()) return expired;
  const time_point now = system_.clock().now();
  while (!waiting_.empty() && waiting_.front().deadline <= now) expired.push_back(take_oldest());
  return expired;
}

void pool_queue::refuse(const caf::mailbox_element& message, errc code, const char* cause) {
  refuse_message(system_, name_, handle_, message, code, cause);
}

// The answer only frees what the requester's node has noted of the request.
void pool_queue::refuse_expired(const message_list& expired) {
  for (const auto& message : expired)
    refuse(*message, errc::ack_timeout, "its time has run out in the queue");
}

void pool_queue::hold_while(std::function<bool()> is_held) {
  const std::lock_guard lock(mutex_);
  is_held_ = std::move(is_held);
}

void pool_queue::fence() {
  message_list refused;
  std::unique_lock lock(mutex_);
  is_fenced_ = true;
  while (!waiting_.empty()) refused.push_back(take_oldest());
  lock.unlock();
  for (const auto& message : refused) refuse(*message, errc::actor_unavailable, fence_cause);
}

bool pool_queue::has_requests() {
  const std::lock_guard lock(mutex_);
  return std::ranges::any_of(waiting_,
                             [](const auto& entry) { return entry.message->mid.is_request(); }) ||
         std::ranges::any_of(members_, [](const auto& entry) {
           return request_tracker::of(entry.second->tracker).has_requests();
         });
}

// -- members --------------------------------------------------------------------------------------

bool pool_queue::is_vacant() {
  const std::lock_guard lock(mutex_);
  return is_vacant_;
}

void pool_queue::on_vacancy_change(const void* key, std::function<void()> listener) {
  const std::lock_guard lock(mutex_);
  vacancy_listeners_[key] = std::move(listener);
}

void pool_queue::add(const caf::strong_actor_ptr& actor) {
  const auto newcomer = std::make_shared<member>(shared_from_this(), actor);
  std::unique_lock lock(mutex_);
  if (!members_.emplace(actor->address(), newcomer).second) return;
  ++tally_->running;
  ticketless_.push_back(newcomer);
  wake(std::move(lock), SIZE_MAX, nullptr);
}

std::size_t pool_queue::remove(const caf::actor_addr& actor) {
  std::unique_lock lock(mutex_);
  const auto entry = members_.extract(actor);
  if (entry.empty()) return 0;
  --tally_->running;
  std::erase(ticketless_, entry.mapped());
  const std::size_t taken_count = entry.mapped()->taken_count;
  wake(std::move(lock), SIZE_MAX, nullptr);  // The actor may have had the only tickets.
  return taken_count;
}

void pool_queue::refresh() {
  std::unique_lock lock(mutex_);
  const message_list expired = take_expired();
  const bool is_vacant = members_.empty() || is_ending_;
  const auto listeners = std::exchange(is_vacant_, is_vacant) == is_vacant
                             ? decltype(vacancy_listeners_)()
                             : vacancy_listeners_;
  lock.unlock();
  refuse_expired(expired);
  for (const auto& [key, listener] : listeners) listener();
}

void pool_queue::end(const caf::strong_actor_ptr& supervisor, const caf::error& reason) {
  std::unique_lock lock(mutex_);
  is_ending_ = true;
  for (const auto& [address, reader] : members_) {
    reader->exit = caf::make_mailbox_element(supervisor, caf::make_message_id(), {},
                                             caf::exit_msg{supervisor->address(), reason});
  }
  wake(std::move(lock), SIZE_MAX, nullptr);
  refresh();
}

void pool_queue::close() {
  message_list refused;
  std::unique_lock lock(mutex_);
  is_closed_ = true;
  const auto released = std::exchange(members_, {});
  tally_->running -= released.size();
  ticketless_.clear();
  while (!waiting_.empty()) refused.push_back(take_oldest());
  lock.unlock();
  for (const auto& message : refused) refuse(*message, errc::actor_unavailable, "it has ended");
}

}  // namespace gossamer::detail
