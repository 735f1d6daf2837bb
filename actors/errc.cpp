// Gives the public error codes their names and texts, and converts them to the `failure` that a
// client gets in an ack.
#include "gossamer/errc.hpp"

#include "runtime/base/error_category.hpp"

#include <array>
#include <mutex>
#include <stdexcept>

namespace gossamer {
namespace {

struct error_words {
  std::string_view name;
  std::string_view text;
};

error_words words_of(errc code) {
  switch (code) {
    case errc::disconnected: return {"disconnected", "the socket is disconnected"};
    case errc::ack_timeout: return {"ack_timeout", "operation has timed out"};
    case errc::bad_arguments:
      return {"bad_arguments", "the arguments are not of the expected type"};
    case errc::lane_full: return {"lane_full", "the receiving lane's queue is full"};
    case errc::server_stopped: return {"server_stopped", "the server is stopping"};
    case errc::dropped: return {"dropped", "a volatile packet was dropped"};
    case errc::address_in_use: return {"address_in_use", "the address is in use"};
    case errc::bad_option: return {"bad_option", "an option has an illegal value"};
    case errc::not_supported: return {"not_supported", "not supported"};
    case errc::request_failed: return {"request_failed", "the actor that was asked has failed"};
    case errc::reserved_event_name: return {"reserved_event_name", "the event's name is reserved"};
    case errc::too_many_watches: return {"too_many_watches", "this server watches too many rooms"};
    case errc::unknown_message_type:
      return {"unknown_message_type", "a type is not registered, or has changed"};
    case errc::message_too_large:
      return {"message_too_large", "the message is too large for another node"};
    case errc::link_full: return {"link_full", "too many messages wait"};
    case errc::entity_unavailable:
      return {"entity_unavailable", "the entity is unavailable, and the call was not applied"};
    case errc::outcome_unknown:
      return {"outcome_unknown", "the outcome is unknown: the call may have been applied"};
    case errc::call_cycle: return {"call_cycle", "entities wait for each other"};
    case errc::actor_unavailable:
      return {"actor_unavailable",
              "no node offers the actor or can run it, and the message was not delivered"};
  }
  return {"unknown", "unknown error"};
}

std::string_view text_of(errc code) {
  return words_of(code).text;
}

std::string code_of(const error_code& error) {
  if (error.category() == gossamer_category()) {
    return std::string(words_of(static_cast<errc>(error.value())).name);
  }
  return std::string(error.category().name()) + ":" + std::to_string(error.value());
}

/// The entities of the latest `call_cycle` errors. An error code has no room for a text, so its
/// source location points to the slot that has the text.
struct recent_cycles {
  struct slot {
    boost::source_location place{"a call that the log names", 0, "call"};
    std::string entities;
  };
  std::mutex mutex;
  std::array<slot, 1024> slots;
  std::size_t count = 0;
};

recent_cycles& cycles() {
  static recent_cycles instance;
  return instance;
}

// The name of the file is the cause.
constexpr boost::source_location no_majority_at("this node reaches no majority of the hosts", 0,
                                                "call");
constexpr boost::source_location owner_absent_at("only an absent host may have its state", 0,
                                                 "call");

std::string message_of(const error_code& error) {
  if (&error.location() == &no_majority_at || &error.location() == &owner_absent_at)
    return error.message() + ": " + error.location().file_name();
  if (error != errc::call_cycle) return error.message();
  const std::lock_guard lock(cycles().mutex);
  for (const auto& cycle : cycles().slots) {
    if (&cycle.place == &error.location()) return error.message() + ": " + cycle.entities;
  }
  return error.message();
}

}  // namespace

const boost::system::error_category& gossamer_category() noexcept {
  static const category_of<errc> instance("gossamer", text_of);
  return instance;
}

error_code make_error_code(errc code) noexcept {
  return {static_cast<int>(code), gossamer_category()};
}

// A broadcast that reached only some receivers is `errc::lane_full` too, because programs compare
// errors with that code. This source location marks it, and comparisons ignore the location.
constexpr boost::source_location partly_sent_at("a broadcast that was partly sent", 0, "emit");

error_code detail::partly_sent() noexcept {
  return {make_error_code(errc::lane_full), &partly_sent_at};
}

bool was_partly_sent(const error_code& error) noexcept {
  return error.has_location() && &error.location() == &partly_sent_at;
}

error_code detail::no_majority() noexcept {
  return {make_error_code(errc::entity_unavailable), &no_majority_at};
}

error_code detail::owner_absent() noexcept {
  return {make_error_code(errc::entity_unavailable), &owner_absent_at};
}

error_code detail::call_cycle(std::string entities) {
  const std::lock_guard lock(cycles().mutex);
  auto& cycle = cycles().slots[cycles().count++ % cycles().slots.size()];
  cycle.entities = std::move(entities);
  return {make_error_code(errc::call_cycle), &cycle.place};
}

failure::failure(const error_code& error) : code(code_of(error)), message(message_of(error)) {}

void throw_exception_from_error(const failure& error, const boost::source_location&) {
  throw std::runtime_error(error.code + ": " + error.message);
}

}  // namespace gossamer
