// The interface that carries frames between this node and others, so that the code above it needs
// no CAF. `node_hub` implements it.
//
// The caller gives it a number, which is never used again. Frames of a link arrive in order, or the
// link closes.
//
// Runs on: the service lane, and so do the calls of `carrier_events`.
#pragma once

#include "runtime/links/crypto/link_keys.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

namespace gossamer::links {

class tls_stream;

enum class link_number : std::uint64_t {};

/// The bytes of a connection so far.
struct link_traffic {
  std::uint64_t received = 0;
  std::uint64_t delivered = 0;  // The bytes that the peer's machine has acknowledged.
  std::uint64_t undelivered = 0;
};

class carrier_events {
 public:
  /// The other end can be reached now. No frame arrives before this.
  virtual void on_open(link_number link_id) = 0;
  virtual void on_frame(link_number link_id, std::string_view frame) = 0;
  /// The last call for this link. From now on `open` accepts another link to the same process.
  virtual void on_closed(link_number link_id) = 0;

 protected:
  ~carrier_events() = default;
};

class link_carrier {
 public:
  virtual ~link_carrier() = default;

  /// Returns the name by which other nodes' carriers know this process. It has at most
  /// `transport_bytes_max` bytes.
  [[nodiscard]] virtual const std::string& transport() const = 0;
  static constexpr std::size_t transport_bytes_max = 64;

  /// Takes over the descriptor of a connection to the process whose `transport()` is `peer`. There
  /// must be no other link to that process. `on_open` or `on_closed` follows.
  virtual void open(link_number link_id, int fd, std::shared_ptr<tls_stream> tls, link_end own_end,
                    std::string_view peer) = 0;
  /// Does nothing if the link is not open.
  virtual void send(link_number link_id, std::string frame) = 0;
  /// Closes the link at once: what waits in it is lost. `on_closed` follows.
  virtual void close(link_number link_id) = 0;
  /// Returns the bytes that this node has sent to the link and the kernel has not taken yet.
  [[nodiscard]] virtual std::size_t unsent_bytes(link_number link_id) const = 0;
  [[nodiscard]] virtual link_traffic traffic(link_number link_id) const = 0;
};

/// Makes the carrier of a node, which reports to the given object.
using carrier_factory = std::function<std::unique_ptr<link_carrier>(carrier_events&)>;

}  // namespace gossamer::links
