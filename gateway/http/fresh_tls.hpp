// Certificates that are read again when their files have changed, e.g. by certbot.
//
// Open connections keep the certificate that they have. If the new files cannot be used, the old
// certificates stay, the log says why, and the files are tried again after each interval.
//
// Runs on: any thread.
#pragma once

#include "gateway/http/ticket_key.hpp"
#include "gateway/http/tls_filter.hpp"
#include "gossamer/http_options.hpp"
#include "gossamer/log.hpp"
#include "gossamer/result.hpp"
#include "runtime/base/time.hpp"

#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace gossamer::http {

class fresh_tls_context final : public tls_context {
 public:
  static constexpr seconds check_interval{10};

  /// Makes a context that checks the files again at the first connection after each `interval`.
  /// make_tls_context (tls.hpp) describes `detail`, `key_source` and the errors.
  [[nodiscard]] static result<std::shared_ptr<tls_context>> make(tls_options options, logger log,
                                                                 std::string* detail,
                                                                 duration interval = check_interval,
                                                                 ticket_key_source key_source = {});
  [[nodiscard]] std::unique_ptr<tls_filter> accept() override;

 private:
  /// A number for each certificate file and key file, which changes when the file does.
  using stamps = std::vector<std::size_t>;
  fresh_tls_context(tls_options options, logger log, duration interval,
                    ticket_key_source key_source)
      : options_(std::move(options)),
        log_(std::move(log)),
        interval_(interval),
        key_source_(std::move(key_source)) {}
  [[nodiscard]] stamps read_stamps() const;
  void read_again();

  const tls_options options_;
  const logger log_;
  const duration interval_;
  const ticket_key_source key_source_;
  std::mutex mutex_;
  std::shared_ptr<tls_context> current_;
  stamps tried_stamps_;  // The stamps of the files at the last attempt to load them.
  bool has_failed_ = false;
  time_point next_check_{};
};

}  // namespace gossamer::http
