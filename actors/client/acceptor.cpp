#include "actors/client/acceptor.hpp"

#include "actors/client/client_core.hpp"

namespace gossamer::detail {

acceptor::acceptor(server_core& server)
    : server_(server),
      bytes_max_(server.options().unfinished_bytes_max / server.lanes().size()),
      parts_(std::make_unique<lane_part[]>(server.lanes().size())) {}

std::unique_ptr<gossamer::client> acceptor::on_session(engine_session& session) {
  auto core = std::make_unique<client_core>(*this, session);
  if (session.revision() == 3) core->connect_main();
  return core;
}

void acceptor::hold_unfinished(lane_index current_lane, client_core& holder, account_id account,
                               std::size_t bytes) {
  auto& packets = parts_[static_cast<std::size_t>(current_lane)].unfinished;
  auto& counts = server_.counts(current_lane);
  const auto bytes_before = packets.bytes();
  packets.set(&holder, account, bytes);
  for (auto* oldest : packets.over(bytes_max_)) {
    packets.forget(oldest);
    counts.unfinished_closed.add();
    oldest->evict();
  }
  // A negative difference wraps around, and so lowers the unsigned counter.
  counts.unfinished_bytes.add(packets.bytes() - bytes_before);
}

}  // namespace gossamer::detail
