// Notes each request by its sender and id, until its answer passes.
#include "actors/supervision/request_tracker_caf.hpp"

#include "actors/remote/remote_proxy_caf.hpp"

#include <caf/make_actor.hpp>
#include <caf/system_messages.hpp>

namespace gossamer::detail {

caf::strong_actor_ptr request_tracker::make(const caf::strong_actor_ptr& actor) {
  caf::actor_system& system = *actor->home_system;
  caf::actor_config config;
  auto tracker = caf::make_actor<request_tracker, caf::strong_actor_ptr>(
      system.next_actor_id(), system.node(), &system, config, actor);
  actor->get()->attach_functor([tracker] { of(tracker).fail_all(); });
  return tracker;
}

// Composed actors and streams use the stages themselves.
void request_tracker::track(caf::mailbox_element& message) {
  if (!message.mid.is_request() || message.sender == nullptr || !message.stages.empty() ||
      message.content().match_elements<caf::open_stream_msg>())
    return;
  message.stages.emplace_back(ctrl());
  const std::lock_guard lock(mutex_);
  if (newer_.size() >= open_max) older_ = std::exchange(newer_, {});
  newer_.emplace(message.sender.get(), message.mid.request_id().integer_value());
}

bool request_tracker::has_requests() {
  const std::lock_guard lock(mutex_);
  return !newer_.empty() || !older_.empty();
}

// The request stays open until its answer is on its way, because a stop waits for it.
void request_tracker::enqueue(caf::mailbox_element_ptr answer, caf::execution_unit* unit) {
  if (answer->sender == nullptr || !answer->mid.is_request()) return;
  answer->sender->enqueue(actor_.lock(), answer->mid.response_id(),
                          answer->move_content_to_message(), unit);
  const request_set::value_type request(answer->sender.get(),
                                        answer->mid.request_id().integer_value());
  const std::lock_guard lock(mutex_);
  if (newer_.erase(request) == 0) older_.erase(request);
}

// A requester ignores a second answer, such as this one after CAF's error for an unread request.
void request_tracker::fail_all() {
  std::unique_lock lock(mutex_);
  request_set requests = std::exchange(older_, {});
  requests.merge(newer_);
  lock.unlock();
  const caf::error error = error_with(errc::outcome_unknown, "the actor has ended");
  for (const auto& [requester, id] : requests)
    answer_with(error, requester.lock(), caf::make_message_id(id));
  cleanup(caf::exit_reason::normal, nullptr);
}

}  // namespace gossamer::detail
