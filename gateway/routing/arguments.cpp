#include "gossamer/http/arguments.hpp"

#include "gateway/http/percent.hpp"
#include "gateway/routing/arguments_text.hpp"
#include "gateway/routing/dispatch.hpp"
#include "gateway/transport/handshake.hpp"
#include "gossamer/json_string.hpp"
#include "runtime/base/time.hpp"
#include "runtime/base/utf8.hpp"

#include <algorithm>
#include <stdexcept>

namespace gossamer::http::routing {
namespace {

constexpr std::ptrdiff_t form_fields_max = 1000;  // each member of the struct scans them

// `body.lines[2].quantity: expected integer, got string`
[[noreturn]] void throw_bad_field(std::string_view where, conversion_error why) {
  throw error(400, "bad_arguments", std::move(why).under(where).message());
}

}  // namespace

void read_field(const routed_request& from, field_source where, std::string_view name, void* out,
                const socketio::value_reader& type) {
  std::vector<std::string> texts;
  std::string_view place = "path.";
  if (where == field_source::path) {
    auto found = routed_access::param(from, name);
    if (!found && !type.may_be_missing) {
      throw std::logic_error("gossamer: the path has no parameter :" + std::string(name));
    }
    if (found && reads_as_scalar(*found, out, type)) {
      const bool is_float = type.read == socketio::reader_of<float>.read ||
                            type.read == socketio::reader_of<std::optional<float>>.read;
      const auto how = is_float ? path_reading::floats : path_reading::scalars;
      if (const auto guarded = routed_access::guarded_spelling(from, how)) {
        throw_bad_field("path." + std::string(name), {{}, "write the path as " + *guarded});
      }
    }
    if (found) texts.push_back(std::move(*found));
  } else if (where == field_source::query) {
    place = "query.";
    texts = query_parameters(from.raw().query(), name);
  } else {
    if (!has_form_type(from.raw())) {
      throw error(415, "expected Content-Type: application/x-www-form-urlencoded, in UTF-8");
    }
    if (std::count(from.body().begin(), from.body().end(), '&') >= form_fields_max) {
      throw error(413, "a form has at most " + std::to_string(form_fields_max) + " fields");
    }
    place = "body.";
    texts = query_parameters(from.body(), name);
  }
  if (auto wrong = read_texts(texts, out, type)) {
    throw_bad_field(std::string(place).append(name), std::move(*wrong));
  }
}

void read_json_body(const routed_request& from, void* out, const socketio::value_reader& type) {
  std::string_view body = from.body();
  if (body.empty() && type.may_be_missing) return;
  if (!has_json_type(from.raw()))
    throw error(415, "expected Content-Type: application/json, in UTF-8");
  constexpr std::string_view byte_order_mark = "\xEF\xBB\xBF";  // of a file that a client sends
  if (body.starts_with(byte_order_mark)) body.remove_prefix(byte_order_mark.size());
  if (!is_utf8(body) || !is_json(body)) {
    throw_bad_field(
        "body",
        {{}, body.empty() ? "expected JSON, got nothing" : "expected JSON, got something else"});
  }
  json_reader in(body);
  in.set_foreign();
  if (!type.read(in, out)) throw_bad_field("body", in.take_error());
}

handshake handshake_of(const routed_request& from) {
  auto info =
      transport::make_handshake(from.raw(), static_cast<std::int64_t>(wall_microseconds() / 1000));
  constexpr std::string_view scheme = "Bearer ";
  const auto field = from.raw().header("Authorization").value_or("");
  if (!equal_ignoring_case(field.substr(0, scheme.size()), scheme)) return {std::move(info), {}};
  std::string auth = R"({"token":)";
  append_json_string(auth, trimmed(field.substr(scheme.size())));
  return {std::move(info), args(auth + "}", 1)};
}

error error_of(const routed_request& from) {
  const auto& latest = routed_access::state(from)->of->failure;
  if (!latest) throw std::logic_error("gossamer: only an error handler takes an http::error");
  return *latest;
}

void throw_unattached() {
  throw std::logic_error(
      "gossamer: a function takes http::attached<T>, but no middleware has attached a T");
}

}  // namespace gossamer::http::routing
