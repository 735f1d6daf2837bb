// Implements *lean* actors: CAF actors without a mailbox, whose messages go through the queue of
// their lane. So they keep their order with all other work for that lane.
#include "runtime/lanes/actors_caf.hpp"

#include "runtime/base/check.hpp"
#include "runtime/lanes/lane_core.hpp"
#include "runtime/lanes/scheduler_caf.hpp"

#include <caf/actor_control_block.hpp>
#include <caf/detail/sync_request_bouncer.hpp>
#include <caf/exit_reason.hpp>
#include <caf/make_message.hpp>
#include <caf/sec.hpp>

#include <string>

namespace gossamer {

namespace {

lane& lane_in(const caf::actor_config& config) {
  lane* home = lane_of(config.host);
  GOSSAMER_CHECK(home != nullptr);  // A lean actor must be spawned with `spawn_on`.
  return *home;
}

actor_census& census_of(caf::actor_system& system) {
  auto* scheduler = lane_scheduler::of(system);
  GOSSAMER_CHECK(scheduler != nullptr);
  return scheduler->census();
}

bool is_of_the_system(const caf::mailbox_element& message) {
  const auto token = message.content().type_token();
  return message.mid.is_response() || token == caf::make_type_token<caf::exit_msg>() ||
         token == caf::make_type_token<caf::down_msg>();
}

}  // namespace

/// A message on its way to a lean actor. If it is destroyed before it has run, a request gets an
/// error.
class message_delivery final : public delivery {
 public:
  message_delivery(lean_actor& target, caf::mailbox_element_ptr message)
      : target_(target.ctrl()), message_(std::move(message)) {
    cost_bytes =
        sizeof(*this) + sizeof(caf::mailbox_element) + 64 + target.bytes_of(message_->content());
  }
  ~message_delivery() override {
    if (message_ == nullptr) return;
    const caf::detail::sync_request_bouncer bounce{caf::exit_reason::unreachable};
    bounce(*message_);
  }
  void run(lane&) noexcept override {
    auto& actor = static_cast<lean_actor&>(*target_->get());
    if (actor.terminated()) {
      if (!is_of_the_system(*message_)) actor.report(actor_fault::no_receiver, *message_);
      return;
    }
    actor.receive(*message_);
    message_.reset();
  }

 private:
  caf::strong_actor_ptr target_;
  caf::mailbox_element_ptr message_;
};

std::size_t text_bytes_of(const caf::type_erased_tuple& content) noexcept {
  std::size_t sum = 0;
  for (std::size_t i = 0; i < content.size(); ++i) {
    if (content.match_element<std::string>(i)) sum += content.get_as<std::string>(i).size();
  }
  return sum;
}

lean_actor::lean_actor(caf::actor_config& config)
    : caf::local_actor(config), home_(lane_in(config).shared_from_this()) {}

lean_actor::~lean_actor() = default;

void lean_actor::launch(caf::execution_unit*, bool, bool hide) {
  if (!hide) register_at_system();
  census_of(system()).lean_alive.fetch_add(1, std::memory_order_relaxed);
  caf::intrusive_ptr_add_ref(ctrl());  // `finish` releases this reference.
  if (home_->is_current()) {
    begin();
    return;
  }
  const caf::strong_actor_ptr self_handle(ctrl());
  const auto posted =
      home_->post([self_handle] { static_cast<lean_actor&>(*self_handle->get()).begin(); });
  if (posted != post_result::accepted) finish(caf::exit_reason::user_shutdown);
}

void lean_actor::begin() noexcept {
  if (!terminated()) static_cast<lane_unit&>(unit(*home_)).add(*this);
}

void lean_actor::enqueue(caf::mailbox_element_ptr message, caf::execution_unit*) {
  if (home_->is_current() && take_at_once(*message)) return;
  const auto kind =
      is_of_the_system(*message) ? post_kind::control : post_kind_of(message->content());
  static_cast<void>(
      home_->post(std::make_unique<message_delivery>(*this, std::move(message)), kind));
}

std::size_t lean_actor::bytes_of(const caf::type_erased_tuple& content) const noexcept {
  return text_bytes_of(content);
}

void lean_actor::receive(caf::mailbox_element& message) noexcept {
  context(&unit(*home_));
  current_element_ = &message;
  // If the handler throws, the sender of a request must still get an answer.
  const bool has_succeeded = home_->core().guarded([&] { dispatch(message); });
  if (!has_succeeded && message.mid.is_request() && !message.mid.is_answered()) {
    home_->core().guarded(
        [&] { reply(message, caf::make_message(caf::make_error(caf::sec::runtime_error))); });
  }
  current_element_ = nullptr;
}

void lean_actor::dispatch(caf::mailbox_element& message) {
  auto& content = message.content();
  if (content.type_token() == caf::make_type_token<caf::exit_msg>()) {
    on_exit_message(std::move(content.get_mutable_as<caf::exit_msg>(0).reason));
  } else if (content.type_token() == caf::make_type_token<caf::down_msg>()) {
    on_down_message(content.get_mutable_as<caf::down_msg>(0));
  } else if (!handle_system_message(message, context(), /*trap_exit=*/true)) {
    on_message(message);
  }
}

void lean_actor::reply(caf::mailbox_element& request, caf::message answer) {
  if (!request.mid.is_request() || request.mid.is_answered() || request.sender == nullptr) return;
  const auto id = request.mid.response_id();
  request.mid.mark_as_answered();
  request.sender->enqueue(caf::strong_actor_ptr(ctrl()), id, std::move(answer), context());
}

void lean_actor::drop_unknown(caf::mailbox_element& message) {
  report(actor_fault::no_handler, message);
  reply(message, caf::make_message(caf::make_error(caf::sec::unexpected_message)));
}

void lean_actor::report(actor_fault fault, const caf::mailbox_element& message) noexcept {
  home_->core().guarded([&] {
    lane_scheduler::of(system())->lanes().faults().report(
        home_->log(), fault, name(), id(), message_type::of(message.content()).text());
  });
}

void lean_actor::terminate(caf::error reason) {
  home_->check();
  if (!terminated()) finish(std::move(reason));
}

void lean_actor::finish(caf::error reason) {
  // The handle takes over the reference that `launch` has added.
  const caf::strong_actor_ptr self_handle(ctrl(), /*add_ref=*/false);
  setf(is_shutting_down_flag);
  unlink();
  home_->core().guarded([&] { on_exit(); });
  cleanup(std::move(reason), home_->is_current() ? &unit(*home_) : nullptr);
  census_of(system()).lean_alive.fetch_sub(1, std::memory_order_relaxed);
}

// Like local_actor::cleanup, but does not call CAF's clock. A lean actor has no timeouts there, and
// the clock's lock would slow down a lane that closes many sockets.
bool lean_actor::cleanup(caf::error&& reason, caf::execution_unit* host) {
  unregister_from_system();
  // NOLINTNEXTLINE(bugprone-parent-virtual-call): local_actor is left out on purpose
  return caf::monitorable_actor::cleanup(std::move(reason), host);
}

}  // namespace gossamer
