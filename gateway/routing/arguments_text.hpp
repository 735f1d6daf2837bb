// Typed values from the texts of a request: parameters, form fields and the content type.
//
// Pure.
#pragma once

#include "gossamer/http/request.hpp"
#include "gossamer/json_codec.hpp"

#include <optional>
#include <span>
#include <string>

namespace gossamer::http::routing {

/// `application/json` or a type that ends in `+json`, without a charset other than UTF-8 and
/// without a content coding.
[[nodiscard]] bool has_json_type(const request& incoming);
/// The same for `application/x-www-form-urlencoded`.
[[nodiscard]] bool has_form_type(const request& incoming);

/// Reads the decoded values that a request has for one name; see arguments.hpp for the rules.
/// Returns why they do not fit.
[[nodiscard]] std::optional<conversion_error> read_texts(std::span<const std::string> texts,
                                                         void* output,
                                                         const socketio::value_reader& type);

/// True if `read_texts` takes this text for a number or a boolean. It may change `output`.
[[nodiscard]] bool reads_as_scalar(std::string_view text, void* output,
                                   const socketio::value_reader& type);
/// One spelling for all texts that are the same number or boolean. Other texts stay as they are.
[[nodiscard]] std::string canonical_scalar(std::string text);

}  // namespace gossamer::http::routing
