// Checks JWTs for an application, and offers that check as middleware for sockets and HTTP routes.
#include "gossamer/tokens.hpp"

#include "gateway/tokens/claims.hpp"
#include "gateway/tokens/foreign_json.hpp"
#include "gateway/tokens/key_store.hpp"
#include "gateway/tokens/option_rules.hpp"
#include "gateway/tokens/socket_expiry.hpp"
#include "gossamer/ascii.hpp"
#include "gossamer/waiting.hpp"

#include <stdexcept>
#include <utility>

namespace gossamer {
namespace {

constexpr std::size_t token_bytes_max = 8192;
constexpr const char* keys_unavailable = "keys_unavailable";

std::string_view without_scheme(std::string_view text) {
  constexpr std::string_view scheme = "bearer ";
  text = tokens::bare_text(text);
  return lower_case(text.substr(0, scheme.size())) == scheme
             ? tokens::bare_text(text.substr(scheme.size()))
             : text;
}

task<outcome<token>> check_with(std::shared_ptr<tokens::key_store> handle, std::string credential) {
  using status = tokens::verification::status;
  // The handle moves into a local variable, because a coroutine's parameter would outlive the
  // result. The store's thread could then have the last handle, and free the keys while the caller
  // exits.
  const auto store = std::move(handle);
  const std::string_view text = without_scheme(credential);
  if (text.size() > token_bytes_max) co_return tokens::invalid_token("it has more than 8 KiB");
  tokens::verification checked = store->keys()->verify(text);
  if (checked.verdict == status::unknown_key && !store->options().jwks.empty()) {
    const bool is_loaded = co_await completion<bool>(
        [&](auto done) { store->reload(checked.key_id, std::move(done)); });
    checked = store->keys()->verify(text);
    if (checked.verdict == status::unknown_key && !is_loaded) {
      co_return failure{keys_unavailable,
                        "the token's key is unknown, and the keys cannot be loaded now"};
    }
  }
  if (checked.verdict != status::good) co_return tokens::invalid_token(checked.problem);
  auto claims = tokens::read_claims(checked.payload.view(), store->options(), wall_seconds());
  if (!claims && claims.error().message.ends_with(tokens::unset_audience_reason))
    store->warn_of_unset_audience();
  co_return claims;
}

refusal refusal_for(const failure& error) {
  return {error.code,
          to_json(boost::json::object{{"code", error.code}, {"message", error.message}})};
}

task<> guard_socket(token_checker checker, socket client, next proceed) {
  const handshake greeting = client.handshake();
  // The clients of Engine.IO 3 have no `auth`.
  auto text =
      client.revision() == 3 ? greeting.query("token") : greeting.auth<std::string>("token");
  if (!text) co_return proceed(refusal_for({"unauthorized", "there is no token in auth.token"}));
  outcome<token> checked = co_await checker.check(std::move(*text));
  if (checked) {
    // A recovered session has the rooms and the missed events of its former user.
    const auto former = client.recovered() ? client.find_data<token>() : nullptr;
    if (former != nullptr && former->user != checked->user) co_return proceed(start_anew());
    tokens::close_at_expiry(client, checked->exp);
    co_return proceed(admit(std::move(*checked)));
  }
  if (checked.error().code != keys_unavailable) co_return proceed(refusal_for(checked.error()));
  client.close_connection();
}

task<> guard_route(token_checker checker, http::routed_request request, http::responder response,
                   http::route_next pass_on) {
  auto text = request.header("authorization");
  if (!text) {
    response.header("WWW-Authenticate", "Bearer");
    co_return pass_on(http::error(401, "unauthorized", "there is no Authorization: Bearer TOKEN"));
  }
  outcome<token> checked = co_await checker.check(std::move(*text));
  if (checked) {
    request.attach(std::move(*checked));
    co_return pass_on();
  }
  const failure error = checked.error();
  if (error.code == keys_unavailable)
    co_return pass_on(http::error(503, error.code, error.message));
  response.header("WWW-Authenticate", R"(Bearer error="invalid_token")");
  pass_on(http::error(401, error.code, error.message));
}

}  // namespace

token_checker::token_checker(token_options options) {
  if (options.secrets.empty() && options.jwks.empty())
    throw std::invalid_argument("secrets or jwks: tokens need one of them");
  if (const auto fault = tokens::fault_in(options, "")) throw std::invalid_argument(*fault);
  keys_ = tokens::key_store::start(std::move(options));
}

task<outcome<token>> token_checker::check(std::string text) const {
  return check_with(keys_, std::move(text));
}

std::function<task<>(socket, next)> token_checker::for_sockets() const {
  return [self = *this](const socket& client, const next& proceed) {
    return guard_socket(self, client, proceed);
  };
}

http::route_function token_checker::for_routes() const {
  return [self = *this](const http::routed_request& request, http::responder& response,
                        const http::route_next& pass_on) {
    return guard_route(self, request, response, pass_on);
  };
}

}  // namespace gossamer
