// Reloads TLS certificates when their files change, so that a renewal needs no restart. A *stamp*
// is a number that changes with its file.
#include "gateway/http/fresh_tls.hpp"

#include "gateway/http/tls.hpp"
#include "runtime/base/small_file.hpp"

#include <fmt/format.h>
#include <utility>

namespace gossamer::http {

result<std::shared_ptr<tls_context>> fresh_tls_context::make(tls_options options, logger log,
                                                             std::string* detail, duration interval,
                                                             ticket_key_source key_source) {
  const std::shared_ptr<fresh_tls_context> context(
      new fresh_tls_context(std::move(options), std::move(log), interval, std::move(key_source)));
  // The stamps are taken before the files are read, so that no change is missed.
  context->tried_stamps_ = context->read_stamps();
  auto first_context = make_tls_context(context->options_, detail, context->key_source_);
  if (!first_context) return first_context.error();
  context->current_ = std::move(*first_context);
  context->next_check_ = clock::now() + interval;
  return std::shared_ptr<tls_context>(context);
}

fresh_tls_context::stamps fresh_tls_context::read_stamps() const {
  stamps file_stamps;
  for (const auto& certificate : options_.certificates) {
    file_stamps.insert(file_stamps.end(),
                       {file_stamp(certificate.chain_file), file_stamp(certificate.key_file)});
  }
  return file_stamps;
}

void fresh_tls_context::read_again() {
  const stamps old_stamps = std::exchange(tried_stamps_, read_stamps());
  if (old_stamps == tried_stamps_ && !has_failed_) return;
  std::string problem;
  auto next_context = make_tls_context(options_, &problem, key_source_);
  has_failed_ = !next_context;
  if (!next_context) {
    if (old_stamps != tried_stamps_)
      log_.warn("the changed certificates are not used: {}", problem);
    return;
  }
  current_ = std::move(*next_context);
  log_.info("the changed certificates are in use");
}

std::unique_ptr<tls_filter> fresh_tls_context::accept() {
  std::shared_ptr<tls_context> current;
  {
    const std::lock_guard lock(mutex_);
    if (const auto now = clock::now(); now >= next_check_) {
      next_check_ = now + interval_;
      read_again();
    }
    current = current_;
  }
  return current->accept();
}

}  // namespace gossamer::http
