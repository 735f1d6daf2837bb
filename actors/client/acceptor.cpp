#include "actors/client/acceptor.hpp"

#include "actors/client/client_core.hpp"

namespace gossamer::detail {

acceptor::acceptor(server_core& server)
    : server_(server),
      bytes_max_(server.options().unfinished_bytes_max / server.lanes().size()),
      parts_(std::make_unique<lane_part[]>(server.lanes().size())) {}

std::unique_ptr<gossamer::client> acceptor::on_session(engine_session& session) {
  auto made = std::make_unique<client_core>(*this, session);
  if (session.revision() == 3) made->connect_main();
  return made;
}

void acceptor::hold_unfinished(lane_index here, client_core& who, account_id account,
                               std::size_t bytes) {
  auto& all = parts_[static_cast<std::size_t>(here)].unfinished;
  auto& counts = server_.counts(here);
  const auto before = all.bytes();
  all.set(&who, account, bytes);
  for (auto* oldest : all.over(bytes_max_)) {
    all.forget(oldest);
    counts.unfinished_closed.add();
    oldest->give_way();
  }
  counts.unfinished_bytes.add(all.bytes() - before);  // modulo 2^64
}

}  // namespace gossamer::detail
