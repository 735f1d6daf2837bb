// Drives libcurl's multi interface with epoll. A transfer is a reusable slot for one request at a
// time, with a connection of its own.
#include "gateway/outbound/http_client.hpp"

#include "gateway/outbound/url.hpp"
#include "runtime/base/check.hpp"
#include "runtime/base/system_authorities.hpp"

#include <algorithm>
#include <cstdlib>
#include <curl/curl.h>
#include <stdexcept>
#include <utility>

namespace gossamer::outbound {
namespace {

constexpr seconds idle_connection_max{2};  // libcurl would not reuse an older connection.

// Returns the value of CURLOPT_MAXAGE_CONN that means one second. That is below the shortest
// keep-alive of common servers, gunicorn's 2 s; a request into a connection that the server is
// closing would fail. Up to 8.14, libcurl rounds the idle time down to whole seconds. Later
// versions may compare milliseconds, and take 0 for no limit.
long idle_connection_limit() {
  constexpr unsigned first_later_version = 0x080f00;
  return curl_version_info(CURLVERSION_NOW)->version_num < first_later_version ? 0 : 1;
}

}  // namespace

std::string http_answer::status_text() const {
  return "status " + std::to_string(status) +
         (redirect.empty() ? "" : ", a redirect to " + redirect);
}

struct http_client::transfer {
  explicit transfer(std::size_t body_bytes_max) : bytes_max(body_bytes_max) {}
  transfer(const transfer&) = delete;
  transfer& operator=(const transfer&) = delete;
  ~transfer() {
    curl_easy_cleanup(easy);
    curl_share_cleanup(pool);
    curl_slist_free_all(headers);
  }

  /// Returns the transfer that owns the handle, or null if libcurl has made the handle for itself.
  static transfer* of(CURL* easy) {
    transfer* request = nullptr;
    curl_easy_getinfo(easy, CURLINFO_PRIVATE, &request);
    return request;
  }
  template <class Value>
  void set(CURLoption option, Value value) {
    GOSSAMER_CHECK(curl_easy_setopt(easy, option, value) == CURLE_OK);
  }
  void open_pool() {
    if (pool != nullptr) return;
    pool = curl_share_init();
    GOSSAMER_CHECK(curl_share_setopt(pool, CURLSHOPT_SHARE, CURL_LOCK_DATA_CONNECT) == CURLSHE_OK);
    set(CURLOPT_SHARE, pool);
  }
  void close_pool() {
    set(CURLOPT_SHARE, static_cast<CURLSH*>(nullptr));
    curl_share_cleanup(std::exchange(pool, nullptr));
  }
  static std::size_t on_body(char* data, std::size_t, std::size_t size, void* context) {
    auto& self = *static_cast<transfer*>(context);
    if (size > self.bytes_max - self.body.size()) return 0;
    self.body.append(data, size);
    return size;
  }
  // libcurl repeats a request when a reused connection ends without an answer.
  static int before_sending(void* context, char*, char*, int, int) {
    auto& self = *static_cast<transfer*>(context);
    return self.sends_left-- > 0 ? CURL_PREREQFUNC_OK : CURL_PREREQFUNC_ABORT;
  }

