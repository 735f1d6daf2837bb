// Chooses a target under the lock, and sends to it outside of the lock, so that the senders of
// several threads encode their messages in parallel.
#include "actors/supervision/stable_handle_caf.hpp"

#include "actors/remote/remote_proxy_caf.hpp"
#include "actors/supervision/request_tracker_caf.hpp"
#include "runtime/lanes/scheduler_caf.hpp"

#include <caf/default_attachable.hpp>
#include <caf/make_actor.hpp>
#include <caf/system_messages.hpp>

#include <thread>
#include <utility>

namespace gossamer::detail {
namespace {

void send_to(const stable_handle::target& receiver, caf::mailbox_element_ptr message,
             caf::execution_unit* unit) {
  if (receiver.tracker != nullptr) request_tracker::of(receiver.tracker).track(*message);
  receiver.actor->enqueue(std::move(message), unit);
}

bool is_ending(const caf::strong_actor_ptr& actor) {
  return actor->get()->getf(caf::abstract_actor::is_shutting_down_flag |
                            caf::abstract_actor::is_terminated_flag |
                            caf::abstract_actor::is_cleaned_up_flag);
}

}  // namespace

stable_handle::stable_handle(caf::actor_config& config, settings options)
    : caf::monitorable_actor(config), options_(std::move(options)) {}

caf::strong_actor_ptr stable_handle::make(caf::actor_system& system, settings options) {
  caf::actor_config config;
  return caf::make_actor<stable_handle, caf::strong_actor_ptr>(
      system.next_actor_id(), system.node(), &system, config, std::move(options));
}

bool stable_handle::take_exit(const caf::mailbox_element& message) {
  if (!message.content().match_elements<caf::exit_msg>()) return false;
  const auto& exit = message.content().get_as<caf::exit_msg>(0);
  const bool is_from_link = detach(caf::default_attachable::observe_token{
                                exit.source, caf::default_attachable::link}) != 0;
  if (options_.on_exit) options_.on_exit(exit.reason);
  // An actor that is linked to a name's handle must not end an actor that serves the whole cluster.
  return options_.on_exit || is_from_link;
}

const stable_handle::target* stable_handle::next_target() {
  for (std::size_t count = targets_->size(); count != 0; --count) {
    const target& candidate = (*targets_)[next_index_++ % targets_->size()];
    if (!is_ending(candidate.actor)) return &candidate;
  }
  return nullptr;
}

void stable_handle::enqueue(caf::mailbox_element_ptr message, caf::execution_unit* unit) {
  if (take_exit(*message)) return;
  std::unique_lock lock(mutex_);
  if (const target* const receiver = waiting_.empty() ? next_target() : nullptr) {
    const target_list targets_in_use = targets_;
    lock.unlock();
    return send_to(*receiver, std::move(message), unit);
  }
  if (!is_closed_ && refusal_ == nullptr && waiting_.size() < waiting_max) {
    waiting_.push_back({std::move(message), home_system().clock().now()});
    if (waiting_.size() != 1) return;
    self_ = ctrl();
    lock.unlock();
    if (options_.on_waiting) options_.on_waiting();
    return;
  }
  const bool is_closed = is_closed_;
  const char* const cause = refusal_;
  lock.unlock();
  if (is_closed) return answer_with(caf::sec::request_receiver_down, message->sender, message->mid);
  refuse(*message,
         error_with(cause == nullptr ? errc::link_full : errc::actor_unavailable, options_.name),
         cause == nullptr ? "too many messages wait for it" : cause);
}

void stable_handle::refuse(const caf::mailbox_element& message, const caf::error& error,
                           const char* cause) {
  if (lane_scheduler* const scheduler = lane_scheduler::of(home_system())) {
    lane_group& lanes = scheduler->lanes();
    lanes.faults().report(lanes.options().log, actor_fault::unavailable, options_.name, id(),
                          cause);
  }
  answer_with(error, message.sender, message.mid);
}

void stable_handle::replace_targets(std::vector<target> targets, const char* refusal) {
  caf::strong_actor_ptr released;
  std::unique_lock lock(mutex_);
  refusal_ = refusal;
  if (is_closed_ || targets == *targets_) return;
  const target_list former =
      std::exchange(targets_, std::make_shared<const std::vector<target>>(std::move(targets)));
  while (const target* const receiver = waiting_.empty() ? nullptr : next_target()) {
    caf::mailbox_element_ptr message = std::move(waiting_.front().message);
    waiting_.pop_front();
    send_to(*receiver, std::move(message), nullptr);
  }
  if (waiting_.empty()) released.swap(self_);
  lock.unlock();
  // A sender holds the list only during one call of `enqueue`, which waits for no thread.
  while (former.use_count() != 1) std::this_thread::yield();
}

void stable_handle::set_targets(std::vector<target> targets) {
  replace_targets(std::move(targets), nullptr);
}

void stable_handle::refuse_all(const char* cause) {
  replace_targets({}, cause);
  refuse_older(time_point::max(), cause);
}

std::optional<time_point> stable_handle::refuse_older(time_point time, const char* cause) {
  caf::strong_actor_ptr released;
  std::vector<caf::mailbox_element_ptr> refused;
  std::unique_lock lock(mutex_);
  for (; !waiting_.empty() && waiting_.front().since <= time; waiting_.pop_front())
    refused.push_back(std::move(waiting_.front().message));
  if (waiting_.empty()) released.swap(self_);
  const auto oldest = waiting_.empty() ? std::nullopt : std::optional(waiting_.front().since);
  lock.unlock();
  for (const auto& message : refused)
    refuse(*message, error_with(errc::actor_unavailable, options_.name), cause);
  return oldest;
}

void stable_handle::close(caf::error reason) {
  refuse_all("it has ended");
  {
    const std::lock_guard lock(mutex_);
    is_closed_ = true;
  }
  cleanup(std::move(reason), nullptr);
}

void stable_handle::on_destroy() {
  if (is_closed_) return;
  if (options_.on_unreachable) options_.on_unreachable();
  cleanup(caf::exit_reason::unreachable, nullptr);
}

}  // namespace gossamer::detail
