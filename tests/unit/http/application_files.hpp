// Plays an application that has many files open, under a low limit of open files.
#pragma once

#include "runtime/base/unique_fd.hpp"

#include <gtest/gtest.h>

#include <cstdint>
#include <fcntl.h>
#include <sys/resource.h>
#include <utility>
#include <vector>

namespace gossamer::http::test {

class application_files {
 public:
  static constexpr std::uint64_t limit = 512;

  application_files() {
    EXPECT_EQ(::getrlimit(RLIMIT_NOFILE, &old_limit_), 0);
    const rlimit low{limit, old_limit_.rlim_max};
    EXPECT_EQ(::setrlimit(RLIMIT_NOFILE, &low), 0);
  }
  ~application_files() { EXPECT_EQ(::setrlimit(RLIMIT_NOFILE, &old_limit_), 0); }

  void fill_up_to(std::uint64_t number) {
    do {
      files_.emplace_back(::open("/dev/null", O_RDONLY | O_CLOEXEC));
    } while (files_.back() && std::cmp_less(files_.back().get(), number));
  }
  void close_all() { files_.clear(); }

 private:
  rlimit old_limit_{};
  std::vector<unique_fd> files_;
};

}  // namespace gossamer::http::test
