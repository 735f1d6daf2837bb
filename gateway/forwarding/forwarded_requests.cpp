// Keeps the records and the limits of clients' requests that are forwarded between nodes. *Sent*
// requests went from this node to the node of their session, and *served* requests came from other
// nodes.
#include "gateway/forwarding/forwarded_requests.hpp"

#include <utility>

namespace gossamer::forwarding {
namespace {

constexpr unsigned lane_bits = 6;

// True if `added_amount` fits. An account that uses at most 1/32 of the limit may exceed it by 1/8,
// so that heavy users cannot lock out light users.
bool fits_limit(std::size_t added_amount, std::size_t total, std::size_t account_total,
                std::size_t limit) {
  return added_amount == 0 ||
         total + added_amount <=
             limit + (account_total + added_amount <= limit / 32 ? limit / 8 : 0);
}

}  // namespace

std::uint64_t forwarded_requests::stream_of(const transport::request_key& key) {
  return key.number << lane_bits | static_cast<std::uint64_t>(key.front);
}

transport::request_key forwarded_requests::key_of(std::uint64_t stream) {
  return {stream >> lane_bits, static_cast<lane_index>(stream & ((1U << lane_bits) - 1))};
}

bool forwarded_requests::add_sent(std::uint64_t stream, sent_request request) {
  const auto entry = sent_.find(stream);
  const bool is_new_post = request.is_posted && (entry == sent_.end() || !entry->second.is_posted);
  auto& account_usage =
      usage_->of_account(entry == sent_.end() ? request.account : entry->second.account);
  if (!fits_limit(is_new_post ? 1 : 0, usage_->total.requests, account_usage.requests,
                  bounds_.requests) ||
      !fits_limit(request.body_bytes, usage_->total.body_bytes, account_usage.body_bytes,
                  bounds_.body_bytes))
    return false;
  for (auto* const sum : {&usage_->total, &account_usage}) {
    if (is_new_post) ++sum->requests;
    sum->body_bytes += request.body_bytes;
  }
  if (entry == sent_.end()) {
    sent_.emplace(stream, std::move(request));
  } else {
    entry->second.body_bytes += request.body_bytes;
    entry->second.until = request.until;
    entry->second.is_posted |= request.is_posted;
  }
  return true;
}

bool forwarded_requests::is_posted(std::uint64_t stream) const {
  const auto entry = sent_.find(stream);
  return entry != sent_.end() && entry->second.is_posted;
}

bool forwarded_requests::expects(const node_id& sender, std::uint64_t stream,
                                 bool to_session) const {
  if (to_session) return numbers_.contains({sender, stream});
  const auto entry = sent_.find(stream);
  return entry != sent_.end() && entry->second.owner == sender;
}

bool forwarded_requests::set_owner(std::uint64_t stream, const node_id& owner) {
  const auto entry = sent_.find(stream);
  if (entry == sent_.end()) return false;
  entry->second.owner = owner;
  return true;
}

template <class Test>
forwarded_requests::ended forwarded_requests::abort_if(Test matches) {
  ended requests;
  for (const auto& [stream, request] : sent_) {
    if (matches(request)) requests.emplace_back(stream, request);
  }
  for (const auto& [stream, request] : requests) (void)abort(stream);
  return requests;
}

forwarded_requests::ended forwarded_requests::abort_overdue(time_point now) {
  return abort_if([&](const sent_request& request) { return request.until <= now; });
}

forwarded_requests::ended forwarded_requests::abort_polls() {
  return abort_if([](const sent_request& request) { return request.is_poll; });
}

forwarded_requests::ended forwarded_requests::waiting_polls() const {
  ended polls;
  for (const auto& [stream, request] : sent_) {
    if (request.is_poll && request.owner) polls.emplace_back(stream, request);
  }
  return polls;
}

std::optional<forwarded_requests::sent_request> forwarded_requests::take_answered(
    std::uint64_t stream, const node_id& sender) {
  const auto entry = sent_.find(stream);
  if (entry == sent_.end() || entry->second.owner != sender) return std::nullopt;
  return abort(stream);
}

std::optional<forwarded_requests::sent_request> forwarded_requests::abort(std::uint64_t stream) {
  auto entry = sent_.extract(stream);
  if (entry.empty()) return std::nullopt;
  for (auto* const sum : {&usage_->total, &usage_->of_account(entry.mapped().account)}) {
    if (entry.mapped().is_posted) --sum->requests;
    sum->body_bytes -= entry.mapped().body_bytes;
  }
  return std::move(entry.mapped());
}

std::uint64_t forwarded_requests::serve(served_request request) {
  const auto [entry, is_new] =
      numbers_.try_emplace(std::pair(request.sender, request.stream), last_number_ + 1);
  if (is_new) served_.emplace(++last_number_, std::move(request));
  // A body that follows its head in a second message gets the same number.
  return entry->second;
}

std::uint64_t forwarded_requests::number_of(const node_id& sender, std::uint64_t stream) const {
  const auto entry = numbers_.find({sender, stream});
  return entry == numbers_.end() ? 0 : entry->second;
}

std::optional<forwarded_requests::served_request> forwarded_requests::answer(std::uint64_t number) {
  const auto entry = served_.find(number);
  if (entry != served_.end() && entry->second.is_confirmed_later) return entry->second;
  return finish(number);
}

std::optional<forwarded_requests::served_request> forwarded_requests::finish(std::uint64_t number) {
  auto entry = served_.extract(number);
  if (entry.empty()) return std::nullopt;
  numbers_.erase({entry.mapped().sender, entry.mapped().stream});
  return std::move(entry.mapped());
}

std::vector<forwarded_requests::served_request> forwarded_requests::finish_all() {
  std::vector<served_request> requests;
  requests.reserve(served_.size());
  for (auto& [number, request] : served_) requests.push_back(std::move(request));
  served_.clear();
  numbers_.clear();
  return requests;
}

forwarded_requests::lost_requests forwarded_requests::lose(const node_id& peer_id) {
  lost_requests requests;
  requests.sent = abort_if([&](const sent_request& request) { return request.owner == peer_id; });
  for (const auto& [number, request] : served_) {
    if (request.sender == peer_id) requests.served.emplace_back(number, request);
  }
  for (const auto& [number, request] : requests.served) (void)finish(number);
  return requests;
}

}  // namespace gossamer::forwarding
