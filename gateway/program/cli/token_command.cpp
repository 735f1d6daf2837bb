// `gossamer token` signs a JWT for testing, or explains why the server refuses a JWT. It applies
// the rules of backend mode (`--app backend`), in which clients log in with JWTs from the
// operator's own HTTP backend.
#include "gateway/program/cli/token_command.hpp"

#include "gateway/program/backend/crypto.hpp"
#include "gateway/program/backend/grant.hpp"
#include "gateway/program/cli/arguments.hpp"
#include "gateway/program/cli/command_line.hpp"
#include "gateway/tokens/claims.hpp"
#include "gossamer/tokens.hpp"
#include "runtime/base/log_field.hpp"
#include "runtime/base/plain_text.hpp"

#include <cmath>
#include <future>
#include <iostream>
#include <iterator>

namespace gossamer::cli {
namespace {

struct wanted_token {
  std::string user;
  std::vector<std::string> rooms;
  std::vector<std::string> join;
  std::int64_t ttl_ms = 3'600'000;
};

/// Checks the token as backend mode does, except for revocations and the webhook that asks the
/// backend about a connect. Returns what the token grants.
outcome<backend::grant> grant_in(const std::string& text, const backend::settings& settings) {
  const token_checker checker(settings.token_rules(backend::load_secrets(settings).tokens,
                                                   logger(log_level::warn, stderr_sink())));
  const auto done = std::make_shared<std::promise<outcome<token>>>();
  auto result = done->get_future();
  detail::start(
      checker.check(text), [done](outcome<token> checked) { done->set_value(std::move(checked)); },
      [done](const std::exception_ptr& exception) { done->set_exception(exception); });
  const outcome<token> checked = result.get();
  outcome<backend::grant> grant = checked ? backend::grant_of(*checked) : checked.error();
  if (grant && grant->rooms.size() > settings.socket_rooms_max) return backend::too_many_rooms();
  return grant;
}

int make_token(const wanted_token& request, backend::settings settings) {
  const auto secrets = backend::load_secrets(settings).tokens;
  if (secrets.empty())
    throw std::invalid_argument(
        "only auth_secret or auth_secret_file can sign a token; give one, or --config FILE");
  // `iat` has milliseconds. With whole seconds, a revocation would also hit a token that is made
  // just after it.
  const double now = std::floor(wall_seconds() * 1000) / 1000;
  boost::json::object claims{
      {"iat", now}, {"exp", static_cast<std::int64_t>(std::ceil(now)) + request.ttl_ms / 1000}};
  if (!settings.auth_issuer.empty()) claims["iss"] = settings.auth_issuer;
  if (!settings.auth_audience.empty()) claims["aud"] = settings.auth_audience.front();
  if (!request.rooms.empty())
    claims["rooms"] = boost::json::array(request.rooms.begin(), request.rooms.end());
  if (!request.join.empty())
    claims["join"] = boost::json::array(request.join.begin(), request.join.end());
  claims[settings.auth_user_claim] = request.user;
  const std::string text = backend::signed_token(secrets.front(), to_json(claims));
  settings.auth_jwks.clear();
  if (const auto grant = grant_in(text, settings); !grant)
    throw std::invalid_argument(grant.error().message);
  fmt::print("{}\n", text);
  return 0;
}

int explain_token(std::string text, const backend::settings& settings) {
  if (!settings.has_keys())
    throw std::invalid_argument(
        "a check needs auth_secret, auth_secret_file or auth_jwks; give one, or --config FILE");
  if (text == "-") text.assign(std::istreambuf_iterator<char>(std::cin), {});
  const auto plain = plain_text(text);
  if (!plain) throw std::invalid_argument("the token " + plain.error());
  text = std::string(*plain);
  const auto grant = grant_in(text, settings);
  if (grant) {
    fmt::print(
        "valid: user={}, for {:.0f} s more. A revocation or the connect hook can still refuse it\n",
        log_field(grant->user.value_or("")), grant->exp.value_or(0) - wall_seconds());
  } else {
    fmt::print(
        "refused: {}: {}\nexpected: iss={} aud={} now={:.0f}\n", grant.error().code,
        grant.error().message, settings.auth_issuer.empty() ? "any" : to_json(settings.auth_issuer),
        settings.auth_audience.empty() ? "none" : to_json(settings.auth_audience), wall_seconds());
  }
  if (const std::string claims = tokens::unchecked_claims(text); !claims.empty())
    fmt::print("claims: {}\n", without_controls(claims));
  return grant ? 0 : 1;
}

}  // namespace

std::optional<int> run_token_command(int argc, char** argv) {
  if (argc < 2 || std::string_view(argv[1]) != "token") return std::nullopt;
  CLI::App app("Makes a token for trials, or says why one is refused.", "gossamer token");
  app.allow_extras()->footer(
      "It reads the keys as the server does: from --config FILE, --auth-* and GOSSAMER_*.");
  wanted_token request;
  std::string text;
  auto* const user = app.add_option("--user", request.user, "make a token for this user");
  app.add_option("--room", request.rooms, "a room that it is in from the start; may be given again")
      ->allow_extra_args(false)
      ->needs(user);
  app.add_option("--join", request.join, "a pattern of rooms that it may join; may be given again")
      ->allow_extra_args(false)
      ->needs(user);
  app.add_option("--ttl", request.ttl_ms, "how long it is valid, from 1s to 366d (1h)")
      ->transform(in_milliseconds(/*needs_unit=*/true))
      ->check(CLI::Range(std::int64_t{1000}, std::int64_t{31'622'400'000}))
      ->needs(user);
  const auto* const check =
      app.add_option("--check", text, "a token to check, or - for stdin")->excludes(user);
  ignore_leading_zeros(app);
  try {
    app.parse(argc - 1, argv + 1);
  } catch (const CLI::ParseError& error) {
    return refuse(app, error);
  }
  if (user->empty() && check->empty())
    throw std::invalid_argument("give --user ID or --check TOKEN");
  const auto line = read_command_line(app.remaining(), /*for_nodes=*/true);
  if (line.exit_code) return line.exit_code;
  const backend::settings& settings = line.config.values().backend;
  return user->empty() ? explain_token(text, settings) : make_token(request, settings);
}

}  // namespace gossamer::cli
