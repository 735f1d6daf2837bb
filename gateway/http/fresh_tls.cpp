#include "gateway/http/fresh_tls.hpp"

#include "gateway/http/tls.hpp"
#include "runtime/base/small_file.hpp"

#include <fmt/format.h>
#include <utility>

namespace gossamer::http {

result<std::shared_ptr<tls_context>> fresh_tls_context::make(tls_options options, logger log,
                                                             std::string* detail, duration interval,
                                                             ticket_key_source shared) {
  const std::shared_ptr<fresh_tls_context> made(
      new fresh_tls_context(std::move(options), std::move(log), interval, std::move(shared)));
  made->seen_ = made->look();  // before it reads them, so that no change is missed
  auto first = make_tls_context(made->options_, detail, made->shared_);
  if (!first) return first.error();
  made->now_ = std::move(*first);
  made->next_look_ = clock::now() + interval;
  return std::shared_ptr<tls_context>(made);
}

fresh_tls_context::stamps fresh_tls_context::look() const {
  stamps all;
  for (const auto& one : options_.certificates) {
    all.insert(all.end(), {file_stamp(one.chain_file), file_stamp(one.key_file)});
  }
  return all;
}

void fresh_tls_context::read_again() {
  const stamps before = std::exchange(seen_, look());
  if (before == seen_ && !has_failed_) return;
  std::string why;
  auto next = make_tls_context(options_, &why, shared_);
  has_failed_ = !next;
  if (!next) {
    if (before != seen_) log_.warn("the changed certificates are not used: {}", why);
    return;
  }
  now_ = std::move(*next);
  log_.info("the changed certificates are in use");
}

std::unique_ptr<tls_filter> fresh_tls_context::accept() {
  std::shared_ptr<tls_context> current;
  {
    const std::lock_guard lock(mutex_);
    if (const auto now = clock::now(); now >= next_look_) {
      next_look_ = now + interval_;
      read_again();
    }
    current = now_;
  }
  return current->accept();
}

}  // namespace gossamer::http
