// Reads the typed arguments of an HTTP handler from the path, query or body of its request. A value
// that does not fit throws an `http::error`, which becomes the answer.
#include "gossamer/http/arguments.hpp"

#include "gateway/http/percent.hpp"
#include "gateway/routing/arguments_text.hpp"
#include "gateway/routing/dispatch.hpp"
#include "gateway/transport/handshake.hpp"
#include "gossamer/json_string.hpp"
#include "runtime/base/plain_text.hpp"
#include "runtime/base/time.hpp"
#include "runtime/base/utf8.hpp"

#include <algorithm>
#include <stdexcept>

namespace gossamer::http::routing {
namespace {

// The number of fields is limited, because they are scanned once for each member of a struct.
constexpr std::ptrdiff_t form_fields_max = 1000;

// Throws a 400 with a message such as `body.lines[2].quantity: expected integer, got string`.
[[noreturn]] void throw_bad_field(std::string_view field_path, conversion_error problem) {
  throw error(400, "bad_arguments", std::move(problem).under(field_path).message());
}

}  // namespace

// Reads one named value into `*output`. A number in the path is refused if its spelling, such as
// `01`, has bypassed a middleware that its usual spelling would pass.
void read_field(const routed_request& incoming, field_source origin, std::string_view name,
                void* output, const socketio::value_reader& type) {
  std::vector<std::string> texts;
  std::string_view prefix = "path.";
  if (origin == field_source::path) {
    auto text = routed_access::param(incoming, name);
    if (!text && !type.may_be_missing) {
      throw std::logic_error("gossamer: the path has no parameter :" + std::string(name));
    }
    if (text && reads_as_scalar(*text, output, type)) {
      const bool is_float = type.read == socketio::reader_of<float>.read ||
                            type.read == socketio::reader_of<std::optional<float>>.read;
      const auto reading = is_float ? path_reading::floats : path_reading::scalars;
      if (const auto guarded_path = routed_access::guarded_spelling(incoming, reading)) {
        throw_bad_field("path." + std::string(name), {{}, "write the path as " + *guarded_path});
      }
    }
    if (text) texts.push_back(std::move(*text));
  } else if (origin == field_source::query) {
    prefix = "query.";
    texts = query_parameters(incoming.raw().query(), name);
  } else {
    if (!has_form_type(incoming.raw())) {
      throw error(415, "expected Content-Type: application/x-www-form-urlencoded, in UTF-8");
    }
    if (std::count(incoming.body().begin(), incoming.body().end(), '&') >= form_fields_max) {
      throw error(413, "a form has at most " + std::to_string(form_fields_max) + " fields");
    }
    prefix = "body.";
    texts = query_parameters(incoming.body(), name);
  }
  if (auto problem = read_texts(texts, output, type)) {
    throw_bad_field(std::string(prefix).append(name), std::move(*problem));
  }
}

void read_json_body(const routed_request& incoming, void* output,
                    const socketio::value_reader& type) {
  std::string_view body = incoming.body();
  if (body.empty() && type.may_be_missing) return;
  if (!has_json_type(incoming.raw()))
    throw error(415, "expected Content-Type: application/json, in UTF-8");
  body = without_utf8_mark(body);  // A client may send a file.
  if (!is_utf8(body) || !is_json(body)) {
    throw_bad_field(
        "body",
        {{}, body.empty() ? "expected JSON, got nothing" : "expected JSON, got something else"});
  }
  json_reader reader(body);
  reader.set_foreign();
  if (!type.read(reader, output)) throw_bad_field("body", reader.take_error());
}

handshake handshake_of(const routed_request& incoming) {
  auto info = transport::make_handshake(incoming.raw(),
                                        static_cast<std::int64_t>(wall_microseconds() / 1000));
  constexpr std::string_view scheme = "Bearer ";
  const auto field = incoming.raw().header("Authorization").value_or("");
  if (!equal_ignoring_case(field.substr(0, scheme.size()), scheme)) return {std::move(info), {}};
  std::string auth = R"({"token":)";
  append_json_string(auth, trimmed(field.substr(scheme.size())));
  return {std::move(info), args(auth + "}", 1)};
}

error error_of(const routed_request& incoming) {
  const auto& latest_error = routed_access::state(incoming)->dispatcher->failure;
  if (!latest_error) throw std::logic_error("gossamer: only an error handler takes an http::error");
  return *latest_error;
}

void throw_unattached() {
  throw std::logic_error(
      "gossamer: a function takes http::attached<T>, but no middleware has attached a T");
}

}  // namespace gossamer::http::routing
