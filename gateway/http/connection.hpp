// Moves the bytes of a client's connection over TCP, TLS or a Unix stream socket. A `protocol`
// interprets them.
//
// An idle connection has no buffers: it reads into the lane's buffer when epoll reports bytes, its
// queue is empty, and the TLS filter keeps no buffers either. The lane's connection_registry
// destroys connections only at the end of a turn, never inside their own calls.
//
//     open --close_after_flush--> flushing --all sent--> lingering --FIN or time--> closed
//      |                              |  deadline                                     ^
//      +---- abort, peer gone --------+-----------------------------------------------+
//
// Runs on: its lane.
// Owns: the fd, the protocol, the unsent frames, and a TLS filter if there is one.
// Limits: only buffer_audit bounds the send queue. Senders must watch queued_bytes(): a session has
// a byte budget, and HTTP stops reading requests.
#pragma once

#include "gateway/http/buffer_audit.hpp"
#include "gateway/http/errc.hpp"
#include "gateway/http/protocol.hpp"
#include "gateway/http/send_queue.hpp"
#include "gossamer/http/peer_address.hpp"
#include "gossamer/shared_frame.hpp"
#include "runtime/base/time.hpp"
#include "runtime/base/unique_fd.hpp"
#include "runtime/lanes/lane.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>

namespace gossamer::http {

class connection_registry;
class tls_filter;

/// A connection on its way to a lane: its fd, and bytes that were read but not consumed.
struct detached_connection {
  unique_fd fd;
  peer_address peer;
  std::string unread;
  bool has_moved = false;  // The connection comes from another lane, and is not new.
  /// Not null if a full server has taken the connection for a single request; see server::admit.
  std::shared_ptr<const void> surplus{};
};

class connection final : public pollable, private timer, public flushable {
 public:
  /// Only connection_registry::adopt makes connections.
  connection(connection_registry& owner, int fd, peer_address peer,
             std::unique_ptr<tls_filter> tls);
  connection(const connection&) = delete;
  connection& operator=(const connection&) = delete;
  ~connection();

  [[nodiscard]] lane& home() const;
  [[nodiscard]] connection_registry& registry() const { return *owner_; }
  [[nodiscard]] const peer_address& peer() const { return peer_; }
  [[nodiscard]] bool secure() const { return tls_ != nullptr || secure_at_proxy_; }
  /// True until close_after_flush, abort or the end of the stream. After that, send() does nothing
  /// and the protocol gets no more bytes.
  [[nodiscard]] bool open() const { return state_ == state::open; }
  /// True once the fd is closed.
  [[nodiscard]] bool has_ended() const { return state_ == state::closed; }
  [[nodiscard]] time_point opened_at() const { return opened_at_; }

  /// The user or address to which the fd and the buffers are charged; at first the peer's address.
  [[nodiscard]] account_id account() const { return account_; }
  void charge_to(account_id account) { account_ = account; }
  /// Tells the buffer audit that `size_bytes` more stay in the queue or in the protocol's buffers.
  void note_buffered(std::size_t size_bytes);

  /// From now on `next` consumes the bytes. The old protocol gets no more calls and is destroyed at
  /// the end of the turn.
  void become(std::unique_ptr<protocol> next);
  /// Sets the client that a PROXY header has named. `rest`, the bytes after that header, and all
  /// later bytes pass through `tls` if it is not null.
  void proxied(const peer_address& client, bool secure, std::unique_ptr<tls_filter> tls,
               std::span<char> rest);
  /// Takes back bytes that the protocol did not consume. At the end of the turn they go to the
  /// protocol that the connection has then, before any later bytes.
  void unread(std::span<const char> data);

  /// Queues the frame's wire(). At the end of the turn everything queued is sent together. Does
  /// nothing if not open().
  void send(const shared_frame& frame);
  [[nodiscard]] std::size_t queued_bytes() const { return queue_.bytes() + tls_backlog_bytes(); }
  /// True if the kernel has not yet taken all bytes of earlier turns. Volatile (droppable) events
  /// are then dropped.
  [[nodiscard]] bool unsent_from_earlier_turn() const { return blocked_; }
  /// When the kernel last took a byte, or when something was last queued on an empty queue.
  [[nodiscard]] time_point last_progress() const { return last_progress_; }
  /// True if the client has taken bytes from the kernel's buffer within the last `period`.
  [[nodiscard]] bool has_delivered(milliseconds period) const;
  /// Like `last_progress`, but bytes that the client has taken from the kernel's buffer count too.
  /// The kernel asks for further bytes only when a third of that buffer is free, which can take a
  /// slow client many seconds. Costs two system calls while the buffer is full.
  [[nodiscard]] time_point last_delivery() const;
  /// Fills the room in the kernel's buffer before the kernel asks for that.
  void retry_write();
  /// True if output still waits for the client, which has taken some within send_stall_ms, or if a
  /// slow client has got the end and has not closed its side yet.
  [[nodiscard]] bool is_being_read() const;

