// Converts statuses, failures of calls and exceptions to the error that a client gets, without
// revealing the text of an unexpected exception.
#include "gossamer/http/error.hpp"

#include "gossamer/ascii.hpp"
#include "gossamer/http/response.hpp"

#include <boost/system/system_error.hpp>

#include <algorithm>
#include <utility>

namespace gossamer::http {
namespace {

unsigned error_status(unsigned status) {
  return status >= 400 && status <= 599 ? status : 500;
}

std::string code_of(unsigned status) {
  auto name = lower_case(reason_phrase(error_status(status)));
  std::replace(name.begin(), name.end(), ' ', '_');
  return name;
}

unsigned status_for(const failure& problem) {
  if (problem.code == "entity_unavailable" || problem.code == "server_stopped") return 503;
  if (problem.code == "call_cycle") return 500;
  return problem.code == "outcome_unknown" ? 504 : 400;
}

}  // namespace

error::error(unsigned status, std::string message)
    : error(status, code_of(status), std::move(message)) {
  if (message_.empty()) message_ = reason_phrase(status_);
}

error::error(unsigned status, std::string code, std::string message)
    : status_(error_status(status)), code_(std::move(code)), message_(std::move(message)) {}

error::error(const failure& problem) : error(status_for(problem), problem.code, problem.message) {}

error::error(const std::exception_ptr& exception) : error(500) {
  try {
    if (exception) std::rethrow_exception(exception);
  } catch (const error& http_error) {
    *this = http_error;
  } catch (const boost::system::system_error& system_failure) {
    const failure problem(system_failure.code());
    if (status_for(problem) <= 500) {
      cause_ = exception;
    } else {
      *this = error(problem);
    }
  } catch (...) {
    cause_ = exception;
  }
}

error::error(const error_code& problem)
    : error(std::make_exception_ptr(boost::system::system_error(problem))) {}

void throw_exception_from_error(const error& problem, const boost::source_location&) {
  throw problem;
}

std::string html_escaped(std::string_view text) {
  std::string output;
  output.reserve(text.size());
  for (const char character : text) {
    switch (character) {
      case '&': output += "&amp;"; break;
      case '<': output += "&lt;"; break;
      case '>': output += "&gt;"; break;
      case '"': output += "&quot;"; break;
      case '\'': output += "&#39;"; break;
      default: output += character;
    }
  }
  return output;
}

}  // namespace gossamer::http
