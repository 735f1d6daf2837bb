// Finds users by token and by id. A real application asks its database here, in a coroutine.
#include "app.hpp"
#include <map>

namespace {

const std::map<std::string, user> users_by_token{{"token-of-ada", {1, "ada", true}},
                                                 {"token-of-bob", {2, "bob", false}}};

}  // namespace

// A socket sends `auth: {token}`, and a request `Authorization: Bearer`.
gossamer::admission authenticate(const gossamer::handshake& request) {
  const auto found = users_by_token.find(request.auth<std::string>("token").value_or(""));
  if (found == users_by_token.end()) return gossamer::refuse("unknown token");
  return gossamer::admit(found->second);
}

std::optional<user> find_user(int id) {
  for (const auto& [token, candidate] : users_by_token) {
    if (candidate.id == id) return candidate;
  }
  return std::nullopt;
}