  /// Sends what is queued, then ends the stream. To avoid a reset, it first reads and discards what
  /// the client still sends: for 2 s, or up to 60 s while the client takes bytes. on_bytes is not
  /// called any more. Aborts after `timeout`, or earlier if more than send_hard_bytes wait and the
  /// client takes none for send_stall_ms. protocol::keeps_flushing can postpone both.
  void close_after_flush(milliseconds timeout, errc reason = errc::closed_by_us);
  /// Closes the fd now and drops what is queued. on_closed follows at the end of the turn.
  void abort(error_code reason = errc::aborted);

  /// Calls protocol::on_stopping.
  void stopping();

  /// Stops and resumes reading. Unread bytes stay in the kernel. Calls do not nest.
  void pause_reading();
  void resume_reading();
  [[nodiscard]] bool reading() const { return reading_; }

  /// Calls protocol::on_timer once at `time`. A later call replaces the earlier time.
  void wake_at(time_point time);
  void cancel_wake();

  /// Takes the connection off this lane. Its protocol gets no more calls and is destroyed at the
  /// end of the turn. Only for an open connection without TLS and with an empty queue; otherwise
  /// nothing changes, and the result has no fd.
  [[nodiscard]] detached_connection detach();

  /// \name For buffer_audit and connection_audit
  [[nodiscard]] buffer_usage measure_buffers();
  /// Resets the connection, which also frees the kernel's buffers.
  void evict();

  /// \name For the lane
  void on_ready(std::uint32_t epoll_events) override;
  void on_failed() noexcept override;
  void flush() override;

 private:
  friend class connection_registry;
  enum class state : std::uint8_t { open, flushing, lingering, closed };

  void on_timer(time_point now) override;
  void count_address(bool is_new);
  void read_some();
  void read_tls(std::span<char> ciphertext);
  void drain_some();
  void deliver(std::span<char> data);
  void deliver_unread();
  void end_of_stream();
  void write_some();
  [[nodiscard]] bool write_plain();
  [[nodiscard]] bool write_tls();
  [[nodiscard]] bool push_backlog();
  void note_progress(std::size_t taken_bytes);
  void on_all_sent();
  void begin_linger();
  [[nodiscard]] bool is_catching_up() const;
  void check_flush(time_point now);
  void set_blocked(bool blocked);
  void update_interest();
  void on_peer_gone(error_code reason);
  void finish(error_code reason, bool notify = true);
  [[nodiscard]] std::size_t tls_backlog_bytes() const;

  int fd_;
  peer_address peer_;
  errc end_reason_ : 7 = errc::closed_by_us;
  bool was_behind_ : 1 = false;  // Writing was blocked while the connection was flushing.
  state state_ : 2 = state::open;
  bool reading_ : 1 = true;
  bool blocked_ : 1 = false;       // Writing waits for EPOLLOUT.
  bool drain_wanted_ : 1 = false;  // on_drained is due when the queue empties.
  bool peer_done_ : 1 = false;     // The client's FIN has arrived.
  bool has_unread_ : 1 = false;    // The registry holds bytes that were given to `unread`.
  bool watches_in_ : 1 = false;    // The lane watches the fd for EPOLLIN.
  bool watches_out_ : 1 = false;   // The lane watches the fd for EPOLLOUT.
  bool secure_at_proxy_ : 1 = false;
  bool counted_ : 1 = false;            // The server's address_limits count this connection.
  bool was_reset_ : 1 = false;          // After a reset, only reads go on (protocol::takes_rest).
  bool is_audited_ : 1 = false;         // The connection is registered with the buffer_audit.
  std::uint8_t read_halvings_ : 3 = 0;  // How often read_share has halved the size of a read.
  /// While flushing, the number of progress checks left. While lingering, the number of reads.
  std::uint8_t rounds_ = 0;
  std::uint32_t index_ = 0;  // The position in the registry's list of connections.
  connection_registry* owner_;
  std::unique_ptr<protocol> protocol_;
  std::unique_ptr<tls_filter> tls_;
  send_queue queue_;
  time_point last_progress_{};
  const time_point opened_at_;
  account_id account_;
};
static_assert(sizeof(connection) <= 184, "an idle client costs this much");

}  // namespace gossamer::http
