#include "gateway/http/exchange.hpp"

#include "gateway/http/connection.hpp"
#include "gateway/http/http_protocol.hpp"

#include <utility>

namespace gossamer::http {

exchange::exchange(http_protocol& owner, std::uint32_t place, std::uint64_t number,
                   std::unique_ptr<request> incoming)
    : owner_(&owner),
      request_(std::move(incoming)),
      number_(number),
      place_(place),
      upgrade_(request_->is_websocket_upgrade()) {}

exchange::~exchange() {
  if (open()) owner_->dropped(place_);
}

void exchange::respond(response&& answer) {
  if (!open()) return;
  std::exchange(owner_, nullptr)->answer(place_, std::move(answer));
}

connection* exchange::connection_or_null() const {
  return open() ? &owner_->connection_ : nullptr;
}

connection* exchange::hijack() {
  return upgrade_ ? release() : nullptr;
}

connection* exchange::release() {
  if (!open()) return nullptr;
  connection* freed = owner_->hijack(place_);
  if (freed == nullptr) return nullptr;
  owner_ = nullptr;
  return freed;
}

}  // namespace gossamer::http
