// A program that links gossamer::store, and so both databases.
#include <gossamer/store.hpp>
#include <stdexcept>

int main() {
  try {
    (void)gossamer::open_store("sqlite:/");
  } catch (const std::invalid_argument&) {
    return 0;
  }
  return 1;
}
