#include "gateway/forwarding/forwarded_requests.hpp"

#include <utility>

namespace gossamer::forwarding {
namespace {

constexpr unsigned lane_bits = 6;

bool fits_limit(std::size_t more, std::size_t all, std::size_t own, std::size_t limit) {
  return more == 0 || all + more <= limit + (own + more <= limit / 32 ? limit / 8 : 0);
}

}  // namespace

std::uint64_t forwarded_requests::stream_of(const transport::request_key& key) {
  return key.number << lane_bits | static_cast<std::uint64_t>(key.front);
}

transport::request_key forwarded_requests::key_of(std::uint64_t stream) {
  return {stream >> lane_bits, static_cast<lane_index>(stream & ((1U << lane_bits) - 1))};
}

bool forwarded_requests::ask(std::uint64_t stream, sent_request what) {
  const auto known = asked_.find(stream);
  const bool is_one_more = what.is_posted && (known == asked_.end() || !known->second.is_posted);
  auto& own = used_->of(known == asked_.end() ? what.account : known->second.account);
  if (!fits_limit(is_one_more ? 1 : 0, used_->all.requests, own.requests, at_most_.requests) ||
      !fits_limit(what.body_bytes, used_->all.body_bytes, own.body_bytes, at_most_.body_bytes))
    return false;
  for (auto* const sum : {&used_->all, &own}) {
    if (is_one_more) ++sum->requests;
    sum->body_bytes += what.body_bytes;
  }
  if (known == asked_.end()) {
    asked_.emplace(stream, std::move(what));
  } else {
    known->second.body_bytes += what.body_bytes;
    known->second.until = what.until;
    known->second.is_posted |= what.is_posted;
  }
  return true;
}

bool forwarded_requests::is_posted(std::uint64_t stream) const {
  const auto known = asked_.find(stream);
  return known != asked_.end() && known->second.is_posted;
}

bool forwarded_requests::expects(const node_id& from, std::uint64_t stream, bool to_session) const {
  if (to_session) return numbers_.contains({from, stream});
  const auto known = asked_.find(stream);
  return known != asked_.end() && known->second.at == from;
}

bool forwarded_requests::place(std::uint64_t stream, const node_id& at) {
  const auto known = asked_.find(stream);
  if (known == asked_.end()) return false;
  known->second.at = at;
  return true;
}

template <class Test>
forwarded_requests::ended forwarded_requests::abort_if(Test test) {
  ended all;
  for (const auto& [stream, what] : asked_) {
    if (test(what)) all.emplace_back(stream, what);
  }
  for (const auto& [stream, what] : all) (void)abort(stream);
  return all;
}

forwarded_requests::ended forwarded_requests::overdue(time_point now) {
  return abort_if([&](const sent_request& one) { return one.until <= now; });
}

forwarded_requests::ended forwarded_requests::abort_polls() {
  return abort_if([](const sent_request& one) { return one.is_poll; });
}

std::optional<forwarded_requests::sent_request> forwarded_requests::answered(std::uint64_t stream,
                                                                             const node_id& from) {
  const auto known = asked_.find(stream);
  if (known == asked_.end() || known->second.at != from) return std::nullopt;
  return abort(stream);
}

std::optional<forwarded_requests::sent_request> forwarded_requests::abort(std::uint64_t stream) {
  auto known = asked_.extract(stream);
  if (known.empty()) return std::nullopt;
  for (auto* const sum : {&used_->all, &used_->of(known.mapped().account)}) {
    if (known.mapped().is_posted) --sum->requests;
    sum->body_bytes -= known.mapped().body_bytes;
  }
  return std::move(known.mapped());
}

std::uint64_t forwarded_requests::serve(served_request what) {
  const auto [known, is_new] =
      numbers_.try_emplace(std::pair(what.from, what.stream), last_number_ + 1);
  if (is_new) served_.emplace(++last_number_, std::move(what));
  return known->second;  // the body comes after the head
}

std::uint64_t forwarded_requests::number_of(const node_id& from, std::uint64_t stream) const {
  const auto known = numbers_.find({from, stream});
  return known == numbers_.end() ? 0 : known->second;
}

std::optional<forwarded_requests::served_request> forwarded_requests::answer(std::uint64_t number) {
  const auto known = served_.find(number);
  if (known != served_.end() && known->second.is_confirmed_later) return known->second;
  return finish(number);
}

std::optional<forwarded_requests::served_request> forwarded_requests::finish(std::uint64_t number) {
  auto known = served_.extract(number);
  if (known.empty()) return std::nullopt;
  numbers_.erase({known.mapped().from, known.mapped().stream});
  return std::move(known.mapped());
}

std::vector<forwarded_requests::served_request> forwarded_requests::finish_all() {
  std::vector<served_request> all;
  for (auto& [number, what] : served_) all.push_back(std::move(what));
  served_.clear();
  numbers_.clear();
  return all;
}

forwarded_requests::lost_requests forwarded_requests::lose(const node_id& who) {
  lost_requests all;
  all.at_it = abort_if([&](const sent_request& one) { return one.at == who; });
  for (const auto& [number, what] : served_) {
    if (what.from == who) all.from_it.emplace_back(number, what);
  }
  for (const auto& [number, what] : all.from_it) (void)finish(number);
  return all;
}

}  // namespace gossamer::forwarding
