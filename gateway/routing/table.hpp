// A snapshot of a router's routes and middleware, with an index by path. It never changes, so
// requests on all threads can share it.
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

/// Holds a `route_function`, so that this header need not know that class.
using callback = std::function<void(const routed_request&, responder&)>;
struct table;

/// One registration: a route, a middleware or a mounted router.
struct layer {
  struct entry {
    std::optional<method> verb;
    callback call;
  };
  route_pattern pattern;
  std::string name;  // The name of a route in the log.
  bool is_route = false;
  std::vector<entry> entries{};
  std::optional<std::size_t> body_bytes_max{};
  std::shared_ptr<const table> inner{};
};

/// Returns the rules by which a layer's pattern matches, in an application with these settings.
[[nodiscard]] route_pattern::rules rules_for(const layer& candidate,
                                             const application_settings& settings,
                                             bool is_in_outermost);

/// A tree of path segments, so that the cost of a request does not depend on the number of routes.
class path_index {
 public:
  using numbers = boost::container::small_vector<std::uint32_t, 16>;
  void add(const std::vector<route_pattern::segment>& segments, std::uint32_t number);
  /// Returns the numbers of the patterns that may match, in ascending order. The list has all
  /// patterns that match under any rules, and perhaps further patterns.
  [[nodiscard]] numbers candidates(std::string_view path) const;

 private:
  struct without_case {
    using is_transparent = void;
    std::size_t operator()(std::string_view text) const;
    bool operator()(std::string_view a, std::string_view b) const;
  };
  struct node {
    std::vector<std::uint32_t> ending;  // The numbers of the patterns that end at this node.
    std::unordered_map<std::string, std::size_t, without_case, without_case> literals;
    std::size_t parameter = 0;  // The index of the child node for a `:name` segment, or 0.
  };
  void collect(const node& parent, std::string_view path, numbers& matches) const;

  std::vector<node> nodes_{1};
};

struct table {
  struct mount_point {
    std::string prefix;
    std::size_t body_bytes_max;
    std::shared_ptr<request_handler> handler;
    bool has_index = false;  // The handler also gets the prefix without its last slash.
  };
  std::vector<layer> layers;  // The layers are in the order of their registration.
  path_index index;
  path_index by_meaning;  // Finds a layer under any spelling of a path; see guards.hpp.
  std::multimap<std::string, callback, std::less<>> hooks;
  std::optional<callback> on_error;
  std::vector<mount_point> mounts;  // The longest prefix comes first.
  bool has_use = false;
  // Only the table of an `application` has the following members.
  std::optional<application_settings> settings;
  std::optional<callback> on_not_found;
  std::function<bool(const request&)> reads_body;
  std::map<const void*, std::shared_ptr<const void>> values;
};

}  // namespace gossamer::http::routing
