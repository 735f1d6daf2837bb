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
  const auto& steps = routed_access::state(request)->of->plan().steps;
  return std::any_of(steps.begin() + routed_access::step(request) + 1, steps.end(),
                     [](const auto& step) { return step.what == routing::step::kind::handler; });
}

/// Redirects or passes on a request whose spelling has skipped a guard, and then returns true. Call
/// it before looking for the file, or the answer would tell which names exist behind the guard.
bool diverts_unguarded(const routed_request& request, const route_next& next) {
  const auto path = request.raw().path();
  if (is_canonical_path(path)) return false;
  const bool can_name_file = canonical_path(path).has_value();
  if (can_name_file &&
      !routed_access::guarded_spelling(request, routing::path_reading::served_file))
    return false;
  // To a route, an escaped slash may be a part of an id.
  if (!can_name_file || has_later_route(request)) {
    next();
  } else {
    routed_access::state(request)->deliver(routing::canonical_redirect(request.raw()));
  }
  return true;
}

/// A redirect, if the request would reach its file past a guard.
std::optional<response> guard_redirect(const routed_request& asked) {
  if (!is_canonical_path(asked.raw().path())) return routing::canonical_redirect(asked.raw());
  auto guarded = routed_access::guarded_spelling(asked, routing::path_reading::index_page);
  if (!guarded) return std::nullopt;
  return routing::redirect_to(*guarded, asked.raw());
}

}  // namespace

route_function cors(cors_options how) {
  return [rules = cors_rules(std::move(how))](const routed_request& asked, responder& answer,
                                              const route_next& next) {
    const auto decided = rules.decide(asked.method(), asked.raw().headers);
    if (decided.preflight) return answer.respond(rules.preflight_response(decided));
    apply(decided.headers, answer.current().headers);
    next();
  };
}

route_function access_log(logger to) {
  return [to = std::move(to)](const routed_request& asked, responder& answer,
                              const route_next& next) -> task<> {
    const auto begun = clock::now();
    co_await next;
    if (!to.enabled(log_level::info)) co_return;
    to.info("request method={} path={} status={} bytes={} ms={:.1f} address={}",
            text(asked.method()), url_encoded(asked.raw().path()), answer.current().status,
            answer.current().body_bytes(),
            std::chrono::duration<double, std::milli>(clock::now() - begun).count(), asked.ip());
  };
}

route_function serve_static(const std::string& directory) {
  const auto files = std::make_shared<static_files>();
  if (const auto added = files->add_directory(directory, "/"); !added) {
    throw boost::system::system_error(added.error(), "gossamer: serve_static: " + directory);
  }
  return [files](const routed_request& asked, responder& answer, const route_next& next) {
    if (asked.method() != method::get && asked.method() != method::head) return next();
    if (diverts_unguarded(asked, next)) return;
    const auto path = asked.raw().path().substr(asked.base_url().size());
    if (!files->has(path)) return next();
    if (auto moved = guard_redirect(asked)) return answer.respond(std::move(*moved));
    routed_access::state(asked)->deliver_file(files->answer(asked.raw(), path));
  };
}

route_function serve_files(const std::string& directory) {
  if (std::error_code ignored; !std::filesystem::is_directory(directory, ignored))
    throw boost::system::system_error(errc::not_a_directory, "gossamer: serve_files: " + directory);
  return [root = std::filesystem::absolute(directory).string()](const routed_request& asked,
                                                                const route_next& next) {
    auto name = percent_decoded(asked.path().substr(1));
    if (!name || (asked.method() != method::get && asked.method() != method::head)) return next();
    if (diverts_unguarded(asked, next)) return;
    const auto& state = routed_access::state(asked);
    routing::open_file(state->of->home(), {root, std::move(*name), true},
                       [state, asked, next](const routing::opened_file& found) {
                         if (found.file == nullptr)
                           return found.failed ? next(*found.failed) : next();
                         if (auto moved = guard_redirect(asked))
                           return state->deliver(std::move(*moved));
                         const bool lacks_slash =
                             found.is_index && !asked.raw().path().ends_with('/');
                         state->deliver(lacks_slash ? folder_redirect(asked.raw())
                                                    : routing::file_answer(*state, found, {}));
                       });
  };
}

}  // namespace gossamer::http
