// Implements the proxy's links, and encodes and decodes envelopes: the messages between actors of
// two nodes, each with its receiver, request id and sender.
#include "actors/remote/remote_proxy_caf.hpp"

#include "actors/remote/message_content_caf.hpp"
#include "actors/remote/socket_messages_caf.hpp"
#include "gossamer/actors.hpp"

#include <caf/binary_deserializer.hpp>
#include <caf/binary_serializer.hpp>
#include <caf/default_attachable.hpp>
#include <caf/downstream_msg.hpp>
#include <caf/message_builder.hpp>
#include <caf/scoped_execution_unit.hpp>
#include <caf/system_messages.hpp>
#include <caf/upstream_msg.hpp>

#include <algorithm>
#include <exception>
#include <functional>
#include <mutex>
#include <optional>

namespace gossamer::detail {
namespace {

/// The kind of sender that an envelope has.
enum class sender_kind : std::uint8_t {
  nobody,
  actor_of_the_node,
  actor_of_another_node,
  actor_of_the_receiver
};

/// CAF sorts a message into a queue by its id, and the queues of streams trust its content.
bool fits_its_queue(const envelope& message) {
  return (!message.id.is_upstream_message() ||
          message.content.match_elements<caf::upstream_msg>()) &&
         (!message.id.is_downstream_message() ||
          message.content.match_elements<caf::downstream_msg>());
}

template <class Call>
caf::error guarded(Call call) {
  try {
    return call();
  } catch (const std::exception& error) {  // The program's `inspect` threw, or memory ran out.
    return error_with(errc::bad_arguments, error.what());
  }
}

using link_token = caf::default_attachable::observe_token;

link_token link_with(caf::actor_addr partner) {
  return {std::move(partner), caf::default_attachable::link};
}

/// One end of a link that the other node has made. CAF removes it like a link of its own.
class accepted_link final : public caf::attachable {
 public:
  accepted_link(caf::actor_addr partner, std::function<void(const caf::error&)> on_exit)
      : partner_(std::move(partner)), on_exit_(std::move(on_exit)) {}
  [[nodiscard]] const caf::actor_addr& partner() const { return partner_; }
  void actor_exited(const caf::error& reason, caf::execution_unit*) override { on_exit_(reason); }
  bool matches(const token& candidate) override {
    if (candidate.subtype != token::observer) return false;
    const auto& observation = *static_cast<const link_token*>(candidate.ptr);
    return observation.type == caf::default_attachable::link && observation.observer == partner_;
  }