  CURL* const easy = curl_easy_init();
  const std::size_t bytes_max;
  CURLSH* pool = nullptr;
  time_point idle_since{};
  curl_slist* headers = nullptr;
  std::string body;
  int sends_left = 0;
  answer_handler done;  // Empty while the transfer is idle.
};

struct http_client::callbacks {
  // `mark` is what `curl_multi_assign` has stored, so it is null until the socket is in `sockets_`.
  static int on_socket(CURL* easy, curl_socket_t fd, int events, void* context, void* mark) {
    auto& self = *static_cast<http_client*>(context);
    if (events == CURL_POLL_REMOVE) {
      self.sockets_.forget(fd);
      return 0;
    }
    const std::error_code error = self.sockets_.watch(
        {fd, (events & CURL_POLL_IN) != 0, (events & CURL_POLL_OUT) != 0}, mark == nullptr);
    if (!error) {
      curl_multi_assign(self.multi_, fd, context);
    } else if (transfer* const request = transfer::of(easy)) {
      self.watch_errors_.try_emplace(request, error);  // libcurl allows no removal in a callback.
    }
    return 0;
  }
  static int on_timer(CURLM*, long delay_ms, void* context) {
    static_cast<http_client*>(context)->timer_at_ =
        delay_ms < 0 ? time_point::max() : clock::now() + milliseconds(delay_ms);
    return 0;
  }
};

http_client::http_client(std::string url, std::size_t body_bytes_max)
    : url_(std::move(url)), body_bytes_max_(body_bytes_max) {
  static const bool is_ready = curl_global_init(CURL_GLOBAL_DEFAULT) == CURLE_OK;
  multi_ = is_ready ? curl_multi_init() : nullptr;
  if (multi_ == nullptr) throw std::runtime_error("libcurl cannot start");
  curl_multi_setopt(multi_, CURLMOPT_SOCKETFUNCTION, &callbacks::on_socket);
  curl_multi_setopt(multi_, CURLMOPT_SOCKETDATA, this);
  curl_multi_setopt(multi_, CURLMOPT_TIMERFUNCTION, &callbacks::on_timer);
  curl_multi_setopt(multi_, CURLMOPT_TIMERDATA, this);
}

http_client::~http_client() {
  for (const auto& request : transfers_) curl_multi_remove_handle(multi_, request->easy);
  transfers_.clear();
  curl_multi_cleanup(multi_);
}

http_client::transfer& http_client::idle_transfer() {
  if (!idle_.empty()) {
    transfer& last = *idle_.back();
    idle_.pop_back();
    closed_count_ = std::min(closed_count_, idle_.size());
    return last;
  }
  transfer& request = *transfers_.emplace_back(std::make_unique<transfer>(body_bytes_max_));
  request.set(CURLOPT_URL, url_.c_str());
  request.set(CURLOPT_PROTOCOLS_STR, "http,https");
  request.set(CURLOPT_PROXY, "");
  request.set(CURLOPT_HTTP_VERSION, static_cast<long>(CURL_HTTP_VERSION_1_1));
  request.set(CURLOPT_USERAGENT, "gossamer");
  request.set(CURLOPT_NOSIGNAL, 1L);
  request.set(CURLOPT_QUICK_EXIT, 1L);  // A timeout must not wait for the resolver.
  request.set(CURLOPT_MAXAGE_CONN, idle_connection_limit());
  request.set(CURLOPT_PRIVATE, &request);
  request.set(CURLOPT_WRITEFUNCTION, &transfer::on_body);
  request.set(CURLOPT_WRITEDATA, &request);
  request.set(CURLOPT_PREREQFUNCTION, &transfer::before_sending);
  request.set(CURLOPT_PREREQDATA, &request);
  const char* authorities = std::getenv("SSL_CERT_FILE");
  if (authorities == nullptr || *authorities == '\0') {
    curl_easy_getinfo(request.easy, CURLINFO_CAINFO, &authorities);
    if (authorities != nullptr) {
      if (const char* const replacement = authorities_instead_of({authorities}))
        authorities = replacement;
    }
  }
  // With a folder of authorities beside the file, libcurl parses the file for each connection.
  if (authorities != nullptr) {
    request.set(CURLOPT_CAINFO, authorities);
    request.set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
  }
  return request;
}

time_point http_client::close_idle_connections() {
  const time_point now = clock::now();
  for (; closed_count_ < idle_.size(); ++closed_count_) {
    const time_point due = idle_[closed_count_]->idle_since + idle_connection_max;
    if (now < due) return due;
    idle_[closed_count_]->close_pool();
  }
  return time_point::max();
}

void http_client::start(std::string_view body, const std::vector<std::string>& headers,
                        milliseconds timeout, answer_handler done) {
  transfer& request = idle_transfer();
  request.open_pool();
  curl_slist_free_all(std::exchange(request.headers, curl_slist_append(nullptr, "Expect:")));
  for (const auto& line : headers)
    request.headers = curl_slist_append(request.headers, line.c_str());
  request.set(CURLOPT_HTTPHEADER, request.headers);
  request.set(CURLOPT_TIMEOUT_MS, std::max(1L, static_cast<long>(timeout.count())));
  if (body.empty()) {
    request.set(CURLOPT_HTTPGET, 1L);
  } else {
    request.set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(body.size()));
    request.set(CURLOPT_POSTFIELDS, body.data());
  }
  request.sends_left = body.empty() ? 2 : 1;
  request.done = std::move(done);
  GOSSAMER_CHECK(curl_multi_add_handle(multi_, request.easy) == CURLM_OK);
}

void http_client::finish(transfer& request, int code) {
  http_answer answer{0, std::exchange(request.body, {}), {}, code == CURLE_OPERATION_TIMEDOUT};
  if (code == CURLE_OK) {
    curl_easy_getinfo(request.easy, CURLINFO_RESPONSE_CODE, &answer.status);
    char* target = nullptr;
    curl_easy_getinfo(request.easy, CURLINFO_REDIRECT_URL, &target);
    if (target != nullptr) answer.redirect = url_for_log(target);
  } else if (const auto failed_watch = watch_errors_.find(&request);
             failed_watch != watch_errors_.end()) {
    answer.problem = "epoll refuses the connection: " + failed_watch->second.message();
  } else {
    answer.problem = code == CURLE_WRITE_ERROR ? "the reply is too large"
                     : code == CURLE_ABORTED_BY_CALLBACK
                         ? "the connection closed without a reply"
                         : curl_easy_strerror(static_cast<CURLcode>(code));
  }
  curl_multi_remove_handle(multi_, request.easy);
  watch_errors_.erase(&request);
  request.idle_since = clock::now();
  idle_.push_back(&request);
  std::exchange(request.done, nullptr)(std::move(answer));
}

bool http_client::advance(int fd, int events) {
  int count = 0;
  curl_multi_socket_action(multi_, fd, events, &count);
  bool has_finished = false;
  while (const CURLMsg* const finished = curl_multi_info_read(multi_, &count)) {
    finish(*transfer::of(finished->easy_handle), finished->data.result);
    has_finished = true;
  }
  for (; !watch_errors_.empty(); has_finished = true)
    finish(*watch_errors_.begin()->first, CURLE_COULDNT_CONNECT);
  return has_finished;
}

void http_client::run(time_point until) {
  const time_point closes_at = close_idle_connections();
  if (timer_at_ <= clock::now()) {
    timer_at_ = time_point::max();
    if (advance(CURL_SOCKET_TIMEOUT, 0)) until = time_point::min();
  }
  for (const auto& ready_socket : sockets_.wait(std::min({until, timer_at_, closes_at})))
    advance(ready_socket.fd, (ready_socket.reads ? CURL_CSELECT_IN : 0) |
                                 (ready_socket.writes ? CURL_CSELECT_OUT : 0));
}

void http_client::abort() {
  for (const auto& request : transfers_) {
    if (request->done) finish(*request, CURLE_OPERATION_TIMEDOUT);
  }
}

void http_client::wake() {
  sockets_.wake();
}

}  // namespace gossamer::outbound
