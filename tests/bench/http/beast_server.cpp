// A plain Boost.Beast server on one thread that gives the answer of route_server.cpp, without
// routers or middleware.
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http.hpp>
#include <boost/json/serialize.hpp>

#include <cstdio>
#include <cstdlib>
#include <memory>
#include <string>

namespace {

namespace http = boost::beast::http;
using boost::asio::ip::tcp;

class session : public std::enable_shared_from_this<session> {
 public:
  explicit session(tcp::socket socket) : socket_(std::move(socket)) {}

  void read() {
    request_ = {};
    http::async_read(socket_, buffer_, request_, [self = shared_from_this()](auto failed, auto) {
      if (!failed) self->write();
    });
  }

 private:
  void write() {
    const auto target = request_.target();
    const int id = std::atoi(std::string(target.substr(target.rfind('/') + 1)).c_str());
    const bool is_known = request_[http::field::authorization] == "Bearer secret";
    response_ = {is_known ? http::status::ok : http::status::unauthorized, request_.version()};
    response_.set("X-Service", "bench");
    response_.set(http::field::content_type, "application/json; charset=utf-8");
    response_.body() = boost::json::serialize(
        boost::json::object{{"id", id}, {"name", "ada"}, {"tenant", "acme"}});
    response_.prepare_payload();
    http::async_write(socket_, response_, [self = shared_from_this()](auto failed, auto) {
      if (!failed) self->read();
    });
  }

  tcp::socket socket_;
  boost::beast::flat_buffer buffer_;
  http::request<http::string_body> request_;
  http::response<http::string_body> response_;
};

void accept(tcp::acceptor& on) {
  on.async_accept([&on](auto failed, tcp::socket socket) {
    if (failed) return;
    socket.set_option(tcp::no_delay(true));
    std::make_shared<session>(std::move(socket))->read();
    accept(on);
  });
}

}  // namespace

// NOLINTNEXTLINE(bugprone-exception-escape): an exception should end the benchmark with its text
int main() {
  boost::asio::io_context loop(1);
  const auto port = static_cast<std::uint16_t>(std::atoi(std::getenv("PORT")));
  tcp::acceptor acceptor(loop, {boost::asio::ip::address_v4::loopback(), port});
  accept(acceptor);
  std::puts("READY");
  std::fflush(stdout);
  loop.run();
}
