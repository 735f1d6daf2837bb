#include "runtime/redis/publisher.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <netdb.h>
#include <poll.h>
#include <utility>

namespace gossamer::redis {
namespace {

namespace posix = boost::system::errc;

constexpr duration message_timeout = seconds(5);
constexpr duration check_interval = seconds(1);
// Looking for another primary delays a message. Sentinels that hang get a twentieth of the time.
constexpr duration search_timeout = seconds(2);
constexpr duration search_step_timeout = milliseconds(500);
constexpr int search_pause_factor = 20;

std::vector<std::string> addresses_of(const std::string& name) {
  addrinfo wanted{};
  wanted.ai_socktype = SOCK_STREAM;
  addrinfo* first = nullptr;
  if (::getaddrinfo(name.c_str(), nullptr, &wanted, &first) != 0) return {};
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owned(first, ::freeaddrinfo);
  std::vector<std::string> all;
  std::array<char, NI_MAXHOST> text{};
  for (const addrinfo* one = first; one != nullptr; one = one->ai_next) {
    if (::getnameinfo(one->ai_addr, one->ai_addrlen, text.data(), text.size(), nullptr, 0,
                      NI_NUMERICHOST) == 0) {
      all.emplace_back(text.data());
    }
  }
  return all;
}

}  // namespace

publisher::publisher(url where) : where_(std::move(where)), tls_(make_tls_context(where_)) {}

std::string publisher::last_failure() const {
  const std::lock_guard lock(mutex_);
  return last_failure_;
}

error_code publisher::fail(const failure& why) {
  last_failure_ = why.text;
  return why.code;
}

// A message is never sent a second time: Redis may have passed on the first one.
result<std::size_t> publisher::publish(std::string_view channel, std::string_view payload) {
  const std::lock_guard lock(mutex_);
  last_failure_.clear();
  const auto until = clock::now() + message_timeout;
  if (!is_current(until)) {
    stream_.reset();
    dialer plan(where_);
    if (const auto failed = dial(plan, plan.find(), until, message_timeout)) return fail(*failed);
  }
  const auto from_server = [this](error_code code, const std::string& text) {
    return fail({code, server_.at.address.text() + ": " + text});
  };
  const auto answer = ask(*stream_, {"PUBLISH", channel, payload}, until);
  if (const auto* const failed = std::get_if<failure>(&answer)) {
    stream_.reset();
    return from_server(failed->code, failed->text);
  }
  const reply& said = *std::get<const reply*>(answer);
  if (!said.is_number) {
    return from_server(make_error_code(posix::operation_not_permitted), said.error_text());
  }
  std::size_t count = 0;
  (void)std::from_chars(said.values[0].data(), said.values[0].data() + said.values[0].size(),
                        count);
  if (count != 0 || !server_.is_replica) return count;
  return from_server(make_error_code(posix::read_only_file_system), "it is a replica");
}

bool publisher::is_current(time_point until) {
  if (stream_ == nullptr) return false;
  pollfd ended{stream_->fd(), POLLRDHUP, 0};
  if (::poll(&ended, 1, 0) > 0) return false;
  const auto now = clock::now();
  if (now - checked_at_ < check_interval) return true;
  if (now >= search_at_ && (server_.is_replica || !where_.master.empty())) {
    dialer plan(where_);
    const auto failed = dial(plan, plan.find_other_than(server_.at.address), now + search_timeout,
                             search_step_timeout);
    search_at_ = now + search_pause_factor * (clock::now() - now);
    if (!failed) return true;
  }
  checked_at_ = clock::now();
  if (server_.role_command.empty()) return true;
  const auto answer =
      ask(*stream_, server_.role_command, std::min(until, checked_at_ + check_interval));
  if (std::holds_alternative<failure>(answer)) return false;
  return !server_.has_changed_role(*std::get<const reply*>(answer));
}

std::optional<failure> publisher::dial(dialer& plan, dialer::step next, time_point until,
                                       duration step_timeout) {
  std::unique_ptr<stream> made;
  for (;;) {
    if (auto* const failed = std::get_if<failure>(&next)) return std::move(*failed);
    if (auto* const found = std::get_if<found_server>(&next)) {
      server_ = std::move(*found);
      stream_ = std::move(made);
      checked_at_ = clock::now();
      return std::nullopt;
    }
    if (const auto* const wanted = std::get_if<dialer::resolve>(&next)) {
      next = plan.resolved(addresses_of(wanted->name));
      continue;
    }
    const auto& command = std::get<dialer::send>(next);
    std::optional<failure> refused;
    if (command.connect_to) {
      made = std::make_unique<stream>();
      refused = made->open(*command.connect_to, tls_);
    }
    const auto answer =
        refused ? outcome(*refused)
                : ask(*made, command.words,
                      std::min(until, clock::now() + std::min(command.timeout, step_timeout)));
    const auto* const failed = std::get_if<failure>(&answer);
    next = failed != nullptr ? plan.broke(*failed) : plan.replied(*std::get<const reply*>(answer));
  }
}

publisher::outcome publisher::ask(stream& on, const std::vector<std::string_view>& words,
                                  time_point until) {
  on.send(words);
  for (auto now = clock::now(); now < until; now = clock::now()) {
    if (auto failed = on.write()) return std::move(*failed);
    pollfd wanted{on.fd(), static_cast<short>(on.is_blocked() ? POLLIN | POLLOUT : POLLIN), 0};
    (void)::poll(&wanted, 1,
                 static_cast<int>(std::chrono::ceil<milliseconds>(until - now).count()));
    auto failed = on.read();
    if (const reply* const answer = on.next_reply()) return answer;
    if (!failed) failed = on.protocol_failure();
    if (failed) return std::move(*failed);
  }
  return on.timeout();
}

}  // namespace gossamer::redis
