// The input is a URL of PostgreSQL. What the reader accepts must be safe to pass to libpq.
#include "gateway/store/postgresql_url.hpp"
#include "runtime/base/check.hpp"
#include "runtime/store/database.hpp"

#include <algorithm>

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer calls it by this name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace gossamer::storage;
  const std::vector<std::string> names{"password", "sslmode", "sslcert", "sslkey", "sslrootcert"};
  postgresql_url url;
  try {
    url = read_postgresql_url({reinterpret_cast<const char*>(data), size}, names);
  } catch (const error&) {
    return 0;
  }
  GOSSAMER_CHECK(std::ranges::count(url.base, '@') <= 1);
  GOSSAMER_CHECK(read_postgresql_url(url.base, names).base == url.base);
  for (const auto& [name, value] : url.parameters)
    GOSSAMER_CHECK(std::ranges::count(names, name) == 1 && value.find('\0') == std::string::npos);
  GOSSAMER_CHECK(url.parameters["sslrootcert"] != "system" ||
                 url.parameters["sslmode"] == "verify-full");
  return 0;
}
