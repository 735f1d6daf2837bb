// Chooses a target under the lock, and sends to it outside of the lock, so that the senders of
// several threads encode their messages in parallel.
#include "actors/supervision/stable_handle_caf.hpp"

#include "actors/remote/message_content_caf.hpp"
#include "actors/remote/remote_proxy_caf.hpp"
#include "actors/sending/request_time_caf.hpp"
#include "runtime/lanes/scheduler_caf.hpp"

#include <caf/default_attachable.hpp>
#include <caf/make_actor.hpp>
#include <caf/system_messages.hpp>

#include <algorithm>
#include <thread>
#include <utility>

namespace gossamer::detail {
namespace {

bool lacks_signature(const stable_handle::target& receiver, const caf::mailbox_element& message) {
  return std::ranges::any_of(receiver.missing_signatures, [&](const std::string& signature) {
    return has_signature(*receiver.actor->home_system, message.content(), signature);
  });
}

}  // namespace

bool is_ending(const caf::strong_actor_ptr& actor) {
  return actor->get()->getf(caf::abstract_actor::is_shutting_down_flag |
                            caf::abstract_actor::is_terminated_flag |
                            caf::abstract_actor::is_cleaned_up_flag);
}

bool end_link(caf::monitorable_actor& handle, const caf::exit_msg& exit) {
  return handle.detach(caf::default_attachable::observe_token{exit.source,
                                                              caf::default_attachable::link}) != 0;
}

void refuse_message(caf::actor_system& system, const std::string& name, caf::actor_id handle,
                    const caf::mailbox_element& message, errc code, const char* cause) {
  if (lane_scheduler* const scheduler = lane_scheduler::of(system)) {
    lane_group& lanes = scheduler->lanes();
    lanes.faults().report(lanes.options().log, actor_fault::unavailable, name, handle, cause);
  }
  answer_with(error_with(code, name), message.sender, message.mid);
}

stable_handle::stable_handle(caf::actor_config& config, settings options)
    : caf::monitorable_actor(config), options_(std::move(options)) {}

caf::strong_actor_ptr stable_handle::make(caf::actor_system& system, settings options) {
  caf::actor_config config;
  return caf::make_actor<stable_handle, caf::strong_actor_ptr>(
      system.next_actor_id(), system.node(), &system, config, std::move(options));
}

stable_handle* stable_handle::in(const caf::actor& actor) {
  return actor ? dynamic_cast<stable_handle*>(caf::actor_cast<caf::abstract_actor*>(actor))
               : nullptr;
}

const stable_handle::target* stable_handle::next_target(const caf::mailbox_element& message) {
  if (targets_version_ != version_) return nullptr;
  const target* unfit = nullptr;
  for (std::size_t count = targets_->size(); count != 0; --count) {
    const target& candidate = (*targets_)[next_index_++ % targets_->size()];
    if (is_ending(candidate.actor)) continue;
    if (!lacks_signature(candidate, message)) return &candidate;
    unfit = &candidate;
  }
  return unfit;
}

void stable_handle::send_to(const target& receiver, caf::mailbox_element_ptr message,
                            caf::execution_unit* unit) {
  if (lacks_signature(receiver, *message))
    return refuse_message(home_system(), options_.name, id(), *message, errc::actor_unavailable,
                          "no actor with the name has the signature of the message");
  receiver.actor->enqueue(std::move(message), unit);
}

// A message that cannot be encoded is refused when it is sent to another node.
std::size_t stable_handle::size_of(const caf::mailbox_element& message) {
  std::vector<char> envelope;
  std::string sizes;
  (void)encode_envelope(home_system(), id(), {}, message, envelope, sizes);
  return std::min(envelope.size(), remote_actors::envelope_bytes_max);
}

caf::mailbox_element_ptr stable_handle::take_oldest() {
  caf::mailbox_element_ptr message = std::move(waiting_.front().message);
  // The time that a request has waited here counts. Its id stays once another node or a supervisor
  // has noted it.
  if (const auto time_left = request_time::in(message->mid); time_left && message->stages.empty() &&
                                                             message->sender != nullptr &&
                                                             message->sender->node() == node()) {
    const duration waited = home_system().clock().now() - waiting_.front().since;
    message->mid =
        request_time::with(message->mid, std::chrono::ceil<milliseconds>(*time_left - waited));
  }
  waiting_bytes_ -= waiting_.front().size_bytes;
  waiting_.pop_front();
  return message;
}

void stable_handle::enqueue(caf::mailbox_element_ptr message, caf::execution_unit* unit) {
  // An actor that is linked to a name's handle must not end an actor that serves the whole cluster.
  if (const auto& content = message->content();
      content.match_elements<caf::exit_msg>() && end_link(*this, content.get_as<caf::exit_msg>(0)))
    return;
  std::unique_lock lock(mutex_);
  if (const target* const receiver = waiting_.empty() ? next_target(*message) : nullptr) {
    const target_list targets_in_use = targets_;
    lock.unlock();
    return send_to(*receiver, std::move(message), unit);
  }
  const bool may_wait = !is_closed_ && refusal_ == nullptr && waiting_.size() < waiting_max;
  if (const std::size_t size = may_wait ? size_of(*message) : 0;
      may_wait && waiting_bytes_ + size <= waiting_bytes_max) {
    waiting_.push_back({std::move(message), home_system().clock().now(), size});
    waiting_bytes_ += size;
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
  refuse_message(home_system(), options_.name, id(), *message,
                 cause == nullptr ? errc::link_full : errc::actor_unavailable,
                 cause == nullptr ? "too many messages wait for it" : cause);
}

void stable_handle::invalidate() {
  const std::lock_guard lock(mutex_);
  if (is_closed_) return;
  ++version_;
  refusal_ = nullptr;
}

std::uint64_t stable_handle::version() {
  const std::lock_guard lock(mutex_);
  return version_;
}

bool stable_handle::replace_targets(std::vector<target> targets, const char* refusal,
                                    std::uint64_t version) {
  caf::strong_actor_ptr released;
  std::unique_lock lock(mutex_);
  if (is_closed_ || version != version_) return false;
  targets_version_ = version;
  refusal_ = refusal;
  target_list former;
  if (targets != *targets_)
    former =
        std::exchange(targets_, std::make_shared<const std::vector<target>>(std::move(targets)));
  while (const target* const receiver =
             waiting_.empty() ? nullptr : next_target(*waiting_.front().message))
    send_to(*receiver, take_oldest(), nullptr);
  if (waiting_.empty()) released.swap(self_);
  lock.unlock();
  // A sender holds the list only during one call of `enqueue`, which waits for no thread.
  while (former.use_count() > 1) std::this_thread::yield();
  return true;
}

void stable_handle::set_targets(std::vector<target> targets, std::uint64_t version) {
  (void)replace_targets(std::move(targets), nullptr, version);
}

void stable_handle::refuse_all(const char* cause, std::uint64_t version) {
  if (replace_targets({}, cause, version)) refuse_older(time_point::max(), cause, version);
}

std::optional<time_point> stable_handle::refuse_older(time_point time, const char* cause,
                                                      std::uint64_t version) {
  caf::strong_actor_ptr released;
  std::vector<caf::mailbox_element_ptr> refused;
  std::unique_lock lock(mutex_);
  while (version == version_ && !waiting_.empty() && waiting_.front().since <= time)
    refused.push_back(take_oldest());
  if (waiting_.empty()) released.swap(self_);
  const auto oldest = waiting_.empty() ? std::nullopt : std::optional(waiting_.front().since);
  lock.unlock();
  for (const auto& message : refused)
    refuse_message(home_system(), options_.name, id(), *message, errc::actor_unavailable, cause);
  return oldest;
}

void stable_handle::close(caf::error reason) {
  std::unique_lock lock(mutex_);
  is_closed_ = true;
  const target_list former = std::exchange(targets_, std::make_shared<const std::vector<target>>());
  lock.unlock();
  refuse_older(time_point::max(), "it has ended", version());
  cleanup(std::move(reason), nullptr);
}

void stable_handle::on_destroy() {
  if (!is_closed_) cleanup(caf::exit_reason::unreachable, nullptr);
}

}  // namespace gossamer::detail
