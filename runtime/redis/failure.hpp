// Why a connection to Redis has failed.
#pragma once

#include "gossamer/result.hpp"

#include <string>
#include <utility>

namespace gossamer::redis {

struct failure {
  failure(error_code error, std::string description) : code(error), text(std::move(description)) {}
  failure(boost::system::errc::errc_t error, std::string description)
      : failure(make_error_code(error), std::move(description)) {}
  explicit failure(error_code error) : failure(error, error.message()) {}

  error_code code;
  std::string text;  // The description for operators. It never contains a password.
};

}  // namespace gossamer::redis
