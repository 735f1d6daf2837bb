// A router's content at one moment, with an index by path. Requests share it; it never changes.
//
// Pure.
#pragma once

#include "gossamer/http/application_settings.hpp"
#include "gossamer/http/handler.hpp"
#include "gossamer/http/request.hpp"
#include "gossamer/http/route_pattern.hpp"

#include <boost/container/small_vector.hpp>

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace gossamer::http {
class responder;
class routed_request;
}  // namespace gossamer::http

namespace gossamer::http::routing {

/// A route_function without its type.
using callback = std::function<void(const routed_request&, responder&)>;
struct table;

/// One registration: a route, a middleware or a mounted router.
struct layer {
  struct entry {
    std::optional<method> verb;
    callback call;
  };
  route_pattern pattern;
  std::string name;  // for the log
  bool is_route = false;
  std::vector<entry> entries{};
  std::optional<std::size_t> body_bytes_max{};
  std::shared_ptr<const table> inner{};
};

/// How a layer matches in an application with these settings.
[[nodiscard]] route_pattern::rules rules_for(const layer& candidate,
                                             const application_settings& settings,
                                             bool is_in_outermost);

/// A tree of path segments, so that the cost of a request does not depend on the number of routes.
class path_index {
 public:
  using numbers = boost::container::small_vector<std::uint32_t, 16>;
  void add(const std::vector<route_pattern::segment>& segments, std::uint32_t number);
  /// In ascending order. It has all patterns that match under any rules, and may have others.
  [[nodiscard]] numbers candidates(std::string_view path) const;

 private:
  struct without_case {
    using is_transparent = void;
    std::size_t operator()(std::string_view text) const;
    bool operator()(std::string_view a, std::string_view b) const;
  };
  struct node {
    std::vector<std::uint32_t> ending;  // patterns without further segments
    std::unordered_map<std::string, std::size_t, without_case, without_case> literals;
    std::size_t parameter = 0;  // 0: none
  };
  void collect(const node& parent, std::string_view path, numbers& matches) const;

  std::vector<node> nodes_{1};
};

struct table {
  struct mount_point {
    std::string prefix;
    std::size_t body_bytes_max;
    std::shared_ptr<request_handler> handler;
    bool has_index = false;  // It also gets the prefix without its slash.
  };
  std::vector<layer> layers;  // in the order of registration
  path_index index;
  path_index by_meaning;  // finds a layer under any spelling; see guards.hpp
  std::multimap<std::string, callback, std::less<>> hooks;
  std::optional<callback> on_error;
  std::vector<mount_point> mounts;  // the longest prefix first
  bool has_use = false;
  // Only an application has these.
  std::optional<application_settings> settings;
  std::optional<callback> on_not_found;
  std::function<bool(const request&)> reads_body;
  std::map<const void*, std::shared_ptr<const void>> values;
};

}  // namespace gossamer::http::routing
