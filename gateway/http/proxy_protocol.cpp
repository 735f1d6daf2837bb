// Collects the PROXY header at the start of a connection, sets the client's address from it, and
// passes the remaining bytes to the next protocol.
#include "gateway/http/proxy_protocol.hpp"

#include "gateway/http/connection.hpp"
#include "gateway/http/proxy_header.hpp"
#include "gateway/http/tls_filter.hpp"

#include <utility>

namespace gossamer::http {

proxy_protocol::proxy_protocol(connection& client, duration timeout,
                               std::unique_ptr<tls_filter> tls, handlers callbacks, bool only_skips)
    : connection_(client),
      callbacks_(std::move(callbacks)),
      only_skips_(only_skips),
      tls_(std::move(tls)) {
  connection_.wake_at(client.home().now() + timeout);
}

proxy_protocol::~proxy_protocol() = default;

void proxy_protocol::on_bytes(std::span<char> data) {
  received_.append(data.data(), data.size());
  auto header = read_proxy_header(received_);
  if (header.status == proxy_header::state::incomplete) return;
  if (only_skips_) header = {proxy_header::state::complete, header.size};
  if (header.status == proxy_header::state::invalid) return refuse();
  connection_.become(callbacks_.make_next());
  connection_.proxied(header.client.value_or(connection_.peer()), header.secure, std::move(tls_),
                      std::span(received_).subspan(header.size));
}

void proxy_protocol::on_timer(time_point) {
  if (!received_.empty()) return refuse();
  connection_.abort(errc::timeout);
}

void proxy_protocol::refuse() {
  callbacks_.on_refused();
  connection_.abort();
}

}  // namespace gossamer::http
