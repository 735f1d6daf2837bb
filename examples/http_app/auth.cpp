// Who is who. A real application asks its database here, in a coroutine.
#include "app.hpp"
#include <map>

namespace {

const std::map<std::string, user> by_token{{"token-of-ada", {1, "ada", true}},
                                           {"token-of-bob", {2, "bob", false}}};

}  // namespace

// A socket sends `auth: {token}`, and a request `Authorization: Bearer`.
gossamer::admission authenticate(const gossamer::handshake& request) {
  const auto found = by_token.find(request.auth<std::string>("token").value_or(""));
  if (found == by_token.end()) return gossamer::refuse("unknown token");
  return gossamer::admit(found->second);
}

std::optional<user> find_user(int id) {
  for (const auto& [token, one] : by_token) {
    if (one.id == id) return one;
  }
  return std::nullopt;
}
