// Reads the links of other workers, which offer them for the output of their piped WebSockets.
#include "gateway/program/npm_child/pipe_links.hpp"

#include <poll.h>
#include <sys/socket.h>
#include <vector>

namespace gossamer::npm_child {

struct pipe_links::worker_link final : app_link::receiver {
  worker_link(pipe_links& links, source_number number, unique_fd socket)
      : owner(links),
        source(number),
        fd(std::move(socket)),
        link(owner.home_, fd.get(), board, *this),
        pipes(owner.home_, link) {}

  void on_message(from_app::message& message) override {
    if (const auto* const flow = std::get_if<from_app::pipe_flow>(&message)) pipes.execute(*flow);
  }
  [[nodiscard]] bool finish_message() override { return true; }
  [[nodiscard]] bool has_space() const override { return !link.is_full(); }
  void on_writable() override {}

  void on_end(bool /*is_malformed*/) override {
    (void)::shutdown(fd.get(), SHUT_RDWR);
    (void)owner.home_.post([&links = owner.links_, number = source] { links.erase(number); });
  }

  pipe_links& owner;
  const source_number source;
  const unique_fd fd;
  link_board board;  // It stays empty, because this link carries no changes of rooms.
  app_link link;
  piped_websockets pipes;
};

void pipe_links::open(source_number source, unique_fd fd) {
  if (links_.contains(source)) return;
  const auto& entry = links_[source] = std::make_shared<worker_link>(*this, source, std::move(fd));
  entry->link.send(to_app::pipe_link_ready{});
  entry->link.start_reading();
}

std::unique_ptr<http::tls_filter> pipe_links::make_filter(source_number source,
                                                          std::uint64_t pipe) {
  if (source == source_number::application) return own_pipes_.make_filter(pipe);
  const auto entry = links_.find(source);
  return entry == links_.end() ? nullptr : entry->second->pipes.make_filter(pipe, entry->second);
}

bool pipe_links::await_written(time_point deadline) {
  constexpr int poll_ms = 1000;
  while (clock::now() < deadline) {
    std::vector<pollfd> full_sockets;
    const auto write_rest = [&full_sockets](app_link& link) {
      if (!link.write_rest()) full_sockets.push_back({link.fd(), POLLOUT, 0});
    };
    if (own_pipes_.has_used_link()) write_rest(own_link_);
    for (const auto& [source, entry] : links_) write_rest(entry->link);
    if (full_sockets.empty()) return true;
    (void)::poll(full_sockets.data(), full_sockets.size(), poll_ms);
  }
  return false;
}

}  // namespace gossamer::npm_child
