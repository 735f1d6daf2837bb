// The child's end of the link. It reads the application's messages, writes the child's messages
// once in each turn, and slows clients while the application is behind.
//
// The application announces each change of rooms at once, on the board (link_board.hpp) or as a
// piece of its batch (link_codec.hpp). A message of another node that arrives meanwhile waits for
// the whole batch, so that it sees neither the rooms from before the change nor half of a handler's
// work.
//
// Runs on: the child's only lane, except where marked.
// Limits: while the application reads too slowly, clients that send much are paused. Once
// `input_bytes_max` wait, every client that sends is paused. The other sources of messages must
// check `is_blocked` or `is_full`.
#pragma once

#include "gateway/program/npm_child/link_board.hpp"
#include "gateway/program/npm_child/link_codec.hpp"
#include "runtime/lanes/lane.hpp"
#include "runtime/lanes/source_pause.hpp"

#include <atomic>
#include <memory>

namespace gossamer::npm_child {

class app_link final : private pollable, private flushable, private timer {
 public:
  static constexpr std::size_t input_bytes_max = 16U << 20U;
  /// After this many messages of clients, the application is asked to confirm them. Until it does,
  /// each client may add about as many again, so that one client's flood cannot delay other
  /// clients.
  static constexpr std::size_t unconfirmed_max = 512;
  static constexpr std::size_t queue_bytes_max = 64U << 20U;
  /// After this wait the pieces are executed alone, so that a blocked application stops no events.
  static constexpr milliseconds piece_wait_max{500};

  class receiver {
   public:
    virtual void on_message(from_app::message& message) = 0;
    /// Continues the work on the last message. Returns false if that needs more time; the message's
    /// views then stay valid.
    [[nodiscard]] virtual bool finish_message() = 0;
    /// Returns false while the server's queues are full, so the application's messages must wait.
    [[nodiscard]] virtual bool has_space() const = 0;
    /// Lets the receiver send the messages that it has put off. It is called at the end of a turn,
    /// unless the link is blocked.
    virtual void on_writable() = 0;
    /// Is called when the application sends no more messages. The application may still read.
    virtual void on_end(bool is_malformed) = 0;

   protected:
    ~receiver() = default;
  };

  /// `fd` is a connected stream socket that stays open.
  app_link(lane& home, int fd, link_board& board, receiver& owner)
      : home_(home), fd_(fd), board_(board), receiver_(owner) {}
  app_link(const app_link&) = delete;
  app_link& operator=(const app_link&) = delete;
  ~app_link() override;

  void start_reading() { on_timer({}); }
  /// Returns false only if all that the application has written is executed. Runs on: any thread.
  [[nodiscard]] bool is_ahead() const;
  /// Executes all that the application has written before the lane's next delivery, unless the link
  /// is not being read.
  void catch_up();
  /// Returns true if backpressure may have kept the application's latest changes from this process.
  [[nodiscard]] bool is_backed_up() const;

  void send(const to_app::message& message);
  /// Sends a client's message, and pauses that client if necessary.
  void send_input(const to_app::message& message);
  /// Lets paused clients send again. It is called when the application answers an `alive`, which
  /// shows that it has dispatched all earlier input.
  void confirm_input();
  /// Writes what the kernel takes now, and returns true if nothing is left.
  /// Runs on: any one thread, after the lane has ended.
  [[nodiscard]] bool write_rest();
  [[nodiscard]] int fd() const { return fd_; }
  /// Causes a call of `on_writable`.
  void request_turn() { home_.mark_dirty(*this); }
  /// Returns true if the kernel has not taken all messages of earlier turns.
  [[nodiscard]] bool is_blocked() const { return is_blocked_; }
  [[nodiscard]] std::size_t queued_bytes() const { return writer_.size_bytes(); }
  [[nodiscard]] bool is_full() const { return queued_bytes() > queue_bytes_max; }
  [[nodiscard]] bool is_reading() const { return is_reading_; }
  /// Returns true if all that the application has written is executed, and more would be read.
  [[nodiscard]] bool has_caught_up() const;
  /// Returns true while the application's own messages are being executed.
  [[nodiscard]] bool is_executing() const { return is_executing_; }

 private:
  void on_ready(std::uint32_t events) override;
  void on_failed() noexcept override { receiver_.on_end(/*is_malformed=*/true); }
  void flush() override;
  void on_timer(time_point now) override;
  /// Reads all that the application has announced so far, unless the link is not being read.
  void read_announced();
  void read_some();
  void read_and_execute();
  void stop_awaiting_batch();
  [[nodiscard]] std::size_t unread_bytes() const;
  /// Executes the messages that have arrived. Returns false if a message needs more time.
  [[nodiscard]] bool execute_messages();
  void write_some();
  void update_interest();

  lane& home_;
  const int fd_;
  link_board& board_;
  receiver& receiver_;
  batch_reader reader_;
  batch_writer writer_;
  /// Each increase of this counter ends the pauses of the clients that this link has slowed.
  const std::shared_ptr<relief_count> reliefs_ = std::make_shared<relief_count>(0);
  struct piece_timer final : timer {
    explicit piece_timer(app_link& owner) : link(owner) {}
    void on_timer(time_point now) override;
    app_link& link;
  } piece_timer_{*this};  // It is armed while the lane's deliveries wait for a batch.
  std::uint64_t received_bytes_ = 0;
  /// True while bytes that have left the socket are not executed, or the link is backed up.
  std::atomic<bool> has_unexecuted_{false};
  time_point paused_at_ = time_point::min();  // When backpressure has last stopped the reading.
  std::size_t unconfirmed_count_ = 0;
  std::uint32_t interest_ = 0;
  bool is_reading_ = false;
  bool is_blocked_ = false;
  bool is_executing_ = false;
  bool is_flushing_ = false;
};

}  // namespace gossamer::npm_child
