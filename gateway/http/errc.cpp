// The texts of HTTP's error codes, and the statuses of the requests that HTTP itself refuses.
#include "gateway/http/errc.hpp"

#include "runtime/base/error_category.hpp"

#include <string_view>
#include <utility>

namespace gossamer::http {
namespace {

std::string_view name_of(errc value) {
  switch (value) {
    case errc::closed_by_us: return "closed by us";
    case errc::closed_by_peer: return "closed by peer";
    case errc::aborted: return "aborted";
    case errc::close_timeout: return "close timeout";
    case errc::timeout: return "timeout";
    case errc::write_stalled: return "write stalled";
    case errc::tls_failed: return "tls failed";
    case errc::tls_timeout: return "tls timeout";
    case errc::server_stopping: return "server stopping";
    case errc::bad_certificate: return "bad certificate";
    case errc::bad_address: return "no address, known name or usable path";
    case errc::not_a_directory: return "not a directory";
    case errc::too_large: return "more than 4,096 files, 32 MiB in a file or 128 MiB in total";
    case errc::unreadable_file: return "a file cannot be read";
    case errc::stopped: return "stopped";
  }
  return "unknown";
}

struct refusal_row {
  unsigned status;
  std::string_view text;
};

// Returns the status that the client gets, and the name that is logged.
refusal_row refusal_row_of(refusal reason) {
  switch (reason) {
    case refusal::malformed: return {400, "malformed"};
    case refusal::bad_host: return {400, "bad_host"};
    case refusal::bad_framing: return {400, "bad_framing"};
    case refusal::bad_chunk: return {400, "bad_chunk"};
    case refusal::transfer_coding: return {501, "transfer_coding"};
    case refusal::bad_version: return {505, "bad_version"};
    case refusal::bad_expectation: return {417, "bad_expectation"};
    case refusal::head_too_large: return {431, "head_too_large"};
    case refusal::too_many_fields: return {431, "too_many_fields"};
    case refusal::body_too_large: return {413, "body_too_large"};
    case refusal::head_timeout: return {408, "head_timeout"};
    case refusal::body_timeout: return {408, "body_timeout"};
    case refusal::server_full: return {503, "server_full"};
    case refusal::count: break;
  }
  return {400, "unknown"};
}

}  // namespace

const boost::system::error_category& error_category() {
  static const category_of<errc> category("gossamer.http", name_of);
  return category;
}

error_code make_error_code(errc value) {
  return {static_cast<int>(value), error_category()};
}

unsigned status_of(refusal reason) {
  return refusal_row_of(reason).status;
}

std::string_view text(refusal reason) {
  return refusal_row_of(reason).text;
}

}  // namespace gossamer::http
