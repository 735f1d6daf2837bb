// The server of the gossamer program, which may use the parts that the library hides.
#pragma once

#include "gateway/cluster/cluster_side.hpp"
#include "gateway/server/server_inside.hpp"
#include "gossamer/server.hpp"

namespace gossamer::detail {

class program_server final : public server {
 public:
  using server::inside;
  using server::server;
};

}  // namespace gossamer::detail
