// Publishes to Redis with blocking calls, for programs that have no event loop. Without timers, it
// checks for a failover just before it sends a message.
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
// A search for another primary delays a message. The next search begins only after 20 times the
// duration of the last, so that sentinels that hang take at most a twentieth of the time.
constexpr duration search_timeout = seconds(2);
constexpr duration search_step_timeout = milliseconds(500);
constexpr int search_pause_factor = 20;

std::vector<std::string> addresses_of(const std::string& name) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* first = nullptr;
  if (::getaddrinfo(name.c_str(), nullptr, &hints, &first) != 0) return {};
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owned(first, ::freeaddrinfo);
  std::vector<std::string> addresses;
  std::array<char, NI_MAXHOST> text{};
  for (const addrinfo* entry = first; entry != nullptr; entry = entry->ai_next) {
    if (::getnameinfo(entry->ai_addr, entry->ai_addrlen, text.data(), text.size(), nullptr, 0,
                      NI_NUMERICHOST) == 0) {
      addresses.emplace_back(text.data());
    }
  }
  return addresses;
}

}  // namespace

publisher::publisher(url location)
    : location_(std::move(location)), tls_(make_tls_context(location_)) {}

std::string publisher::last_failure() const {
  const std::lock_guard lock(mutex_);
  return last_failure_;
}

error_code publisher::fail(const failure& error) {
  last_failure_ = error.text;
  return error.code;
}

// A failed message is never sent again, because Redis may already have passed it on.
result<std::size_t> publisher::publish(std::string_view channel, std::string_view payload) {
  const std::lock_guard lock(mutex_);
  last_failure_.clear();
  const auto until = clock::now() + message_timeout;
  if (!is_current(until)) {
    stream_.reset();
    dialer plan(location_);
    if (const auto error = dial(plan, plan.find(), until, message_timeout)) return fail(*error);
  }
  const auto from_server = [this](error_code code, const std::string& text) {
    return fail({code, server_.destination.address.text() + ": " + text});
  };
  const auto answer = ask(*stream_, {"PUBLISH", channel, payload}, until);
  if (const auto* const error = std::get_if<failure>(&answer)) {
    stream_.reset();
    return from_server(error->code, error->text);
  }
  const reply& response = *std::get<const reply*>(answer);
  if (!response.is_number) {
    return from_server(make_error_code(posix::operation_not_permitted), response.error_text());
  }
  std::size_t count = 0;
  (void)std::from_chars(response.values[0].data(),
                        response.values[0].data() + response.values[0].size(), count);
  if (count != 0 || !server_.is_replica) return count;
  return from_server(make_error_code(posix::read_only_file_system), "it is a replica");
}

// Returns true if the connection is open and its server has kept its role. On the way it may switch
// to a new primary.
bool publisher::is_current(time_point until) {
  if (stream_ == nullptr) return false;
  pollfd ended{stream_->fd(), POLLRDHUP, 0};
  if (::poll(&ended, 1, 0) > 0) return false;
  const auto now = clock::now();
  if (now - checked_at_ < check_interval) return true;
  if (now >= search_at_ && (server_.is_replica || !location_.master.empty())) {
    dialer plan(location_);
    const auto error = dial(plan, plan.find_other_than(server_.destination.address),
                            now + search_timeout, search_step_timeout);
    search_at_ = now + search_pause_factor * (clock::now() - now);
    if (!error) return true;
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
  std::unique_ptr<stream> new_stream;
  for (;;) {
    if (auto* const error = std::get_if<failure>(&next)) return std::move(*error);
    if (auto* const server = std::get_if<found_server>(&next)) {
      server_ = std::move(*server);
      stream_ = std::move(new_stream);
      checked_at_ = clock::now();
      return std::nullopt;
    }
    if (const auto* const lookup = std::get_if<dialer::resolve>(&next)) {
      next = plan.resolved(addresses_of(lookup->name));
      continue;
    }
    const auto& command = std::get<dialer::send>(next);
    std::optional<failure> open_error;
    if (command.connect_to) {
      new_stream = std::make_unique<stream>();
      open_error = new_stream->open(*command.connect_to, tls_);
    }
    const auto answer =
        open_error ? outcome(*open_error)
                   : ask(*new_stream, command.words,
                         std::min(until, clock::now() + std::min(command.timeout, step_timeout)));
    const auto* const error = std::get_if<failure>(&answer);
    next = error != nullptr ? plan.broke(*error) : plan.replied(*std::get<const reply*>(answer));
  }
}

publisher::outcome publisher::ask(stream& server_stream, const std::vector<std::string_view>& words,
                                  time_point until) {
  server_stream.send(words);
  for (auto now = clock::now(); now < until; now = clock::now()) {
    if (auto error = server_stream.write()) return std::move(*error);
    pollfd interest{server_stream.fd(),
                    static_cast<short>(server_stream.is_blocked() ? POLLIN | POLLOUT : POLLIN), 0};
    (void)::poll(&interest, 1,
                 static_cast<int>(std::chrono::ceil<milliseconds>(until - now).count()));
    auto error = server_stream.read();
    if (const reply* const answer = server_stream.next_reply()) return answer;
    if (!error) error = server_stream.protocol_failure();
    if (error) return std::move(*error);
  }
  return server_stream.timeout();
}

}  // namespace gossamer::redis
