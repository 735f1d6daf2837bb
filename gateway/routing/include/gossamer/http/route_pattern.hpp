// A path pattern such as `/files/:id/*`: `:name` matches one segment, and `*` at the end the rest.
//
// Pure. Segments are compared as they are sent, without decoding. Only bytes beyond ASCII match
// whether they are raw or escaped.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace gossamer::http {

using route_params = std::vector<std::pair<std::string, std::string>>;

class route_pattern {
 public:
  explicit route_pattern(std::string_view pattern);
  /// Returns the parameters in order, percent-decoded where possible, and the rest of the path as
  /// `*`. Returns nothing if the path does not match.
  [[nodiscard]] std::optional<route_params> match(std::string_view path) const;

  // The remaining members serve the router.
  struct segment {
    std::string text;
    bool parameter;
  };
  struct rules {
    bool prefix = false;  // Further segments may follow the pattern.
    bool case_sensitive = true;
    bool slash_may_follow = true;       // The pattern `/a` matches the path `/a/`.
    bool slash_may_be_missing = false;  // The pattern `/a/` matches the path `/a`.
  };
  /// The names of parameters and their undecoded values, as views of the pattern and of the path.
  using captures = std::vector<std::pair<std::string_view, std::string_view>>;
  /// Returns how many bytes of the path the pattern matches, and appends the parameters to
  /// `output`. Without a match, returns nothing and leaves `output` as it was.
  [[nodiscard]] std::optional<std::size_t> match(std::string_view path, const rules& match_rules,
                                                 captures& output) const;
  [[nodiscard]] const std::vector<segment>& segments() const { return segments_; }
  /// True if the pattern ends with `*`, which is not among the segments.
  [[nodiscard]] bool takes_rest() const { return rest_; }

 private:
  [[nodiscard]] bool take(std::string_view& path, const rules& match_rules, captures& output) const;

  std::vector<segment> segments_;
  bool rest_ = false;
};

namespace routing {
/// Takes a segment off the front of a path that begins with a slash.
[[nodiscard]] inline std::string_view take_segment(std::string_view& path) {
  path.remove_prefix(1);
  const auto segment = path.substr(0, path.find('/'));
  path.remove_prefix(segment.size());
  return segment;
}
}  // namespace routing

}  // namespace gossamer::http
