#include "gateway/program/bench/operation_pool.hpp"

namespace gossamer::bench {
namespace {

class churn final : public operation_pool, private client::listener {
 public:
  churn(const client_context& context, assignment part) : operation_pool(context, std::move(part)) {
    client::listener& self = *this;
    for (const std::size_t number : part_.clients) {
      clients_.emplace_back(context, self, number, clients_.size());
    }
  }

 private:
  void start(std::size_t slot) override {
    clients_[slot].start(auth_text(context_.config.auth, part_.clients[slot], part_.run));
  }
  void abort(std::size_t slot) override { clients_[slot].stop(); }
  void on_ready(client& participant) override { participant.leave(); }
  void on_left(client& participant) override { succeed(participant.slot()); }
  void on_packet(client&, const packet&) override {}
  void on_failed(client& participant, std::string_view error) override {
    fail(participant.slot(), error);
  }

  std::deque<client> clients_;
};

}  // namespace

std::unique_ptr<scenario> make_churn(const client_context& context, assignment part) {
  return std::make_unique<churn>(context, std::move(part));
}

}  // namespace gossamer::bench