 private:
  const caf::actor_addr partner_;
  const std::function<void(const caf::error&)> on_exit_;
};

}  // namespace

struct remote_proxy::exit_delay {
  explicit exit_delay(caf::strong_actor_ptr delayed_proxy) : proxy(std::move(delayed_proxy)) {}
  exit_delay(const exit_delay&) = delete;
  exit_delay& operator=(const exit_delay&) = delete;
  ~exit_delay() {
    if (reason) static_cast<remote_proxy&>(*proxy->get()).cleanup(std::move(*reason), nullptr);
  }
  const caf::strong_actor_ptr proxy;
  std::optional<caf::error> reason;  // It is set once the actor has exited.
};

std::shared_ptr<const void> remote_proxy::delay_exit() {
  const std::lock_guard lock(mtx_);
  auto delay = exit_delay_.lock();
  if (delay == nullptr) exit_delay_ = delay = std::make_shared<exit_delay>(ctrl());
  return delay;
}

void remote_proxy::kill_proxy(caf::execution_unit* unit, caf::error reason) {
  ended_ = true;
  const auto delay = exclusive_critical_section([this] { return exit_delay_.lock(); });
  if (delay != nullptr && has_exited()) {
    delay->reason = std::move(reason);
  } else {
    cleanup(std::move(reason), unit);
  }
}

void remote_proxy::set_socket(socket_address address) {
  if (owned_socket_ != nullptr) return;
  owned_socket_ = std::make_unique<const socket_address>(std::move(address));
  socket_ = owned_socket_.get();
}

void remote_proxy::enqueue(caf::mailbox_element_ptr message, caf::execution_unit*) {
  // As in CAF, an exit message ends the link with its source.
  if (const auto& content = message->content(); content.match_elements<caf::exit_msg>()) {
    const caf::actor_addr& source = content.get_as<caf::exit_msg>(0).source;
    (void)detach(link_with(source));
    if (socket() != nullptr && is_normal_end(content))
      return sink_->send_link(actor_frame::unlink, *this, source.id());
  }
  sink_->send(*this, std::move(message));
}

bool remote_proxy::add_backlink(caf::abstract_actor* local_actor) {
  if (!caf::actor_proxy::add_backlink(local_actor)) return false;
  sink_->remember(local_actor->ctrl());
  sink_->send_link(actor_frame::link, *this, local_actor->id());
  return true;
}

bool remote_proxy::remove_backlink(caf::abstract_actor* local_actor) {
  if (!caf::actor_proxy::remove_backlink(local_actor)) return false;
  sink_->send_link(actor_frame::unlink, *this, local_actor->id());
  return true;
}

void remote_proxy::accept_link(const caf::strong_actor_ptr& local_actor) {
  const caf::actor_addr local_address = local_actor->address();
  const bool is_linked = exclusive_critical_section([&] {
    return detach_impl(link_with(local_address), /*stop_on_hit=*/true, /*dry_run=*/true) != 0;
  });
  if (is_linked) return;
  attach(std::make_unique<accepted_link>(local_address, [this, local_address](const auto& reason) {
    if (!has_exited()) send_exit_to(local_address, reason);
  }));
  const auto release = [proxy_address = address(), local_address](const caf::error&) {
    if (const auto proxy = caf::actor_cast<caf::strong_actor_ptr>(proxy_address))
      (void)proxy->get()->detach(link_with(local_address));
  };
  local_actor->get()->attach(std::make_unique<accepted_link>(address(), release));
}

void remote_proxy::drop_link(const caf::strong_actor_ptr& local_actor) {
  (void)detach(link_with(local_actor->address()));
  (void)local_actor->get()->detach(link_with(address()));
}

void remote_proxy::break_accepted_links() {
  std::vector<caf::actor_addr> partners;
  exclusive_critical_section([&] {
    for (auto* entry = attachables_head_.get(); entry != nullptr; entry = entry->next.get()) {
      if (const auto* const link = dynamic_cast<const accepted_link*>(entry))
        partners.push_back(link->partner());
    }
  });
  for (const caf::actor_addr& partner : partners) {
    if (const auto local_actor = caf::actor_cast<caf::strong_actor_ptr>(partner))
      drop_link(local_actor);
    send_exit_to(partner, caf::exit_reason::remote_link_unreachable);
  }
}

void remote_proxy::send_exit_to(const caf::actor_addr& local_address, const caf::error& reason) {
  if (const auto local_actor = caf::actor_cast<caf::strong_actor_ptr>(local_address)) {
    local_actor->enqueue(caf::strong_actor_ptr(ctrl()), caf::make_message_id(),
                         caf::make_message(caf::exit_msg{address(), reason}), nullptr);
  }
}

arrived_envelope::arrived_envelope(caf::strong_actor_ptr origin, caf::message_id id,
                                   forwarding_stack later_stages, caf::message content,
                                   std::size_t size, counter unread)
    : caf::mailbox_element(std::move(origin), id, std::move(later_stages)),
      content_(std::move(content)),
      size_(size),
      unread_(std::move(unread)) {
  *unread_ += size_;
  // CAF also reads the content of an empty message, so that content must not be null.
  if (content_.vals() == nullptr) content_ = caf::message_builder().to_message();
}

caf::error encode_envelope(caf::actor_system& system, caf::actor_id receiver,
                           const caf::node_id& receiver_system, const caf::mailbox_element& message,
                           std::vector<char>& output, std::string& sizes) {
  constexpr std::size_t usual_bytes = 256;
  if (const auto type = unknown_type_in(system, message.content()); !type.empty()) {
    return error_with(errc::unknown_message_type, type);
  }
  std::string head;
  wire::put_varint(head, receiver);
  wire::put_varint(head, message.mid.integer_value());
  const auto& origin = message.sender;
  auto kind = sender_kind::nobody;
  if (origin != nullptr) {
    const bool is_local = origin->node() == system.node();
    kind = is_local ? sender_kind::actor_of_the_node : sender_kind::actor_of_another_node;
    // Test servers on one actor system have the same CAF node id.
    if (!is_local && origin->node() == receiver_system) kind = sender_kind::actor_of_the_receiver;
  }
  wire::put_u8(head, static_cast<std::uint8_t>(kind));
  if (origin != nullptr && kind != sender_kind::actor_of_another_node)
    wire::put_varint(head, origin->id());
  output.reserve(output.size() + usual_bytes);
  output.insert(output.end(), head.begin(), head.end());
  return guarded([&]() -> caf::error {
    caf::scoped_execution_unit unit(&system);
    caf::binary_serializer sink(&unit, output);
    if (kind == sender_kind::actor_of_another_node) {
      auto handle = origin;
      if (auto error = sink(handle)) return error;
    }
    if (auto stages = message.stages; !stages.empty()) {
      if (auto error = sink(stages)) return error;
    }
    return write_content(sink, message.content(), sizes);
  });
}

bytes measured_frame(std::string_view sizes, const std::vector<char>& frame) {
  std::string head{static_cast<char>(actor_frame::measured)};
  wire::put_text(head, sizes);
  return bytes::filled(head.size() + frame.size(), [&](char* output) {
    std::ranges::copy(frame, std::ranges::copy(head, output).out);
  });
}

caf::error decode_envelope(caf::execution_unit& unit, const caf::node_id& peer_system,
                           const encoded_envelope& input, envelope& output) {
  wire::reader frame(input.fields);
  constexpr auto number_max = ~std::uint64_t{0};
  output.receiver = frame.varint(number_max);
  output.id = caf::message_id(frame.varint(number_max));  // `make_message_id` would change it.
  const auto kind = static_cast<sender_kind>(frame.u8());
  if (kind == sender_kind::actor_of_the_node) {
    output.sender = unit.proxy_registry_ptr()->get_or_put(peer_system, frame.varint(number_max));
  }
  if (kind == sender_kind::actor_of_the_receiver) output.local_sender = frame.varint(number_max);
  const std::string_view rest = frame.take(frame.left());
  if (frame.failed()) return error_with(errc::bad_arguments, "a message of another node");
  return guarded([&]() -> caf::error {
    caf::binary_deserializer source(&unit, rest.data(), rest.size());
    if (kind == sender_kind::actor_of_another_node) {
      if (auto error = source(output.sender)) return error;
    }
    if (auto error = input.has_stages ? source(output.stages) : caf::error()) return error;
    auto error = read_content(source, wire::reader(input.sizes), output.content);
    if (!error && !fits_its_queue(output)) return caf::sec::unexpected_message;
    if (!error) output.addresses = rest.substr(rest.size() - source.remaining());
    if (error != caf::sec::unknown_type) return error;
    const auto& context = error.context();
    return error_with(errc::unknown_message_type, context.match_elements<std::string>()
                                                      ? context.get_as<std::string>(0)
                                                      : std::string("?"));
  });
}

std::string encode_context(caf::actor_system& system, const caf::error& reason) {
  constexpr std::size_t text_bytes_max = 4096;
  if (!reason || reason.context().empty()) return {};
  std::vector<char> output;
  const auto write = [&](const caf::message& context) {
    output.clear();
    caf::scoped_execution_unit unit(&system);
    caf::binary_serializer sink(&unit, output);
    return !guarded([&] { return caf::message::save(sink, context); });
  };
  if (!unknown_type_in(system, reason.context()).empty() || !write(reason.context()) ||
      output.size() > reason_bytes_max)
    write(caf::make_message(to_string(reason.context()).substr(0, text_bytes_max)));
  return {output.begin(), output.end()};
}

caf::message decode_context(caf::execution_unit& unit, std::string_view encoded) {
  caf::message context;
  caf::binary_deserializer source(&unit, encoded.data(), encoded.size());
  if (encoded.empty() ||
      (!guarded([&] { return context.load(source); }) && source.remaining() == 0))
    return context;
  return caf::make_message(unreadable_context);
}

caf::error error_with(errc code, const std::string& details) {
  return {static_cast<std::uint8_t>(code), caf::atom("gossamer"),
          caf::make_message(make_error_code(code).message() + ": " + details)};
}

void answer_with(const caf::error& error, const caf::strong_actor_ptr& requester,
                 caf::message_id id) {
  if (is_one_way(id) || requester == nullptr) return;
  requester->enqueue(nullptr, id.is_response() ? id : id.response_id(), caf::make_message(error),
                     nullptr);
}

}  // namespace gossamer::detail
