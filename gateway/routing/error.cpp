#include "gossamer/http/error.hpp"

#include "gossamer/ascii.hpp"
#include "gossamer/http/response.hpp"

#include <boost/system/system_error.hpp>

#include <algorithm>
#include <utility>

namespace gossamer::http {
namespace {

unsigned error_status(unsigned wanted) {
  return wanted >= 400 && wanted <= 599 ? wanted : 500;
}

std::string code_of(unsigned status) {
  auto name = lower_case(reason_phrase(error_status(status)));
  std::replace(name.begin(), name.end(), ' ', '_');
  return name;
}

unsigned status_for(const failure& why) {
  if (why.code == "entity_unavailable" || why.code == "server_stopped") return 503;
  if (why.code == "call_cycle") return 500;
  return why.code == "outcome_unknown" ? 504 : 400;
}

}  // namespace

error::error(unsigned status, std::string message)
    : error(status, code_of(status), std::move(message)) {
  if (message_.empty()) message_ = reason_phrase(status_);
}

error::error(unsigned status, std::string code, std::string message)
    : status_(error_status(status)), code_(std::move(code)), message_(std::move(message)) {}

error::error(const failure& why) : error(status_for(why), why.code, why.message) {}

error::error(const std::exception_ptr& thrown) : error(500) {
  try {
    if (thrown) std::rethrow_exception(thrown);
  } catch (const error& same) {
    *this = same;
  } catch (const boost::system::system_error& failed) {
    const failure why(failed.code());
    status_for(why) <= 500 ? void(cause_ = thrown) : void(*this = error(why));
  } catch (...) {
    cause_ = thrown;
  }
}

error::error(const error_code& why)
    : error(std::make_exception_ptr(boost::system::system_error(why))) {}

void throw_exception_from_error(const error& why, const boost::source_location&) {
  throw why;
}

std::string html_escaped(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  for (const char c : text) {
    switch (c) {
      case '&': out += "&amp;"; break;
      case '<': out += "&lt;"; break;
      case '>': out += "&gt;"; break;
      case '"': out += "&quot;"; break;
      case '\'': out += "&#39;"; break;
      default: out += c;
    }
  }
  return out;
}

}  // namespace gossamer::http
