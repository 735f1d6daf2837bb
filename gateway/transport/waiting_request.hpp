// The state of an Engine.IO request while it waits for its answer on the lane of its connection;
// see front.hpp.
#pragma once

#include "gateway/engineio/request.hpp"
#include "gateway/http/address_limits.hpp"
#include "gateway/http/compression.hpp"
#include "gateway/http/exchange.hpp"
#include "gateway/transport/middleware.hpp"
#include "gossamer/engine_session.hpp"

#include <cstdint>
#include <memory>

namespace gossamer::transport {

/// Counts a session towards its address's limit before the session exists. The count ends with this
/// object, unless the session has taken it over.
class address_slot {
 public:
  address_slot() = default;
  address_slot(const address_slot&) = delete;
  address_slot& operator=(const address_slot&) = delete;
  ~address_slot() {
    if (limits_ != nullptr) limits_->close_session(address_);
  }
  void hold(std::shared_ptr<http::address_limits> limits, const http::peer_address& address) {
    limits_ = std::move(limits);
    address_ = address;
  }
  void pass_to_session() { limits_ = nullptr; }

 private:
  std::shared_ptr<http::address_limits> limits_;
  http::peer_address address_;
};

struct waiting_request {
  std::shared_ptr<http::exchange> exchange;
  engineio::request parameters;
  http::header_fields extra_fields;                       // The fields to add to the answer.
  std::shared_ptr<const handshake_info> handshake;        // Set while allow_request decides.
  const middleware_list::version* middlewares = nullptr;  // Null if there are no middlewares.
  std::uint32_t middlewares_asked = 0;
  http::coding coding = http::coding::identity;  // The coding for a compressible answer.
  bool undecided = false;                        // A middleware has yet to give its decision.
  bool at_owner = false;                         // The request was sent to its session.
  bool is_confirmed_later = false;               // A session of this lane awaits `passed_on`.
  bool is_foreign = false;                       // A page of another site may have sent it.
  address_slot slot;
};

}  // namespace gossamer::transport
