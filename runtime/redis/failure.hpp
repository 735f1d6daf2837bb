// Why a connection to Redis has failed.
#pragma once

#include "gossamer/result.hpp"

#include <string>
#include <utility>

namespace gossamer::redis {

struct failure {
  failure(error_code its_code, std::string its_text) : code(its_code), text(std::move(its_text)) {}
  failure(boost::system::errc::errc_t its_code, std::string its_text)
      : failure(make_error_code(its_code), std::move(its_text)) {}
  explicit failure(error_code its_code) : failure(its_code, its_code.message()) {}

  error_code code;
  std::string text;  // for operators; never has a password
};

}  // namespace gossamer::redis
