// Converts a session's data between its objects and the form in which it goes to another node.
//
// Runs on: any thread. A type that cannot move is logged once in a process.
#pragma once

#include "gossamer/account_id.hpp"
#include "gossamer/log.hpp"
#include "runtime/recovery/session_codec.hpp"

#include <boost/json/object.hpp>

#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace gossamer::detail {

/// The application's data of a socket: the JSON object, and the objects of `data<T>()` by the keys
/// of their types.
struct session_data {
  boost::json::object untyped;
  std::vector<std::pair<const void*, std::shared_ptr<void>>> typed;
};
using moved_data = std::vector<session_recovery::session_states::value>;

/// Returns true if all objects of `data<T>()` can be encoded for another node.
[[nodiscard]] bool can_move(const session_data& data, const logger& log);
/// Encodes the data, for which `can_move` must be true. Leaves out the objects of `attach`.
[[nodiscard]] moved_data write_data(const session_data& data);
/// Decodes the data. Returns no value if this program lacks one of its types, or has that type with
/// other members.
[[nodiscard]] std::optional<session_data> read_data(const moved_data& data, const logger& log);

/// Adds the session's account, as an attachment of the untyped data.
void write_account(account_id account, moved_data& data);
/// Reads what `write_account` has added. Returns the empty account if that is missing.
[[nodiscard]] account_id read_account(const moved_data& data);

}  // namespace gossamer::detail
