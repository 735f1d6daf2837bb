// Converts the query after an old client's namespace, as in `/admin?token=x`, to the JSON object
// that newer clients send as `auth`.
#include "actors/socketio/connect_query.hpp"

#include "gossamer/json_string.hpp"
#include "runtime/base/form.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace gossamer::socketio {
namespace {

using parameters = std::vector<std::pair<std::string, std::string>>;

void set_parameter(parameters& pairs, std::string_view part) {
  const std::size_t equals = std::min(part.find('='), part.size());
  std::string name = form_decoded(part.substr(0, equals));
  std::string value = form_decoded(part.substr(std::min(equals + 1, part.size())));
  const auto has_name = [&name](const auto& pair) { return pair.first == name; };
  const auto entry = std::find_if(pairs.begin(), pairs.end(), has_name);
  if (entry != pairs.end()) {
    entry->second = std::move(value);
  } else {
    pairs.emplace_back(std::move(name), std::move(value));
  }
}

parameters parameters_of(std::string_view query) {
  parameters pairs;
  while (!query.empty() && pairs.size() < connect_parameters_max) {
    const std::string_view part = query.substr(0, query.find('&'));
    query.remove_prefix(std::min(part.size() + 1, query.size()));
    if (!part.empty()) set_parameter(pairs, part);
  }
  return pairs;
}

}  // namespace

std::string_view take_query(std::string_view& nsp) {
  const std::string_view url = nsp.substr(0, nsp.find('#'));
  nsp = url.substr(0, url.find('?'));
  return nsp.size() == url.size() ? std::string_view() : url.substr(nsp.size() + 1);
}

std::string query_as_json(std::string_view query) {
  std::string json = "{";
  for (const auto& [name, value] : parameters_of(query)) {
    if (json.size() > 1) json += ',';
    append_json_string(json, name);
    json += ':';
    append_json_string(json, value);
  }
  return json += '}';
}

}  // namespace gossamer::socketio
