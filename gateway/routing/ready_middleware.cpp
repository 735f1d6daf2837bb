// The built-in middleware for CORS, access logs and files. The file servers decode paths, so they
// check that no spelling bypasses a *guard*, an earlier middleware that protects a file.
#include "gossamer/http/ready_middleware.hpp"

#include "gateway/http/cors.hpp"
#include "gateway/http/errc.hpp"
#include "gateway/http/percent.hpp"
#include "gateway/http/static_files.hpp"
#include "gateway/routing/disk_files.hpp"
#include "runtime/base/time.hpp"

#include <boost/system/system_error.hpp>

#include <algorithm>
#include <filesystem>

namespace gossamer::http {
namespace {

bool has_later_route(const routed_request& request) {
  const auto& steps = routed_access::state(request)->dispatcher->plan().steps;
  return std::any_of(steps.begin() + routed_access::step(request) + 1, steps.end(),
                     [](const auto& step) { return step.type == routing::step::kind::handler; });
}

/// Redirects or passes on a request whose spelling has skipped an earlier middleware (a guard; see
/// guards.hpp), and then returns true. Call it before looking for the file, or the answer would
/// tell which names exist behind the guard.
bool diverts_unguarded(const routed_request& request, const route_next& next) {
  const auto path = request.raw().path();
  if (is_canonical_path(path)) return false;
  const bool can_name_file = canonical_path(path).has_value();
  if (can_name_file &&
      !routed_access::guarded_spelling(request, routing::path_reading::served_file))
    return false;
  // A later route gets the request unchanged, because an escaped slash may be a part of its id.
  if (!can_name_file || has_later_route(request)) {
    next();
  } else {
    routed_access::state(request)->deliver(routing::canonical_redirect(request.raw()));
  }
  return true;
}

/// Returns a redirect if the request's spelling would let it reach its file without passing a
/// guard.
std::optional<response> guard_redirect(const routed_request& incoming) {
  if (!is_canonical_path(incoming.raw().path())) return routing::canonical_redirect(incoming.raw());
  auto guarded_path = routed_access::guarded_spelling(incoming, routing::path_reading::index_page);
  if (!guarded_path) return std::nullopt;
  return routing::redirect_to(*guarded_path, incoming.raw());
}

}  // namespace

route_function cors(cors_options options) {
  return [rules = cors_rules(std::move(options))](const routed_request& incoming, responder& answer,
                                                  const route_next& next) {
    const auto decision = rules.decide(incoming.method(), incoming.raw().headers);
    if (decision.preflight) return answer.respond(rules.preflight_response(decision));
    apply(decision.headers, answer.current().headers);
    next();
  };
}

route_function access_log(logger log) {
  return [log = std::move(log)](const routed_request& incoming, responder& answer,
                                const route_next& next) -> task<> {
    const auto began_at = clock::now();
    co_await next;
    if (!log.enabled(log_level::info)) co_return;
    log.info("request method={} path={} status={} bytes={} ms={:.1f} address={}",
             text(incoming.method()), url_encoded(incoming.raw().path()), answer.current().status,
             answer.current().body_bytes(),
             std::chrono::duration<double, std::milli>(clock::now() - began_at).count(),
             incoming.ip());
  };
}

route_function serve_static(const std::string& directory) {
  const auto files = std::make_shared<static_files>();
  if (const auto outcome = files->add_directory(directory, "/"); !outcome) {
    throw boost::system::system_error(outcome.error(), "gossamer: serve_static: " + directory);
  }
  return [files](const routed_request& incoming, responder& answer, const route_next& next) {
    if (incoming.method() != method::get && incoming.method() != method::head) return next();
    if (diverts_unguarded(incoming, next)) return;
    const auto path = incoming.raw().path().substr(incoming.base_url().size());
    if (!files->has(path)) return next();
    if (auto redirect = guard_redirect(incoming)) return answer.respond(std::move(*redirect));
    routed_access::state(incoming)->deliver_file(files->answer(incoming.raw(), path));
  };
}

route_function serve_files(const std::string& directory) {
  if (std::error_code ignored; !std::filesystem::is_directory(directory, ignored))
    throw boost::system::system_error(errc::not_a_directory, "gossamer: serve_files: " + directory);
  return [root = std::filesystem::absolute(directory).string()](const routed_request& incoming,
                                                                const route_next& next) {
    auto name = percent_decoded(incoming.path().substr(1));
    if (!name || (incoming.method() != method::get && incoming.method() != method::head))
      return next();
    if (diverts_unguarded(incoming, next)) return;
    const auto& state = routed_access::state(incoming);
    routing::open_file(state->dispatcher->home(), {root, std::move(*name), /*takes_index=*/true},
                       [state, incoming, next](const routing::opened_file& file) {
                         if (file.fd == nullptr) {
                           if (file.failure) return next(*file.failure);
                           return next();
                         }
                         if (auto redirect = guard_redirect(incoming))
                           return state->deliver(std::move(*redirect));
                         const bool lacks_slash =
                             file.is_index && !incoming.raw().path().ends_with('/');
                         state->deliver(lacks_slash ? folder_redirect(incoming.raw())
                                                    : routing::file_answer(*state, file, {}));
                       });
  };
}

}  // namespace gossamer::http
