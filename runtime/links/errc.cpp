#include "runtime/links/errc.hpp"

#include "runtime/base/error_category.hpp"

#include <string_view>

namespace gossamer::links {

namespace {

std::string_view text_of(errc error) {
  switch (error) {
    case errc::not_a_link: return "speaks no gossamer link";
    case errc::malformed: return "sent a malformed handshake";
    case errc::other_cluster: return "is of a cluster with another label";
    case errc::secret_differs: return "refused: secret differs";
    case errc::not_authentic: return "sent a message that the key does not open";
    case errc::too_slow: return "is too slow";
    case errc::refused: return "refused";
    case errc::other_key: return "must try another of its keys";
  }
  return "failed for an unknown reason";
}

}  // namespace

const boost::system::error_category& category() noexcept {
  static const category_of<errc> the_category("gossamer.links", text_of);
  return the_category;
}

}  // namespace gossamer::links
