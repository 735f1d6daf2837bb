// Shows each change of access in the log and in `gossamer trace`.
//
// Runs on: any thread.
// Limits: each pair of a change and a cause has its own rate, so that a flood of refusals hides no
// ban. Its next line says how many were left out.
#pragma once

#include "gateway/program/backend/grant.hpp"
#include "gossamer/server.hpp"
#include "runtime/base/time.hpp"

#include <map>
#include <mutex>
#include <optional>
#include <string>

namespace gossamer::backend {

struct access_change {
  /// These two are from fixed lists.
  std::string action;
  std::string cause;
  std::string user{};
  names rooms{};
  std::string detail{};
};

/// The id of a client of Engine.IO 3 is secret. Runs on: the socket's lane.
[[nodiscard]] std::string id_for_log(const socket& client);

class access_log {
 public:
  static constexpr std::size_t lines_per_second_max = 20;

  access_log(const server& io, logger log, bool has_secret_ids)
      : io_(io), log_(std::move(log)), has_secret_ids_(has_secret_ids) {}

  /// With a socket, it runs on that one's lane.
  void add(const access_change& change, const socket* client = nullptr);

 private:
  struct line_rate {
    time_point state{};
    std::uint64_t skipped_count = 0;
  };
  /// The number of lines that were left out before this one, or nothing if this one is too.
  [[nodiscard]] std::optional<std::uint64_t> admit(const access_change& change);

  const server& io_;
  const logger log_;
  const bool has_secret_ids_;
  std::mutex mutex_;
  std::map<std::pair<std::string, std::string>, line_rate> rates_;
};

}  // namespace gossamer::backend
