// An intrusive hash table that finds a session by its id, without an allocation for each session.
#include "gateway/transport/session_table.hpp"

#include "gateway/transport/session_driver.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::transport {

session_driver* session_table::find(const session_id& id) const {
  if (buckets_.empty()) return nullptr;
  for (session_driver* session = buckets_[bucket_of(id)]; session != nullptr;
       session = session->next_in_bucket_) {
    if (session->id() == id) return session;
  }
  return nullptr;
}

void session_table::insert(session_driver& session) {
  if (size_ >= buckets_.size()) grow();
  session_driver*& bucket = buckets_[bucket_of(session.id())];
  session.next_in_bucket_ = bucket;
  bucket = &session;
  ++size_;
}

void session_table::erase(session_driver& session) {
  if (buckets_.empty()) return;
  session_driver** link = &buckets_[bucket_of(session.id())];
  while (*link != nullptr && *link != &session) link = &(*link)->next_in_bucket_;
  if (*link == nullptr) return;
  *link = std::exchange(session.next_in_bucket_, nullptr);
  --size_;
}

std::vector<session_driver*> session_table::all() const {
  std::vector<session_driver*> sessions;
  sessions.reserve(size_);
  for (session_driver* session : buckets_) {
    for (; session != nullptr; session = session->next_in_bucket_) sessions.push_back(session);
  }
  return sessions;
}

std::size_t session_table::bucket_of(const session_id& id) const {
  // The hash multiplies, so its upper bits are the best mixed.
  const std::size_t hash = short_id_hash{}(id);
  return (hash >> 20) & (buckets_.size() - 1);
}

void session_table::grow() {
  const std::vector<session_driver*> sessions = all();
  buckets_.assign(std::max<std::size_t>(64, buckets_.size() * 2), nullptr);
  for (session_driver* session : sessions) {
    session_driver*& bucket = buckets_[bucket_of(session->id())];
    session->next_in_bucket_ = bucket;
    bucket = session;
  }
}

}  // namespace gossamer::transport
