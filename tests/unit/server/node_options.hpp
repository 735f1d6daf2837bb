// Options for servers that are nodes of one cluster in one process.
#pragma once

#include "gossamer/options.hpp"

#include <string>

namespace gossamer::test {

inline options node_options(const std::string& name, const std::string& seed = {}) {
  options how;
  how.lanes = 2;
  how.log = logger::none();
  how.cluster.name = name;
  how.cluster.listen = "127.0.0.1:0";
  if (!seed.empty()) how.cluster.join = {seed};
  return how;
}

}  // namespace gossamer::test
