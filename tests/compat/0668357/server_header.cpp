// What <gossamer/server.hpp> alone gives a program. It only has to compile.
#include <gossamer/server.hpp>

struct state {
  gossamer::guarded<std::map<std::string, std::any>> values;
  std::unordered_map<int, std::regex> patterns;
  std::mutex mutex;
  std::shared_mutex shared;
  gossamer::milliseconds limit = gossamer::seconds(1);
  gossamer::time_point began = gossamer::clock::now();
  gossamer::duration took{};
};

struct plain_client : gossamer::client {
  void on_text(std::string_view) override { session->close(gossamer::close_reason::forced_close); }
  void on_binary(gossamer::bytes) override {}
  void on_close(gossamer::close_reason) override {}
  gossamer::connection* session = nullptr;
};

void set_up(gossamer::server& io, gossamer::options& how) {
  how.parser = gossamer::msgpack_parser();
  io.http().get("/sizes",
                [](const gossamer::http::routed_request&, gossamer::http::responder& out) {
                  out.send(fmt::format("{}", fmt::join(std::array{std::bit_ceil(3U), 8U}, ",")));
                });
  io.use_engine([](const gossamer::http::request&, gossamer::engine_next next) { next(); });
  const std::initializer_list<std::string> rooms{"a", "b"};
  (void)io.to(rooms).emit("news");
}
