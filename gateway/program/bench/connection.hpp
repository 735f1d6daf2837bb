// A non-blocking TCP connection from the load generator to a server, with or without TLS. It can be
// opened again after it has closed.
//
// Runs on: the thread of its `event_loop`.
// Limits: `unsent_bytes_max` and one more message wait to be sent. An incomplete message of the
// server may have `unread_bytes_max`.
// Errors: the connection calls `owner::on_closed`, but never from inside `open`, `output` or
// `close`.
#pragma once

#include "gateway/program/bench/event_loop.hpp"
#include "gateway/program/bench/network.hpp"
#include "gateway/program/bench/tally.hpp"

#include <memory>
#include <string>
#include <string_view>

struct ssl_st;

namespace gossamer::bench {

class connection final : private event_loop::watcher {
 public:
  static constexpr std::size_t unsent_bytes_max = std::size_t{16} << 20U;
  static constexpr std::size_t unread_bytes_max = std::size_t{128} << 20U;

  /// Receives the connection's input. Its functions may close and open the connection.
  class owner {
   public:
    /// Removes the bytes that the owner has used from `data`. The next call begins with the rest.
    virtual void on_data(std::string_view& data) = 0;
    /// `error` is empty if the server has closed the connection in good order.
    virtual void on_closed(std::string_view error) = 0;

   protected:
    ~owner() = default;
  };

  connection(event_loop& loop, tally& counts, owner& handler);
  connection(const connection&) = delete;
  connection& operator=(const connection&) = delete;

  void open(const target& destination, const socket_address* source);
  /// Tries once to send the remaining output, and then closes the connection.
  void close();
  [[nodiscard]] bool is_open() const { return server_ != nullptr; }
  /// Returns the buffer to append output to. It is sent before the event loop waits again.
  [[nodiscard]] std::string& output();

 private:
  void on_ready(bool is_readable, bool is_closed) override;
  void flush() override;
  [[nodiscard]] bool connect(const socket_address* source);
  void write();
  void read(bool to_the_end);
  void deliver(std::string_view data);
  [[nodiscard]] long transfer(bool reads, char* data, std::size_t size);

  event_loop& loop_;
  tally& counts_;
  owner& owner_;
  const target* server_ = nullptr;
  unique_fd fd_;
  std::unique_ptr<ssl_st, void (*)(ssl_st*)> tls_;
  std::string input_;
  std::string output_;
  std::optional<std::string> failure_;  // The error that the next `flush` reports to the owner.
  /// Lets a read notice that the owner has closed, and perhaps reopened, the connection meanwhile.
  std::uint32_t close_count_ = 0;
  bool is_dirty_ = false;
};

}  // namespace gossamer::bench
