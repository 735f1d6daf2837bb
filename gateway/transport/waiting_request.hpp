// A request that waits at its front for an answer.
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
  http::header_fields extra_fields;                       // for the answer
  std::shared_ptr<const handshake_info> handshake;        // while allow_request decides
  const middleware_list::version* middlewares = nullptr;  // null if there are none
  std::uint32_t middlewares_asked = 0;
  http::coding coding = http::coding::identity;  // of an answer that may be compressed
  bool undecided = false;                        // the last middleware asked decides later
  bool at_owner = false;
  address_slot slot;
};

}  // namespace gossamer::transport
