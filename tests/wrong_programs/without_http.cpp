// A program that forgot a header.
#include <gossamer/http_options.hpp>

void middleware_without_its_header() {
  const gossamer::http::middleware made([](const auto&, const auto&) {});
}
