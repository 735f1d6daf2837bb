#include "gateway/transport/engine_base.hpp"

#include "gateway/transport/session_nodes.hpp"
#include "runtime/base/random.hpp"
#include "runtime/lanes/lane_call.hpp"
#include "runtime/lanes/silence.hpp"

#include <utility>

namespace gossamer::transport {

engine_base::engine_base(lane_group& lanes, session_acceptor& above, engine_options options)
    : lanes_(lanes),
      acceptor_(above),
      options_(std::move(options)),
      path_(engineio::mount_path(options_)) {}

bool engine_base::all_listening() const {
  for (std::size_t i = 0; i < lanes_.size(); ++i) {
    if (!is_listening(lanes_.at(i))) return false;
  }
  return true;
}

std::optional<session_id> engine_base::new_id(lane& here, const handshake_info& about) {
  if (options_.generate_id) return generated_id(here, about);
  return session_id(here.random(), lanes_.tag(), here.index());
}

std::optional<session_id> engine_base::generated_id(lane& here, const handshake_info& about) {
  std::optional<session_id> id;
  (void)call_user(here, "generate_id",
                  [&] { id = session_id::parse(options_.generate_id(about)); });
  if (!id) return std::nullopt;
  {
    const std::scoped_lock lock(generated_ids_mutex_);
    if (!generated_ids_.emplace(*id, here.index()).second) return std::nullopt;
  }
  if (options_.nodes != nullptr) options_.nodes->generated_id_changed(path_, *id, true);
  return id;
}

void engine_base::forget_id(const session_id& id) {
  if (!options_.generate_id) return;
  {
    const std::scoped_lock lock(generated_ids_mutex_);
    generated_ids_.erase(id);
  }
  if (options_.nodes != nullptr) options_.nodes->generated_id_changed(path_, id, false);
}

lane* engine_base::lane_of(const session_id& id) {
  lane_index index = id.lane();
  if (options_.generate_id) {
    const std::scoped_lock lock(generated_ids_mutex_);
    const auto found = generated_ids_.find(id);
    if (found == generated_ids_.end()) return nullptr;
    index = found->second;
  }
  const auto at = static_cast<std::size_t>(index);
  return at < lanes_.size() ? &lanes_.at(at) : nullptr;
}

void engine_base::tell_refused(lane& here, const refused_request& refused) const {
  if (!options_.connection_error) return;
  (void)call_user(here, "on_connection_error", [&] { options_.connection_error(refused); });
}

void engine_base::log_oversize(const lane& here) {
  if (!log_limiter_.allows("oversize", here.now())) return;
  options_.log.info("a client's message is refused, because it exceeds max_http_buffer_size={}",
                    options_.max_http_buffer_size);
}

}  // namespace gossamer::transport
