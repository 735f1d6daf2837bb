// Chooses for the output of each piped WebSocket between its socket pair and the link to the
// application.
#include "gateway/program/npm_child/piped_websockets.hpp"

#include <algorithm>

namespace gossamer::npm_child {

/// Passes input through unchanged. Its backlog is the output for the pair.
class piped_websockets::filter final : public http::tls_filter {
 public:
  filter(piped_websockets& owner, std::uint64_t number, std::shared_ptr<void> lifetime)
      : owner_(owner), lifetime_(std::move(lifetime)), number_(number) {
    owner_.filters_[number_] = this;
  }
  filter(const filter&) = delete;
  filter& operator=(const filter&) = delete;
  ~filter() override {
    owner_.filters_.erase(number_);
    if (lane::current() == &owner_.home_) shut_down();  // Otherwise the lane has ended.
  }

  /// Accepts the offer if the application has read all that went through the pair.
  void on_offer(std::uint64_t read_bytes) {
    constexpr std::size_t offered_bytes = 128U << 10U;
    if (has_ended_) return;
    uses_link_ = true;
    credit_bytes_ = offered_bytes;
    if (read_bytes != pair_bytes_) use_pair();
  }

  void use_pair() {
    if (std::exchange(uses_link_, false)) owner_.link_.send(to_app::pipe_resumes{number_});
  }

  void feed(std::span<const char> input) override { input_ = input; }

  read_result read(std::span<char> output) override {
    const std::size_t size = std::min(input_.size(), output.size());
    std::copy_n(input_.begin(), size, output.begin());
    input_ = input_.subspan(size);
    return {size, size == 0 ? outcome::more : outcome::data};
  }

  bool write(std::string_view data) override {
    if (uses_link_ && data.size() <= credit_bytes_ && owner_.send(number_, data)) {
      credit_bytes_ -= data.size();
      return true;
    }
    use_pair();
    backlog_ += data;
    pair_bytes_ += data.size();
    return true;
  }

  void shut_down() override {
    uses_link_ = false;
    if (!std::exchange(has_ended_, true))
      owner_.link_.send(to_app::pipe_resumes{number_, /*is_final=*/true});
  }

  [[nodiscard]] bool handshaking() const override { return false; }
  [[nodiscard]] std::string_view backlog() const override { return backlog_; }

  void consume_backlog(std::size_t count) override {
    backlog_.erase(0, count);
    if (backlog_.empty()) backlog_.shrink_to_fit();
  }

 private:
  piped_websockets& owner_;
  const std::shared_ptr<void> lifetime_;
  const std::uint64_t number_;
  std::span<const char> input_;
  std::string backlog_;
  std::uint64_t pair_bytes_ = 0;  // All output for the pair so far, including the backlog.
  std::size_t credit_bytes_ = 0;  // What may still use the link before the next offer.
  bool uses_link_ = false;
  bool has_ended_ = false;
};

std::unique_ptr<http::tls_filter> piped_websockets::make_filter(std::uint64_t number,
                                                                std::shared_ptr<void> lifetime) {
  return std::make_unique<filter>(*this, number, std::move(lifetime));
}

void piped_websockets::execute(const from_app::pipe_flow& message) {
  const auto entry = filters_.find(message.pipe);
  if (entry == filters_.end()) {
    if (message.offers_link) link_.send(to_app::pipe_resumes{message.pipe, /*is_final=*/true});
  } else if (message.offers_link) {
    entry->second->on_offer(message.read_bytes);
  } else {
    entry->second->use_pair();
  }
}

bool piped_websockets::send(std::uint64_t number, std::string_view data) {
  constexpr std::size_t data_bytes_max = 16U << 10U;
  constexpr std::size_t queued_bytes_max = 1U << 20U;
  if (data.size() > data_bytes_max || link_.queued_bytes() > queued_bytes_max) return false;
  const bool is_repeated = data == last_data_;
  if (!is_repeated) last_data_ = data;
  link_.send(to_app::pipe_output{number, is_repeated ? std::string_view() : data});
  return true;
}

}  // namespace gossamer::npm_child
