// Converts the texts of a request's parameters and form fields to the types that a handler takes,
// and checks the request's content type.
//
// Pure.
#pragma once

#include "gossamer/http/request.hpp"
#include "gossamer/json_codec.hpp"

#include <optional>
#include <span>
#include <string>

namespace gossamer::http::routing {

/// True if the body has the type `application/json` or `application/...+json`, no charset other
/// than UTF-8, and no content coding.
[[nodiscard]] bool has_json_type(const request& incoming);
/// Like `has_json_type`, for the type `application/x-www-form-urlencoded`.
[[nodiscard]] bool has_form_type(const request& incoming);

/// Converts the decoded values that a request has for one name into `*output`; see arguments.hpp
/// for the rules. Returns an error if the values do not fit `type`.
[[nodiscard]] std::optional<conversion_error> read_texts(std::span<const std::string> texts,
                                                         void* output,
                                                         const socketio::value_reader& type);

/// True if `read_texts` takes this text for a number or a boolean. It may change `output`.
[[nodiscard]] bool reads_as_scalar(std::string_view text, void* output,
                                   const socketio::value_reader& type);
/// Returns one spelling for all texts that are the same number or boolean, such as `1` for `01`.
/// Other texts stay as they are.
[[nodiscard]] std::string canonical_scalar(std::string text);

}  // namespace gossamer::http::routing
