// Makes the session ids of an Engine.IO server, and finds the lane of a session from its id. An id
// from the application's `generate_id` does not contain its lane, so it is kept in a table.
#include "gateway/transport/engine_base.hpp"

#include "gateway/http/percent.hpp"
#include "gateway/transport/foreign_pages.hpp"
#include "gateway/transport/session_nodes.hpp"
#include "runtime/base/random.hpp"
#include "runtime/lanes/lane_call.hpp"
#include "runtime/lanes/silence.hpp"

#include <utility>

namespace gossamer::transport {

engine_base::engine_base(lane_group& lanes, session_acceptor& acceptor, engine_options options)
    : lanes_(lanes),
      acceptor_(acceptor),
      options_(std::move(options)),
      path_(engineio::mount_path(options_)) {}

bool engine_base::all_listening() const {
  for (std::size_t i = 0; i < lanes_.size(); ++i) {
    if (!is_listening(lanes_.at(i))) return false;
  }
  return true;
}

std::optional<session_id> engine_base::new_id(lane& current_lane, const handshake_info& handshake) {
  if (options_.generate_id) return generated_id(current_lane, handshake);
  return session_id(current_lane.random(), lanes_.tag(), current_lane.index());
}

std::optional<session_id> engine_base::generated_id(lane& current_lane,
                                                    const handshake_info& handshake) {
  std::optional<session_id> id;
  (void)call_user(current_lane, "generate_id",
                  [&] { id = session_id::parse(options_.generate_id(handshake)); });
  if (!id) return std::nullopt;
  {
    const std::scoped_lock lock(generated_ids_mutex_);
    if (!generated_ids_.emplace(*id, current_lane.index()).second) return std::nullopt;
  }
  if (options_.nodes != nullptr) options_.nodes->generated_id_changed(path_, *id, /*opened=*/true);
  return id;
}

void engine_base::forget_id(const session_id& id) {
  if (!options_.generate_id) return;
  {
    const std::scoped_lock lock(generated_ids_mutex_);
    generated_ids_.erase(id);
  }
  if (options_.nodes != nullptr) options_.nodes->generated_id_changed(path_, id, /*opened=*/false);
}

lane* engine_base::lane_of(const session_id& id) {
  lane_index index = id.lane();
  if (options_.generate_id) {
    const std::scoped_lock lock(generated_ids_mutex_);
    const auto entry = generated_ids_.find(id);
    if (entry == generated_ids_.end()) return nullptr;
    index = entry->second;
  }
  const auto position = static_cast<std::size_t>(index);
  return position < lanes_.size() ? &lanes_.at(position) : nullptr;
}

bool engine_base::screen(lane& current_lane, http::request& head,
                         const engineio::request& parameters) {
  bool is_of_foreign_page = true;
  bool has_lost_credentials = false;
  const auto judge = [&](const std::optional<http::cors_rules>& cors) {
    is_of_foreign_page = is_foreign(head, parameters, cors);
    has_lost_credentials = is_of_foreign_page && withhold_credentials(head, parameters, cors);
  };
  if (!call_user(current_lane, "cors", [&] { judge(options_.trusted_pages); })) judge(std::nullopt);
  if (has_lost_credentials && log_limiter_.allows("foreign", current_lane.now())) {
    options_.log.warn(
        "cookies are withheld from a page of another origin, {:.200}; if it is yours, name it in "
        "cors_origins (in C++, in options::cors), and do not use JSONP",
        http::url_encoded(head.header("origin").value_or("null")));
  }
  return is_of_foreign_page;
}

void engine_base::report_refusal(lane& current_lane, const refused_request& refusal) const {
  if (!options_.connection_error) return;
  (void)call_user(current_lane, "on_connection_error", [&] { options_.connection_error(refusal); });
}

void engine_base::log_oversize(const lane& current_lane) {
  if (!log_limiter_.allows("oversize", current_lane.now())) return;
  options_.log.info("a client's message is refused, because it exceeds max_http_buffer_size={}",
                    options_.max_http_buffer_size);
}

}  // namespace gossamer::transport
